// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/path.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>

static const struct {
	int status;
	const char *counter, *text;
} reasons[] = {
#define X(name, status, counter, text) { status, counter, text },
	PATH_REASONS(X)
#undef X
};

int path_reason_status(enum path_reason reason)
{
	return reasons[reason].status;
}

const char *path_reason_counter(enum path_reason reason)
{
	return reasons[reason].counter;
}

const char *path_reason_text(enum path_reason reason)
{
	return reasons[reason].text;
}

static int hex(char c)
{
	return c >= '0' && c <= '9' ? c - '0' : (c | 32) >= 'a' && (c | 32) <= 'f' ? (c | 32) - 'a' + 10 : -1;
}

/* RFC 3986 2.1 */
static enum path_reason decode(const char *url, char *name)
{
	size_t n = 0;

	for (; *url && *url != '?' && *url != '#'; url++) {
		unsigned char c = (unsigned char)*url;

		if (c == '%') {
			if (hex(url[1]) < 0 || hex(url[2]) < 0)
				return PATH_MALFORMED;
			c = (unsigned char)(hex(url[1]) << 4 | hex(url[2]));
			url += 2;
		}
		if (c < ' ' || c == 0x7f || c == '\\')
			return PATH_MALFORMED;
		if (n == PATH_MOST)
			return PATH_LONG;
		name[n++] = (char)c;
	}
	name[n] = '\0';
	return PATH_NONE;
}

static enum path_reason judge_parts(const char *name)
{
	for (const char *part = name;; part++) {
		const size_t len = strcspn(part, "/");

		if (!len && !part[len])
			return PATH_FOLDER;
		if (!len || (len == 1 && part[0] == '.') || (len == 2 && part[0] == '.' && part[1] == '.'))
			return PATH_TRAVERSAL;
		if (part[0] == '.')
			return PATH_HIDDEN;
		part += len;
		if (!*part)
			return PATH_NONE;
	}
}

bool path_has_suffix(const char *name, const char *suffix)
{
	const size_t len = strlen(name), n = strlen(suffix);

	return len > n && !strcmp(name + len - n, suffix);
}

bool path_names_archive(const char *name, size_t len)
{
	static const char *const suffixes[] = { ".jar", ".war", ".ear", ".zip", ".rar",
						".sar", ".nar", ".aar", ".hpi", ".jpi" };

	for (size_t i = 0; len > 4 && i < sizeof(suffixes) / sizeof(*suffixes); i++)
		if (!strncasecmp(name + len - 4, suffixes[i], 4))
			return true;
	return false;
}

static enum path_kind kind_of(const char *name)
{
	const char *slash = strrchr(name, '/'), *last = slash ? slash + 1 : name;

	if (!strcmp(last, PATH_RUNTIME_NAME) || !strcmp(name, PATH_MAVEN ".jar"))
		return PATH_RUNTIME;
	if (!strcmp(name, PATH_MAVEN ".pom"))
		return PATH_RUNTIME_POM;
	if (!strcmp(last, PATH_CERTIFICATE_NAME))
		return PATH_CERTIFICATE;
	return path_has_suffix(name, ".jar") ? PATH_JAR : PATH_PLAIN;
}

enum path_reason path_parse(const char *url, struct path *out)
{
	enum path_reason reason = *url == '/' ? decode(url + 1, out->name) : PATH_MALFORMED;

	if (!reason)
		reason = judge_parts(out->name);
	if (reason)
		return reason;
	out->digest = DIGEST_KINDS;
	for (enum digest_kind kind = 0; kind < DIGEST_KINDS; kind++) {
		const size_t len = strlen(out->name), n = strlen(digest_suffix(kind));

		if (!path_has_suffix(out->name, digest_suffix(kind)))
			continue;
		out->name[len - n] = '\0';
		if (kind_of(out->name) != PATH_PLAIN) {
			out->digest = kind;
			break;
		}
		out->name[len - n] = '.'; /* of a file that passes as it is, so does its digest */
	}
	out->kind = kind_of(out->name);
	return path_has_suffix(out->name, ".jar.asc") ? PATH_DETACHED : PATH_NONE;
}

int path_escape(const char *name, struct keel_buffer *out)
{
	static const char digits[] = "0123456789ABCDEF";

	for (; *name; name++) {
		const unsigned char c = (unsigned char)*name;

		/* unreserved, and the slash */
		if ((c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z') || strchr("-._~/", c)) {
			keel_buffer_putc(out, c);
		} else {
			keel_buffer_putc(out, '%');
			keel_buffer_putc(out, (uint8_t)digits[c >> 4]);
			keel_buffer_putc(out, (uint8_t)digits[c & 15]);
		}
	}
	return out->failed;
}
