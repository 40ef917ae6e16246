// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/bypass.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/spined/entry.h"
#include "daemons/spined/pin.h"
#include "daemons/spined/retention.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static struct {
	json_t *detached;       /* the reason, by the name of each device with extensions that cannot be attached */
	json_t *idle;           /* the same for each device whose program in generic mode does not run */
	json_t *emptied;        /* the same for each device with an extension that has lost its maps' pins */
	json_t *warnings;       /* the result of bypass_index_warning(), by the name of each device that has one */
	json_int_t count;       /* of bypasses so far; one that lasts counts once */
	char last[IF_NAMESIZE]; /* the device of the latest */
} bypass;

struct bypass_pass {
	bool renew;
	json_t *detached, *idle, *warnings;
};

static void bypass_count(const char *device)
{
	bypass.count++;
	snprintf(bypass.last, sizeof(bypass.last), "%s", device);
}

static void bypass_check_entry(const struct link *link, struct bypass_pass *pass)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const bool is_attached = entry_is_attached(link);
	const bool is_bypassed = !is_attached && link->count;

	if (is_bypassed && !bypass_reason(link)) {
		bypass_count(link->name);
		keel_log(KEEL_LOG_WARNING, "the entry program was detached; packets have bypassed the extensions",
			 "device", link->name, NULL);
	}
	/* A new spine device can find its predecessor's entry program. */
	if (is_attached && link->is_unlocked && link_set_lock(link->name, true, &error)) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot lock an entry program", "device", link->name, "why",
				 keel_buffer_text(&error), NULL);
		return;
	}
	if (is_attached && !pass->renew)
		return;
	if (!entry_attach(link, &error)) {
		if (is_bypassed)
			keel_log(KEEL_LOG_NOTICE, "the entry program is attached again", "device", link->name, NULL);
		return;
	}
	keel_log_limited(&limit, KEEL_LOG_WARNING,
			 is_attached ? "cannot replace an entry program; the earlier one stays attached"
				     : "cannot attach a device; its extensions receive no packets",
			 "device", link->name, "why", keel_buffer_text(&error), NULL);
	if (is_bypassed)
		json_object_set_new_nocheck(pass->detached, link->name, json_string_nocheck(keel_buffer_text(&error)));
}

static void bypass_check_generic(const struct link *link, struct bypass_pass *pass)
{
	static const char why[] = "an XDP program on a spine device gets no packets; dmesg has the reason";

	if (!link->has_idle_program)
		return;
	json_object_set_new_nocheck(pass->idle, link->name, json_string(why));
	if (json_object_get(bypass.idle, link->name))
		return;
	bypass_count(link->name);
	keel_log(KEEL_LOG_WARNING, why, "device", link->name, NULL);
}

/* A device's name need not be UTF-8, and must not hide its bypass. */
static json_t *bypass_text(const char *text)
{
	json_t *string = json_string(text);

	return string ? string : json_string("(not UTF-8)");
}

json_t *bypass_index_warning(const struct link *link)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (!link->reads_index)
		return NULL;
	keel_buffer_printf(
		&text,
		"the XDP program on %s sees its lower device as ingress_ifindex, so rules for index %u match "
		"no packet; if it has rules by device, enter them for index %u",
		link->name, link->index, link->lower);
	return bypass_text(keel_buffer_text(&text));
}

/* This does not count as a bypass, since the program's rules may be right. */
static void bypass_check_index(const struct link *link, struct bypass_pass *pass)
{
	json_t *warning = bypass_index_warning(link);

	if (!warning)
		return;
	if (!json_object_get(bypass.warnings, link->name))
		keel_log(KEEL_LOG_WARNING, "a filter may match nothing", "device", link->name, "why",
			 json_string_value(warning), NULL);
	json_object_set_new_nocheck(pass->warnings, link->name, warning);
}

static int bypass_check_device(const struct link *link, void *pass)
{
	bypass_check_entry(link, pass);
	bypass_check_generic(link, pass);
	bypass_check_index(link, pass);
	return 0;
}

int bypass_check(bool renew, struct keel_buffer *error)
{
	json_auto_t *detached = json_object(), *idle = json_object(), *warnings = json_object();
	struct bypass_pass pass = { .renew = renew, .detached = detached, .idle = idle, .warnings = warnings };
	int ret;

	if (!detached || !idle || !warnings)
		return -ENOMEM;
	pin_repair();
	ret = link_each(bypass_check_device, &pass, error);
	if (ret)
		return ret;
	json_decref(bypass.detached);
	json_decref(bypass.idle);
	json_decref(bypass.warnings);
	bypass.warnings = json_incref(warnings);
	bypass.detached = json_incref(detached);
	bypass.idle = json_incref(idle);
	return 0;
}

int bypass_check_maps(struct keel_netlink *kernel, struct keel_buffer *error)
{
	json_auto_t *extensions = NULL;
	const int ret = kernel_extensions(kernel, 0, &extensions, error);
	json_t *emptied, *extension;
	size_t i;

	if (ret)
		return ret;
	emptied = json_object();
	json_array_foreach(extensions, i, extension) {
		const char *device = json_string_value(json_object_get(extension, "device"));
		const char *name = json_string_value(json_object_get(extension, "name"));

		if (!device || !name || !retention_is_lost(kernel, extension))
			continue;
		json_object_set_new(emptied, device,
				    json_sprintf("the program arrays of %s are empty; replace that extension", name));
		if (json_object_get(bypass.emptied, device))
			continue;
		bypass_count(device);
		keel_log(KEEL_LOG_WARNING, "an extension has lost its pins and its tail calls; replace it", "device",
			 device, "name", name, NULL);
	}
	json_decref(bypass.emptied);
	bypass.emptied = emptied;
	return 0;
}

void bypass_exit(void)
{
	json_decref(keel_take(bypass.emptied));
	json_decref(keel_take(bypass.detached));
	json_decref(keel_take(bypass.idle));
	json_decref(keel_take(bypass.warnings));
}

const char *bypass_reason(const struct link *link)
{
	return json_string_value(json_object_get(bypass.detached, link->name));
}

static void bypass_list(json_t *reasons, json_t *list)
{
	const char *device;
	json_t *why;

	json_object_foreach(reasons, device, why)
		json_array_append_new(list, json_pack("{s:o, s:o}", "device", bypass_text(device), "why",
						      bypass_text(json_string_value(why))));
}

void bypass_describe(json_t *status)
{
	const unsigned int unpinned = pin_count_missing();
	json_t *list = json_array(), *warnings = json_array(), *warning;
	const char *device;

	json_object_foreach(bypass.warnings, device, warning)
		json_array_append(warnings, warning);
	json_object_set_new(status, "warnings", warnings);
	bypass_list(bypass.detached, list);
	bypass_list(bypass.idle, list);
	bypass_list(bypass.emptied, list);
	json_object_set_new(status, "bypassed", list);
	json_object_set_new(status, "bypasses", json_integer(bypass.count));
	if (bypass.count)
		json_object_set_new(status, "last_bypass", bypass_text(bypass.last));
	json_object_set_new(status, "unpinned", json_integer(unpinned));
	if (unpinned)
		json_object_set_new(status, "unpinned_why", bypass_text(pin_failure()));
}
