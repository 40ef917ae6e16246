// SPDX-License-Identifier: GPL-2.0-or-later
/* SEARCH (RFC 3501 6.4.4, 7.2.5; RFC 4731): what is cheap to know of a message is asked first, its octets last. */
#include <errno.h>

#include "porcupined/imap/key.h"
#include "porcupined/imap/match.h"
#include "porcupined/imap/session.h"
#include "porcupined/imap/string.h"

enum verdict { NO, YES, LATER };

/* How dear a look may be. */
enum level { LEVEL_VIEW, LEVEL_INDEX, LEVEL_HEADER, LEVEL_MESSAGE };

enum result { RESULT_MIN = 1 << 0, RESULT_MAX = 1 << 1, RESULT_ALL = 1 << 2, RESULT_COUNT = 1 << 3 };

struct imap_searching {
	struct imap_content content;
	struct keel_buffer keys;
	unsigned results;               /* enum result; 0: the answer of old */
	bool modseq;                    /* a key asks for it: the answer tells the greatest */
	bool detailed;                  /* date and size of the message at hand are known */
	uint64_t greatest, first, last; /* MODSEQ of all that match, of MIN and MAX */
	uint32_t least, most, count;
	struct imap_run run;
};

void imap_searching_end(struct imap_session *s)
{
	struct imap_searching *q = s->searching;

	if (!q)
		return;
	imap_content_free(&q->content);
	keel_buffer_free(&q->keys);
	s->searching = NULL;
}

/* ---- one message ------------------------------------------------------------------------------------------- */

static const struct imap_key *key_at(const struct imap_searching *q, uint32_t i)
{
	return (const struct imap_key *)(const void *)q->keys.data + i;
}

static enum level level_of(const struct imap_key *key)
{
	return key->kind < IMAP_KEY_LARGER        ? LEVEL_VIEW
	       : key->kind < IMAP_KEY_SENT_BEFORE ? LEVEL_INDEX
	       : key->kind < IMAP_KEY_BODY        ? LEVEL_HEADER
						  : LEVEL_MESSAGE;
}

/* What cannot be read matches nothing. */
static bool load(struct imap_session *s, struct imap_searching *q, enum level level)
{
	int ret = 0;

	if (level >= LEVEL_INDEX && !q->detailed) {
		ret = s->backend->message(s->arg, &q->content.message);
		q->detailed = !ret;
	}
	if (!ret && level == LEVEL_HEADER)
		ret = imap_content_head(&q->content);
	if (!ret && level == LEVEL_MESSAGE)
		ret = imap_content_structure(&q->content);
	/* after a temporary failure the result would silently lack this message */
	if (ret == -ENOMEM || ret == -EAGAIN || ret == -ETIMEDOUT)
		q->content.error = ret;
	return !ret;
}

static bool ask(struct imap_session *s, struct imap_searching *q, const struct imap_key *key,
		const struct imap_entry *e)
{
	const int64_t day = (int64_t)(q->content.message.date / 86400), asked = (int64_t)key->number;
	int64_t sent;

	switch ((enum imap_key_kind)key->kind) {
	case IMAP_KEY_SET:
		return imap_chosen(&s->chosen, key->bits * 8 + s->next);
	case IMAP_KEY_FLAGS:
		return e->flags & key->flags;
	case IMAP_KEY_NO_FLAGS:
		return !(e->flags & key->flags);
	case IMAP_KEY_KEYWORD:
		return imap_entry_has_keyword(s, e, &key->text);
	case IMAP_KEY_MODSEQ:
		return e->modseq >= key->number;
	case IMAP_KEY_LARGER:
		return q->content.message.size > key->number;
	case IMAP_KEY_SMALLER:
		return q->content.message.size < key->number;
	case IMAP_KEY_BEFORE:
		return day < asked;
	case IMAP_KEY_ON:
		return day == asked;
	case IMAP_KEY_SINCE:
		return day >= asked;
	case IMAP_KEY_SENT_BEFORE:
		return imap_match_sent(&q->content, &sent) && sent < asked;
	case IMAP_KEY_SENT_ON:
		return imap_match_sent(&q->content, &sent) && sent == asked;
	case IMAP_KEY_SENT_SINCE:
		return imap_match_sent(&q->content, &sent) && sent >= asked;
	case IMAP_KEY_HEADER:
		return imap_match_header(&q->content, &key->field, &key->text);
	case IMAP_KEY_TEXT:
		if (imap_match_header(&q->content, NULL, &key->text))
			return true;
		return imap_match_body(&q->content, &key->text);
	case IMAP_KEY_BODY:
		return imap_match_body(&q->content, &key->text);
	default: /* NONE */
		return false;
	}
}

