// SPDX-License-Identifier: GPL-2.0-or-later
/* SEARCH, SORT and THREAD (RFC 3501 6.4.4, RFC 5256): what is cheap to know of a message is asked first, its octets last. */
#include <errno.h>

#include "porcupined/protocol/imap/key.h"
#include "porcupined/protocol/imap/match.h"
#include "porcupined/protocol/imap/progress.h"
#include "porcupined/protocol/imap/result.h"
#include "porcupined/protocol/imap/sort.h"
#include "porcupined/protocol/imap/thread.h"

/* A slice is measured in bytes read; other work counts as the bytes that take as long. */
#define SEARCH_SLICE (IMAP_SLICE_READ / 4) /* decoding and matching cost more than copying */
#define KEY_COST 16
#define MATCH_COST 64
#define TREE_STEP_COST 4

enum verdict { NO, YES, LATER };

/* How dear a look may be. */
enum level { LEVEL_VIEW, LEVEL_INDEX, LEVEL_HEADER, LEVEL_MESSAGE };

enum search_verb { VERB_SEARCH, VERB_SORT, VERB_THREAD };

/* The matches are in s->found: uint32_t, indexes of the view. */
struct imap_searching {
	enum search_verb verb;
	struct imap_content content;
	struct keel_buffer keys;
	bool has_sets;  /* among the keys */
	bool has_texts; /* a key decodes a header or a body */
	uint64_t now;
	struct imap_result result;
	struct imap_sort sort;
	struct imap_threads threads;
	struct keel_buffer item; /* THREAD: the item of the message at hand; SORT: the matches in order */
	struct imap_order order;
};

void imap_searching_end(struct imap_session *s)
{
	struct imap_searching *q = s->searching;

	if (!q)
		return;
	imap_content_free(&q->content);
	keel_buffer_free(&q->keys);
	keel_buffer_free(&q->item);
	imap_threads_free(&q->threads);
	imap_order_free(&q->order);
	s->searching = NULL;
}

size_t imap_searching_memory(const struct imap_session *s)
{
	const struct imap_searching *q = s->searching;

	if (!q)
		return 0;
	return q->keys.cap + q->item.cap + q->order.keys.cap + q->order.ends.cap + q->order.ranks.cap +
	       q->order.spare.cap + q->threads.messages.cap + q->threads.nodes.cap + q->threads.table.cap +
	       imap_content_memory(&q->content);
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

/* Whether the common fields answer a key that needs the header. */
static bool key_is_common(const struct imap_key *key)
{
	return key->kind != IMAP_KEY_HEADER || imap_field_is_common(key->field.at, key->field.len);
}

static bool load(struct imap_searching *q, const struct imap_key *key)
{
	const enum level level = level_of(key);
	int ret = 0;

	if (level == LEVEL_INDEX)
		ret = imap_content_detail(&q->content);
	else if (level == LEVEL_HEADER)
		ret = key_is_common(key) ? imap_item_fields(&q->content) : imap_content_head(&q->content);
	else if (level == LEVEL_MESSAGE)
		ret = imap_content_structure(&q->content);
	imap_content_require(&q->content, ret);
	return !ret;
}

static bool header_matches(struct imap_searching *q, const struct imap_key *key)
{
	const struct keel_buffer *header = key_is_common(key) ? &q->content.fields : &q->content.head;

	/* a header that is at hand is gone through again for each key */
	q->content.read += header->len;
	return imap_match_header(&q->content, header, &key->field, &key->text);
}

static bool ask(struct imap_session *s, struct imap_searching *q, const struct imap_key *key,
		const struct imap_entry *e)
{
	const int64_t date = (int64_t)q->content.message.date, asked = (int64_t)key->number;
	const int64_t day = date / 86400 - (date % 86400 < 0);

	switch ((enum imap_key_kind)key->kind) {
	case IMAP_KEY_SET:
		return imap_chosen(&s->chosen, key->bits * 8 + s->next);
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
		if (imap_match_header(&q->content, &q->content.head, NULL, &key->text))
			return true;
		return imap_match_body(&q->content, &key->text);
	case IMAP_KEY_BODY:
		return imap_match_body(&q->content, &key->text);
	default:
		return false;
	}
}

/* Without the texts that the key reads, which count themselves. */
static size_t key_work(const struct imap_session *s, const struct imap_searching *q, const struct imap_key *key)
{
	if (key->kind == IMAP_KEY_KEYWORD)
		return KEY_COST + s->keywords.len / KEY_COST;
	if (key->kind >= IMAP_KEY_SENT_BEFORE && key->kind <= IMAP_KEY_SENT_SINCE)
		return KEY_COST + q->content.fields.len;
	return KEY_COST;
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
		q->content.read += KEY_COST;
		if (!q->content.error)
			q->content.error = imap_content_work(&q->content, key_work(s, q, key));
		return !q->content.error && load(q, key) && ask(s, q, key, e) ? YES : NO;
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
	for (enum level level = LEVEL_VIEW; verdict == LATER; level++)
		verdict = judge(s, q, 0, e, level);
	return verdict == YES;
}

/* Returns the first message from that index on that the sets within a key allow; from never decreases. */
static size_t candidate_find(const struct imap_session *s, struct imap_searching *q, uint32_t i, size_t from)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data + i;
	size_t found = key->kind == IMAP_KEY_OR ? SIZE_MAX : from;

	if (key->kind == IMAP_KEY_SET) {
		const struct keel_buffer bits = { .data = s->chosen.data + key->bits,
						  .len = imap_view_count(&s->view) / 8 + 1 };

		if (key->upcoming <= from)
			key->upcoming = imap_chosen_next(&bits, from);
		return key->upcoming;
	}
	for (i = key->kind == IMAP_KEY_NOT ? 0 : key->inside; i; i = key_at(q, i)->next) {
		const size_t one = candidate_find(s, q, i, from);

		if (key->kind == IMAP_KEY_OR ? one < found : one > found)
			found = one;
	}
	return found;
}

