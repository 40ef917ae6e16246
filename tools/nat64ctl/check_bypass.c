// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/check_bypass.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <linux/fib_rules.h>
#include <linux/netfilter.h>
#include <linux/rtnetlink.h>
#include <linux/xfrm.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/rtnetlink.h"
#include "tools/nat64ctl/nft.h"
#include "tools/nat64ctl/nft_rules4.h"
#include "tools/nat64ctl/text.h"

#define BYPASS_ADDRESSES_MAX 1024 /* entries of a pool4 */
#define BYPASS_SKIPPED_HOOKS (NFT_HOOK_INGRESS | 1U << NF_INET_PRE_ROUTING | 1U << NF_INET_FORWARD)
#define BYPASS_REMEDY "see \"Transit mode\" in nat64(7)"

struct bypass {
	const struct own *instance;
	uint32_t addresses[BYPASS_ADDRESSES_MAX]; /* the first of each pool4 entry, in host order */
	size_t count;
	char source[PREFIX_TEXT + 32]; /* of translated packets, for messages */
	bool is_implicit;              /* the pool4 is */
	const char *uplink;            /* of the IPv4 default route, or empty */
	bool legacy;                   /* iptables-legacy has tables */
};

static bool bypass_prefix_has_pool(const struct bypass *bypass, uint32_t prefix, unsigned length)
{
	for (size_t i = 0; i < bypass->count; i++)
		if (!((uint64_t)(bypass->addresses[i] ^ ntohl(prefix)) >> (32 - length)))
			return true;
	return false;
}

/* ---- nftables ---- */

/* Whether the rule restricts or redirects IPv4 packets in one of the hooks. */
static bool bypass_rule_restricts_ipv4(const struct nft_rule4 *rule, unsigned hooks)
{
	if (!rule->only_ipv4 || !(rule->hooks & hooks))
		return false;
	/* The rules behind a jump in an ip table are reported themselves. */
	if (rule->action == NFT_ACTION_JUMP)
		return rule->family != NFPROTO_IPV4 || !rule->target[0];
	return rule->action == NFT_ACTION_DROP || rule->action == NFT_ACTION_MARK || rule->action == NFT_ACTION_DNAT;
}

static bool bypass_rule_misses_source(const struct bypass *bypass, const struct nft_rule4 *rule)
{
	if (!rule->source.is_present || rule->source.names_address || rule->action == NFT_ACTION_NONE)
		return false;
	if (bypass->instance->transit)
		return rule->hooks & ~(1U << NF_INET_LOCAL_OUT | NFT_HOOK_LINK);
	return rule->action != NFT_ACTION_SNAT && rule->hooks & (1U << NF_INET_LOCAL_IN | 1U << NF_INET_POST_ROUTING);
}

static bool bypass_match_covers_pool(const struct nft_match4 *match)
{
	return match->names_address && !match->negated;
}

/* Whether the rule has an action, and neither it nor an earlier rule of its chain exempts the pool4. */
static bool bypass_rule_hits_pool(const struct nft_rule4 *rules, const struct nft_rule4 *rule)
{
	if (rule->source.names_address || rule->action == NFT_ACTION_NONE)
		return false;
	for (const struct nft_rule4 *earlier = rules; earlier < rule; earlier++) {
		if (earlier->action != NFT_ACTION_ACCEPT || !bypass_match_covers_pool(&earlier->source))
			continue;
		if (earlier->family == rule->family && !strcmp(earlier->table, rule->table) &&
		    !strcmp(earlier->chain, rule->chain))
			return false;
	}
	return true;
}

/* Such as a list of bogons. */
static bool bypass_rule_drops_pool(const struct nft_rule4 *rule)
{
	if (rule->action != NFT_ACTION_DROP || !(rule->hooks & ~NFT_HOOK_LINK))
		return false;
	return bypass_match_covers_pool(&rule->source) || bypass_match_covers_pool(&rule->destination);
}

static bool bypass_pool_is_private(const struct bypass *bypass)
{
	return prefix4_is_benchmarking(bypass->addresses[0]) || prefix4_is_private(bypass->addresses[0]);
}

/* Such as the masquerading of an uplink, which is meant for the IPv4 hosts. */
static bool bypass_rule_hides_routed_pool(const struct bypass *bypass, const struct nft_rule4 *rules,
					  const struct nft_rule4 *rule)
{
	if (rule->action != NFT_ACTION_SNAT || bypass_pool_is_private(bypass))
		return false;
	return bypass_rule_hits_pool(rules, rule);
}

/* Whether it is source NAT for packets to the Internet, from whichever source. */
static bool bypass_rule_masquerades_uplink(const struct nft_rule4 *rule)
{
	if (rule->action != NFT_ACTION_SNAT || rule->misses_uplink)
		return false;
	return !rule->destination.is_read || rule->destination.negated;
}

