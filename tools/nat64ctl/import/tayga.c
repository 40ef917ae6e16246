// SPDX-License-Identifier: GPL-2.0-or-later
/* tayga.conf(5) of TAYGA 0.9.2 to 0.9.6. A dynamic pool becomes a stateful instance; static maps alone, a stateless one. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/device_file.h"
#include "tools/nat64ctl/import/tun.h"
#include "tools/nat64ctl/prefix.h"
#include "tools/nat64ctl/text.h"

struct tayga {
	struct import *import;
	char pool4[PREFIX_TEXT], pool6[PREFIX_TEXT];
	struct in_addr own4; /* ipv4-addr of a stateless instance, or 0 */
	bool has_device;
};

typedef int tayga_visit_fn(struct tayga *tayga, char **words, int count, struct keel_buffer *error);

static int tayga_expect(char **words, int count, int arguments, struct keel_buffer *error)
{
	if (count == arguments + 1)
		return 0;
	keel_buffer_printf(error, "%s takes %d argument%s", words[0], arguments, arguments == 1 ? "" : "s");
	return -EINVAL;
}

/* The first pass: the directives that decide how the others are converted. */
static int tayga_scan(struct tayga *tayga, char **words, int count, struct keel_buffer *error)
{
	struct prefix4 pool;

	if (!strcasecmp(words[0], "tun-device")) {
		tayga->has_device = true;
		return tayga_expect(words, count, 1, error) ? -EINVAL : import_set_name(tayga->import, words[1], error);
	}
	if (strcasecmp(words[0], "dynamic-pool") != 0)
		return 0;
	if (tayga_expect(words, count, 1, error) || prefix4_parse(words[1], &pool, error))
		return -EINVAL;
	/* Subscribers share addresses, so the largest pool4 entry is ample. */
	prefix4_show(&pool.address, pool.length < 16 ? 16 : pool.length, tayga->pool4);
	tayga->import->stateful = true;
	return 0;
}

static int tayga_convert_source(struct tayga *tayga, char **words, int family, struct keel_buffer *error)
{
	struct in6_addr address;

	if (inet_pton(family, words[1], &address) != 1) {
		keel_buffer_printf(error, "%s: '%s' is not an address", words[0], words[1]);
		return -EINVAL;
	}
	if (tayga->import->stateful) {
		import_note(tayga->import, "no equivalent: %s %s", words[0], words[1]);
		return 0;
	}
	if (family == AF_INET)
		memcpy(&tayga->own4, &address, sizeof(tayga->own4));
	keel_buffer_printf(&tayga->import->settings, " %s=%s", family == AF_INET ? "error-pool4" : "error-source6",
			   words[1]);
	import_note(tayga->import, "%s %s: the source of translated errors only; it does not answer pings", words[0],
		    words[1]);
	return 0;
}

static bool tayga_convert_strict(struct import *import, const char *value)
{
	static const char *const words[] = { "no", "yes", "off", "on", "false", "true", "0", "1" };

	for (size_t i = 0; i < KEEL_COUNT(words); i++) {
		if (strcasecmp(value, words[i]) != 0)
			continue;
		keel_buffer_printf(&import->settings, " wkp-non-global=%d", i % 2 == 0);
		return true;
	}
	return false;
}

static bool tayga_convert_mtu(struct import *import, const char *value)
{
	long long mtu;

	if (!text_parse_number(value, &mtu) || mtu < 1280 || mtu > 65535)
		return false;
	keel_buffer_printf(&import->settings, " lowest-ipv6-mtu=%lld", mtu);
	return true;
}

/* TAYGA compares only the start of the word. */
static bool tayga_convert_checksum(struct import *import, const char *value)
{
	const bool drop = !strncasecmp(value, "dr", 2);
	const bool forward = !strncasecmp(value, "fwd", 3) || !strncasecmp(value, "forw", 4);

	if (forward)
		import_note(import, "udp-cksum-mode %s: a missing checksum is computed instead", value);
	keel_buffer_printf(&import->settings, " amend-udp-checksum-zero=%d", !drop);
	return drop || forward || !strncasecmp(value, "calc", 4);
}