/* ---- the matches ---- */

/* A message that cannot be read is a thread of its own. */
static int thread_match_add(struct imap_searching *q, uint32_t number)
{
	static const struct imap_thread_item unreadable;
	int ret;

	keel_buffer_clear(&q->item);
	if (keel_buffer_reserve(&q->item, sizeof(unreadable)))
		return q->item.failed;
	ret = imap_item_append(&q->content, IMAP_ITEM_THREAD, &q->item);
	if (imap_error_is_temporary(ret))
		return ret;
	q->content.damaged = ret == -EBADMSG;
	q->threads.steps = 0;
	ret = imap_threads_add(&q->threads, ret ? &unreadable : (const void *)q->item.data, number, &q->order);
	q->content.read += q->threads.steps * TREE_STEP_COST;
	return ret;
}

static int match_add(struct imap_session *s, struct imap_searching *q, const struct imap_entry *e)
{
	const uint32_t index = (uint32_t)s->next;
	int ret = 0;

	q->content.read += MATCH_COST;
	if (q->verb == VERB_THREAD)
		return thread_match_add(q, s->by_uid ? e->uid : index + 1);
	if (q->verb == VERB_SORT) {
		ret = imap_sort_key_append(&q->sort, &q->content, &q->order.keys);
		if (!ret)
			ret = imap_order_add(&q->order);
	}
	return ret ? ret : keel_buffer_append(&s->found, &index, sizeof(index));
}

/* Examines one slice of the mailbox. Returns 1 if more remains, 0, or -errno. */
static int matches_collect(struct imap_session *s, struct imap_searching *q, struct keel_buffer *out)
{
	const uint64_t slice = s->attempting ? IMAP_ATTEMPT_READ : SEARCH_SLICE;
	size_t n;
	const struct imap_entry *e = imap_view_entries(&s->view, &n);

	/* Decoding may load a character set's converter from the disk. */
	if (s->attempting && q->has_texts)
		return 1;
	for (q->content.read = 0; s->next < n && q->content.read < slice; s->next++) {
		if (q->has_sets) {
			s->next = candidate_find(s, q, 0, s->next);
			q->content.worked += q->keys.len / sizeof(struct imap_key);
		}
		if (s->next >= n)
			break;
		if (e[s->next].gone)
			continue;
		if (matches(s, q, &e[s->next]) && !q->content.error)
			q->content.error = match_add(s, q, &e[s->next]);
		if (s->attempting && q->content.error == -EAGAIN) {
			q->content.error = 0; /* the next slice begins with this message */
			return 1;
		}
		if (q->content.damaged || q->content.error == -EBADMSG)
			keel_buffer_printf(out, "* NO The message with UID %u is damaged\r\n", e[s->next].uid);
		if (q->content.error)
			return q->content.error;
	}
	return s->next < n;
}

bool imap_session_searching(const struct imap_session *s)
{
	size_t n;

	if (!s->searching)
		return false;
	imap_view_entries(&s->view, &n);
	return s->next < n;
}

void imap_session_progress(const struct imap_session *s, struct keel_buffer *out)
{
	imap_untagged(out, "OK Still searching");
}

static int matches_report(struct imap_session *s, struct imap_searching *q, struct keel_buffer *out)
{
	const uint32_t *found = (const uint32_t *)(const void *)s->found.data;

	if (q->verb == VERB_THREAD)
		return imap_threads_write(&q->threads, &q->order, out);
	q->result.count = s->found.len / sizeof(*found);
	for (size_t i = 0; q->verb == VERB_SORT && i < q->result.count; i++)
		keel_buffer_append(&q->item, &found[imap_order_at(&q->order, i)], sizeof(*found));
	if (q->item.failed)
		return q->item.failed;
	q->result.matches = q->verb == VERB_SORT ? (const uint32_t *)(const void *)q->item.data : found;
	return imap_result_report(s, &q->result, q->verb == VERB_SORT ? "SORT" : "SEARCH", out);
}

/* ---- the command ------------------------------------------------------------------------------------------------ */

