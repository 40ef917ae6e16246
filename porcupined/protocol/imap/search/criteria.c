// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/criteria.h"

#include "porcupined/protocol/imap/content/item.h"
#include "porcupined/protocol/imap/search/match.h"

#define KEY_COST 16
#define TEXT_SAFE_MAX 1000    /* see message_finder_init() */
#define INDEX_MESSAGES_MIN 16 /* fewer are read sooner than the index */

enum verdict { NO, YES, LATER };

/* How much a key may cost. */
enum level { LEVEL_VIEW, LEVEL_INDEX, LEVEL_HEADER, LEVEL_MESSAGE };

void imap_criteria_free(struct imap_criteria *q)
{
	imap_content_free(&q->content);
	keel_buffer_free(&q->keys);
	imap_hints_free(&q->hints);
}

size_t imap_criteria_memory(const struct imap_criteria *q)
{
	return q->keys.cap + imap_content_memory(&q->content) + imap_hints_memory(&q->hints);
}

/* ---- one key ---- */

static const struct imap_key *key_at(const struct imap_criteria *q, uint32_t i)
{
	return (const struct imap_key *)(const void *)q->keys.data + i;
}

static enum level level_of(const struct imap_key *key)
{
	if (key->kind < IMAP_KEY_LARGER)
		return LEVEL_VIEW;
	if (key->kind < IMAP_KEY_SENT_BEFORE)
		return LEVEL_INDEX;
	return key->kind < IMAP_KEY_BODY ? LEVEL_HEADER : LEVEL_MESSAGE;
}

/* Whether the common fields answer a key that needs the header. */
static bool key_is_common(const struct imap_key *key)
{
	return key->kind != IMAP_KEY_HEADER || imap_field_is_common(key->field.at, key->field.len);
}

static bool key_load(struct imap_criteria *q, const struct imap_key *key)
{
	const enum level level = level_of(key);
	int ret = 0;

	if (level == LEVEL_INDEX)
		ret = imap_content_detail(&q->content);
	else if (level == LEVEL_HEADER && key_is_common(key))
		ret = imap_item_fields(&q->content);
	else if (level == LEVEL_HEADER)
		ret = imap_content_head(&q->content);
	else if (level == LEVEL_MESSAGE)
		ret = imap_content_structure(&q->content);
	imap_content_require(&q->content, ret);
	return !ret;
}

static bool header_matches(struct imap_criteria *q, const struct imap_key *key)
{
	const struct keel_buffer *header = key_is_common(key) ? &q->content.fields : &q->content.head;

	/* A header that has been read is searched again for each key. */
	q->content.read += header->len;
	return imap_match_header(&q->content, header, &key->field, &key->text);
}

static bool key_matches(struct imap_session *s, struct imap_criteria *q, const struct imap_key *key,
			const struct imap_entry *e)
{
	const int64_t date = (int64_t)q->content.message.date, asked = (int64_t)key->number;
	const int64_t day = date / 86400 - (date % 86400 < 0);

	switch ((enum imap_key_kind)key->kind) {
	case IMAP_KEY_SET:
		return imap_chosen(&s->chosen, key->bits * 8 + q->message);
	case IMAP_KEY_RECENT:
		return e->recent && !(e->flags & key->flags);
	case IMAP_KEY_OLD:
		return !e->recent;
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
	case IMAP_KEY_OLDER:
		return date <= (int64_t)q->now - asked;
	case IMAP_KEY_YOUNGER:
		return date >= (int64_t)q->now - asked;
	case IMAP_KEY_SENT_BEFORE:
		return imap_match_sent(&q->content) < asked;
	case IMAP_KEY_SENT_ON:
		return imap_match_sent(&q->content) == asked;
	case IMAP_KEY_SENT_SINCE:
		return imap_match_sent(&q->content) >= asked;
	case IMAP_KEY_HEADER:
		return header_matches(q, key);
	case IMAP_KEY_TEXT:
		return imap_match_text(&q->content, &key->text);
	case IMAP_KEY_BODY:
		return imap_match_body(&q->content, &key->text);
	default:
		return false;
	}
}

/* Without the texts that the key reads, which count themselves. */
static size_t key_work(const struct imap_session *s, const struct imap_criteria *q, const struct imap_key *key)
{
	if (key->kind == IMAP_KEY_KEYWORD)
		return KEY_COST + s->keywords.len / KEY_COST;
	if (key->kind >= IMAP_KEY_SENT_BEFORE && key->kind <= IMAP_KEY_SENT_SINCE)
		return KEY_COST + q->content.fields.len;
	return KEY_COST;
}

