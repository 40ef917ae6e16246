// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/preflight.h"

#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"

static void path_get_parent(const char *path, char out[PATH_MAX])
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	snprintf(out, PATH_MAX, "%s", dirname(copy));
}

static bool path_is_absent(const char *path)
{
	return access(path, F_OK) && errno == ENOENT;
}

static int directory_check(const struct keel_preflight *check, const char *setting, const char *path, int mode)
{
	struct stat st;
	int ret = stat(path, &st) ? -errno : 0;

	if (!ret && !S_ISDIR(st.st_mode))
		ret = -ENOTDIR;
	if (!ret && access(path, mode))
		ret = -errno;
	if (!ret)
		return 0;
	keel_buffer_printf(check->error, "%s: cannot write to the directory %s: %s", setting, path, strerror(-ret));
	if (ret == -EACCES)
		keel_buffer_printf(check->error, "; give user %u access to it", (unsigned)geteuid());
	else if (ret == -ENOENT)
		keel_buffer_puts(check->error, "; create it");
	return ret;
}

int keel_preflight_creatable(const struct keel_preflight *check, const char *setting, const char *path)
{
	char parent[PATH_MAX];

	if (!*path)
		return 0;
	path_get_parent(path, parent);
	if (!path_is_absent(parent))
		return directory_check(check, setting, parent, W_OK | X_OK);
	path_get_parent(parent, parent);
	return directory_check(check, setting, parent, check->root ? X_OK : W_OK | X_OK);
}

int keel_preflight_directory(const struct keel_preflight *check, const char *setting, const char *path)
{
	return path_is_absent(path) ? keel_preflight_creatable(check, setting, path)
				    : directory_check(check, setting, path, W_OK | X_OK);
}

bool keel_preflight_key_pair_is_absent(const char *certificate, const char *key)
{
	return path_is_absent(certificate) && path_is_absent(key);
}

int keel_preflight_key_pair_creatable(const struct keel_preflight *check, const char *setting, const char *path)
{
	char parent[PATH_MAX];

	path_get_parent(path, parent);
	return keel_preflight_directory(check, setting, parent);
}

/* Binds port 0: the running daemon may hold the configured port. */
static int endpoint_check(const struct keel_preflight *check, const char *setting, const char *text)
{
	KEEL_AUTO_CLOSE int fd = -1;
	struct keel_endpoint endpoint;

	if (!text || keel_endpoint_parse(text, &endpoint) || endpoint.wildcard)
		return 0;
	if (endpoint.address.any.sa_family == AF_UNIX) {
		/* Root binds it before the privilege drop, wherever it is. */
		const int ret = keel_preflight_creatable(check, setting, endpoint.address.un.sun_path);

		if (ret != -EACCES || !check->root)
			return ret;
		keel_buffer_clear(check->error);
		return 0;
	}
	if (endpoint.address.any.sa_family == AF_INET)
		endpoint.address.in.sin_port = 0;
	else
		endpoint.address.in6.sin6_port = 0;
	fd = socket(endpoint.address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && !bind(fd, &endpoint.address.any, endpoint.len))
		return 0;
	keel_buffer_printf(check->error, "%s: cannot listen on %s: %s; use an address of this host", setting, text,
			   strerror(errno));
	return -EADDRNOTAVAIL;
}

static int group_check(const struct keel_preflight *check, const char *name)
{
	const struct group *group;

	if (!*name)
		return 0;
	group = getgrnam(name);
	if (!group) {
		keel_buffer_printf(check->error, "control.group: group \"%s\" does not exist; create it with groupadd",
				   name);
		return -ENOENT;
	}
	if (geteuid() == 0 || group->gr_gid == getegid() || group_member(group->gr_gid))
		return 0;
	keel_buffer_printf(check->error, "control.group: user %u is not in group \"%s\"; add it with usermod -aG",
			   (unsigned)geteuid(), name);
	return -EACCES;
}

static int setting_check(const struct keel_preflight *check, const struct keel_setting *row, const void *value)
{
	const char *last = strrchr(row->name, '.');
	const bool listens =
		last && (!strcmp(last, ".listen") || !strcmp(last, ".https_listen") || !strcmp(last, ".http_listen"));
	int ret = 0;

	if (row->type == KEEL_SETTING_STRINGS && listens)
		for (char *const *item = *(char **const *)value; !ret && item && *item; item++)
			ret = endpoint_check(check, row->name, *item);
	if (row->type != KEEL_SETTING_STRING)
		return ret;
	if (listens)
		return endpoint_check(check, row->name, *(char *const *)value);
	if (strcmp(row->name, "control.group") == 0)
		return group_check(check, *(char *const *)value);
	if (strcmp(row->name, "control.path") == 0)
		return keel_preflight_creatable(check, row->name, *(char *const *)value);
	return 0;
}

int keel_preflight_sockets(const struct keel_preflight *check, const struct keel_settings *table, const void *settings)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < table->n; i++)
		ret = setting_check(check, &table->rows[i], (const char *)settings + table->rows[i].offset);
	return ret;
}
