// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/claim.h"

#include <errno.h>
#include <net/if.h>
#include <string.h>

#include "daemons/spined/options.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static bool member_is(const json_t *object, const char *member, const char *text)
{
	const char *own = json_string_value(json_object_get(object, member));

	return own && !strcmp(own, text);
}

static bool member_equal(const json_t *one, const json_t *other, const char *member)
{
	return json_equal(json_object_get(one, member), json_object_get(other, member));
}

/* Whether another entry for the same device has @name as its @member. A repeated line is the same entry. */
static bool rival_exists(const json_t *entries, const json_t *entry, const char *member, const char *name)
{
	json_t *other;
	size_t i;

	json_array_foreach(entries, i, other)
		if (member_equal(other, entry, "device") && !member_equal(other, entry, "line") &&
		    member_is(other, member, name))
			return true;
	return false;
}

void claim_record(json_t *entry, const char *name)
{
	json_object_set_new(entry, "claim", json_string(name));
}

/* An edited entry would otherwise change the filter unannounced, at the next boot. */
static void claim_compare_options(struct keel_netlink *kernel, const json_t *entry, const json_t *extension)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer listed = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer active = { 0 };
	json_auto_t *note = kernel_note(kernel, extension);

	options_format(entry, &listed);
	options_format(note, &active);
	if (!note || !strcmp(keel_buffer_text(&listed), keel_buffer_text(&active)))
		return;
	keel_log(KEEL_LOG_WARNING, "the entry's extension keeps its other options; use spinectl replace --reset",
		 "entry", json_string_value(json_object_get(entry, "line")), "options",
		 active.len ? keel_buffer_text(&active) + 1 : "none", NULL);
}

int claim_existing(struct keel_netlink *kernel, const json_t *entries, json_t *entry, const char *name,
		   struct keel_buffer *error)
{
	const char *device = json_string_value(json_object_get(entry, "device"));
	json_auto_t *all = NULL;
	json_t *extension;
	size_t i;
	int ret;

	keel_buffer_clear(error);
	if (rival_exists(entries, entry, "claim", name)) {
		keel_buffer_printf(error, "another entry has the name %s; give this one a --name", name);
		return -EEXIST;
	}
	ret = kernel_extensions(kernel, if_nametoindex(device), &all, error);
	if (ret)
		return ret;
	json_array_foreach(all, i, extension) {
		const json_int_t owner = json_integer_value(json_object_get(extension, "owner"));

		if (!member_is(extension, "name", name))
			continue;
		if (owner == json_integer_value(json_object_get(entry, "owner"))) {
			claim_compare_options(kernel, entry, extension);
			continue;
		}
		keel_buffer_printf(error, "user %" JSON_INTEGER_FORMAT " has an extension named %s", owner, name);
		keel_buffer_puts(error, "; remove it, or give the entry another --name");
		return -EEXIST;
	}
	claim_record(entry, name);
	return 0;
}

bool claim_is_foreign(const json_t *entries, const json_t *entry, const char *name)
{
	return rival_exists(entries, entry, "claim", name) || rival_exists(entries, entry, "name", name);
}
