// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads the bodies of replies and bounces. */
#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/filter/list/message.h"
#include "porcupined/message/parameter.h"
#include "porcupined/message/structure.h"
#include "porcupined/message/transfer.h"
#include "tools/lib/keel/text.h"

#define TEXT_MAX 65536 /* bytes of a message that are read: the part comes first or second */

struct part {
	struct keel_buffer content;
	bool html;
};

static void part_types_read(struct message_text header, struct message_value *type, char encoding[24])
{
	struct message_value value;
	struct message_field field;
	struct keel_cursor cursor;

	type->type = type->subtype = (struct message_text){ 0 };
	keel_cursor_init(&cursor, header.at, header.len);
	while (message_field_next(&cursor, &field)) {
		if (message_text_is(field.name, "Content-Type"))
			message_value_read(type, field.value);
		if (!message_text_is(field.name, "Content-Transfer-Encoding"))
			continue;
		message_value_read(&value, field.value);
		if (value.type.at)
			snprintf(encoding, 24, "%.*s", (int)value.type.len, value.type.at);
	}
}

/* Decodes the first wanted part. An enclosed message is not the sender's word, and ends the search. */
static int part_find(const struct list_message *message, bool (*wanted)(const struct message_value *type),
		     struct part *out)
{
	struct message_structure structure;
	int ret;

	message_structure_init(&structure);
	message_structure_feed(&structure, message->text.at,
			       message->body.len > TEXT_MAX ? message->header.len + TEXT_MAX : message->text.len);
	ret = message_structure_end(&structure);
	for (uint32_t i = 0; !ret && i < message_structure_count(&structure); i++) {
		const struct message_part *part = message_structure_part(&structure, i);
		struct message_transfer transfer;
		struct message_value type;
		char encoding[24] = "";

		if (part->kind == MESSAGE_PART_NESTED)
			break;
		part_types_read(message_structure_header(&structure, i), &type, encoding);
		if (part->kind != MESSAGE_PART_LEAF || !wanted(&type))
			continue;
		out->html = message_text_is(type.subtype, "html");
		message_transfer_init(&transfer, encoding);
		message_transfer_feed(&transfer, message->text.at + part->body, part->end - part->body, &out->content);
		ret = message_transfer_end(&transfer, &out->content);
		break;
	}
	message_structure_free(&structure);
	return ret ? ret : keel_buffer_text(&out->content) ? 0 : -ENOMEM;
}

/* ---- replies ---- */

static bool type_is_text(const struct message_value *type)
{
	return !type->type.at || message_text_is(type->type, "text");
}

/* text ends in a NUL, and its first line at one of ends. */
static enum list_word word_parse(const char *text, const char *ends)
{
	static const char *const words[] = {
		[LIST_WORD_CONFIRM] = "confirm", [LIST_WORD_APPROVE] = "approve", [LIST_WORD_REJECT] = "reject"
	};

	text += strspn(text, " \t\r\n\"");
	for (enum list_word word = LIST_WORD_CONFIRM; word <= LIST_WORD_REJECT; word++) {
		const size_t n = strlen(words[word]);

		if (!strncasecmp(text, words[word], n) && strchr(ends, text[n + strspn(text + n, " \t\".!")]))
			return word;
	}
	return LIST_WORD_NONE;
}

static const char *line_next(const char *text)
{
	text += strcspn(text, "\n");
	return text + strspn(text, " \t\r\n");
}

/* Some people answer below the quotation, which may have a line of attribution. */
static const char *plain_first_text(const char *text)
{
	const char *second;

	text += keel_text_bom(text, strnlen(text, 3));
	text += strspn(text, " \t\r\n");
	second = line_next(text);
	for (const char *end = second; *second == '>' && end > text; end--)
		if (!strchr(" \t\r\n", end[-1])) {
			text = end[-1] == ':' ? second : text;
			break;
		}
	while (*text == '>')
		text = line_next(text);
	return text;
}

