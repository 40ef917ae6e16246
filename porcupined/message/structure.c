// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/structure.h"
#include "porcupined/message/parameter.h"

#include <errno.h>

typedef uint8_t vector __attribute__((vector_size(16)));

static struct message_part *part_at(const struct message_structure *s, uint32_t i)
{
	return (struct message_part *)s->parts.data + i;
}

uint32_t message_structure_count(const struct message_structure *s)
{
	return (uint32_t)(s->parts.len / sizeof(struct message_part));
}

const struct message_part *message_structure_part(const struct message_structure *s, uint32_t i)
{
	return part_at(s, i);
}

struct message_text message_structure_header(const struct message_structure *s, uint32_t i)
{
	const struct message_part *part = part_at(s, i);

	if (!part->text_length)
		return (struct message_text){ (const uint8_t *)"", 0 };
	return (struct message_text){ s->kept.data + part->text, part->text_length };
}

static bool has_room(const struct message_structure *s)
{
	return message_structure_count(s) < MESSAGE_PARTS_MAX && s->depth < MESSAGE_DEPTH_MAX;
}

/* Opens a part whose header begins at 'header'. sibling: the one before it, 0 = it is the first child. */
static void open_part(struct message_structure *s, uint32_t sibling, uint64_t header)
{
	const uint32_t new = message_structure_count(s);
	const struct message_part part = { .parent = s->current, .header = header, .text = (uint32_t)s->kept.len };

	if (keel_buffer_append(&s->parts, &part, sizeof(part)))
		return;
	if (sibling)
		part_at(s, sibling)->next = new;
	else if (new)
		part_at(s, s->current)->child = new;
	s->current = new;
	s->depth++;
	s->in_header = true;
	s->cut = false;
	/* the last part holds the rest */
	while (new + 1 == MESSAGE_PARTS_MAX && s->boundaries.count)
		message_boundary_close(&s->boundaries);
}

/* The header of the current part ends where its content begins; lines: those before it. */
static void end_header(struct message_structure *s, uint64_t body, uint64_t lines)
{
	struct message_part *part = part_at(s, s->current);

	part->body = body;
	part->lines = lines;
	part->text_length = (uint32_t)s->kept.len - part->text;
	s->in_header = false;
}

/*
 * Closes the innermost part where the boundary after it, or the message, ends it. An empty content ends where it begins, and the parts around
 * it not before: *end and *lines go along.
 */
static void close_part(struct message_structure *s, uint64_t *end, uint64_t *lines)
{
	const struct message_boundary *boundary = message_boundary_newest(&s->boundaries);
	struct message_part *part = part_at(s, s->current);

	if (s->in_header)
		end_header(s, s->start, s->lines);
	if (*end < part->body) {
		*end = part->body;
		*lines = part->lines;
	}
	part->end = *end;
	part->lines = *lines - part->lines;
	if (!part->child)
		part->kind = MESSAGE_PART_LEAF;
	if (boundary && boundary->part == s->current)
		message_boundary_close(&s->boundaries);
	s->current = part->parent;
	s->depth--;
}

/* What the fields of the current part say of its content. */
static void read_fields(const struct message_structure *s, struct message_value *type, bool *encoded)
{
	const struct message_text header = message_structure_header(s, s->current);
	struct message_text raw = { NULL, 0 };
	struct message_field field;
	struct keel_cursor c;

	*encoded = false;
	keel_cursor_init(&c, header.at, header.len);
	while (message_field_next(&c, &field)) {
		if (!raw.at && message_text_is(field.name, "content-type")) {
			raw = field.value;
		} else if (message_text_is(field.name, "content-transfer-encoding")) {
			message_value_read(type, field.value);
			*encoded = message_text_is(type->type, "base64") ||
				   message_text_is(type->type, "quoted-printable");
		}
	}
	message_value_read(type, raw);
}