/* Directives that become one setting. A converter returns false if the value is invalid. */
static const struct tayga_option {
	const char *name, *values;
	bool (*convert)(struct import *import, const char *value);
} tayga_options[] = {
	{ "wkpf-strict", "yes or no", tayga_convert_strict },
	{ "offlink-mtu", "1280 to 65535", tayga_convert_mtu },
	{ "udp-cksum-mode", "drop, calc or fwd", tayga_convert_checksum },
};

static int tayga_convert_option(struct import *import, const struct tayga_option *option, char **words, int count,
				struct keel_buffer *error)
{
	if (tayga_expect(words, count, 1, error))
		return -EINVAL;
	if (option->convert(import, words[1]))
		return 0;
	keel_buffer_printf(error, "%s must be %s, not '%.40s'", option->name, option->values, words[1]);
	return -EINVAL;
}

static int tayga_convert(struct tayga *tayga, char **words, int count, struct keel_buffer *error)
{
	struct import *import = tayga->import;
	const bool v4 = !strcasecmp(words[0], "ipv4-addr");

	if (!strcasecmp(words[0], "tun-device") || !strcasecmp(words[0], "dynamic-pool"))
		return 0;
	if (v4 || !strcasecmp(words[0], "ipv6-addr"))
		return tayga_expect(words, count, 1, error)
			       ? -EINVAL
			       : tayga_convert_source(tayga, words, v4 ? AF_INET : AF_INET6, error);
	if (!strcasecmp(words[0], "prefix")) {
		if (tayga_expect(words, count, 1, error) || import_set_pool6(import, words[1], error))
			return -EINVAL;
		snprintf(tayga->pool6, sizeof(tayga->pool6), "%s", words[1]);
		return 0;
	}
	for (size_t i = 0; i < KEEL_COUNT(tayga_options); i++)
		if (!strcasecmp(words[0], tayga_options[i].name))
			return tayga_convert_option(import, &tayga_options[i], words, count, error);
	if (strcasecmp(words[0], "map") != 0) {
		import_note(import, "no equivalent: %s %s", words[0], count > 1 ? words[1] : "");
		return 0;
	}
	if (tayga_expect(words, count, 2, error))
		return -EINVAL;
	if (!import->stateful)
		return import_add_eam(import, words[1], words[2], error);
	import_note(import, "no equivalent beside dynamic-pool: map %s %s; add a bib statement for each port", words[1],
		    words[2]);
	return 0;
}

static int tayga_walk(struct tayga *tayga, const char *text, const char *file, tayga_visit_fn *visit,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	char *copy = strdup(text), *rest = copy, *words[TEXT_WORDS_MAX];
	int ret = copy ? 0 : -ENOMEM;

	for (unsigned line = 1; rest && !ret; line++) {
		const int count = text_split(strsep(&rest, "\n"), words, &why);

		ret = count > 0 ? visit(tayga, words, count, &why) : count;
		if (ret)
			keel_buffer_printf(error, "%s:%u: %s", file, line, keel_buffer_text(&why));
	}
	free(copy);
	return ret;
}

static void tayga_add_route(struct import *import, const char *prefix)
{
	keel_buffer_printf(&import->statements, "route %s %s\n", import->name, prefix);
}

/* The mapping of an address in 192.0.0.0/29, which is the host's own (RFC 7335), or NULL. */
static const struct eam *tayga_find_host_map(const struct import *import)
{
	for (size_t i = 0; i < import->eamt.count; i++)
		if (ntohl(import->eamt.entry[i].eam.v4.address.s_addr) >> 3 == 0xc0000000 >> 3)
			return &import->eamt.entry[i].eam;
	return NULL;
}

