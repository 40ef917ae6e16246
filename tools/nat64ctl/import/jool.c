// SPDX-License-Identifier: GPL-2.0-or-later
/* The JSON file of Jool 4's "file handle" command. */
#include <arpa/inet.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/entries.h"
#include "tools/nat64ctl/import/jool.h"
#include "tools/nat64ctl/import/pool4.h"

#define JOOL_DEFAULT_PORTS "61001-65535"
#define JOOL_PLATEAU_MIN 68 /* RFC 791 */

enum jool_kind { JOOL_FLAG, JOOL_NUMBER, JOOL_TIMEOUT, JOOL_CHOICE, JOOL_POOL6, JOOL_LIST, JOOL_SOURCE4, JOOL_SOURCE6 };
enum jool_mode { JOOL_ANY, JOOL_SIIT, JOOL_NAT64 };

static const struct jool_global {
	const char *name;
	enum jool_mode mode; /* that has the option */
	enum jool_kind kind;
	const char *setting;
	const char *off, *on; /* of a flag */
	long long least;      /* of a timeout, in seconds */
} jool_globals[] = {
	{ "pool6", JOOL_ANY, JOOL_POOL6, "pool6", NULL, NULL, 0 },
	{ "lowest-ipv6-mtu", JOOL_ANY, JOOL_NUMBER, "lowest-ipv6-mtu", NULL, NULL, 0 },
	{ "override-tos", JOOL_ANY, JOOL_FLAG, "tos-override", "0", "1", 0 },
	{ "tos", JOOL_ANY, JOOL_NUMBER, "tos", NULL, NULL, 0 },
	{ "mtu-plateaus", JOOL_ANY, JOOL_LIST, "plateaus", NULL, NULL, 0 },
	{ "amend-udp-checksum-zero", JOOL_SIIT, JOOL_FLAG, "amend-udp-checksum-zero", "0", "1", 0 },
	{ "eam-hairpin-mode", JOOL_SIIT, JOOL_CHOICE, "hairpin", NULL, NULL, 0 },
	{ "rfc6791v4-prefix", JOOL_SIIT, JOOL_SOURCE4, "error-pool4", NULL, NULL, 0 },
	{ "rfc6791v6-prefix", JOOL_SIIT, JOOL_SOURCE6, "error-source6", NULL, NULL, 0 },
	{ "address-dependent-filtering", JOOL_NAT64, JOOL_FLAG, "filtering", "endpoint-independent",
	  "address-dependent", 0 },
	{ "source-icmpv6-errors-better", JOOL_NAT64, JOOL_FLAG, "error-source", "destination", "router", 0 },
	{ "udp-timeout", JOOL_NAT64, JOOL_TIMEOUT, "lifetime-udp", NULL, NULL, 120 },
	{ "icmp-timeout", JOOL_NAT64, JOOL_TIMEOUT, "lifetime-icmp", NULL, NULL, 60 },
	{ "tcp-est-timeout", JOOL_NAT64, JOOL_TIMEOUT, "lifetime-tcp-established", NULL, NULL, 7440 },
	{ "tcp-trans-timeout", JOOL_NAT64, JOOL_TIMEOUT, "lifetime-tcp-closing", NULL, NULL, 240 },
};

json_t *jool_get(json_t *object, const char *name)
{
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value)
		if (!strcasecmp(key, name))
			return value;
	return NULL;
}

const char *jool_get_string(json_t *object, const char *name)
{
	const char *text = json_string_value(jool_get(object, name));

	return text ? text : "";
}

static void jool_note_unknown(struct import *import, const char *section, const char *key, const json_t *value)
{
	KEEL_AUTO_FREE char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);

	if (strcasecmp(key, "comment") != 0)
		import_note(import, "no equivalent: %s%s = %s", section, key, text ? text : "");
}

void jool_note_rest(struct import *import, const char *section, json_t *object, const char *const *known)
{
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value) {
		const char *const *name = known;

		while (*name && strcasecmp(*name, key) != 0)
			name++;
		if (!*name)
			jool_note_unknown(import, section, key, value);
	}
}