/* Whether a rule of any chain accepts the pool4 or gives it its own source NAT, perhaps before the uplink's. */
static bool bypass_postrouting_names_pool(const struct nft_rule4 *rules, size_t count, const struct nft_rule4 *nat)
{
	for (const struct nft_rule4 *rule = rules; rule < rules + count; rule++) {
		if (!(rule->hooks & 1U << NF_INET_POST_ROUTING) || !bypass_match_covers_pool(&rule->source))
			continue;
		if (rule->action == NFT_ACTION_SNAT)
			return true;
		if (rule->action == NFT_ACTION_ACCEPT && !strcmp(rule->table, nat->table) &&
		    strcmp(rule->chain, nat->chain) != 0)
			return true;
	}
	return false;
}

static void bypass_print_rule(const struct bypass *bypass, const struct nft_rule4 *rule, const char *lead)
{
	printf("%sinstance %s: the %s %s %s %s", lead, bypass->instance->name, rule->handle ? "rule" : "policy of",
	       nft_family_name(rule->family), rule->table, rule->chain);
	if (rule->handle)
		printf(" handle %" PRIu64, rule->handle);
}

/* Returns the number of problems. */
static unsigned bypass_check_rule(const struct bypass *bypass, const struct nft_rule4 *rules, size_t count,
				  const struct nft_rule4 *rule)
{
	const bool transit = bypass->instance->transit;
	const bool forwards_at_ingress = rule->action == NFT_ACTION_FWD && rule->hooks & NFT_HOOK_INGRESS;

	if (bypass_rule_restricts_ipv4(rule, NFT_HOOK_LINK)) {
		bypass_print_rule(bypass, rule, "note: ");
		printf(" is for IPv4 frames on a link, where the packets of IPv6 hosts are IPv6: if the link has such "
		       "hosts, repeat the rule in a forward or input chain of an ip or inet table\n");
	} else if (!transit && bypass_rule_restricts_ipv4(rule, BYPASS_SKIPPED_HOOKS)) {
		/* A rule that marks or redirects closes nothing, and the fail-over guide has one. */
		const bool closes = rule->action == NFT_ACTION_DROP || rule->action == NFT_ACTION_JUMP;

		bypass_print_rule(bypass, rule, closes ? "" : "note: ");
		printf(" is for IPv4, and translated packets bypass it: " BYPASS_REMEDY "\n");
		return closes;
	} else if (transit && rule->checks_path && bypass_rule_hits_pool(rules, rule)) {
		bypass_print_rule(bypass, rule, "note: ");
		printf(" is a reverse path filter, and %s is not routed to the LANs: accept that source from the LANs before it\n",
		       bypass->source);
	} else if (transit && forwards_at_ingress && bypass_rule_hits_pool(rules, rule)) {
		bypass_print_rule(bypass, rule, "note: ");
		printf(" also forwards translated packets, which come back as forged: if its device has IPv6 hosts, "
		       "accept the source %s before it\n",
		       bypass->source);
	} else if (bypass_rule_misses_source(bypass, rule)) {
		bypass_print_rule(bypass, rule, "note: ");
		printf(" selects by source address, and IPv6 hosts have %s: match their input interface\n",
		       bypass->source);
	} else if (transit && bypass_rule_drops_pool(rule)) {
		bypass_print_rule(bypass, rule, "note: ");
		printf(" drops a range that includes %s, the addresses of the IPv6 hosts: unless it is meant for them, "
		       "exclude those\n",
		       bypass->source);
	} else if (transit && bypass_rule_hides_routed_pool(bypass, rules, rule)) {
		const bool hides = bypass_rule_masquerades_uplink(rule) &&
				   !bypass_postrouting_names_pool(rules, count, rule);

		bypass_print_rule(bypass, rule, hides ? "" : "note: ");
		printf(" also changes the source %s, so the log cannot tell who had an address: if the pool4 is routed "
		       "to this router, accept it before the rule, and otherwise name it in a source NAT rule\n",
		       bypass->source);
		return hides;
	}
	return 0;
}

static unsigned bypass_check_source_nat(const struct bypass *bypass, const struct nft_rule4 *rules, size_t count)
{
	const bool certain = prefix4_is_benchmarking(bypass->addresses[0]) && !bypass->legacy;

	if (!bypass_pool_is_private(bypass))
		return 0;
	for (const struct nft_rule4 *rule = rules; rule < rules + count; rule++)
		if (bypass_rule_masquerades_uplink(rule) &&
		    (!rule->source.is_present || rule->source.names_address != rule->source.negated))
			return 0;
	printf("%sinstance %s: no source NAT applies to %s, so its packets cannot reach the Internet: %sadd to an IPv4 "
	       "postrouting chain: oifname UPLINK masquerade\n",
	       certain ? "" : "note: ", bypass->instance->name, bypass->source,
	       bypass->is_implicit ? "reload the configuration after the firewall has flushed its rules, or " : "");
	return certain;
}

