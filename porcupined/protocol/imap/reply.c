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
		return;
	}
	keel_buffer_puts(out,
			 " IDLE NAMESPACE CHILDREN UNSELECT UIDPLUS MOVE CONDSTORE ESEARCH LIST-EXTENDED "
			 "SEARCHRES WITHIN SORT SORT=DISPLAY ESORT THREAD=REFERENCES THREAD=ORDEREDSUBJECT PREVIEW "
			 "LIST-STATUS SPECIAL-USE STATUS=SIZE QUOTA APPENDLIMIT=");
	keel_buffer_decimal(out, s->config->message_size);
	keel_buffer_puts(out, " BINARY CREATE-SPECIAL-USE MULTIAPPEND QRESYNC");
	if (s->config->compress)
		keel_buffer_puts(out, " COMPRESS=DEFLATE");
}

/* ---- what has changed in the open mailbox ------------------------------------------------------------------ */

static void tell_expunged(const struct imap_view *v, struct keel_buffer *out)
{
	size_t n, end;
	const struct imap_entry *e = imap_view_entries(v, &n);
	const size_t first = imap_view_span(v, &v->gone_span, &end);

	/* from the end: the numbers before are still right. What came and went since has none */
	for (size_t i = end < v->told ? end : v->told; i > first; i--)
		if (e[i - 1].gone) {
			keel_buffer_puts(out, "* ");
			keel_buffer_decimal(out, i);
			keel_buffer_puts(out, " EXPUNGE\r\n");
		}
}

/* RFC 7162 3.2.10: replaces EXPUNGE. */
static void tell_vanished(const struct imap_view *v, struct keel_buffer *out)
{
	size_t n, end;
	const struct imap_entry *e = imap_view_entries(v, &n);
	struct imap_run run = { 0 };

	for (size_t i = imap_view_span(v, &v->gone_span, &end); i < end && i < v->told; i++) {
		if (!e[i].gone)
			continue;
		if (!run.first)
			keel_buffer_puts(out, "* VANISHED ");
		imap_run_add(&run, e[i].uid, out);
	}
	if (!run.first)
		return;
	imap_run_add(&run, 0, out);
	keel_buffer_puts(out, "\r\n");
}

void imap_tell_entry(const struct imap_session *s, size_t index, bool flags, struct keel_buffer *out)
{
	size_t n;
	const struct imap_entry *e = imap_view_entries(&s->view, &n) + index;
	const bool uid = s->by_uid || s->condstore || s->rev2;

	keel_buffer_puts(out, "* ");
	keel_buffer_decimal(out, index + 1);
	keel_buffer_puts(out, " FETCH (");
	if (uid) {
		keel_buffer_puts(out, "UID ");
		keel_buffer_decimal(out, e->uid);
	}
	if (s->condstore) {
		keel_buffer_puts(out, " MODSEQ (");
		keel_buffer_decimal(out, e->modseq);
		keel_buffer_putc(out, ')');
	}
	if (flags) {
		keel_buffer_puts(out, uid ? " FLAGS " : "FLAGS ");
		imap_flags_append(s, e, out);
	}
	keel_buffer_puts(out, ")\r\n");
}

/* Another session may have given a changed or new message a keyword that is new to this one. */
static int keywords_catch_up(struct imap_session *s, struct keel_buffer *out)
{
	size_t n, end;
	const struct imap_entry *e = imap_view_entries(&s->view, &n);
	uint32_t known = IMAP_KEYWORD_FIRST - 1, flags = 0, digests = 0;

	for (size_t i = imap_view_span(&s->view, &s->view.changed_span, &end); i < end; i++)
		if (e[i].changed) {
			flags |= e[i].flags;
			digests |= e[i].keyword_digest;
		}
	for (size_t i = s->view.told; i < n; i++) {
		flags |= e[i].flags;
		digests |= e[i].keyword_digest;
	}
	for (unsigned i = 0; i < IMAP_FLAG_KEYWORDS && flags >= IMAP_KEYWORD_FIRST; i++)
		known |= *imap_keyword(s, i) ? IMAP_KEYWORD_FIRST << i : 0;
	return digests || flags & ~known & ~(1u << 31) ? imap_keywords_refresh(s, out) : 0;
}