/* A CLAT or an edge relay: the mapped hosts have IPv4, and the prefix lies beyond the uplink. */
static void tayga_route_ipv4_hosts(struct import *import, const struct eam *own)
{
	char text[PREFIX_TEXT];

	for (size_t i = 0; i < import->eamt.count; i++) {
		const struct prefix6 *v6 = &import->eamt.entry[i].eam.v6;

		tayga_add_route(import, prefix6_show(&v6->address, v6->length, text));
	}
	prefix4_show(&own->v4.address, 32, text);
	keel_buffer_printf(&import->statements, "address %s %s\n", import->name, text);
	tayga_add_route(import, "0.0.0.0/0");
	import_note(import, "map %s is this host's own IPv4 address, so the device gets it and the default route;",
		    text);
	import_note(import, "  nat64ctl clat does the same without a file, and follows changes of network");
}

static void tayga_route_ipv6_hosts(const struct tayga *tayga)
{
	struct import *import = tayga->import;
	bool own_routed = !tayga->own4.s_addr;
	char text[PREFIX_TEXT];

	for (size_t i = 0; i < import->eamt.count; i++) {
		const struct prefix4 *v4 = &import->eamt.entry[i].eam.v4;

		tayga_add_route(import, prefix4_show(&v4->address, v4->length, text));
		own_routed |= v4->address.s_addr == tayga->own4.s_addr;
	}
	/* Reverse path filters need a route to the source of translated errors. */
	if (!own_routed)
		tayga_add_route(import, prefix4_show(&tayga->own4, 32, text));
	tayga_add_route(import, tayga->pool6);
	import_note(import, "route: TAYGA's file has none; these suit mapped hosts that have IPv6. To copy the real");
	import_note(import, "  addresses and routes, as an edge relay needs, import on the router while TAYGA runs");
}

/* Source NAT and firewall rules that name TAYGA's device need a device here too. */
static void tayga_add_device(const struct tayga *tayga)
{
	struct import *import = tayga->import;
	const struct eam *own = tayga_find_host_map(import);
	const char *name = import->name;

	keel_buffer_puts(&import->settings, " hooks=0");
	if (import->stateful)
		keel_buffer_printf(&import->statements, "pool4 %s %s\n", name, tayga->pool4);
	keel_buffer_printf(&import->statements, "device %s instance=%s\n", name, name);
	import->has_device = true;
	if (import->stateful) {
		import_note(import, "dynamic-pool: hosts share addresses and ports instead of leasing an address each");
		import_note(
			import,
			"dynamic-pool: stopping Debian's tayga service removes its masquerading (CONFIGURE_NAT44);");
		import_note(import, "  if you rely on that, add to a postrouting chain: ip saddr %s masquerade",
			    tayga->pool4);
		tayga_add_route(import, tayga->pool4);
		tayga_add_route(import, tayga->pool6);
	} else if (import_tun_copy(import)) {
		import_note(import, "address, route: copied from the device %s", name);
	} else if (own) {
		tayga_route_ipv4_hosts(import, own);
	} else {
		tayga_route_ipv6_hosts(tayga);
	}
	import_note(import, "tun-device: remove TAYGA's device before loading this file (ip link del %s)", name);
}

int import_tayga(struct import *import, char *text, const char *file, const char *mode, struct keel_buffer *error)
{
	struct tayga tayga = { .import = import };
	int ret = tayga_walk(&tayga, text, file, tayga_scan, error);

	if (!ret)
		ret = tayga_walk(&tayga, text, file, tayga_convert, error);
	if (ret)
		return ret;
	if (!tayga.has_device || (import->stateful && !tayga.pool6[0])) {
		keel_buffer_printf(error, "%s: %s", file,
				   tayga.has_device ? "dynamic-pool without prefix has no equivalent"
						    : "not a TAYGA configuration: it has no tun-device");
		return -EINVAL;
	}
	/* Without a prefix the direction of each route is unknown, and a file has room for only so many. */
	if (tayga.pool6[0] && import->eamt.count + 2 <= DEVICE_FILE_ROUTES_MAX)
		tayga_add_device(&tayga);
	else
		import_note(import,
			    "tun-device %s: netfilter hooks receive the packets, so source NAT does not see them",
			    import->name);
	return 0;
}