static bool bypass_rule_admits_pool(const struct nft_rule4 *rule, const struct nft_rule4 *chain)
{
	if (!rule->may_admit || !(rule->hooks & chain->hooks))
		return false;
	if (rule->family != chain->family || strcmp(rule->table, chain->table) != 0)
		return false;
	return !rule->source.is_read || rule->source.names_address != rule->source.negated;
}

static unsigned bypass_check_admitted(const struct bypass *bypass, const struct nft_rule4 *rules, size_t count)
{
	for (const struct nft_rule4 *chain = rules; chain < rules + count && !chain->handle; chain++) {
		bool is_admitted = chain->action != NFT_ACTION_DROP || chain->hooks != 1U << NF_INET_FORWARD;

		for (size_t i = 0; i < count && !is_admitted; i++)
			is_admitted = bypass_rule_admits_pool(&rules[i], chain);
		if (is_admitted)
			continue;
		bypass_print_rule(bypass, chain, "");
		printf(" drops the hosts' new connections as IPv4: accept them from the LAN's interface, with the "
		       "source %s\n",
		       bypass->source);
		return 1;
	}
	return 0;
}

static unsigned bypass_check_nftables(const struct bypass *bypass)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct nft_rule4 *rules;
	unsigned found = 0;
	size_t count;

	nft_rules4_read(&list, bypass->addresses, bypass->count, bypass->uplink);
	rules = (const void *)list.data;
	count = list.len / sizeof(*rules);
	for (size_t i = 0; i < count; i++)
		found += bypass_check_rule(bypass, rules, count, &rules[i]);
	if (bypass->legacy)
		printf("note: instance %s: the rules of iptables-legacy cannot be checked: " BYPASS_REMEDY "\n",
		       bypass->instance->name);
	if (bypass->instance->transit)
		found += bypass_check_source_nat(bypass, rules, count) + bypass_check_admitted(bypass, rules, count);
	return found;
}

/* ---- bridges ---- */

static int bypass_note_bridge(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	const struct nlattr *name = nlmsg_find_attr(header, sizeof(struct ifinfomsg), IFLA_IFNAME);
	const struct nlattr *info = nlmsg_find_attr(header, sizeof(struct ifinfomsg), IFLA_LINKINFO);
	const struct nlattr *kind = nft_find(info, IFLA_INFO_KIND);
	const struct nlattr *filtering = nft_find(nft_find(info, IFLA_INFO_DATA), IFLA_BR_VLAN_FILTERING);
	const struct bypass *bypass = arg;

	if (!name || !kind || nla_strcmp(kind, "bridge"))
		return NL_OK;
	if (filtering && nla_get_u8(filtering))
		printf("note: instance %s: br_netfilter makes the IPv6 rules see translated IPv4 packets arrive on %s, not "
		       "on its VLANs: set net.bridge.bridge-nf-call-iptables=0, or " BYPASS_REMEDY "\n",
		       bypass->instance->name, nla_get_string(name));
	return NL_OK;
}

static void bypass_note_bridges(struct bypass *bypass)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer calls = { 0 }, ignored = { 0 };
	const struct ifinfomsg header = { .ifi_family = AF_UNSPEC };
	struct nl_sock *socket;

	if (text_read("/proc/sys/net/bridge/bridge-nf-call-iptables", &calls, &ignored))
		return;
	if (keel_buffer_text(&calls)[0] != '1')
		return;
	socket = keel_rtnetlink_open();
	if (socket)
		keel_rtnetlink_ask(socket, keel_rtnetlink_message(RTM_GETLINK, NLM_F_DUMP, &header, sizeof(header)),
				   bypass_note_bridge, bypass, NULL);
	nl_socket_free(socket);
}

/* ---- policy routing ---- */

static int bypass_note_routing_rule(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	const struct fib_rule_hdr *rule = nlmsg_data(header);
	const struct nlattr *source = nlmsg_find_attr(header, sizeof(*rule), FRA_SRC);
	const struct nlattr *priority = nlmsg_find_attr(header, sizeof(*rule), FRA_PRIORITY);
	const struct bypass *bypass = arg;
	char text[PREFIX_TEXT];

	if (source && !bypass_prefix_has_pool(bypass, nla_get_u32(source), rule->src_len))
		printf("note: instance %s: the routing rule %u selects the source %s, and IPv6 hosts have %s: "
		       "add a rule with iif for them\n",
		       bypass->instance->name, priority ? nla_get_u32(priority) : 0,
		       prefix4_show(nla_data(source), rule->src_len, text), bypass->source);
	return NL_OK;
}

