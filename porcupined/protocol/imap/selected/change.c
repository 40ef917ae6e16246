// SPDX-License-Identifier: GPL-2.0-or-later
/* Commands that change messages: STORE, EXPUNGE, CLOSE, COPY, MOVE (RFC 3501 6.4, RFC 4315, RFC 6851, RFC 7162). */
#include <errno.h>

#include "porcupined/protocol/imap/mailbox/rights.h"
#include "porcupined/protocol/imap/session.h"

#define AT_ONCE 1000u /* messages that one transaction of the store changes; copies are all in one */
#define STORE_OUTPUT_MAX \
	(4u * IMAP_SLICE) /* octets beyond a slice, as with many keywords; the rest is told at the end */

/* The first message from that index on that the command is about; without a set, it is about all. */
static size_t selection_next(const struct imap_session *s, size_t from)
{
	return s->chosen.len ? imap_chosen_next(&s->chosen, from) : from;
}

/* Appends the messages that are chosen, from s->next up to end, at most 'most'. */
static int gather(struct imap_session *s, size_t end, uint32_t flags, size_t most, struct keel_buffer *messages)
{
	size_t got = 0;

	for (s->next = selection_next(s, s->next); s->next < end && got < most;
	     s->next = selection_next(s, s->next + 1)) {
		const struct imap_entry *one = imap_view_at(&s->view, s->next);
		const struct imap_message m = {
			.key = one->key, .modseq = one->modseq, .uid = one->uid, .flags = one->flags
		};

		if ((one->flags & flags) != flags)
			continue;
		if (one->gone) {
			s->some_gone |= !s->by_uid; /* a UID may name what is not there */
			continue;
		}
		if (keel_buffer_append(messages, &m, sizeof(m)))
			return messages->failed;
		got++;
	}
	return 0;
}

/* The set that stands in front of the other arguments. False: it was refused. */
static bool choose(struct imap_session *s, struct imap_cursor *c, struct keel_buffer *out)
{
	struct imap_text set;
	const int ret = imap_take_set(c, &set) ? imap_view_choose(&s->view, &set, s->by_uid, &s->chosen) : -EINVAL;

	if (!ret)
		return true;
	if (ret == -ENOMEM)
		imap_fail(s, ret, out);
	else
		imap_error(s, ret == -ERANGE ? IMAP_REASON_NO_MESSAGE : IMAP_REASON_SYNTAX, out);
	return false;
}

/* Requires any of the rights on the open mailbox. False: the command was refused. */
static bool may_write(struct imap_session *s, uint32_t rights, struct keel_buffer *out)
{
	if (s->view.rights & rights)
		return true;
	imap_refuse(s, s->view.examined ? IMAP_REASON_READ_ONLY : IMAP_REASON_NO_RIGHT, out);
	return false;
}

/* ---- STORE ------------------------------------------------------------------------------------------------ */

/* What STORE keeps between its slices, in s->plan. */
struct storing {
	enum imap_store_how how;
	struct imap_flags flags;
	uint64_t unchanged_since;
	bool silent;
	size_t submitted;         /* messages, by an attempt */
	struct imap_run modified; /* written to s->found */
};

static int take_storing(struct imap_session *s, struct imap_cursor *c, struct storing *st)
{
	*st = (struct storing){ .how = IMAP_STORE_REPLACE, .unchanged_since = UINT64_MAX };
	if (imap_take(c, '(')) {
		if (!imap_take_word(c, "UNCHANGEDSINCE") || !imap_take(c, ' ') ||
		    !imap_take_number(c, &st->unchanged_since) || !imap_take(c, ')') || !imap_take(c, ' '))
			return -EINVAL;
		s->condstore = true;
	}
	if (imap_take(c, '+'))
		st->how = IMAP_STORE_ADD;
	else if (imap_take(c, '-'))
		st->how = IMAP_STORE_TAKE;
	st->silent = imap_take_word(c, "FLAGS.SILENT");
	if ((!st->silent && !imap_take_word(c, "FLAGS")) || !imap_take(c, ' '))
		return -EINVAL;
	const bool adds = st->how != IMAP_STORE_TAKE && (s->view.rights & IMAP_RIGHT_WRITE);
	const int ret = imap_flags_take(s, c, adds ? IMAP_NEW_KEYWORD_ADD : IMAP_NEW_KEYWORD_SKIP, &st->flags);

	return ret ? ret : c->at == c->end ? 0 : -EINVAL;
}

