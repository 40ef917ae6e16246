// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads the header of a message to a list. */
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/filter/list/message.h"
#include "porcupined/message/address.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/word.h"

struct reader {
	struct list_message *message;
	const struct list *list;
	const struct list_arrival *arrival;
	unsigned from_fields, authors;
};

static bool text_has(struct message_text text, const char *word)
{
	const size_t n = strlen(word);

	for (size_t i = 0; i + n <= text.len; i++)
		if (!strncasecmp((const char *)text.at + i, word, n))
			return true;
	return false;
}

static bool token_next(struct keel_cursor *cursor, struct message_token *token)
{
	while (message_token_next(cursor, token))
		if (token->kind != MESSAGE_TOKEN_COMMENT)
			return true;
	return false;
}

static struct message_text first_word(struct keel_cursor *cursor, struct message_text value)
{
	struct message_token token;

	keel_cursor_init(cursor, value.at, value.len);
	return token_next(cursor, &token) ? token.text : (struct message_text){ 0 };
}

static int author_take(const struct message_address *address, void *arg)
{
	struct reader *reader = arg;
	char *author = reader->message->author;
	const size_t n = address->local.len + 1 + address->domain.len;

	*author = '\0';
	if (reader->authors++ || !address->local.len || !address->domain.len || n >= LIST_ADDRESS_SIZE)
		return 0;
	snprintf(author, LIST_ADDRESS_SIZE, "%.*s@%.*s", (int)address->local.len, address->local.at,
		 (int)address->domain.len, address->domain.at);
	if (strlen(author) != n || !list_address_is_plain(author))
		*author = '\0';
	return 0;
}

/* "dmarc=fail" follows a semicolon (RFC 8601 2.2). '=' is a letter of atoms, but may have space around it. */
static bool results_fail_dmarc(const struct list_arrival *arrival, struct message_text value)
{
	struct keel_cursor cursor;
	const struct message_text host = first_word(&cursor, value);
	struct message_token token;
	char text[256];
	size_t n = sizeof(text);

	if (!arrival->is_our_host || !host.len || host.len >= sizeof(text))
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)host.len, host.at);
	if (!arrival->is_our_host(text, arrival->arg))
		return false;
	while (token_next(&cursor, &token)) {
		if (token.kind == MESSAGE_TOKEN_SPECIAL && *token.text.at == ';') {
			n = 0;
		} else if (token.text.len < sizeof(text) - n) {
			memcpy(text + n, token.text.at, token.text.len);
			n += token.text.len;
			if (message_text_is((struct message_text){ (const uint8_t *)text, n }, "dmarc=fail"))
				return true;
		} else {
			n = sizeof(text);
		}
	}
	return false;
}

/* RFC 3834 5, and the fields of responders that predate it. */
static void automatic_take(struct list_message *message, const struct message_field *field)
{
	struct keel_cursor cursor;
	struct message_value type;
	const struct message_text word = first_word(&cursor, field->value);

	if (message_text_is(field->name, "Auto-Submitted")) {
		message->generated |= message_text_is(word, "auto-generated");
		message->replied |= !message_text_is(word, "auto-generated") && !message_text_is(word, "no");
	} else if (message_text_is(field->name, "Precedence")) {
		message->generated |= message_text_is(word, "bulk");
		message->replied |= message_text_is(word, "junk") || message_text_is(word, "auto_reply");
		message->from_list |= message_text_is(word, "list");
	} else if (message_text_is(field->name, "X-Autoreply") || message_text_is(field->name, "X-Autorespond")) {
		message->replied = true;
	} else if (message_text_is(field->name, "Content-Type")) {
		message_value_read(&type, field->value);
		message->replied |= message_text_is(type.type, "multipart") && message_text_is(type.subtype, "report");
	}
}

static void loop_take(struct list_message *message, const struct list *list, const struct message_field *field)
{
	char name[LIST_ADDRESS_SIZE + 16];

	if (message_text_is(field->name, "List-Id")) {
		snprintf(name, sizeof(name), "<%s.%s>", list->name, list->domain);
		message->looped |= text_has(field->value, name);
		message->from_list = true;
	} else if (message_text_is(field->name, "X-Loop")) {
		snprintf(name, sizeof(name), "<%s>", list->address);
		message->looped |= text_has(field->value, name);
		snprintf(name, sizeof(name), "<%s+owner@%s>", list->stem, list->domain);
		message->looped_owner |= text_has(field->value, name);
	}
}

static void field_take(struct reader *reader, const struct message_field *field)
{
	struct list_message *message = reader->message;

	if (message_text_is(field->name, "From") && !reader->from_fields++)
		message->from = field->value;
	else if (message_text_is(field->name, "Subject") && !message->subject.at)
		message->subject = field->value;
	else if (message_text_is(field->name, "Message-ID") && !message->message_id.at)
		message->message_id = field->value;
	else if (message_text_is(field->name, "Authentication-Results"))
		message->forged |= results_fail_dmarc(reader->arrival, field->value);
	automatic_take(message, field);
	loop_take(message, reader->list, field);
}

int list_message_read(struct list_message *message, const struct list *list, const struct list_arrival *arrival,
		      const void *text, size_t n)
{
	const uint8_t *start = n ? text : (const uint8_t *)"";
	struct reader reader = { message, list, arrival };
	struct message_field field;
	struct keel_cursor cursor;
	size_t at = 0;
	int ret;

	*message = (struct list_message){ .text = { start, n }, .replied = !*arrival->sender, .spam = arrival->spam };
	keel_cursor_init(&cursor, start, n);
	while (message_field_next(&cursor, &field) && field.name.len) {
		field_take(&reader, &field);
		at += field.lines.len;
	}
	message->header = (struct message_text){ start, at };
	at += n - at >= 2 && !memcmp(start + at, "\r\n", 2) ? 2 : at < n && start[at] == '\n';
	message->body = (struct message_text){ start + at, n - at };
	ret = reader.from_fields == 1 ? message_addresses_each(message->from, author_take, &reader) : 0;
	message->replied |= !strncasecmp(message->author, "mailer-daemon@", strlen("mailer-daemon@"));
	return ret;
}

int list_line_append(struct keel_buffer *out, struct message_text value, size_t max)
{
	const size_t start = out->len;
	const int ret = value.len ? message_word_decode(out, value.at, value.len) : 0;
	size_t len = start;

	for (size_t i = start; i < out->len; i++) {
		const bool c1 = out->data[i] == 0xc2 && i + 1 < out->len && out->data[i + 1] < 0xa0;
		const bool space = c1 || out->data[i] <= ' ' || out->data[i] == 0x7f;

		if (!space || (len > start && out->data[len - 1] != ' '))
			out->data[len++] = space ? ' ' : out->data[i];
		i += c1;
	}
	if (len - start > max)
		for (len = start + max; len > start && (out->data[len] & 0xc0) == 0x80;)
			len--;
	out->len = len - (len > start && out->data[len - 1] == ' ');
	return ret;
}
