// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/content/address.h"
#include "porcupined/protocol/imap/content/envelope.h"
#include "porcupined/protocol/imap/string.h"

/* In the order of RFC 3501 7.4.2. */
enum member { DATE, SUBJECT, FROM, SENDER, REPLY_TO, TO, CC, BCC, IN_REPLY_TO, MESSAGE_ID, MEMBERS };

#define NAMED(text) text, sizeof(text) - 1

static const struct {
	const char *field;
	size_t len;
	enum { TEXT, ADDRESSES, DESTINATIONS } kind; /* destinations of several fields are one list (RFC 5322 4.5.3) */
} members[MEMBERS] = {
	[DATE] = { NAMED("date"), TEXT },
	[SUBJECT] = { NAMED("subject"), TEXT },
	[FROM] = { NAMED("from"), ADDRESSES },
	[SENDER] = { NAMED("sender"), ADDRESSES },
	[REPLY_TO] = { NAMED("reply-to"), ADDRESSES },
	[TO] = { NAMED("to"), DESTINATIONS },
	[CC] = { NAMED("cc"), DESTINATIONS },
	[BCC] = { NAMED("bcc"), DESTINATIONS },
	[IN_REPLY_TO] = { NAMED("in-reply-to"), TEXT },
	[MESSAGE_ID] = { NAMED("message-id"), TEXT },
};

/* The fields of a header that count. */
struct fields {
	struct message_text value[MEMBERS]; /* of the first of that name; at NULL: there is none */
	struct keel_cursor rest[MEMBERS];   /* what stands behind it */
	bool more[MEMBERS];                 /* there is another one */
};

static enum member member_of(struct message_text name)
{
	enum member i = 0;

	while (i < MEMBERS && (name.len != members[i].len || !message_text_is(name, members[i].field)))
		i++;
	return i;
}

/* In one pass: a header has many fields that do not count. */
static void collect(struct keel_cursor header, struct fields *f)
{
	struct message_field field;

	memset(f, 0, sizeof(*f));
	while (message_field_next(&header, &field)) {
		const enum member i = member_of(field.name);

		if (i == MEMBERS)
			continue;
		if (f->value[i].at) {
			f->more[i] = true;
			continue;
		}
		f->value[i] = field.value;
		f->rest[i] = header;
	}
}

/* A field that is there but empty is "", not NIL. */
static int append_text(struct keel_buffer *out, const struct fields *f, enum member member)
{
	struct keel_buffer text;
	int ret;

	if (!f->value[member].at)
		return keel_buffer_puts(out, "NIL");
	keel_buffer_init(&text, 0);
	ret = message_field_unfold(&text, f->value[member]);
	if (!ret)
		imap_string_append(out, text.data, text.len);
	keel_buffer_free(&text);
	return ret ? ret : out->failed;
}

static int append_others(struct keel_buffer *out, struct keel_cursor rest, enum member member)
{
	struct message_field field;
	int ret = 0;

	while (!ret && message_field_next(&rest, &field))
		if (message_text_is(field.name, members[member].field))
			ret = imap_addresses_append(out, field.value);
	return ret;
}

/* *any: there is an address. */
static int append_list(struct keel_buffer *out, const struct fields *f, enum member member, bool *any)
{
	const size_t before = out->len;
	int ret = keel_buffer_putc(out, '(');

	if (!ret && f->value[member].at)
		ret = imap_addresses_append(out, f->value[member]);
	if (!ret && f->more[member] && members[member].kind == DESTINATIONS)
		ret = append_others(out, f->rest[member], member);
	if (ret)
		return ret;
	*any = out->len > before + 1;
	if (*any)
		return keel_buffer_putc(out, ')');
	out->len = before;
	return keel_buffer_puts(out, "NIL");
}

static int append_member(struct keel_buffer *out, const struct fields *f, enum member member)
{
	const size_t before = out->len;
	bool any;
	int ret;

	if (members[member].kind == TEXT)
		return append_text(out, f, member);
	ret = append_list(out, f, member, &any);
	if (ret || any || (member != SENDER && member != REPLY_TO))
		return ret;
	out->len = before;
	return append_list(out, f, FROM, &any);
}

int imap_envelope_append(struct keel_buffer *out, const uint8_t *header, size_t len)
{
	const size_t before = out->len;
	struct keel_cursor c;
	struct fields fields;
	int ret = keel_buffer_putc(out, '(');

	keel_cursor_init(&c, header, len);
	collect(c, &fields);
	for (unsigned i = 0; !ret && i < MEMBERS; i++) {
		if (i)
			keel_buffer_putc(out, ' ');
		ret = append_member(out, &fields, i);
	}
	if (!ret)
		ret = keel_buffer_putc(out, ')');
	if (ret)
		out->len = before;
	return ret;
}
