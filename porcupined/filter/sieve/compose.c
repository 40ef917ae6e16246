// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that actions send. Every text from a script or a sender passes through writer.h. */
#include "porcupined/message/message.h"
#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/writer.h"

#define ID_BYTES 900
#define REFERENCES_MAX 20
#define HEADER_BYTES 16384 /* of the original in a report */

struct composer {
	struct keel_buffer *out;
	const struct sieve_action *action;
	const struct sieve_input *input;
	const struct sieve_origin *origin;
	struct keel_buffer scratch, name;
};

static void from_append(struct composer *c, const char *from, const char *standard)
{
	struct message_text name;

	keel_buffer_clear(&c->scratch);
	if (!from || !sieve_address_read(sieve_text(from), &c->scratch, &c->name)) {
		keel_buffer_puts(c->out, "From: <");
		sieve_address_append(c->out, sieve_text(standard));
		keel_buffer_puts(c->out, ">\r\n");
		return;
	}
	name = sieve_text_limit(sieve_text_of(&c->name), SIEVE_ADDRESS_BYTES);
	keel_buffer_puts(c->out, "From:");
	if (!sieve_text_is_ascii(name) || memchr(name.at, '"', name.len) || memchr(name.at, '\\', name.len))
		sieve_encoded_words_append(c->out, name);
	else if (name.len)
		keel_buffer_printf(c->out,
				   sieve_text_begins(name, "=?") && !strpbrk(keel_buffer_text(&c->name), "()<>[]:;@,")
					   ? " %.*s"
					   : " \"%.*s\"",
				   (int)name.len, name.at);
	keel_buffer_puts(c->out, name.len > 32 ? "\r\n <" : " <");
	sieve_address_append(c->out, sieve_text_of(&c->scratch));
	keel_buffer_puts(c->out, ">\r\n");
}

static struct message_text original_field(const struct composer *c, const char *name)
{
	struct message_field field;
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, c->input->header, c->input->header_len);
	while (message_field_next(&cursor, &field))
		if (message_text_is(field.name, name))
			return field.value;
	return SIEVE_EMPTY;
}

/* Removes and returns the next well-formed "<id>" of a value; its len is 0 at the end. */
static struct message_text id_next(struct message_text *value)
{
	const uint8_t *start = NULL;

	for (size_t i = 0; i < value->len; i++) {
		const uint8_t *at = value->at + i;

		if (*at == '>' && start && at - start > 1 && at - start < ID_BYTES) {
			*value = sieve_text_slice(*value, i + 1, value->len);
			return (struct message_text){ start, (size_t)(at - start) + 1 };
		}
		if (*at == '<')
			start = at;
		else if (*at <= ' ' || *at >= 0x7f || *at == '>')
			start = NULL;
	}
	return SIEVE_EMPTY;
}

static struct message_text original_id(const struct composer *c)
{
	struct message_text value = original_field(c, "Message-ID");

	return id_next(&value);
}

/* RFC 5322 3.6.4. Of a long thread, the root and the newest messages are kept. */
static void references_append(struct composer *c)
{
	const struct message_text parent = original_id(c), references = original_field(c, "References");
	struct message_text rest = references, id;
	size_t n = 0;

	if (!parent.len)
		return;
	keel_buffer_printf(c->out, "In-Reply-To: %.*s\r\nReferences:", (int)parent.len, parent.at);
	while (id_next(&rest).len)
		n++;
	rest = references;
	for (size_t i = 0; (id = id_next(&rest)).len; i++)
		if (!i || n - i < REFERENCES_MAX - 1)
			keel_buffer_printf(c->out, " %.*s\r\n", (int)id.len, id.at);
	keel_buffer_printf(c->out, " %.*s\r\n", (int)parent.len, parent.at);
}

static void recipient_field_append(struct composer *c, bool international)
{
	keel_buffer_printf(c->out, "Final-Recipient: %s; ", international ? "utf-8" : "rfc822");
	sieve_address_append(c->out, sieve_text(c->input->recipient));
	keel_buffer_puts(c->out, "\r\n");
}

/* The machine-readable part of an MDN (RFC 8098 3, RFC 5429 2.2.1) or a DSN (RFC 3464 2). */
static void status_append(struct composer *c, const char *type)
{
	const bool international = !sieve_text_is_ascii(sieve_text(c->input->recipient));
	const struct message_text id = original_id(c);

	/* RFC 6533 */
	keel_buffer_printf(c->out, "Content-Type: message/%s%s\r\n%s\r\n", international ? "global-" : "", type,
			   international ? "Content-Transfer-Encoding: 8bit\r\n" : "");
	if (c->action->kind == SIEVE_EREJECT) {
		keel_buffer_printf(c->out, "Reporting-MTA: dns; %s\r\n\r\n", c->origin->hostname);
		recipient_field_append(c, international);
		keel_buffer_puts(c->out, "Action: failed\r\nStatus: 5.7.1\r\n");
		return;
	}
	keel_buffer_printf(c->out, "Reporting-UA: %s; Porcupine\r\n", c->origin->hostname);
	recipient_field_append(c, international);
	if (id.len)
		keel_buffer_printf(c->out, "Original-Message-ID: %.*s\r\n", (int)id.len, id.at);
	keel_buffer_puts(c->out, "Disposition: automatic-action/MDN-sent-automatically; deleted\r\n");
}

