// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>

#include "porcupined/protocol/imap/session.h"

static const struct {
	const char *name, *answer, *code, *text;
} reasons[] = {
#define X(name, answer, code, text, counter, description) { counter, answer, code, text },
	IMAP_REASONS(X)
#undef X
};

const char *imap_reason_name(enum imap_reason reason)
{
	return reasons[reason].name;
}

const char *imap_reason_text(enum imap_reason reason)
{
	return reasons[reason].text;
}

enum imap_reason imap_session_refused(struct imap_session *s)
{
	for (unsigned i = 0; i < IMAP_REASON_COUNT && s->refusals; i++)
		if (s->refused[i]) {
			s->refused[i]--;
			s->refusals--;
			return i;
		}
	return IMAP_REASON_NONE;
}

void imap_untagged(struct keel_buffer *out, const char *text)
{
	keel_buffer_puts(out, "* ");
	keel_buffer_puts(out, text);
	keel_buffer_puts(out, "\r\n");
}

void imap_capabilities_append(const struct imap_session *s, struct keel_buffer *out)
{
	keel_buffer_puts(out, "IMAP4rev1 IMAP4rev2 LITERAL+ ID ENABLE");
	if (s->state == IMAP_STATE_EARLY) {
		keel_buffer_puts(out, " SASL-IR");
		if (s->config->starttls && !s->secure)
			keel_buffer_puts(out, " STARTTLS");
		keel_buffer_puts(out, s->secure || s->plaintext ? " AUTH=PLAIN" : " LOGINDISABLED");
		if ((s->secure || s->plaintext) && s->config->token_challenge)
			keel_buffer_puts(out, " AUTH=OAUTHBEARER AUTH=XOAUTH2");
		return;
	}
	keel_buffer_puts(out,
			 " IDLE NAMESPACE CHILDREN UNSELECT UIDPLUS MOVE CONDSTORE ESEARCH LIST-EXTENDED "
			 "SEARCHRES WITHIN SORT SORT=DISPLAY ESORT THREAD=REFERENCES THREAD=ORDEREDSUBJECT PREVIEW "
			 "LIST-STATUS SPECIAL-USE STATUS=SIZE QUOTA APPENDLIMIT=");
	keel_buffer_decimal(out, s->config->message_size);
	keel_buffer_puts(out, " BINARY CREATE-SPECIAL-USE MULTIAPPEND QRESYNC");
	if (imap_shares(s))
		keel_buffer_puts(out, " ACL RIGHTS=texk");
	if (s->config->compress)
		keel_buffer_puts(out, " COMPRESS=DEFLATE");
}

/* ---- the end of a command --------------------------------------------------------------------------------------- */

static void note(struct imap_session *s, enum imap_reason reason)
{
	if (s->refused[reason] < UINT8_MAX) {
		s->refused[reason]++;
		s->refusals++;
	}
}

static void bye(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	note(s, reason);
	s->mode = IMAP_MODE_CLOSE;
	if (s->torn) /* it would be taken for octets of a message */
		return;
	keel_buffer_puts(out, "* BYE ");
	if (*reasons[reason].code)
		keel_buffer_printf(out, "[%s] ", reasons[reason].code);
	keel_buffer_puts(out, reasons[reason].text);
	keel_buffer_puts(out, "\r\n");
}

/* Nothing is reported of another user's mailbox unless the rights on it have just been confirmed. */
static bool may_report(const struct imap_session *s)
{
	return s->state == IMAP_STATE_SELECTED && (!s->view.shared || s->view.reviewed);
}

static enum imap_reason changes_report(struct imap_session *s, bool *more, struct keel_buffer *out)
{
	/* RFC 3501 7.4.1; what was not understood may have been such a command */
	const bool keep_numbers = !s->command || (s->command->numbers && !s->by_uid);

	*more = false;
	return may_report(s) ? imap_changes_report(s, keep_numbers, more, out) : IMAP_REASON_NONE;
}

/* reason: why the session ends afterwards, or NONE. */
static void complete(struct imap_session *s, const char *answer, const char *code, const char *text,
		     enum imap_reason reason, struct keel_buffer *out)
{
	/* RFC 7162 3.1: the first command that enables CONDSTORE reports it. */
	if (may_report(s) && s->condstore && (!s->condstore_answered || (s->qresync && s->view.gone)))
		imap_modseq_announce(s, out);
	s->condstore_answered = s->condstore;
	if (s->mode != IMAP_MODE_CLOSE)
		s->mode = s->compress_due ? IMAP_MODE_COMPRESS : IMAP_MODE_COMMAND;
	s->compress_due = false;
	keel_buffer_puts(out, *s->tag ? s->tag : "*");
	keel_buffer_putc(out, ' ');
	keel_buffer_puts(out, answer);
	if (code && *code)
		keel_buffer_printf(out, " [%s]", code);
	else if (s->vanished && !strcmp(answer, "OK")) /* RFC 7162 3.2.7 */
		keel_buffer_printf(out, " [HIGHESTMODSEQ %llu]", (unsigned long long)s->view.highestmodseq);
	keel_buffer_putc(out, ' ');
	keel_buffer_puts(out, text);
	keel_buffer_puts(out, "\r\n");
	imap_command_end(s);
	if (reason != IMAP_REASON_NONE)
		bye(s, reason, out);
}

