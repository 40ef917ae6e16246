// SPDX-License-Identifier: GPL-2.0-or-later
/* Untagged responses about changes of the open mailbox, a slice at a time. */
#include <errno.h>

#include "porcupined/protocol/imap/session.h"

#define SLICE_EXPUNGES 4096u

static void tell_expunged(const struct imap_view *v, size_t first, size_t end, struct keel_buffer *out)
{
	/* from the end: the numbers before are still right. What came and went since has none */
	for (size_t i = end < v->told ? end : v->told; i > first; i--)
		if (imap_view_at(v, i - 1)->gone) {
			keel_buffer_puts(out, "* ");
			keel_buffer_decimal(out, i);
			keel_buffer_puts(out, " EXPUNGE\r\n");
		}
}

/* RFC 7162 3.2.10: replaces EXPUNGE. */
static void tell_vanished(const struct imap_view *v, size_t first, size_t end, struct keel_buffer *out)
{
	struct imap_run run = { 0 };

	for (size_t i = first; i < end && i < v->told; i++) {
		if (!imap_view_at(v, i)->gone)
			continue;
		if (!run.first)
			keel_buffer_puts(out, "* VANISHED ");
		imap_run_add(&run, imap_view_at(v, i)->uid, out);
	}
	if (!run.first)
		return;
	imap_run_add(&run, 0, out);
	keel_buffer_puts(out, "\r\n");
}

/* Reports the last of the expunged messages, and drops them from the view. */
static void expunges_report(struct imap_session *s, struct keel_buffer *out)
{
	struct imap_view *v = &s->view;
	size_t end, first = imap_view_span(v, &v->gone_span, &end);

	if (v->gone > SLICE_EXPUNGES) {
		first = end;
		for (size_t found = 0; found < SLICE_EXPUNGES;)
			found += imap_view_at(v, --first)->gone;
	}
	if (s->qresync)
		tell_vanished(v, first, end, out);
	else
		tell_expunged(v, first, end, out);
	imap_view_compact(v, first, end);
	s->vanished = s->qresync;
}

void imap_tell_entry(const struct imap_session *s, size_t index, bool flags, struct keel_buffer *out)
{
	const struct imap_entry *e = imap_view_at(&s->view, index);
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
	size_t end;
	const size_t n = imap_view_count(&s->view);
	bool reload = false;

	for (size_t i = imap_view_span(&s->view, &s->view.changed_span, &end); i < end; i++)
		if (imap_view_at(&s->view, i)->changed)
			reload |= imap_keywords_note(s, imap_view_at(&s->view, i));
	for (size_t i = s->view.told; i < n; i++)
		reload |= imap_keywords_note(s, imap_view_at(&s->view, i));
	return imap_keywords_announce(s, reload, out);
}

static void arrivals_report(struct imap_session *s, struct keel_buffer *out)
{
	struct imap_view *v = &s->view;

	if (imap_view_count(v) <= v->told)
		return;
	imap_recent_claim(s, v->told);
	v->told = imap_view_count(v);
	keel_buffer_puts(out, "* ");
	keel_buffer_decimal(out, v->told);
	keel_buffer_puts(out, " EXISTS\r\n");
}

static void tell_flags(struct imap_session *s, struct keel_buffer *out)
{
	size_t end;
	const size_t full = out->len + IMAP_SLICE;

	for (size_t i = imap_view_span(&s->view, &s->view.changed_span, &end); i < end; i++) {
		if (!imap_view_at(&s->view, i)->changed)
			continue;
		if (out->len >= full) {
			s->view.changed_span.first = imap_view_at(&s->view, i)->key;
			return;
		}
		imap_view_edit(&s->view, i)->changed = false;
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

/* Applies one batch of changes to the view. Returns 1 if more remain, 0, or -errno. */
static int changes_apply(struct imap_session *s)
{
	struct keel_buffer changes = { 0 };
	const int more = s->backend->changes(s->arg, &changes);
	int ret = more < 0 ? more : changes.failed;

	if (!ret)
		ret = imap_view_apply(&s->view, &changes);
	keel_buffer_free(&changes);
	return ret ? ret : more;
}

int imap_catch_up(struct imap_session *s)
{
	for (;;) {
		int ret = changes_apply(s);

		if (ret <= 0)
			return ret;
		ret = imap_yield(s);
		if (ret)
			return ret;
	}
}

bool imap_changes_pending(struct imap_session *s)
{
	const struct imap_view *v = &s->view;
	const int ret = changes_apply(s);

	/* The changes that were taken are lost to the view, and the next call would succeed. */
	if (ret < 0)
		s->view.error = ret;
	if (ret || v->removed)
		return true;
	return v->gone || v->changed || imap_view_count(v) > v->told;
}

int imap_catch_up_aloud(struct imap_session *s, struct keel_buffer *out)
{
	int ret;

	/* An attempt may still be rewound, which would discard the responses. */
	if (s->attempting)
		return imap_changes_pending(s) ? -EAGAIN : 0;
	ret = imap_catch_up(s);
	if (!ret)
		ret = keywords_catch_up(s, out);
	if (!ret)
		arrivals_report(s, out);
	return ret;
}

enum imap_reason imap_changes_report(struct imap_session *s, bool keep_numbers, bool *more, struct keel_buffer *out)
{
	struct imap_view *v = &s->view;
	const int ret = v->error ? v->error : changes_apply(s);

	*more = ret > 0;
	if (ret == -EUSERS)
		return IMAP_REASON_MEMORY_BEHIND;
	if (ret < 0)
		return ret == -EOVERFLOW ? IMAP_REASON_BEHIND : IMAP_REASON_NO_MEMORY;
	if (!*more && v->gone && !keep_numbers) {
		expunges_report(s, out);
		*more = v->gone;
	}
	if (*more)
		return IMAP_REASON_NONE;
	if (keywords_catch_up(s, out))
		return IMAP_REASON_NO_MEMORY;
	arrivals_report(s, out);
	if (v->recent != v->recent_told)
		imap_recent_announce(s, out);
	if (v->changed)
		tell_flags(s, out);
	*more = v->changed;
	if (*more)
		return IMAP_REASON_NONE;
	v->changed_span = (struct imap_span){ 0 };
	return v->removed ? IMAP_REASON_DELETED : IMAP_REASON_NONE;
}