/* Every set among the keys gets its own bits in s->chosen. A number beyond the mailbox matches nothing. */
static int choose(struct imap_session *s, struct imap_searching *q)
{
	struct imap_key *key = (struct imap_key *)(void *)q->keys.data;
	const size_t n = q->keys.len / sizeof(*key), set_size = imap_view_count(&s->view) / 8 + 1;
	size_t sets = 0;
	int ret;

	for (size_t i = 0; i < n; i++)
		sets += key[i].kind == IMAP_KEY_SET;
	ret = imap_reserve(s, q->keys.cap, sets * set_size);
	if (ret)
		return ret;
	for (size_t i = 0; i < n; i++) {
		q->result.modseq |= key[i].kind == IMAP_KEY_MODSEQ;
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
	s->condstore |= q->result.modseq;
	return 0;
}

static enum imap_reason choice_reason(int error)
{
	switch (error) {
	case 0:
		return IMAP_REASON_NONE;
	case -EINVAL:
		return IMAP_REASON_SYNTAX;
	case -ENOMEM:
		return IMAP_REASON_NO_MEMORY;
	case -EUSERS:
		return IMAP_REASON_MEMORY;
	default:
		return IMAP_REASON_TRY_AGAIN;
	}
}

/* The arguments before the search keys. */
static bool arguments_take(struct imap_cursor *c, struct imap_searching *q, struct imap_text *charset)
{
	if (q->verb == VERB_THREAD) {
		q->threads.by_references = imap_take_word(c, "REFERENCES");
		if (!q->threads.by_references && !imap_take_word(c, "ORDEREDSUBJECT"))
			return false;
	} else if (!imap_result_options_take(c, &q->result.options) ||
		   (q->verb == VERB_SORT && !imap_sort_take(c, &q->sort))) {
		return false;
	}
	if (q->verb == VERB_SEARCH && !imap_take_word(c, "CHARSET"))
		return true;
	return imap_take(c, ' ') && imap_take_astring(c, charset) && imap_take(c, ' ');
}

static enum imap_reason prepare(struct imap_session *s, struct imap_cursor *c, enum search_verb verb)
{
	struct imap_text charset = { (const uint8_t *)"UTF-8", 5 };
	struct imap_searching *q;
	enum imap_reason reason;

	if (keel_buffer_reserve(&s->plan, sizeof(*q)))
		return IMAP_REASON_NO_MEMORY;
	q = (struct imap_searching *)(void *)s->plan.data;
	memset(q, 0, sizeof(*q));
	imap_content_init(&q->content, s->backend, s->arg);
	q->verb = verb;
	q->now = s->backend->now(s->arg);
	memcpy(&q->threads.seed, s->view.id, sizeof(q->threads.seed));
	s->searching = q;
	if (!arguments_take(c, q, &charset))
		return IMAP_REASON_SYNTAX;
	reason = imap_keys_take(c, &q->keys);
	if (verb == VERB_SEARCH && s->rev2 && !q->result.options)
		q->result.options = IMAP_RESULT_ALL; /* RFC 9051 6.4.4 */
	if (reason == IMAP_REASON_NONE)
		reason = choice_reason(choose(s, q));
	/* RFC 5182 2.1: BAD keeps the saved result, NO leaves it empty. */
	if (reason != IMAP_REASON_SYNTAX && q->result.options & IMAP_RESULT_SAVE)
		keel_buffer_free(&s->view.saved);
	if (reason != IMAP_REASON_NONE)
		return reason;
	return imap_text_is(&charset, "UTF-8") || imap_text_is(&charset, "US-ASCII") ? IMAP_REASON_NONE
										     : IMAP_REASON_CHARSET;
}

static void search_run(struct imap_session *s, struct imap_cursor *c, enum search_verb verb, struct keel_buffer *out)
{
	static const char *const texts[] = { "Searched", "Sorted", "Threaded" };
	const enum imap_reason reason = s->begun ? IMAP_REASON_NONE : prepare(s, c, verb);
	int ret;

	if (reason != IMAP_REASON_NONE) {
		(reason == IMAP_REASON_SYNTAX ? imap_error : imap_refuse)(s, reason, out);
		return;
	}
	ret = s->begun ? imap_reserve(s, imap_searching_memory(s) + s->found.cap, 0) : 0;
	if (!ret)
		ret = matches_collect(s, s->searching, out);
	if (!ret)
		ret = imap_order_step(&s->searching->order);
	if (!ret)
		ret = matches_report(s, s->searching, out);
	if (ret == -EMSGSIZE)
		imap_refuse(s, IMAP_REASON_SEARCH_TEXT, out);
	else if (ret < 0)
		imap_fail(s, ret, out);
	else if (!ret)
		imap_done(s, NULL, texts[verb], out);
}

IMAP_HANDLER(imap_search)
{
	search_run(s, c, VERB_SEARCH, out);
}

IMAP_HANDLER(imap_sort)
{
	search_run(s, c, VERB_SORT, out);
}

IMAP_HANDLER(imap_thread)
{
	search_run(s, c, VERB_THREAD, out);
}