static void open_multipart(struct message_structure *s, const struct message_value *type)
{
	const bool digest = message_text_is(type->subtype, "digest");
	struct keel_buffer name, text;

	keel_buffer_init(&name, 0);
	keel_buffer_init(&text, 0);
	for (unsigned i = 0; i < type->count; i++) {
		keel_buffer_clear(&name);
		keel_buffer_clear(&text);
		if (message_value_parameter(type, i, &name, &text) &&
		    message_text_is((struct message_text){ name.data, name.len }, "boundary"))
			break;
		keel_buffer_clear(&text);
	}
	/* white space at the end of a line does not count, so none may end a boundary */
	while (text.len && strchr(" \t", text.data[text.len - 1]) && text.data[text.len - 1])
		text.len--;
	if (text.len && text.len <= MESSAGE_BOUNDARY_MAX) {
		part_at(s, s->current)->kind = MESSAGE_PART_MULTIPART;
		message_boundary_open(&s->boundaries, s->current, digest, text.data, text.len);
	}
	if (name.failed || text.failed)
		s->parts.failed = -ENOMEM;
	keel_buffer_free(&name);
	keel_buffer_free(&text);
}

/* Behind a header: is the content made of parts? */
static void begin_content(struct message_structure *s)
{
	const struct message_boundary *around = message_boundary_newest(&s->boundaries);
	struct message_part *part = part_at(s, s->current);
	struct message_value type;
	bool encoded, nested;

	if (!has_room(s))
		return;
	read_fields(s, &type, &encoded);
	if (type.subtype.at)
		nested = message_text_is(type.type, "message") &&
			 (message_text_is(type.subtype, "rfc822") || message_text_is(type.subtype, "global"));
	else
		nested = !type.type.at && s->current && around && around->part == part->parent &&
			 around->digest; /* RFC 2046 5.1.5 */
	if (nested && !encoded) {
		part->kind = MESSAGE_PART_NESTED;
		open_part(s, 0, part->body);
	} else if (message_text_is(type.type, "multipart") && type.subtype.at) {
		open_multipart(s, &type);
	}
}

/* Does the line begin as a field does, or as the line that a mbox has before a message? */
static bool is_field(const struct message_structure *s)
{
	const uint8_t *at = s->line, *end = at + s->line_length;

	if (s->line_length > 5 && (!memcmp(at, "From ", 5) || !memcmp(at, ">From", 5)))
		return true;
	while (at<end && * at> ' ' && *at < 0x7f && *at != ':')
		at++;
	while (at > s->line && at < end && (*at == ' ' || *at == '\t'))
		at++;
	return at > s->line && at < end && *at == ':';
}

static void end_header_line(struct message_structure *s, unsigned line_end)
{
	if (s->size - s->start == line_end) {
		end_header(s, s->size, s->lines + 1);
		begin_content(s);
		return;
	}
	/* A header that does not begin with a field is none: its empty line was left out, and this is content. */
	while (s->in_header && part_at(s, s->current)->header == s->start && !is_field(s)) {
		s->kept.len = s->kept_before;
		end_header(s, s->start, s->lines);
		begin_content(s);
	}
}

/* The boundary that the line is, or NULL. */
static const struct message_boundary *find_boundary(const struct message_structure *s, bool *last)
{
	size_t n = s->line_length;

	if (s->dull || s->overlong || n < 3 || s->line[0] != '-' || s->line[1] != '-')
		return NULL;
	while (n > 2 &&
	       (s->line[n - 1] == ' ' || s->line[n - 1] == '\t' || s->line[n - 1] == '\r' || s->line[n - 1] == '\n'))
		n--;
	return message_boundary_find(&s->boundaries, s->line + 2, n - 2, last);
}

static void pass_boundary(struct message_structure *s, uint32_t multipart, bool last)
{
	uint64_t end = s->start - s->line_end, lines = s->lines - (s->line_end > 0);
	uint32_t sibling = 0;

	if (s->in_header)
		s->kept.len = s->kept_before;
	while (s->current != multipart) {
		sibling = s->current;
		close_part(s, &end, &lines);
	}
	if (last)
		message_boundary_close(&s->boundaries);
	else
		open_part(s, sibling, s->size);
}

/* line_end: octets of its end; 0 = the message ends without one. */
static void end_line(struct message_structure *s, unsigned line_end)
{
	bool last;
	const struct message_boundary *boundary = find_boundary(s, &last);

	if (boundary)
		pass_boundary(s, boundary->part, last);
	else if (s->in_header)
		end_header_line(s, line_end);
	s->lines += line_end > 0;
	s->start = s->size;
	s->line_end = (uint8_t)line_end;
	s->line_length = 0;
	s->overlong = s->dull = false;
	s->kept_before = s->kept.len;
}

