// SPDX-License-Identifier: GPL-2.0-or-later
/* The names in a java.policy file: properties, paths, code bases and hosts. */
#include <ctype.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "jvm-broker/security/java_policy.h"
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

#define EXPANDED_MAX 65536

void java_names_set_defaults(struct java_names *names)
{
	const struct passwd *account = getpwuid(getuid());
	char directory[PATH_MAX];
	const char *const rows[][2] = {
		{ "/", "/" },
		{ "file.separator", "/" },
		{ "path.separator", ":" },
		{ "java.io.tmpdir", "/tmp" },
		{ "user.dir", getcwd(directory, sizeof(directory)) },
		{ "user.home", account ? account->pw_dir : NULL },
		{ "user.name", account ? account->pw_name : NULL },
	};

	_Static_assert(KEEL_COUNT(rows) < KEEL_COUNT(names->defaults), "the list ends with NULL");
	for (size_t i = 0, n = 0; i < KEEL_COUNT(rows); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		if (!rows[i][1])
			continue;
		keel_buffer_printf(&text, "%s=%s", rows[i][0], rows[i][1]);
		names->defaults[n] = pattern_keep(&text, names->arena);
		names->failed |= !names->defaults[n++];
	}
}

static bool names_fail(struct java_names *names, const char *cause)
{
	keel_buffer_puts(names->cause, cause);
	return false;
}

/* Returns NULL for a text that no policy can hold. */
static const char *names_keep(struct java_names *names, const struct keel_buffer *text)
{
	const char *kept = pattern_keep(text, names->arena);

	names->failed |= !kept && !text->failed;
	if (!kept) {
		names_fail(names, "a name is too long");
		return NULL;
	}
	for (size_t i = 0; i < text->len; i++) {
		if (iscntrl(text->data[i])) {
			names_fail(names, "a name has a control character");
			return NULL;
		}
	}
	return kept;
}

static const char *property_find(const struct java_names *names, const char *name, size_t len)
{
	const char *const *const lists[] = { names->defaults, names->properties };
	const char *value = NULL;

	for (size_t i = 0; i < KEEL_COUNT(lists); i++)
		for (const char *const *property = lists[i]; property && *property; property++)
			if (strcspn(*property, "=") == len && !strncmp(*property, name, len))
				value = *property + len + ((*property)[len] == '=');
	return value;
}

static bool property_is_default(const struct java_names *names, const char *value)
{
	for (const char *const *property = names->defaults; *property; property++)
		if (value == strchr(*property, '=') + 1)
			return true;
	return false;
}

const char *java_expand(struct java_names *names, const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer expanded = { .limit = EXPANDED_MAX };

	for (const char *open, *close; (open = strstr(text, "${")) && (close = strchr(open, '}')); text = close + 1) {
		const int len = (int)(close - open - 2);
		const char *value = property_find(names, open + 2, (size_t)len);

		if (!value) {
			keel_buffer_printf(names->cause, "the property %.*s is not set; add -D%.*s=VALUE", len,
					   open + 2, len, open + 2);
			return NULL;
		}
		names->is_local |= !strncmp(open + 2, "user.", strlen("user.")) && property_is_default(names, value);
		keel_buffer_append(&expanded, text, (size_t)(open - text));
		keel_buffer_puts(&expanded, value);
	}
	keel_buffer_puts(&expanded, text);
	return names_keep(names, &expanded);
}

/* Appends the components, each after a slash, and applies "." and "..". */
static void path_append(struct keel_buffer *path, const char *text)
{
	for (size_t len; *(text += strspn(text, "/")); text += len) {
		len = strcspn(text, "/");
		if (len == 2 && !strncmp(text, "..", len)) {
			while (path->len && path->data[--path->len] != '/')
				continue;
		} else if (len != 1 || *text != '.') {
			keel_buffer_putc(path, '/');
			keel_buffer_append(path, text, len);
		}
	}
}

/* Removes a final component "-" or "*" from the name. */
static enum java_extent extent_take(struct keel_buffer *name)
{
	if (!name->len || (name->len > 1 && name->data[name->len - 2] != '/'))
		return JAVA_EXACT;
	if (name->data[name->len - 1] != '-' && name->data[name->len - 1] != '*')
		return JAVA_EXACT;
	return name->data[--name->len] == '-' ? JAVA_DESCENDANTS : JAVA_CHILDREN;
}

static bool path_is_directory(struct keel_buffer *path)
{
	struct stat status;

	return !stat(keel_buffer_text(path) ?: "", &status) && S_ISDIR(status.st_mode);
}

static void path_resolve_directory(const char *path, struct keel_buffer *out)
{
	const char *name = strrchr(path, '/') ?: path;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer directory = { 0 };

	keel_buffer_append(&directory, path, (size_t)(name - path));
	pattern_path_resolve(keel_buffer_text(&directory) ?: "", out);
	if (directory.failed)
		out->failed = directory.failed;
	keel_buffer_puts(out, name);
}