/* RFC 4314 4: the flags that the user may not change are ignored, unless the command names no others. */
static bool storing_is_allowed(const struct storing *st, uint32_t rights)
{
	static const struct imap_flags none;
	struct imap_flags allowed = st->flags;

	imap_flags_restrict(&allowed, rights);
	if (st->how == IMAP_STORE_REPLACE || memcmp(&allowed, &none, sizeof(none)) != 0)
		return true;
	return !st->flags.bits && (rights & IMAP_RIGHT_WRITE);
}

/* Replaces only the flags that the user may change, in two steps, so that the store itself keeps the others. */
static int flags_replace_some(struct imap_session *s, const struct storing *st, struct imap_message *m, size_t n,
			      uint8_t *outcomes)
{
	struct imap_flags added = st->flags, taken = st->flags;
	int ret;

	imap_flags_invert(&taken);
	imap_flags_restrict(&taken, s->view.rights);
	imap_flags_restrict(&added, s->view.rights);
	ret = s->backend->set_flags(s->arg, m, n, IMAP_STORE_TAKE, &taken, st->unchanged_since, outcomes);
	for (size_t first = 0, end = 0; !ret && first < n; first = ++end) {
		while (end < n && outcomes[end] != IMAP_OUTCOME_MODIFIED)
			end++;
		if (end > first)
			ret = s->backend->set_flags(s->arg, m + first, end - first, IMAP_STORE_ADD, &added, UINT64_MAX,
						    outcomes + first);
	}
	return ret;
}

static int flags_store(struct imap_session *s, const struct storing *st, struct imap_message *m, size_t n,
		       uint8_t *outcomes)
{
	struct imap_flags allowed = st->flags;

	if (st->how == IMAP_STORE_REPLACE && (~s->view.rights & IMAP_RIGHTS_FLAGS))
		return flags_replace_some(s, st, m, n, outcomes);
	imap_flags_restrict(&allowed, s->view.rights);
	return s->backend->set_flags(s->arg, m, n, st->how, &allowed, st->unchanged_since, outcomes);
}

/* What the client makes of its own change. */
static uint32_t changed_flags(const struct storing *st, uint32_t flags)
{
	return st->how == IMAP_STORE_REPLACE ? st->flags.bits
	       : st->how == IMAP_STORE_ADD   ? flags | st->flags.bits
					     : flags & ~st->flags.bits;
}

static void take_outcome(struct imap_session *s, struct storing *st, const struct imap_message *m, uint8_t outcome,
			 struct keel_buffer *out)
{
	const size_t index = imap_view_find(&s->view, m->key);
	struct imap_entry *e;
	bool silent;

	if (index == SIZE_MAX || outcome == IMAP_OUTCOME_GONE) {
		s->some_gone |= !s->by_uid;
		return;
	}
	e = imap_view_edit(&s->view, index);
	if (outcome == IMAP_OUTCOME_MODIFIED) {
		imap_run_add(&st->modified, s->by_uid ? e->uid : (uint32_t)index + 1, &s->found);
		return;
	}
	/* RFC 3501 6.4.6: what others have changed is told all the same */
	silent = st->silent && !e->changed && m->flags == changed_flags(st, e->flags) &&
		 (st->how == IMAP_STORE_REPLACE || m->previous_digest == e->keyword_digest);
	e->flags = m->flags;
	e->keyword_digest = m->keyword_digest;
	e->modseq = m->modseq;
	e->changed = false;
	if (!silent && out->len >= s->full + STORE_OUTPUT_MAX)
		imap_view_mark_changed(&s->view, e);
	else if (!silent || s->condstore)
		imap_tell_entry(s, index, !silent, out);
}

static int outcomes_take(struct imap_session *s, struct storing *st, const struct imap_message *messages, size_t n,
			 const uint8_t *outcomes, struct keel_buffer *out)
{
	const int ret = imap_keywords_cover(s, messages, n, out);

	for (size_t i = 0; !ret && i < n; i++)
		take_outcome(s, st, &messages[i], outcomes[i], out);
	return ret;
}

/* Ends the change that an attempt has submitted. Returns 1, since that has all messages, or -errno. */
static int store_resume(struct imap_session *s, struct storing *st, struct keel_buffer *out)
{
	struct imap_message messages[IMAP_ATTEMPT_MESSAGES];
	uint8_t outcomes[IMAP_ATTEMPT_MESSAGES];
	int ret = s->backend->result(s->arg, messages, st->submitted, outcomes);

	if (!ret)
		ret = outcomes_take(s, st, messages, st->submitted, outcomes, out);
	return ret ? ret : 1;
}