static enum verdict leaf_evaluate(struct imap_session *s, struct imap_criteria *q, const struct imap_key *key,
				  const struct imap_entry *e, enum level level)
{
	const enum imap_verdict hint = key->hint ? imap_hints_verdict(&q->hints, key, q->message) : IMAP_VERDICT_OPEN;

	if (hint == IMAP_VERDICT_OPEN && level_of(key) > level)
		return LATER;
	q->content.read += KEY_COST;
	if (!q->content.error)
		q->content.error = imap_content_work(&q->content, key_work(s, q, key));
	if (hint != IMAP_VERDICT_OPEN)
		return hint == IMAP_VERDICT_YES ? YES : NO;
	if (q->content.error || !key_load(q, key))
		return NO;
	return key_matches(s, q, key, e) ? YES : NO;
}

/* ---- one message ---- */

static enum verdict key_evaluate(struct imap_session *s, struct imap_criteria *q, uint32_t i,
				 const struct imap_entry *e, enum level level)
{
	const struct imap_key *key = key_at(q, i);
	const bool either = key->kind == IMAP_KEY_OR;
	enum verdict all = either ? NO : YES;

	if (key->kind > IMAP_KEY_NOT)
		return leaf_evaluate(s, q, key, e, level);
	for (i = key->inside; i; i = key_at(q, i)->next) {
		const enum verdict one = key_evaluate(s, q, i, e, level);

		if (one == LATER)
			all = LATER;
		else if (key->kind == IMAP_KEY_NOT)
			return one == YES ? NO : YES;
		else if (one == (either ? YES : NO))
			return one;
	}
	return all;
}

static enum verdict message_evaluate(struct imap_session *s, struct imap_criteria *q, size_t message, enum level last)
{
	const struct imap_entry *e = imap_view_at(&s->view, message);
	enum verdict verdict = LATER;

	q->message = message;
	imap_content_set(&q->content, &(struct imap_message){
					      .key = e->key, .modseq = e->modseq, .uid = e->uid, .flags = e->flags });
	for (enum level level = LEVEL_VIEW; verdict == LATER && level <= last; level++)
		verdict = key_evaluate(s, q, 0, e, level);
	return verdict;
}

static bool message_needs_reading(struct imap_session *s, struct imap_criteria *q, size_t message)
{
	if (message_evaluate(s, q, message, LEVEL_INDEX) != LATER)
		return false;
	keel_buffer_clear(&q->content.fields);
	return q->needs_uncached || !imap_item_cached(&q->content, IMAP_ITEM_FIELDS, &q->content.fields);
}

/* Has the node with the mail match this message and the next ones that would have to be read. */
static void batch_match(struct imap_session *s, struct imap_criteria *q, size_t first)
{
	const uint64_t read_max = q->content.read + IMAP_SEARCH_SLICE;
	size_t count = 0;
	const size_t n = imap_view_count(&s->view);

	for (size_t i = first; i < n && count < IMAP_BATCH_MAX; i = imap_criteria_next(s, q, i + 1)) {
		if (!imap_view_at(&s->view, i)->gone && (i == first || message_needs_reading(s, q, i))) {
			keel_buffer_append(&q->hints.batch, &(uint32_t){ (uint32_t)i }, sizeof(uint32_t));
			count++;
		}
		if (q->content.error || q->content.read >= read_max)
			break;
	}
	if (!q->content.error)
		q->content.error = imap_hints_match(&q->hints, &s->view, s->backend, s->arg);
	/* The slice ends, so that a client that has gone is noticed. */
	q->content.read = read_max;
}

bool imap_criteria_match(struct imap_session *s, struct imap_criteria *q, size_t message)
{
	const bool may_ask = q->hints.is_remote && !q->hints.has_failed;

	if (may_ask && !imap_hints_advance(&q->hints, message) && message_needs_reading(s, q, message))
		batch_match(s, q, message);
	return message_evaluate(s, q, message, LEVEL_MESSAGE) == YES;
}

/* ---- the candidates ---- */

