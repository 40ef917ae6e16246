// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/from_rewrite.h"

#include <errno.h>

#include "porcupined/filter/dkim/dkim.h"
#include "porcupined/message/field.h"
#include "tools/lib/keel/assert.h"

#define HEADER_MAX (1u << 20) /* bytes; the rest of a longer header becomes text */
#define NEUTRAL_LOCAL_PART "unverified"

int from_rewrite_init(struct from_rewrite *rewrite, const char *address)
{
	*rewrite = (struct from_rewrite){ .is_active = true };
	if (!strchr(address, '@'))
		return -EINVAL;
	return keel_buffer_append(&rewrite->address, address, strlen(address) + 1);
}

void from_rewrite_exit(struct from_rewrite *rewrite)
{
	keel_buffer_free(&rewrite->address);
	keel_buffer_free(&rewrite->header);
}

/* A forgery in the alias's own name must not keep that name. A +detail or a subdomain makes no difference. */
static bool address_may_replace(const char *address, const struct dkim_author *author)
{
	const size_t n = strcspn(address, "+@");

	if (!n || *address == '"' || message_has_eight_bit(address, strlen(address)))
		return false;
	return n != strcspn(author->local, "+") || strncasecmp(address, author->local, n) != 0;
}

static void from_append(struct keel_buffer *out, const char *address, struct message_text header)
{
	struct dkim_author author;
	const bool is_plain = !dkim_author_find(header.at, header.len, &author);

	if (is_plain)
		keel_buffer_printf(out, "From: \"Unverified: %s at %s\"", author.local, author.domain);
	else
		keel_buffer_puts(out, "From: Unverified sender");
	if (is_plain && address_may_replace(address, &author))
		keel_buffer_printf(out, " <%s>\r\n", address);
	else
		keel_buffer_printf(out, " <" NEUTRAL_LOCAL_PART "%s>\r\n", strrchr(address, '@'));
}

/* A bare CR becomes a space, since some readers would find a further From after it. */
static void field_append(struct keel_buffer *out, const char *prefix, struct message_text text)
{
	while (text.len && (text.at[text.len - 1] == '\r' || text.at[text.len - 1] == '\n'))
		text.len--;
	keel_buffer_puts(out, prefix);
	for (size_t i = 0; i < text.len; i++) {
		const bool is_bare = text.at[i] == '\r' && text.at[i + 1] != '\n';

		keel_buffer_putc(out, is_bare ? ' ' : text.at[i]);
	}
	keel_buffer_puts(out, "\r\n");
}

/* Returns the length of the fields. */
static size_t header_append(struct keel_buffer *out, const char *address, struct message_text header)
{
	struct message_text from = { 0 };
	struct message_field field;
	struct keel_cursor cursor;
	bool has_reply_to = false;
	size_t end = 0;

	keel_cursor_init(&cursor, header.at, header.len);
	while (message_field_next(&cursor, &field)) {
		end += field.lines.len;
		has_reply_to |= message_text_is(field.name, "Reply-To");
		if (message_text_is(field.name, "From")) {
			from = field.value;
			field_append(out, "X-Original-From:", from);
		} else if (!field.name.len || message_has_eight_bit(field.name.at, field.name.len)) {
			/* Readers disagree about such a line: it may end the header, or pass for a From. */
			field_append(out, "X-Malformed: ", field.lines);
		} else {
			field_append(out, "", field.lines);
		}
	}
	from_append(out, address, header);
	if (from.len && !has_reply_to)
		field_append(out, "Reply-To:", from);
	return end;
}

int from_rewrite_feed(struct from_rewrite *rewrite, const void *data, size_t n, struct keel_buffer *out)
{
	struct keel_buffer *header = &rewrite->header;
	size_t end;

	keel_assert(rewrite->is_active);
	if (n) {
		message_header_feed(&rewrite->parser, data, n);
		keel_buffer_append(header, data, n);
	}
	if (header->failed)
		return header->failed;
	if (n && !rewrite->parser.ended && header->len < HEADER_MAX)
		return 0;
	end = header_append(out, (const char *)rewrite->address.data,
			    (struct message_text){ header->data, header->len });
	if (header->len - end < 2 || memcmp(header->data + end, "\r\n", 2) != 0)
		keel_buffer_puts(out, "\r\n");
	if (end < header->len)
		keel_buffer_append(out, header->data + end, header->len - end);
	keel_buffer_free(header);
	rewrite->is_active = false;
	return out->failed;
}