static void keep(struct message_structure *s, const uint8_t *at, size_t n)
{
	if (s->cut)
		return;
	if (n > MESSAGE_HEADERS_MAX - s->kept.len) {
		s->cut = true;
		s->kept.len = s->kept_before;
		return;
	}
	keel_buffer_append(&s->kept, at, n);
}

/* n octets of one line. */
static void take(struct message_structure *s, const uint8_t *at, size_t n)
{
	const size_t room = sizeof(s->line) - s->line_length, some = n < room ? n : room;

	if (s->size == s->start)
		s->dull = !s->in_header && *at != '-';
	s->size += n;
	if (s->dull)
		return;
	if (s->in_header)
		keep(s, at, n);
	memcpy(s->line + s->line_length, at, some);
	s->line_length += (uint16_t)some;
	for (size_t i = some; i < n && !s->overlong; i++)
		s->overlong = at[i] != ' ' && at[i] != '\t' && at[i] != '\r' && at[i] != '\n';
}

/* Returns a length in which no hyphen follows a line feed, and adds its line feeds to *lines. */
static size_t content_span(const uint8_t *at, size_t n, uint64_t *lines)
{
	uint64_t count = 0;
	size_t len;

	for (len = 0; n - len > 4 * sizeof(vector); len += 4 * sizeof(vector)) {
		vector feeds = { 0 }, hyphens = { 0 }, current, next;
		uint64_t halves[2];

#pragma GCC unroll 4
		for (size_t i = 0; i < 4 * sizeof(vector); i += sizeof(vector)) {
			memcpy(&current, at + len + i, sizeof(current));
			memcpy(&next, at + len + i + 1, sizeof(next));
			feeds -= (vector)(current == '\n'); /* true is -1 */
			hyphens |= (vector)((current == '\n') & (next == '-'));
		}
		memcpy(halves, &hyphens, sizeof(halves));
		if (halves[0] | halves[1])
			break;
		memcpy(halves, &feeds, sizeof(halves));
		count += (halves[0] + halves[1]) * 0x0101010101010101 >> 56; /* the sum of the bytes */
	}
	*lines += count;
	return len;
}

/*
 * At the start of a line: counts whole lines of content that cannot be boundaries, and returns their bytes. Another such
 * line follows them, so their line ends do not matter.
 */
static size_t content_skip(struct message_structure *s, const uint8_t *at, size_t n)
{
	const uint8_t *feed;
	size_t len;

	if (s->in_header || *at == '-')
		return 0;
	feed = memrchr(at, '\n', content_span(at, n, &s->lines));
	len = feed ? (size_t)(feed - at) + 1 : 0;
	s->size += len;
	s->start = s->size;
	return len;
}

static int failure(const struct message_structure *s)
{
	return s->parts.failed ? s->parts.failed : s->kept.failed ? s->kept.failed : s->boundaries.texts.failed;
}

void message_structure_init(struct message_structure *s)
{
	*s = (struct message_structure){ 0 };
	message_boundaries_init(&s->boundaries);
	open_part(s, 0, 0);
}

int message_structure_feed(struct message_structure *s, const void *data, size_t n)
{
	const uint8_t *at = data;

	while (n && !failure(s)) {
		const uint8_t *end = memchr(at, '\n', n);
		const size_t some = end ? (size_t)(end - at) + 1 : n;
		const uint8_t before = some > 1 ? at[some - 2] : s->last;

		take(s, at, some);
		s->last = at[some - 1];
		if (end)
			end_line(s, before == '\r' ? 2 : 1);
		at += some;
		n -= some;
		if (n) {
			const size_t skipped = content_skip(s, at, n);

			at += skipped;
			n -= skipped;
		}
	}
	return failure(s);
}

bool message_structure_skip(struct message_structure *s, uint64_t size, uint64_t lines)
{
	if (s->in_header || s->size != s->start)
		return false;
	s->size += size;
	s->start = s->size;
	s->lines += lines;
	s->line_end = 2;
	s->last = '\n';
	return true;
}

int message_structure_end(struct message_structure *s)
{
	uint64_t end = s->size, lines;

	if (!failure(s) && s->size > s->start)
		end_line(s, 0);
	lines = s->lines;
	while (!failure(s) && s->depth)
		close_part(s, &end, &lines);
	return failure(s);
}

void message_structure_free(struct message_structure *s)
{
	keel_buffer_free(&s->parts);
	keel_buffer_free(&s->kept);
	message_boundaries_free(&s->boundaries);
}
