// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/content/section.h"

#include <errno.h>

/* Part 'number' inside of a multipart or a message; 0 = none. */
static uint32_t find_child(const struct message_structure *s, const struct message_part *parent, uint32_t number)
{
	uint32_t child = number ? parent->child : 0;

	while (child && --number)
		child = message_structure_part(s, child)->next;
	return child;
}

/* A message that is no multipart has one part, 1: its own content. */
static int find_part(const struct message_structure *s, const uint32_t *numbers, size_t n, uint32_t *found)
{
	bool message = true;
	uint32_t at = 0;

	for (size_t i = 0; i < n; i++) {
		const struct message_part *part = message_structure_part(s, at);

		if (!message && part->kind == MESSAGE_PART_NESTED) {
			at = part->child;
			part = message_structure_part(s, at);
			message = true;
		}
		if (part->kind == MESSAGE_PART_MULTIPART)
			at = find_child(s, part, numbers[i]);
		else if (!message || numbers[i] != 1)
			return -ENOENT;
		if (part->kind == MESSAGE_PART_MULTIPART && !at)
			return -ENOENT;
		message = false;
	}
	*found = at;
	return 0;
}

int imap_section_find(const struct message_structure *s, const uint32_t *numbers, size_t n, enum imap_section_text text,
		      uint64_t *from, uint64_t *to, uint32_t *part)
{
	const struct message_part *found;
	uint32_t at;

	if (find_part(s, numbers, n, &at) || (text == IMAP_SECTION_MIME && !n))
		return -ENOENT;
	found = message_structure_part(s, at);
	if (n && (text == IMAP_SECTION_HEADER || text == IMAP_SECTION_TEXT)) {
		if (found->kind != MESSAGE_PART_NESTED)
			return -ENOENT;
		at = found->child;
		found = message_structure_part(s, at);
	}
	*from = text == IMAP_SECTION_TEXT || (text == IMAP_SECTION_ALL && n) ? found->body : found->header;
	*to = text == IMAP_SECTION_TEXT || text == IMAP_SECTION_ALL ? found->end : found->body;
	*part = at;
	return 0;
}

static bool is_one_of(struct message_text field, const struct imap_name *names, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (field.len == names[i].len &&
		    !strncasecmp((const char *)field.at, (const char *)names[i].at, field.len))
			return true;
	return false;
}

int imap_fields_append(struct keel_buffer *out, const uint8_t *header, size_t len, const struct imap_name *names,
		       size_t n, bool not )
{
	const size_t before = out->len;
	struct message_field field;
	struct keel_cursor c;

	keel_cursor_init(&c, header, len);
	while (message_field_next(&c, &field)) {
		if (is_one_of(field.name, names, n) == not )
			continue;
		keel_buffer_append(out, field.lines.at, field.lines.len);
		if (field.lines.at[field.lines.len - 1] != '\n')
			keel_buffer_puts(out, "\r\n");
	}
	if (keel_buffer_puts(out, "\r\n"))
		out->len = before;
	return out->failed;
}