static size_t leaf_next(const struct imap_session *s, const struct imap_criteria *q, struct imap_key *key, size_t from)
{
	const struct keel_buffer bits = { .data = s->chosen.data,
					  .len = key->bits + imap_view_count(&s->view) / 8 + 1 };

	if (key->from <= from && from < key->upcoming)
		return key->upcoming;
	key->from = from;
	if (key->hint) {
		key->upcoming = imap_hints_next(&q->hints, key, from);
		return key->upcoming;
	}
	key->upcoming = imap_chosen_next(&bits, key->bits * 8 + from);
	if (key->upcoming != SIZE_MAX)
		key->upcoming -= key->bits * 8;
	return key->upcoming;
}

static size_t key_next(const struct imap_session *s, struct imap_criteria *q, uint32_t i, size_t from)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data + i;
	size_t found = key->kind == IMAP_KEY_OR ? SIZE_MAX : from;

	if (key->kind == IMAP_KEY_SET || key->hint)
		return leaf_next(s, q, key, from);
	for (i = key->kind == IMAP_KEY_NOT ? 0 : key->inside; i; i = key_at(q, i)->next) {
		const size_t one = key_next(s, q, i, from);

		if (key->kind == IMAP_KEY_OR ? one < found : one > found)
			found = one;
	}
	return found;
}

size_t imap_criteria_next(const struct imap_session *s, struct imap_criteria *q, size_t from)
{
	if (!q->has_sets && !q->hints.count)
		return from;
	q->content.worked += q->keys.len / sizeof(struct imap_key);
	return key_next(s, q, 0, from);
}

static bool sets_allow_many(const struct imap_session *s, struct imap_criteria *q)
{
	const size_t n = imap_view_count(&s->view);
	size_t at = imap_criteria_next(s, q, 0);

	if (!q->has_sets)
		return true;
	for (unsigned i = 1; at < n && i < INDEX_MESSAGES_MIN; i++)
		at = imap_criteria_next(s, q, at + 1);
	return at < n;
}

/* Otherwise the search must fail, also if another key excludes every message. */
static bool texts_are_accepted(const struct imap_criteria *q)
{
	for (uint32_t i = 0; i < q->keys.len / sizeof(struct imap_key); i++)
		if (key_at(q, i)->kind >= IMAP_KEY_HEADER && key_at(q, i)->text.len > TEXT_SAFE_MAX)
			return false;
	return true;
}

int imap_criteria_narrow(struct imap_session *s, struct imap_criteria *q)
{
	const struct imap_key *key = key_at(q, 0);

	if (!q->narrowed++)
		q->uses_index = texts_are_accepted(q) && sets_allow_many(s, q);
	while (key->hint != q->narrowed)
		key++;
	return imap_hints_narrow(&q->hints, key, &s->view, q->uses_index, s->backend, s->arg);
}

/* ---- the start ---- */

static int sets_choose(struct imap_session *s, struct imap_criteria *q)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data;
	const size_t n = q->keys.len / sizeof(*key), set_size = imap_view_count(&s->view) / 8 + 1;
	size_t sets = 0;
	int ret;

	for (size_t i = 0; i < n; i++)
		sets += key[i].kind == IMAP_KEY_SET;
	ret = imap_reserve(s, q->keys.cap, (sets + q->hints.count) * set_size);
	if (ret)
		return ret;
	for (size_t i = 0; i < n; i++) {
		q->has_modseq |= key[i].kind == IMAP_KEY_MODSEQ;
		q->has_texts |= level_of(&key[i]) >= LEVEL_HEADER;
		if (key[i].kind != IMAP_KEY_SET)
			continue;
		q->has_sets = true;
		key[i].bits = s->chosen.len;
		ret = imap_view_choose(&s->view, &key[i].text, key[i].uid, &s->chosen);
		if (!ret || ret == -ERANGE)
			ret = imap_content_work(&q->content, set_size + key[i].text.len);
		if (ret)
			return ret;
	}
	s->condstore |= q->has_modseq;
	return 0;
}

int imap_criteria_prepare(struct imap_session *s, struct imap_criteria *q)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data;

	q->content.is_loose = s->config->searches_loosely;
	for (size_t i = 0; s->backend->narrow && i < q->keys.len / sizeof(*key); i++) {
		imap_hints_add(&q->hints, &key[i], q->content.is_loose);
		if (key[i].hint && (key[i].kind != IMAP_KEY_HEADER || !key_is_common(&key[i])))
			q->needs_uncached = true;
	}
	q->content.only_headers = true;
	for (size_t i = 0; i < q->keys.len / sizeof(*key); i++)
		if (level_of(&key[i]) == LEVEL_MESSAGE)
			q->content.only_headers = false;
	return q->hints.question.failed ? q->hints.question.failed : sets_choose(s, q);
}