static void tell_flags(struct imap_session *s, struct keel_buffer *out)
{
	size_t n, end;
	struct imap_entry *e = imap_view_entries(&s->view, &n);

	for (size_t i = imap_view_span(&s->view, &s->view.changed_span, &end); i < end; i++)
		if (e[i].changed) {
			e[i].changed = false;
			imap_tell_entry(s, i, true, out);
		}
	s->view.changed = false;
}

void imap_modseq_announce(struct imap_session *s, struct keel_buffer *out)
{
	const struct imap_view *v = &s->view;

	/* A client that resynchronizes from this value must still learn of the expunges that are held back. */
	keel_buffer_puts(out, "* OK [HIGHESTMODSEQ ");
	keel_buffer_decimal(out, v->gone ? v->gone_modseq - 1 : v->highestmodseq);
	keel_buffer_puts(out, "] Greatest\r\n");
	s->condstore_answered = s->condstore;
}

int imap_catch_up(struct imap_session *s)
{
	struct keel_buffer changes;
	int ret;

	keel_buffer_init(&changes, 0);
	ret = s->backend->changes(s->arg, &changes);
	if (!ret)
		ret = changes.failed ? changes.failed : imap_view_apply(&s->view, &changes);
	keel_buffer_free(&changes);
	return ret;
}

/* keep_numbers: nothing is said that would change a message's number. */
static enum imap_reason tell_changes(struct imap_session *s, bool keep_numbers, struct keel_buffer *out)
{
	struct imap_view *v = &s->view;
	const int ret = imap_catch_up(s);

	if (ret)
		return ret == -EOVERFLOW ? IMAP_REASON_BEHIND : IMAP_REASON_NO_MEMORY;
	if (v->gone && !keep_numbers) {
		(s->qresync ? tell_vanished : tell_expunged)(v, out);
		imap_view_compact(v);
		s->vanished = s->qresync;
	}
	if (keywords_catch_up(s, out))
		return IMAP_REASON_NO_MEMORY;
	if (imap_view_count(v) > v->told) {
		imap_recent_claim(s, v->told);
		v->told = imap_view_count(v);
		keel_buffer_puts(out, "* ");
		keel_buffer_decimal(out, v->told);
		keel_buffer_puts(out, " EXISTS\r\n");
	}
	if (v->recent != v->recent_told)
		imap_recent_announce(s, out);
	if (v->changed)
		tell_flags(s, out);
	v->changed_span = (struct imap_span){ 0 };
	return v->removed ? IMAP_REASON_DELETED : IMAP_REASON_NONE;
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

static void finish(struct imap_session *s, const char *answer, const char *code, const char *text,
		   struct keel_buffer *out)
{
	/* RFC 3501 7.4.1; what was not understood may have been such a command */
	const bool keep_numbers = !s->command || (s->command->numbers && !s->by_uid);
	enum imap_reason reason = IMAP_REASON_NONE;

	s->vanished = false;
	if (s->state == IMAP_STATE_SELECTED)
		reason = tell_changes(s, keep_numbers, out);
	/* RFC 7162 3.1: the first command that enables CONDSTORE reports it. */
	if (s->state == IMAP_STATE_SELECTED && s->condstore && (!s->condstore_answered || (s->qresync && s->view.gone)))
		imap_modseq_announce(s, out);
	s->condstore_answered = s->condstore;
	if (s->mode != IMAP_MODE_CLOSE)
		s->mode = IMAP_MODE_COMMAND;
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

void imap_session_changed(struct imap_session *s, struct keel_buffer *out)
{
	enum imap_reason reason;

	if (s->mode != IMAP_MODE_IDLE || s->state != IMAP_STATE_SELECTED)
		return;
	reason = tell_changes(s, false, out);
	if (reason != IMAP_REASON_NONE)
		bye(s, reason, out);
}

void imap_session_expire(struct imap_session *s, enum imap_reason reason, struct keel_buffer *out)
{
	if (s->mode != IMAP_MODE_CLOSE)
		bye(s, reason, out);
	imap_forget_login(s);
	imap_command_end(s);
}
