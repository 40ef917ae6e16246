// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/candidate.h"

#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/jobs/junk/keywords.h"
#include "porcupined/message/use.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/sort.h"

#define MAILBOXES_MAX 16u         /* of each kind: those that have changed last */
#define CANDIDATES_PER_EXAMPLE 4u /* colleagues' mail and forgeries are no examples */
#define LISTED_MIN 200u           /* the newest messages of a mailbox may all be unread */
#define UNREAD_MAX 100u           /* messages of INBOX that are read only to find rescued ones */
#define SPECIAL_MAX 64u           /* mailboxes whose uses pass to those below them */

struct mailbox {
	struct store_id id;
	uint64_t modseq, examples;
	uint32_t uses;
	bool is_inbox;
	bool needs_keyword; /* only a keyword makes a message here an example of the kind */
};

struct survey {
	struct junk_keywords keywords;
	struct special {
		uint32_t uses;
		char name[STORE_NAME_MAX];
	} specials[SPECIAL_MAX];
	size_t special_count;
	struct mailbox mailboxes[JUNK_KINDS][MAILBOXES_MAX + 1];
	size_t counts[JUNK_KINDS];
};

/* ---- mailboxes ---- */

static uint32_t mailbox_uses(const struct store_mailbox *mailbox)
{
	const struct message_use_claim claim = { .name = mailbox->name,
						 .uses = mailbox->uses,
						 .order = mailbox->uses_lsn };
	uint64_t score;

	return message_use_score(&claim, &score);
}

static int special_add(const struct store_mailbox *mailbox, void *arg)
{
	struct survey *survey = arg;
	struct special *special = survey->specials + survey->special_count;

	if (survey->special_count == SPECIAL_MAX || !mailbox_uses(mailbox))
		return 0;
	special->uses = mailbox_uses(mailbox);
	memcpy(special->name, mailbox->name, sizeof(special->name));
	survey->special_count++;
	return 0;
}

static uint32_t uses_find(const struct survey *survey, const struct store_mailbox *mailbox)
{
	uint32_t uses = mailbox_uses(mailbox);

	for (const struct special *at = survey->specials; at < survey->specials + survey->special_count; at++) {
		const size_t len = strlen(at->name);

		if (!strncmp(mailbox->name, at->name, len) && mailbox->name[len] == MAIL_DELIMITER)
			uses |= at->uses;
	}
	return uses;
}

static int mailbox_compare(const void *a, const void *b)
{
	const struct mailbox *x = a, *y = b;

	if (x->is_inbox != y->is_inbox)
		return y->is_inbox - x->is_inbox;
	if (x->needs_keyword != y->needs_keyword)
		return x->needs_keyword - y->needs_keyword;
	return (y->modseq > x->modseq) - (y->modseq < x->modseq);
}

static enum junk_kind label_kind(enum junk_label label)
{
	return label == JUNK_LABEL_JUNK ? JUNK_KIND_JUNK : JUNK_KIND_WANTED;
}

static void survey_add(struct survey *survey, enum junk_kind kind, const struct mailbox *mailbox)
{
	size_t *count = &survey->counts[kind];

	survey->mailboxes[kind][(*count)++] = *mailbox;
	keel_sort(survey->mailboxes[kind], *count, sizeof(struct mailbox), mailbox_compare);
	*count = MIN(*count, MAILBOXES_MAX);
}

static int mailbox_add(const struct store_mailbox *mailbox, void *arg)
{
	struct survey *survey = arg;
	struct mailbox row = { .id = mailbox->id,
			       .modseq = mailbox->highestmodseq,
			       .uses = uses_find(survey, mailbox),
			       .is_inbox = !strcmp(mailbox->name, "INBOX") };
	struct junk_evidence evidence = { .uses = row.uses, .is_seen = true };
	const enum junk_label label = junk_label(&evidence);
	enum junk_label marked;

	if (!mailbox->usage.messages)
		return 0;
	row.examples = mailbox->usage.messages - (label == JUNK_LABEL_READ ? mailbox->unseen : 0);
	if (label != JUNK_LABEL_NONE)
		survey_add(survey, label_kind(label), &row);
	if (label == JUNK_LABEL_JUNK)
		evidence.has_wanted_keyword = !keyword_mask_is_empty(&survey->keywords.wanted);
	else
		evidence.has_junk_keyword = !keyword_mask_is_empty(&survey->keywords.junk);
	marked = junk_label(&evidence);
	row.needs_keyword = true;
	row.examples = 0;
	if (marked != label)
		survey_add(survey, label_kind(marked), &row);
	return 0;
}

