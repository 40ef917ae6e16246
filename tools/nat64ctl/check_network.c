// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/check_network.h"

#include <glob.h>
#include <stdio.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/prefix.h"
#include "tools/nat64ctl/text.h"

#define RADVD_FILE "/etc/radvd.conf"
#define SEPARATORS " \t\"';{}=,"
#define UNBOUND_DEFAULT_PREFIX "64:ff9b::/96"

struct network {
	const struct own *instances;
	size_t count;
	char pool6[PREFIX_TEXT]; /* of the first stateful instance, for remedies */
	bool advertises, has_pref64, has_rdnss;
	bool has_dns64_module, has_dns64_prefix;
	bool has_option_108;
};

/* words is one line without its comment and punctuation; a NULL ends it. */
typedef void network_visit_fn(struct network *network, const char *path, char **words);

static void network_read_file(struct network *network, const char *path, network_visit_fn *visit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };

	if (text_read(path, &text, &ignored) || !text.len)
		return;
	for (char *rest = (char *)text.data; rest;) {
		char *line = strsep(&rest, "\n"), *words[TEXT_WORDS_MAX + 1] = { NULL }, *position;

		line[strcspn(line, "#")] = '\0';
		for (size_t i = 0; i < TEXT_WORDS_MAX; i++)
			words[i] = strtok_r(i ? NULL : line, SEPARATORS, &position);
		if (words[0])
			visit(network, path, words);
	}
}

static void network_read(struct network *network, const char *pattern, network_visit_fn *visit)
{
	glob_t files;

	if (glob(pattern, 0, NULL, &files))
		return;
	for (size_t i = 0; i < files.gl_pathc; i++)
		network_read_file(network, files.gl_pathv[i], visit);
	globfree(&files);
}

static void network_compare_prefix(const struct network *network, const char *path, const char *keyword,
				   const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	char shown[PREFIX_TEXT];
	struct prefix6 prefix;

	if (!text || prefix6_parse(text, &prefix, &ignored))
		return;
	for (size_t i = 0; i < network->count; i++)
		if (network->instances[i].length == prefix.length &&
		    IN6_ARE_ADDR_EQUAL(&network->instances[i].pool6, &prefix.address))
			return;
	printf("note: %s: hosts will use %s, which no instance translates: write %s %s\n", path,
	       prefix6_show(&prefix.address, prefix.length, shown), keyword, network->pool6);
}

static void network_visit_radvd(struct network *network, const char *path, char **words)
{
	for (; *words; words++) {
		network->advertises |= !strcasecmp(*words, "interface");
		network->has_rdnss |= !strcasecmp(*words, "RDNSS");
		if (strcasecmp(*words, "nat64prefix") != 0)
			continue;
		network->has_pref64 = true;
		network_compare_prefix(network, path, "nat64prefix", words[1]);
	}
}

static void network_visit_unbound(struct network *network, const char *path, char **words)
{
	for (; *words; words++) {
		network->has_dns64_module |= !strcmp(*words, "dns64");
		if (strcmp(*words, "dns64-prefix:") != 0)
			continue;
		network->has_dns64_prefix = true;
		network_compare_prefix(network, path, "dns64-prefix:", words[1]);
	}
}

static void network_visit_dnsmasq(struct network *network, const char *path, char **words)
{
	if (strncmp(words[0], "dhcp-option", strlen("dhcp-option")) != 0)
		return;
	/* Tags, which have a colon, may precede the option. */
	for (words++; *words && strchr(*words, ':') && strncmp(*words, "option:", strlen("option:")) != 0;)
		words++;
	network->has_option_108 |= *words && (!strcmp(*words, "108") || !strcmp(*words, "option:ipv6-only"));
}

void check_network(const struct own *instances, size_t count)
{
	struct network network = { .instances = instances, .count = count };

	for (size_t i = 0; i < count && !network.pool6[0]; i++)
		if (!instances[i].stateless)
			prefix6_show(&instances[i].pool6, instances[i].length, network.pool6);
	if (!network.pool6[0])
		return;
	network_read(&network, RADVD_FILE, network_visit_radvd);
	network_read(&network, "/etc/unbound/unbound.conf", network_visit_unbound);
	network_read(&network, "/etc/unbound/unbound.conf.d/*.conf", network_visit_unbound);
	network_read(&network, "/etc/dnsmasq.conf", network_visit_dnsmasq);
	network_read(&network, "/etc/dnsmasq.d/*", network_visit_dnsmasq);
	if (network.has_dns64_module && !network.has_dns64_prefix)
		network_compare_prefix(&network, "Unbound", "dns64-prefix:", UNBOUND_DEFAULT_PREFIX);
	if (network.has_dns64_prefix && !network.has_dns64_module)
		puts("note: Unbound ignores its dns64-prefix: write module-config: \"dns64 validator iterator\"");
	if (!network.has_option_108 || !network.advertises)
		return;
	if (!network.has_pref64)
		printf("note: DHCP option 108 turns off hosts' IPv4, but " RADVD_FILE
		       " announces no prefix for their CLAT: add nat64prefix %s {};\n",
		       network.pool6);
	if (!network.has_rdnss)
		puts("note: DHCP option 108 turns off hosts' IPv4, but " RADVD_FILE
		     " announces no name server: add RDNSS ADDRESS {};");
}