/* Milliseconds as a number, or [[HH:]MM:]SS[.mmm]. Returns whole seconds, or -1. */
static long long jool_parse_timeout(const json_t *value)
{
	const char *text = json_string_value(value);
	long long seconds = 0;

	if (json_is_integer(value))
		return json_integer_value(value) / 1000;
	for (int field = 0; text && field < 3 && *text >= '0' && *text <= '9'; field++) {
		char *end;
		const long long number = strtoll(text, &end, 10);

		if (number > INT32_MAX)
			break;
		seconds = seconds * 60 + number;
		if (!*end || *end == '.')
			return seconds;
		text = *end == ':' ? end + 1 : NULL;
	}
	return -1;
}

static bool jool_convert_timeout(struct import *import, const struct jool_global *global, const json_t *value)
{
	long long seconds = jool_parse_timeout(value);

	if (seconds < 0)
		return false;
	if (seconds < global->least) {
		import_note(import, "%s: raised from %lld to the minimum of %lld seconds", global->name, seconds,
			    global->least);
		seconds = global->least;
	}
	keel_buffer_printf(&import->settings, "%lld", seconds);
	return true;
}

/* Jool sorts its plateaus itself. */
static bool jool_convert_list(struct import *import, const json_t *list)
{
	json_int_t previous = 65536;
	size_t printed = 0;

	for (size_t i = 0; i < json_array_size(list); i++)
		if (!json_is_integer(json_array_get(list, i)))
			return false;
	for (;; printed++) {
		json_int_t next = 0;

		for (size_t i = 0; i < json_array_size(list); i++) {
			const json_int_t mtu = json_integer_value(json_array_get(list, i));

			if (mtu < previous && mtu > next)
				next = mtu;
		}
		if (!next)
			break;
		if (next < JOOL_PLATEAU_MIN || printed == OSNC_NAT64_PLATEAUS_MAX) {
			import_note(import, "mtu-plateaus: %lld and lower values are left out", (long long)next);
			break;
		}
		keel_buffer_printf(&import->settings, "%s%lld", printed ? "," : "", (long long)next);
		previous = next;
	}
	return printed > 0;
}

static bool jool_convert_prefix(struct import *import, const struct jool_global *global, const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	char shown[PREFIX_TEXT];
	struct prefix4 v4 = { .length = 32 };
	struct prefix6 v6 = { .length = 128 };

	if (global->kind == JOOL_SOURCE4 ? prefix4_parse(text, &v4, &ignored) : prefix6_parse(text, &v6, &ignored))
		return false;
	if (global->kind == JOOL_POOL6) {
		keel_buffer_puts(&import->settings, prefix6_show(&v6.address, v6.length, shown));
		/* Jool translates private addresses within the well-known prefix too. */
		if (!strcmp(shown, "64:ff9b::/96"))
			keel_buffer_puts(&import->settings, " wkp-non-global=1");
		return import_is_pool6_length(v6.length);
	}
	if (v4.length < 30 || v6.length < 128)
		import_note(import, "%s %s: only the start of the prefix is used", global->name, text);
	if (global->kind == JOOL_SOURCE6) {
		keel_buffer_puts(&import->settings, inet_ntop(AF_INET6, &v6.address, shown, sizeof(shown)));
		return true;
	}
	for (uint32_t i = 0; i < OSNC_NAT64_ERROR_POOL_MAX && i < 1ULL << (32 - v4.length); i++) {
		const uint32_t address = htonl(ntohl(v4.address.s_addr) + i);

		keel_buffer_printf(&import->settings, "%s%s", i ? "," : "",
				   inet_ntop(AF_INET, &address, shown, sizeof(shown)));
	}
	return true;
}

/* Appends the value of a setting. Returns false if Jool's value is not of the option's type. */
static bool jool_convert_value(struct import *import, const struct jool_global *global, const json_t *value)
{
	const char *text = json_is_string(value) ? json_string_value(value) : "";

	switch (global->kind) {
	case JOOL_FLAG:
		keel_buffer_puts(&import->settings, json_is_true(value) ? global->on : global->off);
		return json_is_boolean(value);
	case JOOL_NUMBER:
		keel_buffer_printf(&import->settings, "%lld", (long long)json_integer_value(value));
		return json_is_integer(value);
	case JOOL_CHOICE:
		keel_buffer_puts(&import->settings, text);
		return !strcasecmp(text, "off") || !strcasecmp(text, "simple") || !strcasecmp(text, "intrinsic");
	case JOOL_TIMEOUT:
		return jool_convert_timeout(import, global, value);
	case JOOL_LIST:
		return jool_convert_list(import, value);
	default:
		return jool_convert_prefix(import, global, text);
	}
}

