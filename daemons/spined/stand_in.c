// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/stand_in.h"

#include <stdio.h>
#include <string.h>

#include "bpf/ext/spine_closed.skel.h"
#include "daemons/spined/claim.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define PREFIX "closed-"

static const char *member_text(const json_t *object, const char *member)
{
	const char *text = json_string_value(json_object_get(object, member));

	return text ? text : "";
}

static bool member_equal(const json_t *one, const json_t *other, const char *member)
{
	return !strcmp(member_text(one, member), member_text(other, member));
}

/* The extension's own name may be in the file that cannot be read, so this one comes from the line (FNV-1a). */
static void stand_in_name(const json_t *entry, char name[OSNC_SPINE_NAME_MAX])
{
	uint32_t hash = 2166136261u;

	for (const char *at = member_text(entry, "line"); *at; at++)
		hash = (hash ^ (uint8_t)*at) * 16777619u;
	snprintf(name, OSNC_SPINE_NAME_MAX, PREFIX "%08x", hash);
}

/* Whether @extension is the stand-in of @entry, or was installed for it while its file was good. */
static bool extension_serves(struct keel_netlink *kernel, const json_t *extension, const json_t *entry)
{
	json_auto_t *note = kernel_note(kernel, extension);
	char name[OSNC_SPINE_NAME_MAX];

	stand_in_name(entry, name);
	if (json_integer_value(json_object_get(extension, "owner")) !=
	    json_integer_value(json_object_get(entry, "owner")))
		return false;
	if (json_object_get(note, "stand_in"))
		return !strcmp(member_text(extension, "name"), name);
	if (json_object_get(entry, "name"))
		return member_equal(extension, entry, "name");
	return member_equal(note, entry, "file") && member_equal(note, entry, "program");
}

static bool entry_is_served(struct keel_netlink *kernel, const json_t *entries, const json_t *entry)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *all = NULL;
	json_t *extension;
	size_t i;

	kernel_extensions(kernel, if_nametoindex(member_text(entry, "device")), &all, &error);
	json_array_foreach(all, i, extension)
		if (!claim_is_foreign(entries, entry, member_text(extension, "name")) &&
		    extension_serves(kernel, extension, entry))
			return true;
	return false;
}

bool stand_in_is_wanted(const json_t *entry)
{
	return !strcmp(member_text(entry, "on_failure"), "drop");
}

json_t *stand_in_request(struct keel_netlink *kernel, const json_t *entries, const json_t *entry)
{
	static const char *const shared[] = { "verb", "device", "owner", "priority", "match", "on_failure" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char name[OSNC_SPINE_NAME_MAX];
	size_t size;
	const void *object = spine_closed__elf_bytes(&size);
	json_t *request;

	if (!stand_in_is_wanted(entry) || entry_is_served(kernel, entries, entry))
		return NULL;
	stand_in_name(entry, name);
	keel_base64_write(object, size, &text);
	request = json_pack("{s:s, s:s, s:s}", "name", name, "object", keel_buffer_text(&text), "stand_in",
			    member_text(entry, "file"));
	for (size_t i = 0; i < KEEL_COUNT(shared); i++)
		json_object_set(request, shared[i], json_object_get(entry, shared[i]));
	return request;
}

static bool stand_in_is_needed(const json_t *extension, const json_t *entries)
{
	char name[OSNC_SPINE_NAME_MAX];
	json_t *entry;
	size_t i;

	json_array_foreach(entries, i, entry) {
		stand_in_name(entry, name);
		if (json_object_get(entry, "failure") && !strcmp(member_text(extension, "name"), name))
			return true;
	}
	return false;
}

static void stand_in_remove(struct keel_netlink *kernel, const json_t *extension)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *device = member_text(extension, "device"), *name = member_text(extension, "name");
	const json_int_t owner = json_integer_value(json_object_get(extension, "owner"));
	json_auto_t *note = kernel_note(kernel, extension);

	/* Anything else of such a name is a user's. */
	if (!json_object_get(note, "stand_in"))
		return;
	if (kernel_remove(kernel, if_nametoindex(device), name, (uint32_t)owner, &error))
		keel_log(KEEL_LOG_ERROR, "cannot remove a stand-in", "device", device, "name", name, "why",
			 keel_buffer_text(&error), NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "stand-in removed", "device", device, "name", name, NULL);
}

void stand_in_prune(struct keel_netlink *kernel, const json_t *entries)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *all = NULL;
	json_t *extension;
	size_t i;

	kernel_extensions(kernel, 0, &all, &error);
	json_array_foreach(all, i, extension)
		if (!strncmp(member_text(extension, "name"), PREFIX, strlen(PREFIX)) &&
		    !stand_in_is_needed(extension, entries))
			stand_in_remove(kernel, extension);
}
