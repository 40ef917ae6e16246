// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/import/jool.h"
#include "tools/nat64ctl/map/rule.h"

#define DEVICE "map0"

static const char *const jool_mapt_globals[] = { "map-t-type", "end-user-ipv6-prefix", "bmr" };

bool jool_mapt_has_global(const char *key)
{
	for (size_t i = 0; i < KEEL_COUNT(jool_mapt_globals); i++)
		if (!strcasecmp(key, jool_mapt_globals[i]))
			return true;
	return false;
}

bool jool_mapt_is_used(json_t *root)
{
	for (size_t i = 0; i < KEEL_COUNT(jool_mapt_globals); i++)
		if (jool_get(jool_get(root, "global"), jool_mapt_globals[i]))
			return true;
	return jool_get(root, "fmrt");
}

static bool jool_mapt_read_number(const json_t *value, json_int_t most, uint8_t *number)
{
	*number = (uint8_t)json_integer_value(value);
	return json_is_integer(value) && json_integer_value(value) >= 0 && json_integer_value(value) <= most;
}

static int jool_mapt_read_rule(struct import *import, const char *section, json_t *item,
			       struct osnc_nat64_map_rule *rule, struct keel_buffer *error)
{
	static const char *const known[] = { "ipv6 prefix", "ipv4 prefix", "ea-bits length", "a", NULL };
	char *words[] = { (char *)jool_get_string(item, known[0]), (char *)jool_get_string(item, known[1]), "0" };

	if (map_rule_parse(words, KEEL_COUNT(words), rule, error))
		return -EINVAL;
	if (!jool_mapt_read_number(jool_get(item, known[2]), 48, &rule->ea_length)) {
		keel_buffer_puts(error, "\"ea-bits length\" must be a number from 0 to 48");
		return -EINVAL;
	}
	if (jool_get(item, "a") && !jool_mapt_read_number(jool_get(item, "a"), 15, &rule->psid_offset)) {
		keel_buffer_puts(error, "\"a\" must be a number from 0 to 15");
		return -EINVAL;
	}
	jool_note_rest(import, section, item, known);
	return 0;
}

/* basic is a customer edge's rule, or NULL. Jool repeats that rule in the table to make it a forwarding rule. */
static int jool_mapt_read_table(struct import *import, json_t *table, struct osnc_nat64_map_rule *basic,
				struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };

	if (table && !json_is_array(table)) {
		keel_buffer_puts(error, "fmrt must be an array");
		return -EINVAL;
	}
	for (size_t i = 0; i < json_array_size(table); i++) {
		struct osnc_nat64_map_rule rule;

		if (jool_mapt_read_rule(import, "fmrt.", json_array_get(table, i), &rule, &why)) {
			keel_buffer_printf(error, "fmrt, entry %zu: %s", i + 1, keel_buffer_text(&why));
			return -EINVAL;
		}
		if (basic && rule.length6 == basic->length6 &&
		    !memcmp(rule.prefix6, basic->prefix6, sizeof(rule.prefix6)))
			basic->flags |= OSNC_NAT64_MAP_F_MESH;
		else
			map_rule_state(import->name, &rule, &import->statements);
	}
	return 0;
}

static int jool_mapt_convert_edge(struct import *import, json_t *root, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	json_t *globals = jool_get(root, "global");
	struct osnc_nat64_map_rule basic;

	if (jool_mapt_read_rule(import, "global.bmr.", jool_get(globals, "bmr"), &basic, &why) ||
	    map_end_user_parse(jool_get_string(globals, "end-user-ipv6-prefix"), &basic, &why)) {
		keel_buffer_printf(error, "a CE needs global.bmr and global.end-user-ipv6-prefix: %s",
				   keel_buffer_text(&why));
		return -EINVAL;
	}
	if (jool_mapt_read_table(import, jool_get(root, "fmrt"), &basic, error))
		return -EINVAL;
	import->has_device = true;
	keel_buffer_puts(&import->settings, " hooks=0");
	map_rule_state(import->name, &basic, &import->statements);
	keel_buffer_printf(&import->statements, "device " DEVICE " instance=%s\n", import->name);
	map_edge_state_routes(DEVICE, &basic, &import->statements);
	import_note(import, "the source NAT belongs on " DEVICE ", in this namespace; nat64ctl check names the rule");
	return 0;
}

int jool_mapt_convert(struct import *import, json_t *root, struct keel_buffer *error)
{
	json_t *globals = jool_get(root, "global");
	const char *type = json_is_object(jool_get(globals, "bmr")) ? "CE" : "BR";

	if (jool_get(globals, "map-t-type"))
		type = jool_get_string(globals, "map-t-type");
	if (!json_is_string(jool_get(globals, "pool6"))) {
		keel_buffer_puts(error, "MAP-T needs global.pool6, the default mapping rule");
		return -EINVAL;
	}
	if (!strcasecmp(type, "CE"))
		return jool_mapt_convert_edge(import, root, error);
	if (strcasecmp(type, "BR") != 0) {
		keel_buffer_puts(error, "global.map-t-type must be BR or CE");
		return -EINVAL;
	}
	/* Without a rule, the instance would be a plain SIIT. */
	if (!json_array_size(jool_get(root, "fmrt"))) {
		keel_buffer_puts(error, "a BR needs a rule in fmrt");
		return -EINVAL;
	}
	return jool_mapt_read_table(import, jool_get(root, "fmrt"), NULL, error);
}