static int jool_convert_globals(struct import *import, json_t *globals, struct keel_buffer *error)
{
	const char *key;
	json_t *value;

	json_object_foreach(globals, key, value) {
		const struct jool_global *global = jool_globals, *end = jool_globals + KEEL_COUNT(jool_globals);

		while (global < end && strcasecmp(global->name, key) != 0)
			global++;
		if (jool_mapt_has_global(key))
			continue;
		if (global == end) {
			jool_note_unknown(import, "global.", key, value);
			continue;
		}
		if (json_is_null(value))
			continue;
		keel_buffer_printf(&import->settings, " %s=", global->setting);
		if (!jool_convert_value(import, global, value)) {
			keel_buffer_printf(error, "global.%s has an invalid value", global->name);
			return -EINVAL;
		}
	}
	if (json_is_true(jool_get(globals, "override-tos")))
		import_note(import, "override-tos: also sets the traffic class of packets translated to IPv6");
	return 0;
}

/* pool4 is an array with the entries of each protocol. */
static int jool_read_pool4(struct import *import, json_t *item, struct entries *pool4, struct keel_buffer *error)
{
	static const char *const known[] = { "protocol", "prefix", "port range", "mark", NULL };
	const char *ports = jool_get(item, "port range") ? jool_get_string(item, "port range") : JOOL_DEFAULT_PORTS;
	char *words[] = { (char *)jool_get_string(item, "prefix"), (char *)ports };
	const json_t *mark = jool_get(item, "mark");
	struct entry entry = { 0 };
	uint8_t l4;

	if (parse_l4(jool_get_string(item, "protocol"), &l4, error) || pool4_parse(words, 2, &entry.pool4, error))
		return -EINVAL;
	if (mark && (!json_is_integer(mark) || json_integer_value(mark) < 0 || json_integer_value(mark) > UINT32_MAX)) {
		keel_buffer_puts(error, "the mark must be a 32-bit number");
		return -EINVAL;
	}
	entry.pool4.mark = (uint32_t)json_integer_value(mark);
	jool_note_rest(import, "pool4.", item, known);
	/* ICMP identifier ranges often span all numbers, which must not widen the TCP and UDP ports. */
	if (l4 != OSNC_NAT64_L4_ICMP)
		return import_pool4_add(&pool4[l4], &entry.pool4);
	import_note(import, "pool4 ICMP %s %s: ICMP uses the TCP and UDP entries", words[0], ports);
	return 0;
}

static int jool_read_bib(struct import *import, json_t *item, struct entries *bib, struct keel_buffer *error)
{
	static const char *const known[] = { "protocol", "ipv6 address", "ipv4 address", NULL };
	struct entry entry = { .line = (unsigned)bib->count + 1 };
	char *words[3];

	for (size_t i = 0; i < KEEL_COUNT(words); i++)
		words[i] = (char *)jool_get_string(item, known[i]);
	if (fixed_parse(words, &entry.bib, error))
		return -EINVAL;
	jool_note_rest(import, "bib.", item, known);
	if (entry.bib.pool_port)
		return entries_add(bib, &entry);
	import_note(import, "no equivalent: bib %s %s %s, because pool4 has no port 0", words[0], words[1], words[2]);
	return 0;
}

static int jool_read_eam(struct import *import, json_t *item, struct entries *unused, struct keel_buffer *error)
{
	static const char *const known[] = { "ipv4 prefix", "ipv6 prefix", NULL };

	jool_note_rest(import, "eamt.", item, known);
	return import_add_eam(import, jool_get_string(item, known[0]), jool_get_string(item, known[1]), error);
}

static int jool_read_table(struct import *import, json_t *root, const char *name, typeof(jool_read_eam) *read,
			   struct entries *entries, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	json_t *table = jool_get(root, name);

	if (table && !json_is_array(table)) {
		keel_buffer_printf(error, "%s must be an array", name);
		return -EINVAL;
	}
	for (size_t i = 0; i < json_array_size(table); i++) {
		const int ret = read(import, json_array_get(table, i), entries, &why);

		if (ret) {
			keel_buffer_printf(error, "%s, entry %zu: %s", name, i + 1, keel_buffer_text(&why));
			return ret;
		}
	}
	return 0;
}