/* Changes the next messages. 0: there are more; 1: that was all; -errno. */
static int store_some(struct imap_session *s, struct storing *st, struct keel_buffer *out)
{
	uint8_t outcomes[AT_ONCE];
	struct keel_buffer messages;
	struct imap_message *m;
	size_t n;
	int ret;

	if (s->submitted)
		return store_resume(s, st, out);
	if (s->attempting && !imap_attempt_fits(s))
		return -EAGAIN;
	keel_buffer_init(&messages, 0);
	ret = gather(s, imap_view_count(&s->view), 0, AT_ONCE, &messages);
	m = (struct imap_message *)(void *)messages.data;
	n = messages.len / sizeof(*m);
	if (!ret && n)
		ret = flags_store(s, st, m, n, outcomes);
	if (ret == -EINPROGRESS)
		st->submitted = n;
	if (!ret)
		ret = outcomes_take(s, st, m, n, outcomes, out);
	keel_buffer_free(&messages);
	return ret ? ret : s->next >= imap_view_count(&s->view);
}

static void end_store(struct imap_session *s, struct storing *st, struct keel_buffer *out)
{
	struct keel_buffer code;

	imap_run_add(&st->modified, 0, &s->found);
	if (s->some_gone) {
		imap_refuse(s, IMAP_REASON_EXPUNGED, out);
		return;
	}
	if (s->found.failed) {
		imap_fail(s, -ENOMEM, out);
		return;
	}
	if (!s->found.len) {
		imap_done(s, NULL, "Stored", out);
		return;
	}
	keel_buffer_init(&code, 0);
	keel_buffer_puts(&code, "MODIFIED ");
	keel_buffer_append(&code, s->found.data, s->found.len);
	imap_done_with(s, &code, "Conditional STORE failed", out);
}

IMAP_HANDLER(imap_store)
{
	struct storing st;
	int ret;

	if (!may_write(s, IMAP_RIGHTS_FLAGS, out))
		return;
	if (!s->begun) {
		if (!choose(s, c, out))
			return;
		ret = imap_take(c, ' ') ? take_storing(s, c, &st) : -EINVAL;
		if (ret == -EINVAL) {
			imap_error(s, IMAP_REASON_SYNTAX, out);
			return;
		}
		if (ret == -ENOBUFS || ret == -ENAMETOOLONG) {
			imap_refuse(s, ret == -ENOBUFS ? IMAP_REASON_KEYWORDS : IMAP_REASON_KEYWORD_LENGTH, out);
			return;
		}
		if (!ret && !storing_is_allowed(&st, s->view.rights)) {
			imap_refuse(s, IMAP_REASON_NO_RIGHT, out);
			return;
		}
		if (!ret)
			ret = keel_buffer_append(&s->plan, &st, sizeof(st));
		if (ret) {
			imap_fail(s, ret, out);
			return;
		}
	}
	struct storing *kept = (struct storing *)(void *)s->plan.data;

	ret = store_some(s, kept, out);
	if (ret < 0)
		imap_fail(s, ret, out);
	else if (ret)
		end_store(s, kept, out);
}

/* ---- EXPUNGE, CLOSE --------------------------------------------------------------------------------------------- */

/* What another session has marked goes too, and what it has unmarked stays. */
static int expunge_all(struct imap_session *s)
{
	struct keel_buffer messages;
	size_t end;
	int ret = imap_catch_up(s);

	if (ret)
		return ret;
	s->next = imap_view_span(&s->view, &s->view.deleted_span, &end);
	keel_buffer_init(&messages, 0);
	do {
		keel_buffer_clear(&messages);
		ret = gather(s, end, IMAP_DELETED, AT_ONCE, &messages);
		if (!ret && messages.len)
			ret = s->backend->expunge(s->arg, (const struct imap_message *)(const void *)messages.data,
						  messages.len / sizeof(struct imap_message));
	} while (!ret && messages.len);
	if (!ret && !s->chosen.len)
		s->view.deleted_span = (struct imap_span){ 0 };
	keel_buffer_free(&messages);
	return ret;
}