static int survey_run(struct survey *survey, struct mail *mail, const struct store_account *account)
{
	struct mail_list specials = {
		.kind = MAIL_LIST_MAILBOXES, .account = account, .each_mailbox = special_add, .arg = survey
	};
	struct mail_list all = specials;
	int ret;

	survey->keywords = (struct junk_keywords){ .mail = mail, .account = account };
	ret = junk_keywords_load(&survey->keywords);
	if (ret)
		return ret;
	if (mail_list(mail, &specials) != MAIL_DONE)
		return specials.call.error;
	all.each_mailbox = mailbox_add;
	mail_list(mail, &all);
	return all.call.error;
}

int junk_candidates_estimate(struct mail *mail, struct junk_source *source)
{
	struct survey survey = { 0 };
	const int ret = survey_run(&survey, mail, &source->account);

	for (enum junk_kind kind = 0; kind < JUNK_KINDS; kind++)
		for (size_t i = 0; i < survey.counts[kind]; i++)
			source->estimate[kind] += survey.mailboxes[kind][i].examples;
	return ret;
}

/* ---- messages ---- */

static int candidate_compare(const void *a, const void *b)
{
	const struct junk_candidate *x = a, *y = b;

	if (x->date != y->date)
		return x->date < y->date ? 1 : -1;
	return (y->lsn > x->lsn) - (y->lsn < x->lsn);
}

static int candidates_add(struct survey *survey, const struct mailbox *mailbox, enum junk_kind kind,
			  const struct mail_list *list, size_t unread_left, struct keel_buffer *out)
{
	for (size_t i = 0; i < list->n; i++) {
		const struct store_message *message = &list->messages[list->n - 1 - i];
		struct junk_candidate candidate = { .mailbox = mailbox->id,
						    .lsn = message->lsn,
						    .modseq = message->modseq,
						    .date = message->date,
						    .evidence.uses = mailbox->uses,
						    .is_in_inbox = mailbox->is_inbox };
		const int ret = junk_evidence_read(&survey->keywords, message, &candidate.evidence);
		const enum junk_label label = junk_label(&candidate.evidence);

		if (ret)
			return ret;
		if (label_kind(label) != kind || (label == JUNK_LABEL_NONE && !unread_left))
			continue;
		unread_left -= label == JUNK_LABEL_NONE;
		keel_buffer_append(out, &candidate, sizeof(candidate));
	}
	return 0;
}

int junk_candidates_list(struct mail *mail, const struct store_account *account, enum junk_kind kind, size_t quota,
			 struct keel_buffer *out)
{
	const size_t max = quota * CANDIDATES_PER_EXAMPLE, size = sizeof(struct junk_candidate);
	struct survey survey = { 0 };
	int ret = survey_run(&survey, mail, account);

	for (size_t i = 0; !ret && i < survey.counts[kind]; i++) {
		const struct mailbox *mailbox = &survey.mailboxes[kind][i];
		struct mail_list list = { .kind = MAIL_LIST_MESSAGES,
					  .account = account,
					  .mailbox = mailbox->id,
					  .until = MAX(max, LISTED_MIN) };

		if (mail_list(mail, &list) != MAIL_DONE)
			return list.call.error;
		ret = candidates_add(&survey, mailbox, kind, &list, mailbox->is_inbox ? MIN(quota, UNREAD_MAX) : 0,
				     out);
		free(list.messages);
		keel_sort(out->data, out->len / size, size, candidate_compare);
		out->len = MIN(out->len, max * size);
	}
	return ret ? ret : out->failed;
}