static void bypass_note_routing(struct bypass *bypass)
{
	const struct fib_rule_hdr header = { .family = AF_INET };
	struct nl_sock *socket = keel_rtnetlink_open();

	if (socket)
		keel_rtnetlink_ask(socket, keel_rtnetlink_message(RTM_GETRULE, NLM_F_DUMP, &header, sizeof(header)),
				   bypass_note_routing_rule, bypass, NULL);
	nl_socket_free(socket);
}

/* ---- IPsec ---- */

/* Collects the selectors of the IPv4 output policies that encrypt or block. */
static int bypass_collect_selector(struct nl_msg *message, void *arg)
{
	struct nlmsghdr *header = nlmsg_hdr(message);
	struct xfrm_userpolicy_info policy;

	if (nlmsg_datalen(header) < (int)sizeof(policy))
		return NL_OK;
	memcpy(&policy, nlmsg_data(header), sizeof(policy));
	if (policy.dir != XFRM_POLICY_OUT || policy.sel.family != AF_INET)
		return NL_OK;
	if (policy.action == XFRM_POLICY_BLOCK || nlmsg_find_attr(header, sizeof(policy), XFRMA_TMPL))
		keel_buffer_append(arg, &policy.sel, sizeof(policy.sel));
	return NL_OK;
}

/* Whether a policy takes the packets from pool4 to all destinations of this one. */
static bool bypass_selector_is_covered(const struct bypass *bypass, const struct xfrm_selector *wanted,
				       const struct xfrm_selector *selectors, size_t count)
{
	for (const struct xfrm_selector *other = selectors; other < selectors + count; other++) {
		if (other->prefixlen_s && !bypass_prefix_has_pool(bypass, other->saddr.a4, other->prefixlen_s))
			continue;
		if (other != wanted && (other->proto || other->prefixlen_d > wanted->prefixlen_d))
			continue;
		if (!((uint64_t)ntohl(other->daddr.a4 ^ wanted->daddr.a4) >> (32 - other->prefixlen_d)))
			return true;
	}
	return false;
}

static unsigned bypass_check_ipsec(const struct bypass *bypass)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct xfrm_userpolicy_id header = { 0 };
	struct nl_sock *socket = nl_socket_alloc();
	char source[PREFIX_TEXT], destination[PREFIX_TEXT];
	const struct xfrm_selector *selectors;
	unsigned found = 0;
	size_t count;

	if (socket && !nl_connect(socket, NETLINK_XFRM))
		keel_rtnetlink_ask(socket,
				   keel_rtnetlink_message(XFRM_MSG_GETPOLICY, NLM_F_DUMP, &header, sizeof(header)),
				   bypass_collect_selector, &list, NULL);
	nl_socket_free(socket);
	selectors = (const void *)list.data;
	count = list.len / sizeof(*selectors);
	for (size_t i = 0; i < count; i++) {
		if (bypass_selector_is_covered(bypass, &selectors[i], selectors, count))
			continue;
		printf("%sinstance %s: the IPsec policy from %s to %s misses IPv6 hosts, which have %s, so their packets "
		       "can leave unencrypted: add a policy for that source that encrypts or blocks them\n",
		       bypass->instance->transit ? "" : "note: ", bypass->instance->name,
		       prefix4_show(&selectors[i].saddr, selectors[i].prefixlen_s, source),
		       prefix4_show(&selectors[i].daddr, selectors[i].prefixlen_d, destination), bypass->source);
		found += bypass->instance->transit;
	}
	return found;
}

unsigned check_bypass(const struct own *instance, const struct entries *pool4, const char *uplink)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer tables = { 0 }, ignored = { 0 };
	struct bypass bypass = { .instance = instance, .uplink = uplink, .source = "the router's address" };
	char text[PREFIX_TEXT];
	unsigned found;

	for (; bypass.count < pool4->count && bypass.count < BYPASS_ADDRESSES_MAX; bypass.count++)
		bypass.addresses[bypass.count] = ntohl(pool4->entry[bypass.count].pool4.prefix.address.s_addr);
	if (pool4->count) {
		const struct prefix4 *first = &pool4->entry[0].pool4.prefix;

		bypass.is_implicit = pool4->entry[0].is_implicit;
		snprintf(bypass.source, sizeof(bypass.source), "%s%s",
			 prefix4_show(&first->address, first->length, text),
			 pool4->count > 1 ? " and the rest of pool4" : "");
	}
	bypass.legacy = !text_read("/proc/net/ip_tables_names", &tables, &ignored) && tables.len;
	found = bypass_check_nftables(&bypass);
	if (!instance->transit)
		bypass_note_bridges(&bypass);
	bypass_note_routing(&bypass);
	return found + bypass_check_ipsec(&bypass);
}
