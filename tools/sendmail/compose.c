// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/sendmail/compose.h"

#include "porcupined/message/field.h"
#include "porcupined/message/message.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/text.h"

#define WORD_BYTES 42 /* and the rest of a character: an encoded word has at most 75 octets (RFC 2047 2) */

enum field_role {
	FIELD_RECIPIENTS = 1 << 0,
	FIELD_RESENT_RECIPIENTS = 1 << 1,
	FIELD_ADDRESSES = 1 << 2,
	FIELD_HIDDEN = 1 << 3,
	FIELD_AUTHOR = 1 << 4,
	FIELD_DATE = 1 << 5,
};

static const struct {
	const char *name;
	unsigned roles;
} fields[] = {
	{ "From", FIELD_AUTHOR | FIELD_ADDRESSES },
	{ "Sender", FIELD_ADDRESSES },
	{ "Reply-To", FIELD_ADDRESSES },
	{ "To", FIELD_RECIPIENTS | FIELD_ADDRESSES },
	{ "Cc", FIELD_RECIPIENTS | FIELD_ADDRESSES },
	{ "Bcc", FIELD_RECIPIENTS | FIELD_HIDDEN },
	{ "Resent-To", FIELD_RESENT_RECIPIENTS | FIELD_ADDRESSES },
	{ "Resent-Cc", FIELD_RESENT_RECIPIENTS | FIELD_ADDRESSES },
	{ "Resent-Bcc", FIELD_RESENT_RECIPIENTS | FIELD_HIDDEN },
	{ "Return-Path", FIELD_HIDDEN },
	{ "Date", FIELD_DATE },
};

static unsigned field_roles(const struct message_field *field)
{
	for (size_t i = 0; i < KEEL_COUNT(fields); i++)
		if (message_text_is(field->name, fields[i].name))
			return fields[i].roles;
	return 0;
}

/* ---- input ---- */

void draft_free(struct draft *draft)
{
	keel_buffer_free(&draft->header);
	keel_buffer_free(&draft->body);
}

static bool line_is_field(const char *line, size_t len)
{
	size_t at = 0;

	while (at < len && line[at] > ' ' && line[at] < 0x7f && line[at] != ':')
		at++;
	while (at && at < len && (line[at] == ' ' || line[at] == '\t'))
		at++;
	return at && at < len && line[at] == ':';
}

bool draft_add_line(struct draft *draft, const char *line, size_t len, bool dot_ends)
{
	const bool first = !draft->in_body && !draft->header.len;
	const size_t bom = first ? keel_text_bom(line, len) : 0;
	struct keel_buffer *part;

	line += bom;
	len -= bom;
	while (len && (line[len - 1] == '\n' || line[len - 1] == '\r'))
		len--;
	if (dot_ends && len == 1 && *line == '.')
		return false;
	/* The separator of an mbox file ends in a year or a zone; a sentence that begins with the word is kept. */
	if (first && len > 5 && !memcmp(line, "From ", 5) && !line_is_field(line, len) && memchr(line, ':', len) &&
	    line[len - 1] >= '0' && line[len - 1] <= '9')
		return true;
	if (!draft->in_body && !line_is_field(line, len) && (first || !len || (*line != ' ' && *line != '\t'))) {
		draft->in_body = true;
		if (!len)
			return true;
	}
	part = draft->in_body ? &draft->body : &draft->header;
	keel_buffer_append(part, line, len);
	keel_buffer_puts(part, "\r\n");
	return true;
}

/* ---- address lists ---- */

struct address_list {
	struct keel_cursor c;
	const uint8_t *searched; /* no name remains between c and this */
};

static void address_list_init(struct address_list *list, struct message_text text)
{
	keel_cursor_init(&list->c, text.at, text.len);
	list->searched = list->c.at;
}

static uint8_t token_special(const struct message_token *token)
{
	return token->kind == MESSAGE_TOKEN_SPECIAL ? *token->text.at : 0;
}

/* Moves behind the next display name or group name, if the list continues with one. */
static void phrase_skip(struct address_list *list)
{
	struct keel_cursor ahead = list->c;
	struct message_token token;

	/* A new search for each of many addresses without commas would take quadratic time. */
	if (ahead.at < list->searched)
		return;
	while (message_token_next(&ahead, &token)) {
		const uint8_t special = token_special(&token);

		if (special == '<' || special == ':')
			list->c = ahead;
		if (special && strchr("<>,;", special))
			break;
	}
	list->searched = ahead.at;
}