static void finish(struct imap_session *s, const char *answer, const char *code, const char *text,
		   struct keel_buffer *out)
{
	enum imap_reason reason;
	bool more;

	s->vanished = false;
	reason = changes_report(s, &more, out);
	if (!more || s->mode == IMAP_MODE_CLOSE) {
		complete(s, answer, code, text, reason, out);
		return;
	}
	imap_command_rewind(s);
	imap_append_forget(s);
	if (keel_buffer_puts(&s->found, code ? code : "") || !keel_buffer_text(&s->found)) {
		complete(s, answer, code, text, IMAP_REASON_NO_MEMORY, out);
		return;
	}
	s->answer = answer;
	s->text = text;
	s->reporting = IMAP_REPORTING_COMPLETION;
	s->mode = IMAP_MODE_WORK;
}

void imap_reporting_continue(struct imap_session *s, struct keel_buffer *out)
{
	enum imap_reason reason;
	bool more;

	if (s->reporting == IMAP_REPORTING_IDLE) {
		s->reporting = IMAP_REPORTING_NONE;
		s->mode = IMAP_MODE_IDLE;
		imap_session_changed(s, out);
		return;
	}
	reason = changes_report(s, &more, out);
	if (!more)
		complete(s, s->answer, keel_buffer_text(&s->found), s->text, reason, out);
}

void imap_done(struct imap_session *s, const char *code, const char *text, struct keel_buffer *out)
{
	finish(s, "OK", code, text, out);
}

void imap_done_with(struct imap_session *s, struct keel_buffer *code, const char *text, struct keel_buffer *out)
{
	const char *shown = keel_buffer_text(code);

	if (code->failed || !shown)
		imap_fail(s, -ENOMEM, out);
	else
		imap_done(s, shown, text, out);
	keel_buffer_free(code);
}

void imap_refuse(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	if (!strcmp(reasons[reason].answer, "BYE")) {
		bye(s, reason, out);
		imap_command_end(s);
		return;
	}
	note(s, reason);
	finish(s, reasons[reason].answer, reasons[reason].code, reasons[reason].text, out);
}

void imap_warn(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	note(s, reason);
	keel_buffer_printf(out, "* NO [%s] %s\r\n", reasons[reason].code, reasons[reason].text);
}

void imap_error(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	imap_refuse(s, reason, out);
	if (s->config->errors && ++s->errors >= s->config->errors && s->mode != IMAP_MODE_CLOSE)
		bye(s, IMAP_REASON_TOO_MANY_ERRORS, out);
}

void imap_fail(struct imap_session *s, int error, struct keel_buffer *out)
{
	static const struct {
		int error;
		enum imap_reason reason;
	} meanings[] = {
		{ -ENOMEM, IMAP_REASON_NO_MEMORY },  { -EMSGSIZE, IMAP_REASON_NO_MEMORY },
		{ -ENOENT, IMAP_REASON_NO_MAILBOX }, { -EEXIST, IMAP_REASON_EXISTS },
		{ -ENOSPC, IMAP_REASON_NO_SPACE },   { -EROFS, IMAP_REASON_NO_SPACE },
		{ -EDQUOT, IMAP_REASON_QUOTA },      { -EBADMSG, IMAP_REASON_STORAGE },
		{ -EMLINK, IMAP_REASON_MAILBOXES },  { -ETIMEDOUT, IMAP_REASON_UNKNOWN_OUTCOME },
		{ -EUSERS, IMAP_REASON_MEMORY },
	};

	if (imap_attempt_stop(s, error))
		return;
	for (size_t i = 0; i < sizeof(meanings) / sizeof(*meanings); i++)
		if (meanings[i].error == error) {
			imap_refuse(s, meanings[i].reason, out);
			return;
		}
	imap_refuse(s, IMAP_REASON_TRY_AGAIN, out);
}

void imap_end(struct imap_session *s, int error, struct keel_buffer *out)
{
	if (error)
		imap_fail(s, error, out);
	else
		imap_done(s, NULL, "Done", out);
}

void imap_session_changed(struct imap_session *s, struct keel_buffer *out)
{
	enum imap_reason reason = IMAP_REASON_NONE;
	bool more;

	if (s->mode != IMAP_MODE_IDLE || s->state != IMAP_STATE_SELECTED)
		return;
	if (may_report(s))
		reason = imap_changes_report(s, false, &more, out);
	else
		more = imap_changes_pending(s); /* imap_session_work() reviews the rights first */
	s->view.reviewed = false;
	if (reason != IMAP_REASON_NONE) {
		bye(s, reason, out);
	} else if (more) {
		s->reporting = IMAP_REPORTING_IDLE;
		s->mode = IMAP_MODE_WORK;
	}
}

void imap_session_expire(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	if (s->mode != IMAP_MODE_CLOSE)
		bye(s, reason, out);
	imap_forget_login(s);
	imap_command_end(s);
}
