// SPDX-License-Identifier: GPL-2.0-or-later
/* tayga.conf(5) of TAYGA 0.9.2. A dynamic pool becomes a stateful instance; static maps alone, a stateless one. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/import/import.h"
#include "tools/nat64ctl/prefix.h"
#include "tools/nat64ctl/text.h"

struct tayga {
	struct import *import;
	char pool4[PREFIX_TEXT], pool6[PREFIX_TEXT];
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
	keel_buffer_printf(&tayga->import->settings, " %s=%s", family == AF_INET ? "error-pool4" : "error-source6",
			   words[1]);
	import_note(tayga->import, "%s %s: the source of translated errors only; it does not answer pings", words[0],
		    words[1]);
	return 0;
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

int import_tayga(struct import *import, char *text, const char *file, const char *mode, struct keel_buffer *error)
{
	struct tayga tayga = { .import = import };
	const char *name = import->name;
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
	if (!import->stateful) {
		import_note(import, "tun-device %s: not needed, because netfilter hooks receive the packets", name);
		return 0;
	}
	keel_buffer_puts(&import->settings, " hooks=0");
	keel_buffer_printf(&import->statements, "pool4 %s %s\n", name, tayga.pool4);
	import_note(import, "dynamic-pool: hosts share addresses and ports instead of leasing an address each");
	keel_buffer_printf(&import->statements, "device %s instance=%s\nroute %s %s\nroute %s %s\n", name, name, name,
			   tayga.pool4, name, tayga.pool6);
	import->has_device = true;
	import_note(import, "tun-device: remove TAYGA's device before loading this file (ip link del %s)", name);
	return 0;
}
