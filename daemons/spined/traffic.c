// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/traffic.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define SPACE " \t"

/* Splits "USER: CLASS, ..." and returns the classes, or NULL. */
static const char *traffic_entry_split(const char *entry, char user[LOGIN_NAME_MAX])
{
	const char *start = entry + strspn(entry, SPACE);
	const size_t length = strcspn(start, SPACE ":");
	const char *colon = start + length + strspn(start + length, SPACE);

	if (!length || length >= LOGIN_NAME_MAX || *colon != ':')
		return NULL;
	snprintf(user, LOGIN_NAME_MAX, "%.*s", (int)length, start);
	return colon + 1;
}

int traffic_validate(const struct spined_settings *settings, struct keel_buffer *error)
{
	const size_t start = error->len;

	for (char **entry = settings->tenant_traffic; entry && *entry; entry++) {
		struct match_list list = { .count = 0 };
		char user[LOGIN_NAME_MAX];
		const char *classes = traffic_entry_split(*entry, user);

		keel_buffer_printf(error, "tenant.traffic: \"%s\": ", *entry);
		if (!classes)
			keel_buffer_puts(error, "expected \"USER: CLASS, ...\", such as \"alice: udp port 5000-5999\"");
		if (!classes || match_list_parse(&list, classes, error))
			return -EINVAL;
		error->len = start;
	}
	return 0;
}

/* Names are resolved at each installation: a directory service may be unreachable when spined starts. */
static bool user_is(const char *user, uint32_t uid)
{
	const struct passwd *account;

	if (!user[strspn(user, "0123456789")])
		return strtoull(user, NULL, 10) == uid;
	account = getpwnam(user);
	return account && account->pw_uid == uid;
}

int traffic_lookup(const struct spined_settings *settings, uint32_t owner, struct match_list *list,
		   struct keel_buffer *error)
{
	list->count = 0;
	for (char **entry = settings->tenant_traffic; entry && *entry; entry++) {
		char user[LOGIN_NAME_MAX];
		const char *classes = traffic_entry_split(*entry, user);

		if (classes && user_is(user, owner) && match_list_parse(list, classes, error))
			return -EINVAL;
	}
	return 0;
}

bool traffic_is_handled(const json_t *extension)
{
	json_t *handler;
	size_t i;

	json_array_foreach(json_object_get(extension, "handlers"), i, handler)
		if (!strcmp(json_string_value(json_object_get(handler, "event")),
			    kernel_event_word(OSNC_SPINE_ON_PACKET)))
			return true;
	return false;
}

static void extension_confine(const json_t *extension, const struct spined_settings *settings,
			      struct keel_netlink *kernel)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const uint32_t owner = (uint32_t)json_integer_value(json_object_get(extension, "owner"));
	const char *device = json_string_value(json_object_get(extension, "device"));
	const char *name = json_string_value(json_object_get(extension, "name"));
	const char *before = json_string_value(json_object_get(extension, "confine"));
	struct match_list list;
	int ret;

	if (!owner || !device || !traffic_is_handled(extension))
		return;
	ret = traffic_lookup(settings, owner, &list, &error);
	match_list_format(list.match, list.count, &text);
	keel_buffer_puts(&text, list.count ? "" : "none");
	if (!ret && before && !strcmp(before, keel_buffer_text(&text)))
		return;
	if (!ret)
		ret = kernel_confine(kernel, if_nametoindex(device), name, owner, &list, &error);
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot confine an extension", "device", device, "name", name, "why",
			 error.len ? keel_buffer_text(&error) : strerror(-ret), NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "extension confined", "device", device, "name", name, "traffic",
			 keel_buffer_text(&text), NULL);
}

void traffic_enforce(const struct spined_settings *settings, struct keel_netlink *kernel)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *all = NULL;
	json_t *extension;
	size_t i;

	if (kernel_extensions(kernel, 0, &all, &error))
		keel_log(KEEL_LOG_ERROR, "cannot list the extensions to confine", "why", keel_buffer_text(&error),
			 NULL);
	json_array_foreach(all, i, extension)
		extension_confine(extension, settings, kernel);
}
