// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/service_check.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/preflight.h"
#include "tools/lib/keel/retired.h"
#include "tools/lib/keel/secret.h"

/* Returns NULL for a daemon that always runs as root. */
static const char *user_get_name(const struct keel_service_face *face, const void *settings)
{
	for (size_t i = 0; i < face->settings.n; i++)
		if (face->settings.rows[i].offset == face->offset_user &&
		    face->settings.rows[i].type == KEEL_SETTING_STRING)
			return *(char *const *)((const char *)settings + face->offset_user);
	return NULL;
}

/* Whether the permissions of this process are those that the daemon will have. */
static bool user_is_current(const char *name)
{
	const struct passwd *entry = name && *name ? getpwnam(name) : NULL;

	return (name && !*name) || (entry && entry->pw_uid == geteuid());
}

static size_t secrets_list(const struct keel_service_face *face, const void *settings,
			   const char *paths[KEEL_SECRETS_MAX])
{
	size_t n = 0;

	for (const char *const *name = face->secrets; name && *name; name++) {
		for (size_t i = 0; i < face->settings.n && n < KEEL_SECRETS_MAX; i++) {
			const struct keel_setting *row = &face->settings.rows[i];

			if (strcmp(row->name, *name) != 0)
				continue;
			paths[n] = *(char *const *)((const char *)settings + row->offset);
			n += *paths[n] != '\0';
		}
	}
	return n;
}

int keel_service_prepare_user(const struct keel_service_face *face, const void *settings,
			      struct keel_service_user *user, struct keel_buffer *error)
{
	const char *name = user_get_name(face, settings), *paths[KEEL_SECRETS_MAX];
	int ret = keel_service_user_find(name ? name : "", user);

	if (ret == -ENOENT) {
		keel_buffer_printf(error, "user: no such user: %s; run systemd-sysusers, or set an existing user",
				   name);
	} else if (ret) {
		keel_buffer_printf(error, "user: cannot look up %s: %s", name, strerror(-ret));
	} else if (user->uid) {
		ret = keel_secret_reader_start(paths, secrets_list(face, settings, paths));
		if (ret)
			keel_buffer_printf(error, "cannot start the key reader process: %s", strerror(-ret));
	}
	return ret;
}

static void retired_print(const struct keel_service_face *face, const void *settings)
{
	const struct keel_settings *table = &face->settings;

	for (size_t i = 0; i < table->n_retired; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
		const struct keel_retired *row = &table->retired[i];

		if (keel_retired_is_overruled(table, settings, row)) {
			keel_retired_explain(row, &text);
			fprintf(stderr, "%s: warning: %s\n", face->name, keel_buffer_text(&text) ?: row->name);
		} else if (keel_retired_is_named(table, settings, row)) {
			fprintf(stderr,
				"%s: the setting %s is retired; remove its line unless you may return to the previous release\n",
				face->name, row->name);
		}
	}
}

int keel_service_check(const struct keel_service_face *face, const void *settings, struct keel_buffer *error)
{
	const struct keel_preflight check = { .root = geteuid() == 0, .error = error };
	struct keel_service_user user;
	int ret = keel_service_prepare_user(face, settings, &user, error);

	/* A missing user must not hide a fault in the settings: the caller's permissions stand in, and both are listed. */
	const int user_ret = ret;
	const size_t len = error->len;

	retired_print(face, settings);
	if (ret)
		keel_buffer_printf(error, "\n%s: ", face->name);
	ret = user_ret ? 0 : keel_service_user_become(&user);
	if (ret)
		keel_buffer_printf(error, "user: cannot become %s: %s", user.name, strerror(-ret));
	if (!ret && face->check)
		ret = face->check(&check, settings);
	if (!ret)
		ret = keel_preflight_sockets(&check, &face->settings, settings);
	if (!ret)
		error->len = len;
	if (ret == -EACCES && !check.root && !user_is_current(user_get_name(face, settings)))
		return 0;
	return ret ? ret : user_ret;
}

int keel_service_copy_keys(const struct keel_service_face *face, const void *settings, struct keel_buffer *error)
{
	const char *paths[KEEL_SECRETS_MAX];

	return keel_secret_copy(paths, secrets_list(face, settings, paths), error);
}

void keel_service_log_retired(const struct keel_service_face *face, const void *settings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (keel_retired_describe(&face->settings, settings, &text))
		keel_log(KEEL_LOG_WARNING, "retired settings are ignored", "why", keel_buffer_text(&text), NULL);
}