static enum verdict judge(struct imap_session *s, struct imap_searching *q, uint32_t i, const struct imap_entry *e,
			  enum level level)
{
	const struct imap_key *key = key_at(q, i);
	const bool either = key->kind == IMAP_KEY_OR;
	enum verdict all = either ? NO : YES;

	if (key->kind > IMAP_KEY_NOT) {
		if (level_of(key) > level)
			return LATER;
		if (!load(s, q, level_of(key)))
			return NO;
		/* a header that is at hand is gone through again for each key */
		if (key->kind == IMAP_KEY_HEADER)
			q->content.read += q->content.head.len;
		return ask(s, q, key, e) ? YES : NO;
	}
	for (i = key->inside; i; i = key_at(q, i)->next) {
		enum verdict one = judge(s, q, i, e, level);

		if (key->kind == IMAP_KEY_NOT)
			return one == LATER ? LATER : one == YES ? NO : YES;
		if (one == (either ? YES : NO))
			return one;
		if (one == LATER)
			all = LATER;
	}
	return all;
}

static bool matches(struct imap_session *s, struct imap_searching *q, const struct imap_entry *e)
{
	const struct imap_message message = { .key = e->key, .modseq = e->modseq, .uid = e->uid, .flags = e->flags };
	enum verdict verdict = LATER;

	imap_content_set(&q->content, &message);
	q->detailed = false;
	for (enum level level = LEVEL_VIEW; verdict == LATER; level++)
		verdict = judge(s, q, 0, e, level);
	return verdict == YES;
}

/* ---- the answer ----------------------------------------------------------------------------------------------- */

static void note(struct imap_session *s, struct imap_searching *q, const struct imap_entry *e)
{
	const uint32_t number = s->by_uid ? e->uid : (uint32_t)s->next + 1;

	if (!q->count++) {
		q->least = number;
		q->first = e->modseq;
	}
	q->most = number;
	q->last = e->modseq;
	if (e->modseq > q->greatest)
		q->greatest = e->modseq;
	if (q->results & RESULT_ALL) {
		imap_run_add(&q->run, number, &s->found);
	} else if (!q->results) {
		keel_buffer_putc(&s->found, ' ');
		keel_buffer_decimal(&s->found, number);
	}
}

static void put_result(const char *name, uint32_t value, struct keel_buffer *out)
{
	keel_buffer_puts(out, name);
	keel_buffer_decimal(out, value);
}

/* RFC 4731 3.2: the greatest MODSEQ of what the answer tells. */
static uint64_t greatest_told(const struct imap_searching *q)
{
	const uint64_t first = q->results & RESULT_MIN ? q->first : 0, last = q->results & RESULT_MAX ? q->last : 0;

	if (!q->results || (q->results & (RESULT_ALL | RESULT_COUNT)))
		return q->greatest;
	return first > last ? first : last;
}

static void tell_extended(struct imap_session *s, struct imap_searching *q, struct keel_buffer *out)
{
	imap_run_add(&q->run, 0, &s->found);
	keel_buffer_puts(out, "* ESEARCH (TAG ");
	imap_string_append(out, s->tag, strlen(s->tag));
	keel_buffer_putc(out, ')');
	if (s->by_uid)
		keel_buffer_puts(out, " UID");
	if (q->count && (q->results & RESULT_MIN))
		put_result(" MIN ", q->least, out);
	if (q->count && (q->results & RESULT_MAX))
		put_result(" MAX ", q->most, out);
	if (q->results & RESULT_COUNT)
		put_result(" COUNT ", q->count, out);
	if (q->count && (q->results & RESULT_ALL)) {
		keel_buffer_puts(out, " ALL ");
		keel_buffer_append(out, s->found.data, s->found.len);
	}
	if (q->modseq && q->count) {
		keel_buffer_puts(out, " MODSEQ ");
		keel_buffer_decimal(out, greatest_told(q));
	}
	keel_buffer_puts(out, "\r\n");
}

