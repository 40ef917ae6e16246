// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/map/map.h"

#include <arpa/inet.h>
#include <errno.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/binding.h"

#define LIST_TRIES 5

static int map_change(struct keel_netlink *kernel, uint8_t command, const char *instance,
		      const struct osnc_nat64_map_rule *rule, struct keel_buffer *error)
{
	struct nl_msg *message = instance_message(kernel, command, 0, instance);
	int ret;

	if (message && rule && nla_put(message, OSNC_NAT64_ATTR_MAP_RULE, sizeof(*rule), rule))
		nlmsg_free(keel_take(message));
	ret = tell(kernel, message, error);
	if (ret == -EOPNOTSUPP)
		keel_buffer_puts(error, "; the loaded module has no MAP-T, so load the new one");
	return ret;
}

int run_map_add(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		struct keel_buffer *error)
{
	struct osnc_nat64_map_rule rule;

	if (map_rule_parse(operands + 1, n - 1, &rule, error))
		return -EINVAL;
	return map_change(kernel, OSNC_NAT64_CMD_MAP_ADD, operands[0], &rule, error);
}

int run_map_remove(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error)
{
	struct osnc_nat64_map_rule rule = { 0 };
	struct prefix6 prefix;

	if (prefix6_parse(operands[1], &prefix, error))
		return -EINVAL;
	memcpy(rule.prefix6, &prefix.address, sizeof(rule.prefix6));
	rule.length6 = prefix.length;
	return map_change(kernel, OSNC_NAT64_CMD_MAP_REMOVE, operands[0], &rule, error);
}

int map_state(struct keel_netlink *kernel, char **words, int count, struct keel_buffer *error)
{
	return run_map_add(kernel, NULL, words + 1, count - 1, error);
}

/* Files without rules must work while the module of an earlier release is loaded. */
static int map_tolerate_old_module(int ret, struct keel_buffer *error)
{
	if (ret != -EOPNOTSUPP)
		return ret;
	keel_buffer_clear(error);
	return 0;
}

int map_flush(struct keel_netlink *kernel, const char *instance, struct keel_buffer *error)
{
	return map_tolerate_old_module(map_change(kernel, OSNC_NAT64_CMD_MAP_REMOVE, instance, NULL, error), error);
}

static int map_collect(uint8_t command, struct nlattr **attrs, void *list)
{
	struct map_entry entry = { .has_edge = attrs[OSNC_NAT64_ATTR_MAP_EDGE] };

	if (!attrs[OSNC_NAT64_ATTR_MAP_RULE])
		return -EBADMSG;
	nla_memcpy(&entry.rule, attrs[OSNC_NAT64_ATTR_MAP_RULE], sizeof(entry.rule));
	if (entry.has_edge)
		nla_memcpy(&entry.edge, attrs[OSNC_NAT64_ATTR_MAP_EDGE], sizeof(entry.edge));
	return keel_buffer_append(list, &entry, sizeof(entry));
}

int map_list(struct keel_netlink *kernel, const char *instance, struct keel_buffer *list, struct keel_buffer *error)
{
	int ret = -EAGAIN;

	for (int i = 0; i < LIST_TRIES && ret == -EAGAIN; i++) {
		keel_buffer_clear(list);
		keel_buffer_clear(error);
		ret = keel_netlink_ask(kernel, instance_message(kernel, OSNC_NAT64_CMD_MAP_GET, NLM_F_DUMP, instance),
				       OSNC_NAT64_ATTR_MAX, map_collect, list, error);
	}
	return map_tolerate_old_module(ret, error);
}

static int map_text_print(struct keel_buffer *text, FILE *out)
{
	const char *lines = keel_buffer_text(text);

	if (!lines || text->failed)
		return -ENOMEM;
	fputs(lines, out);
	return 0;
}

int map_save(struct keel_netlink *kernel, const char *instance, const char *name, FILE *out, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const int ret = map_list(kernel, instance, &list, error);
	const struct map_entry *entry = (const void *)list.data;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (ret)
		return ret;
	for (size_t i = 0; i < list.len / sizeof(*entry); i++)
		map_rule_state(name, &entry[i].rule, &text);
	return map_text_print(&text, out);
}