static const char *html_first_text(const char *text)
{
	for (const char *at = text; (at = strchr(at, '<')); at++)
		if (!strncasecmp(at, "<body", strlen("<body"))) {
			text = at;
			break;
		}
	while (*(text += strspn(text, " \t\r\n>")) == '<')
		text += strcspn(text, ">");
	return text;
}

int list_message_word(const struct list_message *message)
{
	struct part part = { 0 };
	int ret = list_line_append(&part.content, message->subject, 32);
	const char *text = keel_buffer_text(&part.content);

	if (!ret)
		ret = text ? (int)word_parse(text, "") : -ENOMEM;
	keel_buffer_clear(&part.content);
	if (!ret && !(ret = part_find(message, type_is_text, &part))) {
		text = keel_buffer_text(&part.content);
		ret = (int)(part.html ? word_parse(html_first_text(text), "\r\n<&")
				      : word_parse(plain_first_text(text), "\r\n"));
	}
	keel_buffer_free(&part.content);
	return ret;
}

/* ---- bounces ---- */

static bool type_is_status(const struct message_value *type)
{
	return message_text_is(type->type, "message") && (message_text_is(type->subtype, "delivery-status") ||
							  message_text_is(type->subtype, "global-delivery-status"));
}

/* What a status or a diagnostic says about the recipient's address, by rising precedence. */
enum evidence { EVIDENCE_NONE, EVIDENCE_BAD_ADDRESS, EVIDENCE_OTHER_CAUSE };

struct sign {
	const char *text;
	enum evidence evidence;
};

/* RFC 3463 3 and RFC 7505 4.1. Any other status needs a phrase: servers give those to unknown users too. */
static const struct sign statuses[] = {
	{ "5.1.1", EVIDENCE_BAD_ADDRESS },  { "5.1.2", EVIDENCE_BAD_ADDRESS }, { "5.1.3", EVIDENCE_BAD_ADDRESS },
	{ "5.1.6", EVIDENCE_BAD_ADDRESS },  { "5.2.1", EVIDENCE_BAD_ADDRESS }, { "5.4.4", EVIDENCE_BAD_ADDRESS },
	{ "5.1.10", EVIDENCE_BAD_ADDRESS }, { "5.1.7", EVIDENCE_OTHER_CAUSE }, { "5.1.8", EVIDENCE_OTHER_CAUSE },
	{ "5.2.2", EVIDENCE_OTHER_CAUSE },  { "5.2.3", EVIDENCE_OTHER_CAUSE }, { "5.3.4", EVIDENCE_OTHER_CAUSE },
	{ "5.4.5", EVIDENCE_OTHER_CAUSE },  { "5.4.6", EVIDENCE_OTHER_CAUSE }, { "5.4.7", EVIDENCE_OTHER_CAUSE },
};

