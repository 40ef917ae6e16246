// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/traffic.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>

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
