// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A settings file. libconfig parses it, but not before we looked at its tokens: version 1.5 wraps a number that does not fit into
 * 32 bits without a word, recurses as deep as the text nests, follows @include and ends a string at \x00.
 */
#include <errno.h>
#include <fcntl.h>
#include <libconfig.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/retired.h"
#include "tools/lib/keel/setting.h"
#include "tools/lib/keel/setting_row.h"
#include "tools/lib/keel/text.h"

#define FILE_MOST (1 << 18) /* octets of a file: libconfig takes quadratic time over its settings */
#define DEPTH_MOST 8        /* brackets within brackets */
#define DOT "-*-"           /* stands for a dot in a name, which libconfig does not allow */

struct source {
	const char *name;
	const char *at, *end;
	unsigned line;
	unsigned depth;
	struct keel_buffer *out; /* the text for libconfig */
	struct keel_buffer *error;
};

static int complain(const struct source *s, const char *why)
{
	keel_setting_say(s->error, "%s:%u: %s", s->name, s->line, why);
	return -EINVAL;
}

static char peek(const struct source *s, size_t n)
{
	return (size_t)(s->end - s->at) > n ? s->at[n] : '\0';
}

static void pass(struct source *s, size_t n)
{
	for (size_t i = 0; i < n; i++)
		s->line += s->at[i] == '\n';
	keel_buffer_append(s->out, s->at, n);
	s->at += n;
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static bool in_name(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '-' || c == '_' || c == '*';
}

static int pass_string(struct source *s)
{
	const unsigned start = s->line;

	pass(s, 1);
	while (s->at < s->end) {
		if (*s->at == '"') {
			pass(s, 1);
			return 0;
		}
		if (*s->at == '\\' && peek(s, 1) == 'x' && peek(s, 2) == '0' && peek(s, 3) == '0')
			return complain(s, "a string cannot contain \\x00");
		pass(s, *s->at == '\\' && s->end - s->at > 1 ? 2 : 1);
	}
	s->line = start;
	return complain(s, "unterminated string");
}

static int pass_comment(struct source *s)
{
	const unsigned start = s->line;
	const bool block = peek(s, 0) == '/' && peek(s, 1) == '*';
	const char *end;

	if (!block) {
		end = memchr(s->at, '\n', (size_t)(s->end - s->at));
		pass(s, (size_t)((end ? end : s->end) - s->at));
		return 0;
	}
	pass(s, 2);
	end = memmem(s->at, (size_t)(s->end - s->at), "*/", 2);
	if (!end) {
		s->line = start;
		return complain(s, "unterminated comment");
	}
	pass(s, (size_t)(end + 2 - s->at));
	return 0;
}

/* At a digit, or at a dot before one. A whole number past 32 bits gets the L that libconfig wants for it. */
static int pass_number(struct source *s)
{
	const bool hex = peek(s, 0) == '0' && (peek(s, 1) == 'x' || peek(s, 1) == 'X');
	const unsigned base = hex ? 16 : 10;
	bool whole = *s->at != '.';
	uint64_t v = 0;

	if (hex)
		pass(s, 2);
	for (; whole && (unsigned)keel_hex_digit(peek(s, 0)) < base; pass(s, 1))
		if (__builtin_mul_overflow(v, base, &v) ||
		    __builtin_add_overflow(v, (unsigned)keel_hex_digit(*s->at), &v) || v > INT64_MAX)
			return complain(s, "the number does not fit into 63 bits");
	while (!hex && (peek(s, 0) == '.' || is_digit(peek(s, 0)) || peek(s, 0) == 'e' || peek(s, 0) == 'E' ||
			(!whole && (peek(s, 0) == '-' || peek(s, 0) == '+')))) {
		whole = false;
		pass(s, 1);
	}
	if (whole && v > INT32_MAX && peek(s, 0) != 'L')
		keel_buffer_putc(s->out, 'L');
	while (peek(s, 0) == 'L')
		pass(s, 1);
	return 0;
}

static void pass_name(struct source *s)
{
	for (;;) {
		while (in_name(peek(s, 0)))
			pass(s, 1);
		if (peek(s, 0) != '.' || !in_name(peek(s, 1)))
			return;
		keel_buffer_puts(s->out, DOT);
		s->at++;
	}
}

static void name_append(struct keel_buffer *path, const char *name)
{
	for (const char *dot; (dot = strstr(name, DOT)); name = dot + strlen(DOT)) {
		keel_buffer_append(path, name, (size_t)(dot - name));
		keel_buffer_putc(path, '.');
	}
	keel_buffer_puts(path, name);
}

/* Copies the text to s->out, refusing what libconfig would mistake. */
static int prepare(struct source *s)
{
	int ret = 0;

	while (s->at < s->end && !ret) {
		const char c = *s->at, next = peek(s, 1);

		if (c == '"')
			ret = pass_string(s);
		else if (c == '#' || (c == '/' && (next == '/' || next == '*')))
			ret = pass_comment(s);
		else if (is_digit(c) || (c == '.' && is_digit(next)))
			ret = pass_number(s);
		else if (in_name(c) && c != '-')
			pass_name(s);
		else if (c == '@')
			ret = complain(s, "@include is not supported: settings are one file");
		else if ((c == '{' || c == '[' || c == '(') && ++s->depth > DEPTH_MOST)
			ret = complain(s, "brackets are nested too deeply");
		else {
			if (c == '}' || c == ']' || c == ')')
				s->depth -= s->depth > 0;
			pass(s, 1);
		}
	}
	if (s->out->len && s->out->data[s->out->len - 1] != '\n')
		keel_buffer_putc(s->out, '\n'); /* libconfig takes no comment for one that ends with the file */
	return ret ? ret : s->out->failed;
}

struct walk {
	const struct keel_settings *table;
	const char *file;
	void *out;
	struct keel_buffer *error;
	struct keel_buffer *taken; /* the rows that have a value, as pointers */
};

/* libconfig does not know that "a.b" and "b" in the group "a" are one setting. */
static int row_claim(const struct keel_setting *row, const struct walk *w)
{
	const uintptr_t key = (uintptr_t)row;

	for (size_t at = 0; at < w->taken->len; at += sizeof(key))
		if (!memcmp(w->taken->data + at, &key, sizeof(key))) {
			keel_setting_say(w->error, "is set twice");
			return -EINVAL;
		}
	if (!keel_buffer_append(w->taken, &key, sizeof(key)))
		return 0;
	keel_setting_say(w->error, "out of memory");
	return -ENOMEM;
}

static int take_elements(const struct keel_setting *row, const config_setting_t *node, const struct walk *w)
{
	const int n = config_setting_length(node);
	KEEL_AUTO_FREE const char **texts = calloc((size_t)n + 1, sizeof(*texts));

	if (!texts) {
		keel_setting_say(w->error, "out of memory");
		return -ENOMEM;
	}
	for (int i = 0; i < n; i++) {
		texts[i] = config_setting_get_string_elem(node, i);
		if (!texts[i]) {
			keel_setting_expects(row, w->error);
			return -EINVAL;
		}
	}
	return keel_setting_take_strings(row, w->out, texts, (size_t)n, w->error);
}

static int take_node(const struct keel_setting *row, const config_setting_t *node, const struct walk *w)
{
	const int type = config_setting_type(node);
	const bool string = type == CONFIG_TYPE_STRING;
	const bool number = type == CONFIG_TYPE_INT || type == CONFIG_TYPE_INT64;

	switch (row->type) {
	case KEEL_SETTING_BOOL:
		if (type != CONFIG_TYPE_BOOL)
			break;
		*(bool *)keel_setting_field(row, w->out) = config_setting_get_bool(node);
		return 0;
	case KEEL_SETTING_SIZE:
	case KEEL_SETTING_SECONDS:
		if (string)
			return keel_setting_take_text(row, w->out, config_setting_get_string(node), w->error);
		/* fall through */
	case KEEL_SETTING_NUMBER:
		if (!number || config_setting_get_int64(node) < 0)
			break;
		return keel_setting_take_number(row, w->out, (uint64_t)config_setting_get_int64(node), w->error);
	case KEEL_SETTING_STRINGS:
		if (type == CONFIG_TYPE_ARRAY || type == CONFIG_TYPE_LIST)
			return take_elements(row, node, w);
		if (string) {
			const char *one = config_setting_get_string(node);

			return keel_setting_take_strings(row, w->out, &one, 1, w->error);
		}
		break;
	case KEEL_SETTING_STRING:
		if (string)
			return keel_setting_take_string(row, w->out, config_setting_get_string(node), w->error);
		break;
	case KEEL_SETTING_CHOICE:
		if (string)
			return keel_setting_take_text(row, w->out, config_setting_get_string(node), w->error);
		break;
	}
	keel_setting_expects(row, w->error);
	return -EINVAL;
}

/* Returns false unless the name is retired. Only switches and choices are, so no other type of value agrees. */
static bool take_retired(const char *name, const config_setting_t *node, const struct walk *w)
{
	const struct keel_retired *row = keel_retired_find(w->table, name);
	const char *value = config_setting_get_string(node);

	if (!row)
		return false;
	if (config_setting_type(node) == CONFIG_TYPE_BOOL)
		value = config_setting_get_bool(node) ? "true" : "false";
	keel_retired_note(w->table, w->out, row, value);
	return true;
}

/* path: the group's name with its dot, or empty; what is appended is taken off again. DEPTH_MOST bounds the recursion. */
static int walk_group(const config_setting_t *group, struct keel_buffer *path, const struct walk *w)
{
	const int n = config_setting_length(group);
	const size_t start = path->len;
	int ret = 0;

	for (int i = 0; i < n && !ret; i++) {
		const config_setting_t *node = config_setting_get_elem(group, (unsigned)i);
		const struct keel_setting *row;
		const char *name;
		size_t said;
		bool is_group;

		path->len = start;
		name_append(path, config_setting_name(node));
		name = keel_buffer_text(path);
		if (path->failed) {
			keel_setting_say(w->error, "%s: out of memory", w->file);
			return path->failed;
		}
		row = keel_setting_find(w->table, name, path->len);
		is_group = keel_setting_is_group(w->table, name, path->len);
		if (is_group && config_setting_is_group(node)) {
			keel_buffer_putc(path, '.');
			ret = walk_group(node, path, w);
			continue;
		}
		if (take_retired(name, node, w))
			continue;
		said = w->error ? w->error->len : 0;
		keel_setting_say(w->error, "%s:%u: %s: ", w->file, config_setting_source_line(node), name);
		if (row) {
			ret = row_claim(row, w);
			if (!ret)
				ret = take_node(row, node, w);
		} else {
			keel_setting_say(w->error, is_group ? "is a group: { NAME = VALUE; }" : "unknown setting");
			if (!is_group)
				keel_setting_guess(w->table, name, w->error);
			ret = -EINVAL;
		}
		if (!ret && w->error)
			w->error->len = said;
	}
	return ret;
}

static int load_text(const struct keel_settings *table, const char *name, const char *text, size_t len, void *out,
		     struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer clean = { 0 }, ready = { 0 }, path = { 0 }, taken = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	struct source source = { .name = name, .line = 1, .out = &ready, .error = error };
	const struct walk walk = { table, name, out, error, &taken };
	const char *prepared, *nul;
	config_t config;
	int ret;

	if (keel_buffer_append(&clean, text, len)) {
		keel_setting_say(error, "%s: out of memory", name);
		return -ENOMEM;
	}
	/* A comment may have any bytes, so the text is not validated as a whole. */
	ret = keel_text_normalize(&clean, NULL, &cause);
	if (ret) {
		keel_setting_say(error, "%s: %s", name, keel_buffer_text(&cause));
		return ret == -ENOMEM ? ret : -EINVAL;
	}
	source.at = (const char *)clean.data;
	source.end = source.at + clean.len;
	nul = memchr(source.at, '\0', clean.len);
	if (nul) {
		while (source.at < nul)
			source.line += *source.at++ == '\n';
		return complain(&source, "a NUL byte");
	}
	ret = prepare(&source);
	prepared = keel_buffer_text(&ready);
	if (!prepared || ready.failed) {
		keel_setting_say(error, "%s: out of memory", name);
		return -ENOMEM;
	}
	if (ret)
		return ret;
	config_init(&config);
	if (!config_read_string(&config, prepared)) {
		source.line = (unsigned)config_error_line(&config);
		ret = complain(&source, config_error_text(&config));
	} else {
		ret = walk_group(config_root_setting(&config), &path, &walk);
	}
	config_destroy(&config);
	return ret;
}

int keel_settings_load_text(const struct keel_settings *table, const char *name, const char *text, size_t len,
			    void *out, struct keel_buffer *error)
{
	int ret = keel_settings_defaults(table, out);

	if (ret) {
		keel_setting_say(error, "%s: %s", name, ret == -ENOMEM ? "out of memory" : "a default is not valid");
		return ret;
	}
	ret = load_text(table, name, text, len, out, error);
	if (ret)
		keel_settings_free(table, out);
	return ret;
}

/* At most FILE_MOST octets; more: -EFBIG. */
static int read_file(const char *path, struct keel_buffer *text)
{
	const int ret = keel_disk_read(AT_FDCWD, path, text);

	return ret == -EMSGSIZE ? -EFBIG : ret;
}

int keel_settings_load(const struct keel_settings *table, const char *path, void *out, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	int ret;

	keel_buffer_init(&text, FILE_MOST);
	if (path) {
		ret = read_file(path, &text);
		if (ret) {
			keel_setting_say(error, "%s: %s", path, strerror(-ret));
			return ret;
		}
	}
	return keel_settings_load_text(table, path ? path : "defaults", text.data ? (const char *)text.data : "",
				       text.len, out, error);
}
