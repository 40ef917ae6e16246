// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/manifest.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/lib/keel/base64.h"

#define LINE_MOST 72 /* octets of a line, without its end */
#define NAME_MOST 70 /* of an attribute */
#define DIGEST "SHA-256-Digest"

struct text {
	const char *at;
	size_t len;
};

/* A section of the old manifest: attributes on lines that are whole, each with '\n' behind it */
struct section {
	struct text name; /* of the entry it is about */
	struct text attributes;
};

static bool is(struct text text, const char *word)
{
	return text.len == strlen(word) && !strncasecmp(text.at, word, text.len);
}

/* ---- reading ----------------------------------------------------------------------------------------------------------------------------- */

/* Lines with what continues them, each with '\n' behind it, at 'to', which has a place more than there are octets. Returns how many octets that are. */
static size_t unfold(const uint8_t *octets, size_t len, char *to)
{
	size_t n = 0;

	for (size_t i = 0; i < len; i++) {
		const bool ends = octets[i] == '\r' || octets[i] == '\n';

		if (!ends) {
			to[n++] = octets[i] ? (char)octets[i] : ' ';
			continue;
		}
		i += octets[i] == '\r' && i + 1 < len && octets[i + 1] == '\n';
		if (i + 1 < len && octets[i + 1] == ' ' && n && to[n - 1] != '\n')
			i++;
		else
			to[n++] = '\n';
	}
	if (n && to[n - 1] != '\n')
		to[n++] = '\n';
	return n;
}

/* Takes the next line off the text, without its end. */
static struct text next_line(struct text *rest)
{
	const char *end = memchr(rest->at, '\n', rest->len);
	const struct text line = { rest->at, (size_t)(end - rest->at) };

	rest->at += line.len + 1;
	rest->len -= line.len + 1;
	return line;
}

/* "Name: value"; false: it is no attribute. */
static bool split(struct text line, struct text *name, struct text *value)
{
	static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	size_t n = 0;

	while (n < line.len && line.at[n] && strchr(allowed, line.at[n]))
		n++;
	if (!n || n > NAME_MOST || line.len - n < 2 || line.at[n] != ':' || line.at[n + 1] != ' ')
		return false;
	*name = (struct text){ line.at, n };
	*value = (struct text){ line.at + n + 2, line.len - n - 2 };
	return true;
}

/* The section at the front of the text, with the blank lines behind it */
static struct text next_section(struct text *rest)
{
	struct text section = { rest->at, 0 };

	while (rest->len && next_line(rest).len)
		section.len = (size_t)(rest->at - section.at);
	while (rest->len && *rest->at == '\n')
		next_line(rest);
	return section;
}

static int compare(struct text a, struct text b)
{
	const int order = memcmp(a.at, b.at, a.len < b.len ? a.len : b.len);

	return order ?: (a.len > b.len) - (a.len < b.len);
}

static int compare_sections(const void *a, const void *b)
{
	const struct section *x = a, *y = b;

	/* those of one name stand as they stood */
	return compare(x->name, y->name)
		       ?: (x->attributes.at > y->attributes.at) - (x->attributes.at < y->attributes.at);
}

/* All sections behind the main one that have a name, sorted by it, from the arena. */
static struct section *read_sections(struct text rest, struct keel_arena *arena, size_t *n)
{
	size_t room = 0;
	struct section *list;

	for (size_t i = 0; i + 6 < rest.len; i++)
		room += rest.at[i] == '\n' && !strncasecmp(rest.at + i + 1, "\nName:", 6);
	list = keel_arena_zeroed(arena, room + 2, sizeof(*list));
	*n = 0;
	while (list && rest.len) {
		struct section *s = &list[*n];
		struct text name, first;

		s->attributes = next_section(&rest);
		if (!s->attributes.len)
			continue;
		first = next_line(&s->attributes);
		if (split(first, &name, &s->name) && is(name, "Name") && s->name.len)
			++*n;
	}
	if (list)
		qsort(list, *n, sizeof(*list), compare_sections);
	return list;
}

/* ---- writing ----------------------------------------------------------------------------------------------------------------------------- */

static void put(struct keel_buffer *out, const char *name, size_t name_len, const char *value, size_t len)
{
	size_t room = LINE_MOST - name_len - 2;

	keel_buffer_append(out, name, name_len);
	keel_buffer_puts(out, ": ");
	while (len > room) {
		keel_buffer_append(out, value, room);
		keel_buffer_puts(out, "\r\n ");
		value += room;
		len -= room;
		room = LINE_MOST - 1;
	}
	keel_buffer_append(out, value, len);
	keel_buffer_puts(out, "\r\n");
}

static void put_text(struct keel_buffer *out, const char *name, const char *value)
{
	put(out, name, strlen(name), value, strlen(value));
}

static void put_digest(struct keel_buffer *out, const char *name, const uint8_t *digest)
{
	struct keel_buffer text;

	keel_buffer_init(&text, 0);
	if (keel_base64_write(digest, DIGEST_SHA256_LEN, &text))
		out->failed = text.failed;
	else
		put(out, name, strlen(name), (const char *)text.data, text.len);
	keel_buffer_free(&text);
}

/* "SHA-256-Digest", "SHA1-Digest-Manifest" */
static bool is_digest(struct text name)
{
	static const char word[] = "-Digest";
	const size_t n = sizeof(word) - 1;

	for (size_t i = 0; i + n <= name.len; i++)
		if (!strncasecmp(name.at + i, word, n) && (i + n == name.len || name.at[i + n] == '-'))
			return true;
	return false;
}