/* Java follows the links before ".." in a code base, but not in a FilePermission. */
static bool scope_set_path(struct java_names *names, const char *name, bool follow, struct java_scope *scope)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer other = { 0 };
	const char *directory = *name == '/' ? "" : java_expand(names, "${user.dir}");

	if (!directory)
		return false;
	keel_buffer_printf(&path, "%s/%s", directory, name + (*name == '/'));
	for (unsigned pass = scope->class == SECURITY_CLASS_CODE ? 0 : 1; pass < 3; pass++) {
		if (pass == 1)
			keel_buffer_append(&other, path.data, path.len);
		else if (follow)
			pattern_path_resolve(keel_buffer_text(&path) ?: "", &other);
		else
			path_resolve_directory(keel_buffer_text(&path) ?: "", &other);
		names->failed |= path.failed || other.failed;
		keel_buffer_clear(&path);
		path_append(&path, keel_buffer_text(&other) ?: "");
		keel_buffer_clear(&other);
	}
	if (scope->class == SECURITY_CLASS_CODE && scope->extent == JAVA_EXACT && path_is_directory(&path))
		scope->extent = JAVA_CLASS_DIRECTORY;
	if (!path.len && scope->extent < JAVA_CHILDREN)
		keel_buffer_putc(&path, '/');
	scope->text = names_keep(names, &path);
	return scope->text != NULL;
}

bool java_file_parse(struct java_names *names, const char *name, bool follow, struct java_scope *scope)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 };

	keel_buffer_puts(&path, name);
	*scope = (struct java_scope){ SECURITY_CLASS_FILE, extent_take(&path) };
	names->failed |= !keel_buffer_text(&path) || path.failed;
	return scope_set_path(names, keel_buffer_text(&path) ?: "", follow, scope);
}

static void url_decode(const char *text, size_t len, struct keel_buffer *out)
{
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '%' && isxdigit((unsigned char)text[i + 1]) && isxdigit((unsigned char)text[i + 2])) {
			keel_buffer_putc(out, (uint8_t)strtoul((char[]){ text[i + 1], text[i + 2], '\0' }, NULL, 16));
			i += 2;
		} else {
			keel_buffer_putc(out, (uint8_t)text[i]);
		}
	}
}

static bool text_skip(const char **text, const char *prefix)
{
	const bool found = !strncasecmp(*text, prefix, strlen(prefix));

	*text += found ? strlen(prefix) : 0;
	return found;
}

bool java_code_base_parse(struct java_names *names, const char *url, struct java_scope *scope)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer path = { 0 };
	const char *entry = text_skip(&url, "jar:") ? strstr(url, "!/") : NULL;
	const char *end = entry ?: url + strlen(url);
	const bool remote = !strncmp(url, "http://", strlen("http://")) ||
			    !strncmp(url, "https://", strlen("https://"));

	if (text_skip(&url, "jrt:"))
		return names_fail(names, "the JDK's modules need no grant");
	if (!remote && !text_skip(&url, "file:"))
		return names_fail(names, "the code base is not a file:, jar:, http: or https: URL");
	if (!remote && !strncasecmp(url, "//localhost/", strlen("//localhost/")))
		url += strlen("//localhost");
	if (!strncmp(url, "//", 2) && url[2] != '/')
		return names_fail(names, "the code base is a file on another host; write file:/PATH");
	if (remote)
		keel_buffer_append(&path, url, (size_t)(end - url));
	else
		url_decode(url, (size_t)(end - url), &path);
	*scope = (struct java_scope){ SECURITY_CLASS_CODE, extent_take(&path) };
	if (scope->extent == JAVA_EXACT && path.len && path.data[path.len - 1] == '/')
		scope->extent = JAVA_CLASS_DIRECTORY;
	if (remote && scope->extent >= JAVA_CHILDREN)
		path.len--;
	scope->text = names_keep(names, &path);
	return scope->text && (remote || scope_set_path(names, scope->text, true, scope));
}

/* Reads "", "*", "N", "N-", "-N" or "N-M". */
static bool ports_parse(const char *text, struct java_right *right)
{
	const char *dash = strchr(text, '-');
	unsigned long least = 0, most = SECURITY_PORT_MAX;

	if (strcmp(text, "*") != 0 && (text[strspn(text, "0123456789-")] || dash != strrchr(text, '-')))
		return false;
	if (isdigit((unsigned char)*text))
		least = strtoul(text, NULL, 10);
	if (isdigit((unsigned char)*text) && !dash)
		most = least;
	if (dash && dash[1])
		most = strtoul(dash + 1, NULL, 10);
	right->least = (unsigned)least;
	right->most = (unsigned)most;
	return least <= most && most <= SECURITY_PORT_MAX;
}

bool java_socket_parse(struct java_names *names, const char *name, struct java_right *right)
{
	static const char *const loopback[] = { "", "127.0.0.1", "0:0:0:0:0:0:0:1" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer written = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer host = { 0 };
	const bool bracketed = text_skip(&name, "[");
	const char *end = strchrnul(name, bracketed ? ']' : ':'), *rest = end + (bracketed && *end);
	struct java_scope *scope = &right->target;

	if ((*rest && !text_skip(&rest, ":")) || !ports_parse(rest, right))
		return names_fail(names, "its ports are not valid");
	*scope = (struct java_scope){ SECURITY_CLASS_SOCKET, JAVA_EXACT };
	if (!bracketed && text_skip(&name, "*"))
		scope->extent = name == end ? JAVA_ALL : JAVA_DOMAIN;
	keel_buffer_append(&written, name, (size_t)(end - name));
	pattern_host_normalize(keel_buffer_text(&written) ?: "", &host);
	names->failed |= written.failed != 0;
	scope->text = names_keep(names, &host);
	if (!scope->text)
		return false;
	if (scope->text[strspn(scope->text, "abcdefghijklmnopqrstuvwxyz0123456789.-_:")] ||
	    (scope->extent == JAVA_DOMAIN && *scope->text != '.'))
		return names_fail(names, "its host is not valid");
	for (size_t i = 0; i < KEEL_COUNT(loopback) && scope->extent == JAVA_EXACT; i++)
		if (!strcmp(scope->text, loopback[i]))
			scope->text = "localhost";
	return true;
}