static void tell(struct imap_session *s, struct imap_searching *q, struct keel_buffer *out)
{
	if (q->results) {
		tell_extended(s, q, out);
		return;
	}
	keel_buffer_puts(out, "* SEARCH");
	keel_buffer_append(out, s->found.data, s->found.len);
	if (q->modseq && q->count) {
		keel_buffer_puts(out, " (MODSEQ ");
		keel_buffer_decimal(out, q->greatest);
		keel_buffer_putc(out, ')');
	}
	keel_buffer_puts(out, "\r\n");
}

/* ---- the command ------------------------------------------------------------------------------------------------ */

static bool take_results(struct imap_cursor *c, unsigned *results)
{
	if (!imap_take_word(c, "RETURN"))
		return true;
	if (!imap_take(c, ' ') || !imap_take(c, '('))
		return false;
	while (!imap_take(c, ')')) {
		if (imap_take_word(c, "MIN"))
			*results |= RESULT_MIN;
		else if (imap_take_word(c, "MAX"))
			*results |= RESULT_MAX;
		else if (imap_take_word(c, "ALL"))
			*results |= RESULT_ALL;
		else if (imap_take_word(c, "COUNT"))
			*results |= RESULT_COUNT;
		else
			return false;
		imap_take(c, ' ');
	}
	if (!*results)
		*results = RESULT_ALL;
	return imap_take(c, ' ');
}

/* Every set among the keys gets its own bits in s->chosen. */
static int choose(struct imap_session *s, struct imap_searching *q)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data;
	int ret = 0;

	for (size_t i = 0; !ret && i < q->keys.len / sizeof(*key); i++) {
		q->modseq |= key[i].kind == IMAP_KEY_MODSEQ;
		if (key[i].kind != IMAP_KEY_SET)
			continue;
		key[i].bits = s->chosen.len;
		ret = imap_view_choose(&s->view, &key[i].text, key[i].uid, &s->chosen);
	}
	s->condstore |= q->modseq;
	return ret;
}

static enum imap_reason prepare(struct imap_session *s, struct imap_cursor *c)
{
	struct imap_searching *q;
	struct imap_text charset;
	int ret;

	if (keel_buffer_reserve(&s->plan, sizeof(*q)))
		return IMAP_REASON_NO_MEMORY;
	q = (struct imap_searching *)(void *)s->plan.data;
	memset(q, 0, sizeof(*q));
	imap_content_init(&q->content, s->backend, s->arg);
	s->searching = q;
	if (!take_results(c, &q->results))
		return IMAP_REASON_SYNTAX;
	if (imap_take_word(c, "CHARSET")) {
		if (!imap_take(c, ' ') || !imap_take_astring(c, &charset) || !imap_take(c, ' '))
			return IMAP_REASON_SYNTAX;
		if (!imap_text_is(&charset, "UTF-8") && !imap_text_is(&charset, "US-ASCII"))
			return IMAP_REASON_CHARSET;
	}
	if (!imap_keys_take(c, &q->keys))
		return q->keys.failed ? IMAP_REASON_NO_MEMORY : IMAP_REASON_SYNTAX;
	ret = choose(s, q);
	return !ret             ? IMAP_REASON_NONE
	       : ret == -ENOMEM ? IMAP_REASON_NO_MEMORY
	       : ret == -ERANGE ? IMAP_REASON_NO_MESSAGE
				: IMAP_REASON_SYNTAX;
}

IMAP_HANDLER(imap_search)
{
	struct imap_searching *q;
	size_t n;
	const struct imap_entry *e = imap_view_entries(&s->view, &n);

	if (!s->begun) {
		const enum imap_reason reason = prepare(s, c);

		if (reason != IMAP_REASON_NONE) {
			if (reason == IMAP_REASON_SYNTAX || reason == IMAP_REASON_NO_MESSAGE)
				imap_error(s, reason, out);
			else
				imap_refuse(s, reason, out);
			return;
		}
	}
	q = s->searching;
	for (q->content.read = 0; s->next < n && q->content.read < IMAP_SLICE_READ && !q->content.error; s->next++)
		if (!e[s->next].gone && matches(s, q, &e[s->next]))
			note(s, q, &e[s->next]);
	if (q->content.error || s->found.failed) {
		imap_fail(s, q->content.error ? q->content.error : -ENOMEM, out);
		return;
	}
	if (s->next < n)
		return;
	tell(s, q, out);
	imap_done(s, NULL, "Searched", out);
}