IMAP_HANDLER(imap_expunge)
{
	int ret;

	if (!may_write(s, IMAP_RIGHT_EXPUNGE, out) || (s->by_uid && !choose(s, c, out)))
		return;
	if (c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	ret = expunge_all(s);
	if (ret)
		imap_fail(s, ret, out);
	else
		imap_done(s, NULL, "Expunged", out);
}

IMAP_HANDLER(imap_close)
{
	int ret = 0;

	if (c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	if (s->view.rights & IMAP_RIGHT_EXPUNGE)
		ret = expunge_all(s);
	imap_recent_save(s);
	imap_leave(s);
	if (ret)
		imap_fail(s, ret, out);
	else
		imap_done(s, NULL, "Closed", out);
}

/* ---- COPY, MOVE --------------------------------------------------------------------------------------------------- */

/* "COPYUID uidvalidity from to" (RFC 4315 3) */
static void describe_copy(const struct imap_mailbox *to, const struct imap_message *m, const uint32_t *uids, size_t n,
			  struct keel_buffer *code)
{
	struct imap_run from = { 0 }, into = { 0 };

	keel_buffer_printf(code, "COPYUID %u ", to->uidvalidity);
	for (size_t i = 0; i < n; i++)
		imap_run_add(&from, m[i].uid, code);
	imap_run_add(&from, 0, code);
	keel_buffer_putc(code, ' ');
	for (size_t i = 0; i < n; i++)
		imap_run_add(&into, uids[i], code);
	imap_run_add(&into, 0, code);
}

/* RFC 4315 3: the UIDs of a mailbox are only for users who may read it. */
static bool copy_is_described(const struct imap_mailbox *to, const uint32_t *uids, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!uids[i])
			return false;
	return imap_mailbox_rights(to) & IMAP_RIGHT_READ;
}

static int copy_all(struct imap_session *s, const struct imap_mailbox *to, bool move, struct keel_buffer *code)
{
	struct keel_buffer messages, uids;
	const struct imap_message *m;
	size_t n;
	int ret = imap_catch_up(s); /* a UID that is gone is passed over */

	keel_buffer_init(&messages, 0);
	keel_buffer_init(&uids, 0);
	if (!ret)
		ret = gather(s, imap_view_count(&s->view), 0, SIZE_MAX, &messages);
	if (!ret && s->some_gone)
		ret = -ENOENT;
	m = (const struct imap_message *)(const void *)messages.data;
	n = messages.len / sizeof(*m);
	if (!ret && n)
		ret = keel_buffer_reserve(&uids, n * sizeof(uint32_t));
	if (!ret && n) {
		ret = s->backend->copy(s->arg, m, n, to, move, (uint32_t *)(void *)uids.data);
		if (!ret && copy_is_described(to, (const uint32_t *)(const void *)uids.data, n))
			describe_copy(to, m, (const uint32_t *)(const void *)uids.data, n, code);
	}
	keel_buffer_free(&messages);
	keel_buffer_free(&uids);
	return ret;
}

static void copy(struct imap_session *s, struct imap_cursor *c, bool move, struct keel_buffer *out)
{
	char name[IMAP_NAME_MAX];
	struct imap_mailbox to;
	struct imap_text text;
	struct keel_buffer code;
	int ret;

	if (move && (!may_write(s, IMAP_RIGHT_DELETE_MESSAGES, out) || !may_write(s, IMAP_RIGHT_EXPUNGE, out)))
		return;
	if (!choose(s, c, out))
		return;
	if (!imap_take(c, ' ') || !imap_take_astring(c, &text) || c->at != c->end) {
		imap_error(s, IMAP_REASON_SYNTAX, out);
		return;
	}
	if (!imap_mailbox_name_read(s, &text, name)) {
		imap_refuse(s, IMAP_REASON_TRY_CREATE, out);
		return;
	}
	if (!imap_require(s, name, IMAP_RIGHT_INSERT, IMAP_REASON_TRY_CREATE, &to, out))
		return;
	keel_buffer_init(&code, 0);
	ret = copy_all(s, &to, move, &code);
	if (!ret && !(move && code.len)) {
		imap_done_with(s, &code, move ? "Moved" : "Copied", out);
		return;
	}
	if (ret == -ENOENT) {
		imap_refuse(s, IMAP_REASON_EXPUNGED, out);
	} else if (ret == -EMLINK && (to.owner || s->view.shared)) {
		imap_refuse(s, IMAP_REASON_KEYWORDS, out);
	} else if (ret || code.failed) {
		imap_fail(s, ret ? ret : -ENOMEM, out);
	} else {
		/* RFC 6851 4.3: before the messages go */
		keel_buffer_printf(out, "* OK [%s] Moved\r\n", keel_buffer_text(&code));
		imap_done(s, NULL, "Moved", out);
	}
	keel_buffer_free(&code);
}

IMAP_HANDLER(imap_copy)
{
	copy(s, c, false, out);
}

IMAP_HANDLER(imap_move)
{
	copy(s, c, true, out);
}
