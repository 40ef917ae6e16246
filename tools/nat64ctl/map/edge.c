// SPDX-License-Identifier: GPL-2.0-or-later
/* nat64ctl edge: the device, routes and source NAT of a MAP-T customer edge, from a DHCPv6 lease. */
#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/link.h"
#include "tools/nat64ctl/map/dhcp.h"
#include "tools/nat64ctl/nft_run.h"

/* The NAT table is kept as a file, so that a firewall that flushes the ruleset can include it. */
#define RULESET_DIRECTORY "/run/nat64-edge"
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

static int edge_check_name(const char *name, struct keel_buffer *error)
{
	if (link_name_is_valid(name) && !name[strspn(name, NAME_CHARACTERS)])
		return 0;
	keel_buffer_puts(error, "the device name must be 1 to 15 letters, digits, '-', '_' and '.'");
	return -EINVAL;
}

static void edge_ruleset_path(const char *name, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, RULESET_DIRECTORY "/%s.nft", name);
}

/* Replaces the edge's table by one with these chains, in one transaction; NULL removes it. */
static int edge_replace_table(const char *name, const char *chains, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char path[PATH_MAX];
	int ret;

	keel_buffer_printf(&text, "table ip nat64-edge-%s\ndelete table ip nat64-edge-%s\n", name, name);
	if (chains)
		keel_buffer_printf(&text, "table ip nat64-edge-%s {\n%s}\n", name, chains);
	if (text.failed)
		return -ENOMEM;
	edge_ruleset_path(name, path);
	if (mkdir(RULESET_DIRECTORY, 0755) && errno != EEXIST)
		ret = -errno;
	else
		ret = keel_disk_replace(path, text.data, text.len, false);
	if (!ret)
		return nft_run("-f", path, error);
	keel_buffer_printf(error, "cannot write %s: %s", path, strerror(-ret));
	return ret;
}

static int edge_apply_nat(const char *name, const struct osnc_nat64_map_rule *basic, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chain = { 0 };
	const struct osnc_nat64_map_edge edge = map_edge_of(basic);
	const struct map_ports ports = map_ports_of(basic, &edge);
	const unsigned first = ports.first_packed ? ports.first_packed : ports.first;
	char address[INET_ADDRSTRLEN];

	inet_ntop(AF_INET, &edge.address4, address, sizeof(address));
	/* It precedes the router's own masquerading, which knows neither the address nor the ports. */
	keel_buffer_printf(
		&chain, "\tchain postrouting {\n\t\ttype nat hook postrouting priority 99\n\t\toifname \"%s\" ", name);
	if (edge.psid_length)
		keel_buffer_printf(&chain, "meta l4proto { tcp, udp, icmp } snat to %s:%u-%u", address,
				   first ? first : 1, first + ports.size * ports.ranges - 1);
	else
		keel_buffer_printf(&chain, "snat to %s", address);
	keel_buffer_puts(&chain, "\n\t}\n");
	if (chain.failed)
		return -ENOMEM;
	return edge_replace_table(name, keel_buffer_text(&chain), error);
}

static int edge_apply_device(struct keel_netlink *kernel, const char *name, const struct map_domain *domain,
			     struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char relay[PREFIX_TEXT];

	keel_buffer_printf(&text, "version 2\ndevice %s prefix=%s\n", name,
			   prefix6_show(&domain->relay.address, domain->relay.length, relay));
	for (size_t i = 0; i < domain->count; i++)
		map_rule_state(name, &domain->rule[i], &text);
	map_edge_state_routes(name, &domain->rule[0], &text);
	if (!keel_buffer_text(&text) || text.failed)
		return -ENOMEM;
	return load_edge(kernel, (char *)text.data, error);
}

int run_edge_up(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error)
{
	struct prefix6 delegated[MAP_DELEGATED_MAX];
	struct map_domain domain;
	struct osnc_nat64_map_rule *basic = &domain.rule[0];
	int ret;

	if (edge_check_name(operands[0], error) || map_dhcp_parse(operands[1], &domain, error))
		return -EINVAL;
	for (int i = 2; i < n; i++)
		if (prefix6_parse(operands[i], &delegated[i - 2], error))
			return -EINVAL;
	if (!map_domain_select(&domain, delegated, (size_t)n - 2)) {
		keel_buffer_printf(error, "no rule of DHCPv6 option 95 contains the delegated prefix %s", operands[2]);
		return -EINVAL;
	}
	if (basic->psid_offset && map_edge_of(basic).psid_length)
		basic->flags |= OSNC_NAT64_MAP_F_PACK_PORTS;
	ret = edge_apply_device(kernel, operands[0], &domain, error);
	if (ret)
		return ret;
	return edge_apply_nat(operands[0], basic, error);
}

/* A DHCPv6 client calls this for every kind of loss, so an edge that is down already is no error. */
int run_edge_down(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		  struct keel_buffer *error)
{
	char path[PATH_MAX];
	int ret = edge_check_name(operands[0], error);

	if (!ret && if_nametoindex(operands[0]))
		ret = run_device_remove(kernel, given, operands, n, error);
	if (ret)
		return ret;
	edge_ruleset_path(operands[0], path);
	if (access(path, F_OK))
		return 0;
	ret = edge_replace_table(operands[0], NULL, error);
	if (!ret)
		unlink(path);
	return ret;
}
