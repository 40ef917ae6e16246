// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/security/pattern.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define INTERSECT_PATTERNS_MAX 1024
#define STAR_SAMPLE_LEN 17 /* longer than the runs of '?' that people write */

/* A token is '*', '?', or one byte with or without a backslash before it. */
static size_t token_len(const char *at)
{
	return *at == '\\' && at[1] ? 2 : 1;
}

static char token_byte(const char *at)
{
	return at[token_len(at) - 1];
}

/* Neither token is '*'. */
static bool token_covers(const char *wide, const char *narrow)
{
	if (*wide == '?')
		return true;
	return *narrow != '?' && token_byte(wide) == token_byte(narrow);
}

bool pattern_covers(const char *wide, const char *narrow)
{
	const size_t literal = strcspn(wide, "*?\\");
	const char *star = NULL, *retry = NULL;

	/* Most pairs differ before the first wildcard, often after a long common directory. */
	if (strncmp(wide, narrow, literal) != 0 && !strchr(narrow, '\\'))
		return false;
	while (*narrow) {
		if (*wide == '*') {
			star = ++wide;
			retry = narrow;
		} else if (*wide && *narrow != '*' && token_covers(wide, narrow)) {
			wide += token_len(wide);
			narrow += token_len(narrow);
		} else if (star) {
			wide = star;
			narrow = retry += token_len(retry);
		} else {
			return false;
		}
	}
	return !wide[strspn(wide, "*")];
}

/* One step from a pair of positions: how far each pattern advances, and the token that both then have matched. */
struct step {
	size_t a, b;
	const char *token;
};

/* Lists the steps, the most general first. */
static size_t steps_list(const char *a, const char *b, struct step steps[2])
{
	size_t n = 0;

	if (*a == '*' && *b == '*') {
		steps[n++] = (struct step){ 1, 0, a };
		steps[n++] = (struct step){ 0, 1, a };
	} else if (*a == '*') {
		if (*b)
			steps[n++] = (struct step){ 0, token_len(b), b };
		steps[n++] = (struct step){ 1, 0, NULL };
	} else if (*b == '*') {
		if (*a)
			steps[n++] = (struct step){ token_len(a), 0, a };
		steps[n++] = (struct step){ 0, 1, NULL };
	} else if (*a && *b && (token_covers(a, b) || token_covers(b, a))) {
		steps[n++] = (struct step){ token_len(a), token_len(b), *a == '?' ? b : a };
	}
	return n;
}

/* Most pairs differ before their first wildcard. */
static bool prefixes_differ(const char *a, const char *b)
{
	while (*a && *a == *b && !strchr("*\\", *a))
		a++, b++;
	return !strchr("*?\\", *a) && !strchr("*?\\", *b);
}

struct intersection {
	const char *a, *b;
	size_t width;
	const bool *ends; /* whether both patterns can reach their ends from a pair of positions */
	char text[2 * PATH_MAX];
	unsigned n;
	struct keel_buffer *out;
};

/* NOLINTNEXTLINE(misc-no-recursion): the depth is at most the sum of the lengths */
static void intersection_walk(struct intersection *walk, size_t i, size_t k, size_t len, bool after_star)
{
	struct step steps[2];
	const size_t n = steps_list(walk->a + i, walk->b + k, steps);

	if (!n && ++walk->n > INTERSECT_PATTERNS_MAX)
		walk->out->failed = -EMSGSIZE;
	if (!n) {
		keel_buffer_append(walk->out, walk->text, len);
		keel_buffer_putc(walk->out, '\0');
	}
	for (const struct step *step = steps; step < steps + n && !walk->out->failed; step++) {
		const bool is_star = step->token ? *step->token == '*' : after_star;
		const size_t added = !step->token || (is_star && after_star) ? 0 : token_len(step->token);

		if (!walk->ends[(i + step->a) * walk->width + k + step->b])
			continue;
		if (added)
			memcpy(walk->text + len, step->token, added);
		intersection_walk(walk, i + step->a, k + step->b, len + added, is_star);
	}
}