/* What a section said, without digests */
static void put_kept(struct keel_buffer *out, struct text attributes)
{
	struct text name, value;

	while (attributes.len)
		if (split(next_line(&attributes), &name, &value) && !is_digest(name) && !is(name, "Name"))
			put(out, name.at, name.len, value.at, value.len);
}

static void put_class_path(struct keel_buffer *out, struct text before, const char *more)
{
	struct keel_buffer whole;

	keel_buffer_init(&whole, 0);
	keel_buffer_puts(&whole, more ?: "");
	for (size_t at = 0, len; at < before.len; at += len + 1) {
		for (len = 0; at + len < before.len && (uint8_t)before.at[at + len] > ' ';)
			len++;
		if (!len)
			continue;
		if (whole.len)
			keel_buffer_putc(&whole, ' ');
		keel_buffer_append(&whole, before.at + at, len);
	}
	if (whole.failed)
		out->failed = whole.failed;
	else if (whole.len)
		put(out, "Class-Path", 10, (const char *)whole.data, whole.len);
	keel_buffer_free(&whole);
}

static void put_main(struct keel_buffer *out, struct text section, const struct manifest_site *site)
{
	struct text name, value, version = { "1.0", 3 }, class_path = { NULL, 0 }, rest = section;

	/* the version comes first, whatever else there is */
	while (rest.len)
		if (split(next_line(&rest), &name, &value)) {
			if (is(name, "Manifest-Version"))
				version = value;
			else if (is(name, "Class-Path"))
				class_path = value;
		}
	put(out, "Manifest-Version", 16, version.at, version.len);
	for (rest = section; rest.len;)
		if (split(next_line(&rest), &name, &value) && !is_digest(name) && !is(name, "Manifest-Version") &&
		    !is(name, "Class-Path") && !is(name, "Name") && strncasecmp(name.at, "DVM-", 4))
			put(out, name.at, name.len, value.at, value.len);
	put_class_path(out, class_path, site->class_path);
	if (site->removed)
		put_text(out, MANIFEST_REMOVED, site->removed);
	if (site->policy)
		put_text(out, MANIFEST_POLICY, site->policy);
	keel_buffer_puts(out, "\r\n");
}

/* The first section of the name, or n */
static size_t find(const struct section *sections, size_t n, struct text name)
{
	size_t low = 0, high = n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (compare(sections[middle].name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low < n && !compare(sections[low].name, name) ? low : n;
}

int manifest_write(const uint8_t *old, size_t len, const struct manifest_site *site,
		   const struct manifest_entry *entries, size_t n, struct keel_arena *arena, struct keel_buffer *out)
{
	char *room = keel_arena_take(arena, len + 2);
	struct section *sections;
	size_t sections_n;
	struct text rest;

	if (!room)
		return -ENOMEM;
	rest = (struct text){ room, unfold(old, len, room) };
	put_main(out, next_section(&rest), site);
	sections = read_sections(rest, arena, &sections_n);
	if (!sections)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct text name = { entries[i].name, entries[i].len };

		put(out, "Name", 4, name.at, name.len);
		for (size_t k = find(sections, sections_n, name); k < sections_n && !compare(sections[k].name, name);
		     k++) {
			put_kept(out, sections[k].attributes);
			sections[k].attributes.at = NULL;
		}
		put_digest(out, DIGEST, entries[i].digest);
		keel_buffer_puts(out, "\r\n");
	}
	/* packages, and what is not there */
	for (size_t k = 0; k < sections_n; k++) {
		if (!sections[k].attributes.at || (k && !compare(sections[k - 1].name, sections[k].name)))
			continue;
		put(out, "Name", 4, sections[k].name.at, sections[k].name.len);
		put_kept(out, sections[k].attributes);
		keel_buffer_puts(out, "\r\n");
	}
	return out->failed;
}

/* Octets up to and with the next blank line; all, if there is none */
static size_t section_len(const uint8_t *at, size_t len)
{
	const uint8_t *end = memmem(at, len, "\r\n\r\n", 4);

	return end ? (size_t)(end - at) + 4 : len;
}

/* "Name: ..." with what continues it, as it stands */
static size_t name_len(const uint8_t *at, size_t len)
{
	size_t n = 0;

	do {
		const uint8_t *end = memmem(at + n, len - n, "\r\n", 2);

		n = end ? (size_t)(end - at) + 2 : len;
	} while (n < len && at[n] == ' ');
	return n;
}

int manifest_sign(const uint8_t *manifest, size_t len, struct keel_buffer *out)
{
	uint8_t digest[DIGEST_SHA256_LEN];
	size_t at = section_len(manifest, len);

	keel_buffer_puts(out, "Signature-Version: 1.0\r\n");
	/* Not the release: that would change the digest of every served JAR, which revocations and lock files name. */
	put_text(out, "Created-By", "jvm-broker 0.1.0");
	digest_sha256(manifest, len, digest);
	put_digest(out, DIGEST "-Manifest", digest);
	digest_sha256(manifest, at, digest);
	put_digest(out, DIGEST "-Manifest-Main-Attributes", digest);
	keel_buffer_puts(out, "\r\n");
	while (at < len) {
		const size_t n = section_len(manifest + at, len - at);

		keel_buffer_append(out, manifest + at, name_len(manifest + at, n));
		digest_sha256(manifest + at, n, digest);
		put_digest(out, DIGEST, digest);
		keel_buffer_puts(out, "\r\n");
		at += n;
	}
	return out->failed;
}