static const struct sign phrases[] = {
	{ "sender address", EVIDENCE_OTHER_CAUSE },
	{ "sender verif", EVIDENCE_OTHER_CAUSE },
	{ "sender rejected", EVIDENCE_OTHER_CAUSE },
	{ "sender unknown", EVIDENCE_OTHER_CAUSE },
	{ "unknown sender", EVIDENCE_OTHER_CAUSE },
	{ " quota", EVIDENCE_OTHER_CAUSE },
	{ "mailbox full", EVIDENCE_OTHER_CAUSE },
	{ " is full", EVIDENCE_OTHER_CAUSE },
	{ "at a rate", EVIDENCE_OTHER_CAUSE }, /* Gmail, with 5.2.1 */
	{ "user unknown", EVIDENCE_BAD_ADDRESS },
	{ "unknown user", EVIDENCE_BAD_ADDRESS },
	{ "user not found", EVIDENCE_BAD_ADDRESS },
	{ "user does not exist", EVIDENCE_BAD_ADDRESS },
	{ "user doesn't have a", EVIDENCE_BAD_ADDRESS },
	{ "no such user", EVIDENCE_BAD_ADDRESS },
	{ "no such mailbox", EVIDENCE_BAD_ADDRESS },
	{ "no such recipient", EVIDENCE_BAD_ADDRESS },
	{ "no mailbox here", EVIDENCE_BAD_ADDRESS },
	{ "mailbox not found", EVIDENCE_BAD_ADDRESS },
	{ "mailbox does not exist", EVIDENCE_BAD_ADDRESS },
	{ "invalid mailbox", EVIDENCE_BAD_ADDRESS },
	{ "invalid recipient", EVIDENCE_BAD_ADDRESS },
	{ "unknown recipient", EVIDENCE_BAD_ADDRESS },
	{ "recipient unknown", EVIDENCE_BAD_ADDRESS },
	{ "recipient not found", EVIDENCE_BAD_ADDRESS },
	{ "unrouteable address", EVIDENCE_BAD_ADDRESS },
	{ "5.4.1 recipient address rejected", EVIDENCE_BAD_ADDRESS }, /* Exchange Online */
};

static enum evidence evidence_combine(enum evidence a, enum evidence b)
{
	return a > b ? a : b;
}

static enum evidence status_weigh(const char *text)
{
	for (size_t i = 0; i < sizeof(statuses) / sizeof(*statuses); i++) {
		const size_t n = strlen(statuses[i].text);

		if (!strncmp(text, statuses[i].text, n) && (text[n] < '0' || text[n] > '9'))
			return statuses[i].evidence;
	}
	return EVIDENCE_NONE;
}

static enum evidence phrase_weigh(const char *text)
{
	for (size_t i = 0; i < sizeof(phrases) / sizeof(*phrases); i++)
		if (!strncasecmp(text, phrases[i].text, strlen(phrases[i].text)))
			return phrases[i].evidence;
	return EVIDENCE_NONE;
}

/* Exim reports every failure as 5.0.0, and has the server's status only in the diagnostic. */
static enum evidence diagnostic_weigh(struct message_text value)
{
	enum evidence evidence = EVIDENCE_NONE;

	for (size_t i = 1; i < value.len; i++) {
		const char *text = (const char *)value.at + i;

		evidence = evidence_combine(evidence, phrase_weigh(text));
		if (strchr(" -#\t", text[-1]))
			evidence = evidence_combine(evidence, status_weigh(text));
	}
	return evidence;
}

/* Reads the fields about one recipient (RFC 3464 2.3), from text that ends in a NUL. */
static bool recipient_is_bad(struct keel_cursor *cursor)
{
	enum evidence evidence = EVIDENCE_NONE;
	bool failed = false, permanent = false;
	struct message_field field;

	while (message_field_next(cursor, &field)) {
		const char *value = (const char *)field.value.at + strspn((const char *)field.value.at, " \t");

		if (message_text_is(field.name, "Action")) {
			failed = !strncasecmp(value, "failed", strlen("failed"));
		} else if (message_text_is(field.name, "Status")) {
			permanent = !strncmp(value, "5.", 2);
			evidence = evidence_combine(evidence, status_weigh(value));
		} else if (message_text_is(field.name, "Diagnostic-Code")) {
			evidence = evidence_combine(evidence, diagnostic_weigh(field.value));
		}
	}
	return failed && permanent && evidence == EVIDENCE_BAD_ADDRESS;
}

int list_message_is_hard_bounce(const struct list_message *message)
{
	struct part part = { 0 };
	struct keel_cursor cursor;
	int ret = part_find(message, type_is_status, &part);

	keel_cursor_init(&cursor, part.content.data, part.content.len);
	while (!ret && keel_cursor_left(&cursor)) {
		ret = recipient_is_bad(&cursor);
		keel_cursor_skip(&cursor, 1);
	}
	keel_buffer_free(&part.content);
	return ret;
}