bool pattern_intersect(const char *a, const char *b, struct keel_buffer *out)
{
	const size_t a_len = strlen(a), b_len = strlen(b), width = b_len + 1;
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	bool *ends;
	struct step steps[2];

	if (prefixes_differ(a, b))
		return false;
	if (a_len >= PATH_MAX || b_len >= PATH_MAX) {
		out->failed = -EMSGSIZE;
		return true;
	}
	ends = keel_arena_zeroed(&arena, a_len + 1, width);
	if (!ends) {
		out->failed = -ENOMEM;
		return true;
	}
	ends[a_len * width + b_len] = true;
	for (size_t i = a_len + 1; i--;)
		for (size_t k = width; k--;)
			for (size_t n = steps_list(a + i, b + k, steps); n--;)
				ends[i * width + k] |= ends[(i + steps[n].a) * width + k + steps[n].b];
	if (ends[0])
		intersection_walk(&(struct intersection){ a, b, width, ends, .out = out }, 0, 0, 0, false);
	return ends[0];
}

bool pattern_has_wildcard(const char *pattern)
{
	for (; *pattern; pattern += token_len(pattern))
		if (*pattern == '*' || *pattern == '?')
			return true;
	return false;
}

void pattern_escape(const char *text, struct keel_buffer *out)
{
	for (; *text; text++) {
		if (strchr("*?\"\\", *text))
			keel_buffer_putc(out, '\\');
		keel_buffer_putc(out, (uint8_t)*text);
	}
}

void pattern_sample(const char *pattern, char filler, struct keel_buffer *out)
{
	for (; *pattern; pattern += token_len(pattern)) {
		const char byte = strchr("*?", *pattern) ? filler : token_byte(pattern);

		for (unsigned n = *pattern == '*' ? STAR_SAMPLE_LEN : 1; n; n--)
			keel_buffer_putc(out, (uint8_t)byte);
	}
}

const char *pattern_keep(const struct keel_buffer *text, struct keel_arena *arena)
{
	char *copy = text->failed ? NULL : keel_arena_zeroed(arena, text->len + 1, 1);

	if (copy && text->len)
		memcpy(copy, text->data, text->len);
	return copy;
}

void pattern_path_resolve(const char *path, struct keel_buffer *out)
{
	char prefix[PATH_MAX], resolved[PATH_MAX];
	size_t len = strlen(path);

	/* The links in /proc belong to the process that reads them. */
	if (len >= sizeof(prefix) || !strncmp(path, "/proc/", strlen("/proc/")))
		len = 0;
	while (len) {
		*(char *)mempcpy(prefix, path, len) = '\0';
		if (realpath(prefix, resolved) && strncmp(resolved, "/proc/", strlen("/proc/")) != 0) {
			keel_buffer_puts(out, path[len] && !resolved[1] ? "" : resolved);
			break;
		}
		do
			len--;
		while (len && path[len] != '/');
	}
	keel_buffer_puts(out, path + len);
}

bool pattern_links_resolve(const char *pattern, bool follow, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer literal = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer resolved = { 0 };
	size_t len = strcspn(pattern, "*?\\");

	if (pattern[len] || !follow)
		while (len && pattern[len] != '/')
			len--;
	keel_buffer_append(&literal, pattern, len);
	pattern_path_resolve(keel_buffer_text(&literal) ?: "", &resolved);
	if (!pattern[len] || strcmp(keel_buffer_text(&resolved) ?: "", "/") != 0)
		pattern_escape(keel_buffer_text(&resolved) ?: "", out);
	keel_buffer_puts(out, pattern + len);
	return strcmp(keel_buffer_text(&literal) ?: "", keel_buffer_text(&resolved) ?: "") != 0;
}

void pattern_host_normalize(const char *host, struct keel_buffer *out)
{
	struct in6_addr address;
	const uint8_t *bytes = address.s6_addr;

	if (inet_pton(AF_INET6, host, &address) != 1)
		for (; *host; host++)
			keel_buffer_putc(out, (uint8_t)tolower((unsigned char)*host));
	else if (IN6_IS_ADDR_V4MAPPED(&address) || IN6_IS_ADDR_UNSPECIFIED(&address))
		keel_buffer_printf(out, "%u.%u.%u.%u", bytes[12], bytes[13], bytes[14], bytes[15]);
	else
		for (unsigned i = 0; i < sizeof(address); i += 2)
			keel_buffer_printf(out, "%s%x", i ? ":" : "", bytes[i] << 8 | bytes[i + 1]);
}

bool pattern_is_address(const char *pattern)
{
	if (strchr(pattern, ':'))
		return true;
	return !pattern[strspn(pattern, "0123456789.*?")] && strcmp(pattern, "*") != 0;
}