/* The original's body is left out, so that a forged sender cannot use a report to deliver it. */
static void report_append(struct composer *c)
{
	const char *type = c->action->kind == SIEVE_EREJECT ? "delivery-status" : "disposition-notification";
	const char *id = c->origin->id;
	struct message_field field;
	struct keel_cursor cursor;

	keel_buffer_printf(c->out,
			   "Content-Type: multipart/report; report-type=%s;\r\n boundary=\"=_%s\"\r\n\r\n--=_%s\r\n",
			   type, id, id);
	keel_buffer_clear(&c->scratch);
	keel_buffer_puts(&c->scratch, "Your message to ");
	sieve_line_append(&c->scratch, sieve_text(c->input->recipient));
	keel_buffer_printf(&c->scratch, " was refused by the recipient's filter:\r\n\r\n%s", c->action->text);
	sieve_plain_append(c->out, sieve_text_of(&c->scratch));
	keel_buffer_printf(c->out, "\r\n--=_%s\r\n", id);
	status_append(c, type);

	keel_buffer_printf(c->out, "\r\n--=_%s\r\nContent-Type: text/rfc822-headers\r\n", id);
	keel_buffer_clear(&c->scratch);
	keel_cursor_init(&cursor, c->input->header, c->input->header_len);
	while (message_field_next(&cursor, &field))
		if (field.name.len && c->scratch.len + field.lines.len <= HEADER_BYTES)
			keel_buffer_append(&c->scratch, field.lines.at, field.lines.len);
	sieve_content_append(c->out, sieve_text_of(&c->scratch));
	keel_buffer_printf(c->out, "\r\n--=_%s--\r\n", id);
}

/* RFC 5436 2.7.1 */
static void notification_fields_append(struct composer *c)
{
	const char *owner = c->input->account ? c->input->account : c->input->recipient;
	const struct message_text text = sieve_text_limit(sieve_text(owner), SIEVE_ADDRESS_BYTES);

	keel_buffer_puts(c->out, "Auto-Submitted: auto-notified;\r\n owner-email=\"");
	for (size_t i = 0; i < text.len; i++)
		keel_buffer_putc(c->out,
				 sieve_is_control(text.at[i]) || sieve_is_among(text.at[i], "\"\\") ? '?' : text.at[i]);
	keel_buffer_puts(c->out, "\"\r\n");
	if (c->action->importance == 1 || c->action->importance == 3)
		keel_buffer_printf(c->out, "Importance: %s\r\n", c->action->importance == 1 ? "high" : "low");
}

int sieve_message_append(struct keel_buffer *out, const struct sieve_action *action, const struct sieve_input *input,
			 const struct sieve_origin *origin)
{
	const bool report = action->kind == SIEVE_REJECT || action->kind == SIEVE_EREJECT;
	struct composer c = { out, action, input, origin };
	const size_t before = out->len;
	int ret;

	keel_buffer_puts(out, "Date: ");
	message_date_append(out, input->now);
	keel_buffer_printf(out, "\r\nMessage-ID: <%s@%s>\r\n", origin->id, origin->hostname);
	from_append(&c, action->from, action->kind == SIEVE_EREJECT ? origin->postmaster : input->recipient);
	keel_buffer_puts(out, "To: <");
	sieve_address_append(out, sieve_text(action->address ? action->address : input->sender));
	keel_buffer_puts(out, ">\r\n");
	sieve_subject_append(out, &c.scratch, report ? "Your message was refused" : action->subject);
	if (action->kind == SIEVE_NOTIFY) {
		notification_fields_append(&c);
	} else {
		references_append(&c);
		keel_buffer_puts(out, "Auto-Submitted: auto-replied\r\n");
	}
	keel_buffer_puts(out, "X-Auto-Response-Suppress: All\r\nMIME-Version: 1.0\r\n");
	if (report)
		report_append(&c);
	else if (action->mime)
		sieve_entity_append(out, sieve_text(action->text));
	else
		sieve_plain_append(out, sieve_text(action->text));
	ret = out->failed ? out->failed : c.scratch.failed ? c.scratch.failed : c.name.failed;
	keel_buffer_free(&c.scratch);
	keel_buffer_free(&c.name);
	if (ret)
		out->len = before;
	return ret;
}
