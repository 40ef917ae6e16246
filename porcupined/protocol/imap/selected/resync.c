// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/selected/resync.h"

#include <errno.h>

#include "tools/lib/keel/sort.h"

/* Walks the view once, while UIDs are offered in rising order. */
struct vanished {
	const struct imap_view *view;
	size_t at, n;
	uint64_t from, end; /* the UIDs that can still be reported */
	struct imap_run run;
	struct keel_buffer *out;
};

/* "*" is the greatest UID ever assigned, so that expunges at the end of the mailbox are reported. */
static bool bound_take(struct imap_cursor *c, uint32_t greatest, uint32_t *uid)
{
	uint64_t number = greatest;

	if (!imap_take(c, '*') && (!imap_take_number(c, &number) || !number || number > UINT32_MAX))
		return false;
	*uid = (uint32_t)number;
	return true;
}

static bool range_take(struct imap_cursor *c, uint32_t greatest, struct imap_uid_range *range)
{
	uint32_t one, other;

	if (!bound_take(c, greatest, &one))
		return false;
	other = one;
	if (imap_take(c, ':') && !bound_take(c, greatest, &other))
		return false;
	*range = one < other ? (struct imap_uid_range){ one, other } : (struct imap_uid_range){ other, one };
	return true;
}

static bool set_take(struct imap_cursor *c, struct imap_text *set)
{
	struct imap_uid_range range;

	set->at = c->at;
	do {
		if (!range_take(c, 1, &range))
			return false;
	} while (imap_take(c, ','));
	set->len = (size_t)(c->at - set->at);
	return true;
}

bool imap_resync_take(struct imap_cursor *c, struct imap_resync *resync)
{
	struct imap_text sample; /* only narrows the answer of a server without history; optional */
	bool more;

	resync->uids = (struct imap_text){ (const uint8_t *)"1:*", 3 };
	if (!imap_take(c, '(') || !imap_take_number(c, &resync->uidvalidity) || !resync->uidvalidity ||
	    resync->uidvalidity > UINT32_MAX || !imap_take(c, ' ') || !imap_take_number(c, &resync->modseq))
		return false;
	more = imap_take(c, ' ');
	if (more && c->at < c->end && *c->at != '(') {
		if (!set_take(c, &resync->uids))
			return false;
		more = imap_take(c, ' ');
	}
	if (more && (!imap_take(c, '(') || !set_take(c, &sample) || !imap_take(c, ' ') || !set_take(c, &sample) ||
		     !imap_take(c, ')')))
		return false;
	return imap_take(c, ')');
}

/* Also orders ranges, by their first UID. */
static int uid_compare(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static void vanished_seek(struct vanished *v, uint64_t uid)
{
	for (size_t end = v->n; v->at < end;) {
		const size_t middle = v->at + (end - v->at) / 2;

		if (imap_view_at(v->view, middle)->uid < uid)
			v->at = middle + 1;
		else
			end = middle;
	}
}

/* Reports the UIDs from first to last that the view lacks. */
static void vanished_add(struct vanished *v, uint64_t first, uint64_t last)
{
	const uint64_t end = last < v->end ? last + 1 : v->end;

	if (first > v->from)
		v->from = first;
	vanished_seek(v, v->from);
	while (v->from < end) {
		const uint64_t present = v->at < v->n && imap_view_at(v->view, v->at)->uid < end
						 ? imap_view_at(v->view, v->at++)->uid
						 : end;

		if (v->from < present) {
			if (!v->run.first)
				keel_buffer_puts(v->out, "* VANISHED (EARLIER) ");
			imap_run_add(&v->run, (uint32_t)v->from, v->out);
			v->run.last = (uint32_t)present - 1;
		}
		v->from = present < end ? present + 1 : end;
	}
}

/* history: the expunged UIDs; NULL if they are not known, which makes every absent UID one (RFC 7162 3.2.6). */
static void vanished_report(const struct imap_view *view, const struct keel_buffer *ranges,
			    const struct keel_buffer *history, struct keel_buffer *out)
{
	struct vanished v = { .view = view, .n = imap_view_count(view), .from = 1, .end = view->uidnext, .out = out };
	struct imap_uid_range *range = (struct imap_uid_range *)(void *)ranges->data;
	uint32_t *uids = history ? (uint32_t *)(void *)history->data : NULL;
	const size_t n_ranges = ranges->len / sizeof(*range), n_uids = history ? history->len / sizeof(*uids) : 0;

	keel_sort(range, n_ranges, sizeof(*range), uid_compare);
	keel_sort(uids, n_uids, sizeof(*uids), uid_compare);
	for (size_t i = 0, k = 0; i < n_ranges; i++) {
		if (!history)
			vanished_add(&v, range[i].first, range[i].last);
		for (; k < n_uids && uids[k] <= range[i].last; k++)
			if (uids[k] >= range[i].first)
				vanished_add(&v, uids[k], uids[k]);
	}
	if (!v.run.first)
		return;
	imap_run_add(&v.run, 0, out);
	keel_buffer_puts(out, "\r\n");
}

int imap_vanished_tell(struct imap_session *s, const struct imap_text *set, uint64_t since, struct keel_buffer *out)
{
	struct imap_cursor c = { (uint8_t *)set->at, (uint8_t *)set->at + set->len };
	struct keel_buffer ranges = { 0 }, history = { 0 };
	struct imap_uid_range range;
	int ret;

	do {
		if (!imap_take(&c, '$') && range_take(&c, s->view.uidnext - 1, &range))
			keel_buffer_append(&ranges, &range, sizeof(range));
	} while (imap_take(&c, ','));
	ret = ranges.failed ? -ENOMEM : s->backend->expunged(s->arg, since, &history);
	/* The history also has an expunge that raced with SELECT, which the view's MODSEQ may lack. */
	if (!ret || (ret != -ENOMEM && since < s->view.highestmodseq))
		vanished_report(&s->view, &ranges, ret ? NULL : &history, out);
	keel_buffer_free(&ranges);
	keel_buffer_free(&history);
	return ret == -ENOMEM ? ret : 0;
}

int imap_resync_begin(struct imap_session *s, const struct imap_resync *resync, struct keel_buffer *out)
{
	const size_t n = imap_view_count(&s->view);

	if (resync->uidvalidity != s->view.uidvalidity)
		return 0;
	if (imap_view_choose(&s->view, &resync->uids, true, &s->chosen))
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if (imap_view_at(&s->view, i)->modseq <= resync->modseq)
			s->chosen.data[i / 8] &= (uint8_t) ~(1u << i % 8);
	return imap_vanished_tell(s, &resync->uids, resync->modseq, out);
}

bool imap_resync_continue(struct imap_session *s, struct keel_buffer *out)
{
	for (; (s->next = imap_chosen_next(&s->chosen, s->next)) != SIZE_MAX; s->next++) {
		if (out->len >= s->full)
			return false;
		imap_tell_entry(s, s->next, true, out);
	}
	return true;
}
