// SPDX-License-Identifier: GPL-2.0-or-later
/* Delivery status notifications: a text for people, one for programs (RFC 3464), and the message or its header (RFC 3462). */
#include "porcupined/message/message.h"
#include "porcupined/mail/queue/report.h"

/* An address of a local user or remote server in a field: no octet of it may end the line. */
static void put_clean(struct keel_buffer *out, const char *text)
{
	for (; *text; text++)
		keel_buffer_putc(out, (uint8_t)*text < ' ' || *text == 0x7f ? '?' : (uint8_t)*text);
}

static bool is_ascii(const char *text)
{
	for (; *text; text++)
		if ((uint8_t)*text > 127)
			return false;
	return true;
}

static bool status_is_ascii(const struct queue_report *r)
{
	for (size_t i = 0; i < r->n; i++)
		if (!is_ascii(r->failures[i].recipient) || (r->failures[i].orcpt && !is_ascii(r->failures[i].orcpt)))
			return false;
	return !r->envid || is_ascii(r->envid);
}

static bool eight_bit(const struct queue_report *r)
{
	for (size_t i = 0; i < r->header_len + r->body_len; i++)
		if (r->header[i] > 127)
			return true;
	return !status_is_ascii(r) || !is_ascii(r->sender);
}

static const char *report_subject(const struct queue_report *r)
{
	if (r->failures->action)
		return "Your message was delivered";
	return r->until ? "Your message is delayed" : "Your message could not be delivered";
}

static void put_top(struct keel_buffer *out, const struct queue_report *r, const char *to, const char *subject)
{
	keel_buffer_puts(out, "Date: ");
	message_date_append(out, r->now);
	keel_buffer_printf(out, "\r\nMessage-ID: <%s@%s>\r\nFrom: Mail delivery <", r->id, r->hostname);
	put_clean(out, r->postmaster);
	keel_buffer_puts(out, ">\r\nTo: <");
	put_clean(out, to);
	keel_buffer_printf(out, ">\r\nSubject: %s\r\n", subject);
	/* RFC 3834 5 */
	keel_buffer_puts(out, "Auto-Submitted: auto-replied\r\nMIME-Version: 1.0\r\n");
	keel_buffer_printf(
		out, "Content-Type: multipart/report; report-type=delivery-status;\r\n\tboundary=\"=_%s\"\r\n", r->id);
	if (eight_bit(r))
		keel_buffer_puts(out, "Content-Transfer-Encoding: 8bit\r\n");
	keel_buffer_puts(out, "\r\n");
}

static void put_part(struct keel_buffer *out, const struct queue_report *r, const char *type)
{
	keel_buffer_printf(out, "--=_%s\r\nContent-Type: %s\r\n", r->id, type);
	if (eight_bit(r))
		keel_buffer_puts(out, "Content-Transfer-Encoding: 8bit\r\n");
	keel_buffer_puts(out, "\r\n");
}

static void put_text(struct keel_buffer *out, const struct queue_report *r, bool is_for_postmaster)
{
	put_part(out, r, "text/plain; charset=utf-8");
	keel_buffer_printf(out, "This is the mail server %s.\r\n\r\n", r->hostname);
	if (is_for_postmaster && !r->body_len) {
		keel_buffer_puts(out, "A message from <");
		put_clean(out, r->sender);
		keel_buffer_puts(out,
				 ">\r\ncould not be delivered to the addresses below. You get its header as the\r\n"
				 "postmaster, because its sender may not learn of the failure. If the message\r\n"
				 "is genuine, remove the cause, and have the message sent again.\r\n");
	} else if (is_for_postmaster) {
		keel_buffer_puts(out, "The attached message from <");
		put_clean(out, r->sender);
		keel_buffer_puts(out,
				 ">\r\ncould not be delivered to the addresses below. You get it as the postmaster,\r\n"
				 "because its sender has no mailbox or could not be verified. This may be its\r\n"
				 "only copy: pass it on if it is genuine.\r\n");
	} else if (r->failures->action) {
		keel_buffer_puts(out,
				 "You asked for a report on the delivery of your message to the addresses below.\r\n");
	} else if (r->until) {
		keel_buffer_puts(out,
				 "Your message has not reached the addresses below yet. You need not do anything:\r\n"
				 "it will be tried until ");
		message_date_append(out, r->until);
		keel_buffer_puts(out, ".\r\n");
	} else {
		keel_buffer_puts(out,
				 "Your message could not be delivered to the addresses below. It will not be tried\r\n"
				 "again.\r\n");
	}
	for (size_t i = 0; i < r->n; i++) {
		const struct queue_failure *f = &r->failures[i];

		keel_buffer_puts(out, "\r\n<");
		put_clean(out, f->recipient);
		keel_buffer_puts(out, ">\r\n    ");
		if (*f->server) {
			put_clean(out, f->server);
			keel_buffer_puts(out, f->code ? " said: " : ": ");
		}
		if (f->code)
			keel_buffer_printf(out, "%u ", f->code);
		keel_buffer_printf(out, "%s ", f->status);
		put_clean(out, f->text);
		keel_buffer_puts(out, "\r\n");
	}
	keel_buffer_puts(out, "\r\n");
}

