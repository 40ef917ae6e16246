// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Any octets as a message: its parts lie in order and inside each other, however it was cut into pieces, and what IMAP shows of it is a list.
 * The first octet says how long the pieces are.
 */
#include "porcupined/protocol/imap/content/bodystructure.h"
#include "porcupined/protocol/imap/content/envelope.h"
#include "porcupined/protocol/imap/content/section.h"

#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "fuzz structure: %s\n", what);
	abort();
}

static void read_message(struct message_structure *s, const uint8_t *data, size_t size, size_t piece)
{
	message_structure_init(s);
	for (size_t at = 0, n; at < size; at += n) {
		n = piece < size - at ? piece : size - at;
		require(!message_structure_feed(s, data + at, n), "a message is refused");
	}
	require(!message_structure_end(s), "the end is refused");
}

static void check_part(const struct message_structure *s, uint32_t i, const uint8_t *data)
{
	const struct message_part *part = message_structure_part(s, i),
				  *parent = message_structure_part(s, part->parent);
	const struct message_text header = message_structure_header(s, i);
	uint64_t lines = 0, at = part->body;

	require(part->header <= part->body && part->body <= part->end, "the offsets of a part are not in order");
	if (i)
		require(part->parent < i && part->header >= parent->body && part->end <= parent->end,
			"a part is not inside its parent");
	for (uint64_t octet = part->body; octet < part->end; octet++)
		lines += data[octet] == '\n';
	require(lines == part->lines, "the lines are counted wrongly");
	require(header.len <= part->body - part->header &&
			(!header.len || !memcmp(header.at, data + part->header, header.len)),
		"the header kept is another one");
	require(header.len == part->body - part->header || !header.len || header.at[header.len - 1] == '\n',
		"a header is cut inside a line");

	require((part->kind == MESSAGE_PART_LEAF) == !part->child, "a leaf has children, or another part none");
	for (uint32_t child = part->child; child; child = message_structure_part(s, child)->next) {
		const struct message_part *c = message_structure_part(s, child);

		require(c->parent == i && c->header >= at && child > i, "children are not in order");
		require(part->kind != MESSAGE_PART_NESTED ||
				(!c->next && c->header == part->body && c->end == part->end),
			"a nested message is not all of its part");
		at = c->end;
	}
}

/* Behind the string that begins at 'at'. */
static const uint8_t *pass_string(const uint8_t *at, const uint8_t *end)
{
	size_t n = 0;

	if (*at == '{') {
		while (++at < end && *at >= '0' && *at <= '9')
			n = n * 10 + *at - '0';
		require(end - at > 3 && !memcmp(at, "}\r\n", 3) && n <= (size_t)(end - at) - 3,
			"a literal does not end");
		require(!memchr(at + 3, 0, n), "a NUL in a literal");
		return at + 3 + n;
	}
	while (++at < end && *at != '"') {
		at += *at == '\\';
		require(at < end && *at && *at != '\r' && *at != '\n' && *at < 128,
			"a quoted string holds what it may not");
	}
	require(at < end, "a quoted string does not end");
	return at + 1;
}

/* One list; NIL, numbers, strings and lists in it. */
static void check_list(const struct keel_buffer *list)
{
	const uint8_t *at = list->data, *end = at + list->len;
	size_t depth = 0;

	do {
		require(at < end, "a list does not end");
		if (*at == '(' || *at == ')') {
			depth += *at++ == '(' ? 1 : -1;
		} else if (*at == '"' || *at == '{') {
			at = pass_string(at, end);
		} else {
			require(strchr(" NIL0123456789", *at) && *at, "a list holds something else");
			at++;
		}
	} while (depth);
	require(at == end, "something follows a list");
}

static void check_shown(const struct message_structure *s, uint32_t i)
{
	const struct message_text header = message_structure_header(s, i);
	struct keel_buffer out;

	keel_buffer_init(&out, 0);
	require(!imap_bodystructure_append(&out, s, i, i % 2), "no structure");
	check_list(&out);
	keel_buffer_clear(&out);
	require(!imap_envelope_append(&out, header.at, header.len), "no envelope");
	check_list(&out);
	keel_buffer_free(&out);
}

static void check_sections(const struct message_structure *s, uint64_t size)
{
	for (unsigned i = 0; i < 4 * 4 * 4 * 4; i++) {
		const uint32_t numbers[] = { i / 4 % 4, i / 16 % 4, i / 64 };
		uint64_t from, to;
		uint32_t part;

		for (size_t n = 0; n <= 3; n++)
			if (!imap_section_find(s, numbers, n, i % 4, &from, &to, &part))
				require(from <= to && to <= size && part < message_structure_count(s),
					"a section lies outside");
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct message_structure whole, pieces;
	uint32_t count;

	if (!size--)
		return 0;
	read_message(&whole, data + 1, size, size);
	read_message(&pieces, data + 1, size, 1 + *data % 100);
	count = message_structure_count(&whole);
	require(whole.parts.len == pieces.parts.len && !memcmp(whole.parts.data, pieces.parts.data, whole.parts.len),
		"the parts depend on how the message was cut");
	require(count && count <= MESSAGE_PARTS_MAX && whole.kept.len <= MESSAGE_HEADERS_MAX,
		"more than the limits allow");
	require(message_structure_part(&whole, 0)->end == size, "the message is not all of it");
	for (uint32_t i = 0; i < count; i++)
		check_part(&whole, i, data + 1);
	check_shown(&whole, 0);
	check_shown(&whole, count - 1);
	check_shown(&whole, count / 2);
	check_sections(&whole, size);
	message_structure_free(&whole);
	message_structure_free(&pieces);
	return 0;
}