/* Appends the next address of a list. Returns the end of its text, or NULL if there is none. */
static const uint8_t *address_next(struct address_list *list, struct keel_buffer *out, bool *qualified)
{
	struct keel_cursor *c = &list->c;
	const uint8_t *end = NULL;
	struct message_token token;
	bool joined = false; /* the last token was '@' */

	*qualified = false;
	phrase_skip(list);
	for (struct keel_cursor before = *c; message_token_next(c, &token); before = *c) {
		const uint8_t special = token_special(&token);

		if (token.kind == MESSAGE_TOKEN_COMMENT)
			continue;
		if (special && strchr("<>,;", special)) {
			if (end)
				break;
			phrase_skip(list);
			continue;
		}
		/* Scripts separate addresses by spaces too. */
		if (end && token.spaced && !joined && special != '@') {
			*c = before;
			break;
		}
		for (const uint8_t *at = before.at; at && at < c->at; at++)
			if (*at > ' ' || (*at == ' ' && at >= token.text.at))
				keel_buffer_putc(out, *at);
		joined = special == '@';
		*qualified |= joined;
		end = c->at;
	}
	return end;
}

static void list_extract(struct message_text text, struct keel_buffer *out)
{
	struct address_list list;
	bool qualified;

	address_list_init(&list, text);
	while (address_next(&list, out, &qualified))
		keel_buffer_putc(out, '\0');
}

void addresses_extract(const char *list, struct keel_buffer *out)
{
	list_extract((struct message_text){ (const uint8_t *)list, strlen(list) }, out);
}

/* Returns the roles of all fields, and appends the addresses of those with the given role. */
static unsigned header_extract(const struct draft *draft, unsigned role, struct keel_buffer *out)
{
	struct message_field field;
	struct keel_cursor c;
	unsigned all = 0;

	keel_cursor_init(&c, draft->header.data, draft->header.len);
	while (message_field_next(&c, &field)) {
		all |= field_roles(&field);
		if (field_roles(&field) & role)
			list_extract(field.value, out);
	}
	return all;
}

void draft_recipients(const struct draft *draft, struct keel_buffer *out)
{
	if (!(header_extract(draft, FIELD_RESENT_RECIPIENTS, out) & FIELD_RESENT_RECIPIENTS))
		header_extract(draft, FIELD_RECIPIENTS, out);
}

void draft_add_date(struct draft *draft, uint64_t now)
{
	if (header_extract(draft, 0, NULL) & FIELD_DATE)
		return;
	keel_buffer_puts(&draft->header, "Date: ");
	message_date_append(&draft->header, now);
	keel_buffer_puts(&draft->header, "\r\n");
}

/* ---- output ---- */

static void field_qualify(const struct message_field *field, const char *domain, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };
	const uint8_t *copied = field->lines.at, *end;
	struct address_list list;
	bool qualified;

	address_list_init(&list, field->value);
	while ((end = address_next(&list, &address, &qualified))) {
		if (qualified)
			continue;
		keel_buffer_append(out, copied, (size_t)(end - copied));
		keel_buffer_printf(out, "@%s", domain);
		copied = end;
	}
	keel_buffer_append(out, copied, (size_t)(field->lines.at + field->lines.len - copied));
}

static void name_append(const char *name, struct keel_buffer *out)
{
	bool plain = true;

	for (const char *at = name; *at; at++)
		plain &= *at >= ' ' && *at <= '~';
	if (plain) {
		keel_buffer_putc(out, '"');
		for (; *name; name++)
			keel_buffer_printf(out, "%s%c", *name == '"' || *name == '\\' ? "\\" : "", *name);
		keel_buffer_puts(out, "\" ");
	}
	while (*name) {
		size_t n = strnlen(name, WORD_BYTES);

		while (n < WORD_BYTES + 3 && (name[n] & 0xc0) == 0x80)
			n++;
		keel_buffer_puts(out, "=?utf-8?b?");
		keel_base64_write(name, n, out);
		keel_buffer_puts(out, "?=\r\n ");
		name += n;
	}
}

void draft_compose(const struct draft *draft, const struct author *author, struct keel_buffer *out)
{
	struct message_field field;
	struct keel_cursor c;

	if (!(header_extract(draft, 0, out) & FIELD_AUTHOR)) {
		keel_buffer_puts(out, "From: ");
		if (author->name && *author->name)
			name_append(author->name, out);
		if (strchr(author->address, '@'))
			keel_buffer_printf(out, "<%s>\r\n", author->address);
		else
			keel_buffer_printf(out, "<%s@%s>\r\n", author->address, author->domain);
	}
	keel_cursor_init(&c, draft->header.data, draft->header.len);
	while (message_field_next(&c, &field)) {
		if (field_roles(&field) & FIELD_ADDRESSES)
			field_qualify(&field, author->domain, out);
		else if (!(field_roles(&field) & FIELD_HIDDEN))
			keel_buffer_append(out, field.lines.at, field.lines.len);
	}
	keel_buffer_puts(out, "\r\n");
	keel_buffer_append(out, draft->body.data, draft->body.len);
}
