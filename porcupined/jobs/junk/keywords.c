// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/keywords.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

static bool sets_meet(const struct store_keyword_set *a, const struct store_keyword_set *b)
{
	uint8_t common = 0;

	for (size_t i = 0; i < sizeof(a->bits); i++)
		common |= a->bits[i] & b->bits[i];
	return common;
}

bool keyword_masks_meet(const struct keyword_mask *a, const struct keyword_mask *b)
{
	return a->flags & b->flags & KEYWORD_FLAGS || sets_meet(&a->set, &b->set);
}

static void mask_add(struct keyword_mask *mask, unsigned index)
{
	if (index < STORE_FLAG_KEYWORDS)
		mask->flags |= 1u << (STORE_KEYWORD_SHIFT + index);
	else
		mask->set.bits[index / 8] |= (uint8_t)(1u << index % 8);
}

int junk_keywords_load(struct junk_keywords *keywords)
{
	KEEL_AUTO_FREE void *names = calloc(STORE_KEYWORDS, STORE_KEYWORD_MAX);
	struct mail_list list = { .kind = MAIL_LIST_KEYWORDS, .account = keywords->account, .keywords = names };

	if (!names)
		return -ENOMEM;
	if (mail_list(keywords->mail, &list) != MAIL_DONE)
		return list.call.error;
	for (unsigned i = 0; i < STORE_KEYWORDS; i++) {
		const enum junk_label label = junk_keyword_label(list.keywords[i]);

		if (label != JUNK_LABEL_NONE)
			mask_add(label == JUNK_LABEL_JUNK ? &keywords->junk : &keywords->wanted, i);
	}
	return 0;
}

static bool set_matters(const struct junk_keywords *keywords)
{
	return sets_meet(&keywords->junk.set, &keywords->junk.set) ||
	       sets_meet(&keywords->wanted.set, &keywords->wanted.set);
}

static int set_read(struct junk_keywords *keywords, struct store_message message, struct store_keyword_set *set)
{
	struct store_message_extras extras = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_EXTRAS, .account = keywords->account, .messages = &message, .extras = &extras
	};

	if (keywords->digest != message.keyword_digest) {
		/* The caller notices later that a message is gone. */
		if (mail_list(keywords->mail, &list) != MAIL_DONE)
			return list.call.error == -ENOENT ? 0 : list.call.error;
		keywords->digest = message.keyword_digest;
		keywords->last = extras.keywords;
	}
	*set = keywords->last;
	return 0;
}

int junk_evidence_read(struct junk_keywords *keywords, const struct store_message *message,
		       struct junk_evidence *evidence)
{
	struct keyword_mask own = { .flags = message->flags };
	int ret = 0;

	if (message->keyword_digest && set_matters(keywords))
		ret = set_read(keywords, *message, &own.set);
	evidence->is_seen = message->flags & STORE_SEEN;
	evidence->is_answered = message->flags & STORE_ANSWERED;
	evidence->is_deleted = message->flags & STORE_DELETED;
	evidence->has_junk_keyword = keyword_masks_meet(&own, &keywords->junk);
	evidence->has_wanted_keyword = keyword_masks_meet(&own, &keywords->wanted);
	return ret;
}

int junk_keywords_overrule(const struct junk_keywords *keywords, const struct store_message *messages, size_t n,
			   bool are_junk)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer marked = { 0 }, outcomes = { 0 };
	const struct keyword_mask *mask = are_junk ? &keywords->wanted : &keywords->junk;
	struct mail_submit change = { .command = MAIL_FLAGS,
				      .account = keywords->account,
				      .how = STORE_TAKE,
				      .flags = mask->flags,
				      .keywords = &mask->set,
				      .unchanged_since = UINT64_MAX };
	const bool has_set = sets_meet(&mask->set, &mask->set);

	for (size_t i = 0; i < n; i++)
		if (messages[i].flags & mask->flags || (has_set && messages[i].keyword_digest))
			keel_buffer_append(&marked, &messages[i], sizeof(*messages));
	change.n_messages = marked.len / sizeof(*messages);
	if (marked.failed || keel_buffer_reserve(&outcomes, change.n_messages))
		return -ENOMEM;
	change.messages = (void *)marked.data;
	change.outcomes = outcomes.data;
	if (change.n_messages)
		mail_submit(keywords->mail, &change);
	return change.call.error;
}