/* The file does not name its mode: Jool takes it from the program that reads the file. */
static int jool_find_mode(struct import *import, json_t *root, const char *file, const char *mode,
			  struct keel_buffer *error)
{
	bool siit = jool_get(root, "eamt") || jool_get(root, "denylist4") || jool_get(root, "blacklist4");
	bool nat64 = jool_get(root, "pool4") || jool_get(root, "bib");

	for (size_t i = 0; i < KEEL_COUNT(jool_globals); i++) {
		if (!jool_get(jool_get(root, "global"), jool_globals[i].name))
			continue;
		siit |= jool_globals[i].mode == JOOL_SIIT;
		nat64 |= jool_globals[i].mode == JOOL_NAT64;
	}
	siit |= jool_mapt_is_used(root) || (mode && !strcmp(mode, "stateless"));
	nat64 |= mode && !strcmp(mode, "stateful");
	if (!siit && !nat64) {
		const char *slash = strrchr(file, '/'), *name = slash ? slash + 1 : file;

		/* These are the files of Jool's two units. Only SIIT works without a pool6. */
		siit = !strcmp(name, "jool_siit.conf") || !jool_get(jool_get(root, "global"), "pool6");
		nat64 = !siit && !strcmp(name, "jool.conf");
	}
	import->stateful = nat64;
	if (siit != nat64)
		return 0;
	keel_buffer_puts(error,
			 siit ? "SIIT (stateless) and NAT64 (stateful) options are mixed"
			      : "the file fits both modes: add the argument stateless (jool_siit) or stateful (jool)");
	return -EINVAL;
}

static int jool_convert(struct import *import, json_t *root, const char *file, const char *mode,
			struct keel_buffer *error)
{
	static const char *const known[] = { "instance", "framework", "global", "pool4", "bib", "eamt", "fmrt", NULL };
	json_t *globals = jool_get(root, "global");
	struct entries by_l4[OSNC_NAT64_L4_ICMP + 1] = { 0 }, pool4 = { 0 }, bib = { 0 };
	int ret;

	if (!jool_get(root, "instance") || (globals && !json_is_object(globals))) {
		keel_buffer_puts(error,
				 "not a Jool configuration: it needs \"instance\", and \"global\" must be an object");
		return -EINVAL;
	}
	if (import_set_name(import, jool_get_string(root, "instance"), error) ||
	    jool_find_mode(import, root, file, mode, error) || jool_convert_globals(import, globals, error))
		return -EINVAL;
	if (!strcasecmp(jool_get_string(root, "framework"), "iptables"))
		import_note(import, "no equivalent: framework iptables; select packets with mark and mark-mask");
	jool_note_rest(import, "", root, known);
	if (jool_mapt_is_used(root) && jool_get(root, "eamt")) {
		keel_buffer_puts(error, "MAP-T options and an eamt are mixed");
		return -EINVAL;
	}
	if (jool_mapt_is_used(root))
		return jool_mapt_convert(import, root, error);
	if (!import->stateful)
		return jool_read_table(import, root, "eamt", jool_read_eam, NULL, error);
	ret = jool_read_table(import, root, "pool4", jool_read_pool4, by_l4, error);
	if (!ret)
		ret = import_pool4_unite(import, &by_l4[OSNC_NAT64_L4_TCP], &by_l4[OSNC_NAT64_L4_UDP], &pool4);
	if (!ret)
		ret = jool_read_table(import, root, "bib", jool_read_bib, &bib, error);
	if (!ret)
		ret = import_pool4_print(import, &pool4, &bib, error);
	for (size_t i = 0; i < KEEL_COUNT(by_l4); i++)
		free(by_l4[i].entry);
	free(pool4.entry);
	free(bib.entry);
	return ret;
}

int import_jool(struct import *import, char *text, const char *file, const char *mode, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	json_error_t syntax;
	json_t *root = json_loads(text, 0, &syntax);
	int ret;

	if (!root) {
		keel_buffer_printf(error, "%s:%d: invalid JSON: %s", file, syntax.line, syntax.text);
		return -EINVAL;
	}
	ret = jool_convert(import, root, file, mode, &why);
	if (ret)
		keel_buffer_printf(error, "%s: %s", file, keel_buffer_text(&why));
	json_decref(root);
	return ret;
}