static void put_field(struct keel_buffer *out, const char *name, const char *value)
{
	if (!value)
		return;
	keel_buffer_puts(out, name);
	put_clean(out, value);
	keel_buffer_puts(out, "\r\n");
}

static void put_status(struct keel_buffer *out, const struct queue_report *r)
{
	/* RFC 6533 3: with internationalised addresses the type is another one */
	put_part(out, r, status_is_ascii(r) ? "message/delivery-status" : "message/global-delivery-status");
	put_field(out, "Original-Envelope-Id: ", r->envid);
	keel_buffer_printf(out, "Reporting-MTA: dns; %s\r\nArrival-Date: ", r->hostname);
	message_date_append(out, r->arrived);
	keel_buffer_puts(out, "\r\n");
	for (size_t i = 0; i < r->n; i++) {
		const struct queue_failure *f = &r->failures[i];

		keel_buffer_puts(out, "\r\n");
		put_field(out, "Original-Recipient: ", f->orcpt);
		put_field(out, is_ascii(f->recipient) ? "Final-Recipient: rfc822; " : "Final-Recipient: utf-8; ",
			  f->recipient);
		put_field(out, "Action: ", f->action ? f->action : r->until ? "delayed" : "failed");
		put_field(out, "Status: ", f->status);
		if (*f->server) {
			keel_buffer_puts(out, "Remote-MTA: dns; ");
			put_clean(out, f->server);
			keel_buffer_puts(out, "\r\n");
		}
		if (f->code) {
			/* x.0.0 says no more than the code: the server may not have said it */
			keel_buffer_printf(out, "Diagnostic-Code: smtp; %u ", f->code);
			if (!strstr(f->status, ".0.0"))
				keel_buffer_printf(out, "%s ", f->status);
			put_clean(out, f->text);
			keel_buffer_puts(out, "\r\n");
		}
		if (r->until) {
			keel_buffer_puts(out, "Will-Retry-Until: ");
			message_date_append(out, r->until);
			keel_buffer_puts(out, "\r\n");
		}
	}
	keel_buffer_puts(out, "\r\n");
}

static void put_header(struct keel_buffer *out, const struct queue_report *r)
{
	const size_t len = r->header_len + r->body_len;
	bool wide = false;

	for (size_t i = 0; i < r->header_len; i++)
		wide |= r->header[i] > 127;
	if (r->body_len)
		put_part(out, r, wide ? "message/global" : "message/rfc822");
	else
		put_part(out, r, wide ? "message/global-headers" : "text/rfc822-headers");
	keel_buffer_append(out, r->header, len);
	if (len && r->header[len - 1] != '\n')
		keel_buffer_puts(out, "\r\n");
}

static int put_parts(struct keel_buffer *out, const struct queue_report *r, bool is_for_postmaster)
{
	put_text(out, r, is_for_postmaster);
	put_status(out, r);
	put_header(out, r);
	return keel_buffer_printf(out, "\r\n--=_%s--\r\n", r->id);
}

int queue_report_append(struct keel_buffer *out, const struct queue_report *r)
{
	put_top(out, r, r->sender, report_subject(r));
	return put_parts(out, r, false);
}

int queue_report_append_postmaster(struct keel_buffer *out, const struct queue_report *r)
{
	put_top(out, r, r->postmaster, "Undeliverable message");
	return put_parts(out, r, true);
}