static int map_json_print(json_t *value)
{
	if (!value)
		return -ENOMEM;
	json_dumpf(value, stdout, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
	putchar('\n');
	json_decref(value);
	return 0;
}

static json_t *map_rule_json(const struct osnc_nat64_map_rule *rule)
{
	char v4[PREFIX_TEXT], v6[PREFIX_TEXT], end_user[PREFIX_TEXT];

	prefix6_show(rule->end_user, rule->end_user_length, end_user);
	return json_pack("{s:s, s:s, s:i, s:i, s:i, s:i, s:s?, s:b, s:b}", "ipv6",
			 prefix6_show(rule->prefix6, rule->length6, v6), "ipv4",
			 prefix4_show(&rule->prefix4, rule->length4, v4), "ea_bits", rule->ea_length, "psid_offset",
			 rule->psid_offset, "psid_length", rule->psid_length, "psid", rule->psid, "end_user_prefix",
			 rule->end_user_length ? end_user : NULL, "mesh", rule->flags & OSNC_NAT64_MAP_F_MESH,
			 "pack_ports", rule->flags & OSNC_NAT64_MAP_F_PACK_PORTS);
}

int run_map_list(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		 struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const int ret = map_list(kernel, operands[0], &list, error);
	const struct map_entry *entry = (const void *)list.data;
	json_t *array;

	if (ret)
		return ret;
	if (!given->json) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		for (size_t i = 0; i < list.len / sizeof(*entry); i++) {
			map_rule_show(&entry[i].rule, &text);
			keel_buffer_putc(&text, '\n');
		}
		return map_text_print(&text, stdout);
	}
	array = json_array();
	for (size_t i = 0; i < list.len / sizeof(*entry); i++) {
		if (json_array_append_new(array, map_rule_json(&entry[i].rule))) {
			json_decref(array);
			return -ENOMEM;
		}
	}
	return map_json_print(array);
}

static int map_edge_print(const struct map_entry *entry, bool json)
{
	const struct map_ports ports = map_ports_of(&entry->rule, &entry->edge);
	const unsigned count = ports.ranges * ports.size;
	char prefix[PREFIX_TEXT], v4[PREFIX_TEXT], v6[INET6_ADDRSTRLEN];
	struct in6_addr network = { 0 };

	memcpy(&network, entry->edge.address6, sizeof(network) / 2);
	prefix6_show(&network, entry->rule.length6 + entry->rule.ea_length, prefix);
	prefix4_show(&entry->edge.address4, entry->edge.length4, v4);
	inet_ntop(AF_INET6, entry->edge.address6, v6, sizeof(v6));
	if (json)
		return map_json_print(json_pack("{s:s, s:s, s:s, s:i, s:i, s:i, s:i, s:i, s:i, s:i, s:o}", "prefix",
						prefix, "ipv6", v6, "ipv4", v4, "psid", entry->edge.psid, "psid_length",
						entry->edge.psid_length, "ports", count, "first_port", ports.first,
						"range_size", ports.size, "range_step", ports.step, "ranges",
						ports.ranges, "first_packed_port",
						ports.first_packed ? json_integer(ports.first_packed) : json_null()));
	printf("prefix %s\nipv6 %s\nipv4 %s\n", prefix, v6, v4);
	if (!entry->edge.psid_length)
		return 0;
	printf("psid %u\nports", entry->edge.psid);
	for (unsigned i = 0, first = ports.first; i < ports.ranges; i++, first += ports.step)
		printf(" %u-%u", first, first + ports.size - 1);
	putchar('\n');
	if (ports.first_packed)
		printf("packed-ports %u-%u\n", ports.first_packed, ports.first_packed + count - 1);
	return 0;
}

static int map_query_put(struct nl_msg *message, const char *text, struct keel_buffer *error)
{
	struct in_addr address;
	struct prefix6 prefix;
	uint16_t port;

	if (strchr(text, ':') != strrchr(text, ':')) {
		if (prefix6_parse(text, &prefix, error))
			return -EINVAL;
		return nla_put(message, OSNC_NAT64_ATTR_MAP_ADDRESS, sizeof(prefix.address), &prefix.address) ? -ENOMEM
													      : 0;
	}
	if (parse_end(text, AF_INET, &address, &port, error))
		return -EINVAL;
	if (nla_put(message, OSNC_NAT64_ATTR_MAP_ADDRESS, sizeof(address), &address) ||
	    nla_put_u16(message, OSNC_NAT64_ATTR_MAP_PORT, port))
		return -ENOMEM;
	return 0;
}

static int map_query(struct keel_netlink *kernel, const char *instance, const char *text, struct keel_buffer *list,
		     struct keel_buffer *error)
{
	struct nl_msg *message = instance_message(kernel, OSNC_NAT64_CMD_MAP_GET, 0, instance);
	const int ret = message ? map_query_put(message, text, error) : -ENOMEM;

	if (ret) {
		nlmsg_free(message);
		return ret;
	}
	return keel_netlink_ask(kernel, message, OSNC_NAT64_ATTR_MAX, map_collect, list, error);
}

int run_map_lookup(struct keel_netlink *kernel, const struct given *given, char **operands, int n,
		   struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct map_entry *entry;
	int ret;

	if (n > 1)
		ret = map_query(kernel, operands[0], operands[1], &list, error);
	else
		ret = map_list(kernel, operands[0], &list, error);
	if (ret)
		return ret;
	entry = (const void *)list.data;
	for (size_t i = 0; i < list.len / sizeof(*entry); i++)
		if (entry[i].has_edge)
			return map_edge_print(&entry[i], given->json);
	keel_buffer_printf(error, "instance %s is not a customer edge: name an IPv6 prefix or IPV4#PORT", operands[0]);
	return -EINVAL;
}
