// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/junk/correction.h"

#include <errno.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/admin/verb.h"
#include "porcupined/filter/junk/model.h"
#include "porcupined/jobs/junk/candidate.h"
#include "porcupined/jobs/junk/header_task.h"
#include "porcupined/mail/codec.h"
#include "porcupined/mail/script/senders.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/correspondent.h"
#include "tools/lib/keel/cleanup.h"

#define REPLY_MAX (SENDER_LEARNED_KINDS * sizeof(struct sender_entry))
#define HISTORY_QUOTA 500u /* of junk_candidates_list(), which then lists the newest 2,000 kept messages */

struct corrector {
	const struct correction *correction;
	struct keel_buffer list;     /* as it was before */
	struct keel_buffer findings; /* struct sender_correction, one for each sender */
	struct keel_buffer marks;    /* a set: the command's messages */
	struct sender_trail trail;   /* the account's present position */
};

static void corrector_exit(struct corrector *corrector)
{
	keel_buffer_free(&corrector->list);
	keel_buffer_free(&corrector->findings);
	keel_buffer_free(&corrector->marks);
}

static struct sender_correction *findings_get(const struct corrector *corrector, size_t *n)
{
	*n = corrector->findings.len / sizeof(struct sender_correction);
	return (struct sender_correction *)(void *)corrector->findings.data;
}

static struct sender_correction *finding_find(const struct corrector *corrector, const struct sender_entry *key)
{
	size_t n;
	struct sender_correction *findings = findings_get(corrector, &n);

	for (size_t i = 0; i < n; i++)
		if (sender_keys_are_equal(&findings[i].entry, key))
			return &findings[i];
	return NULL;
}

/* Appends the entries that the evidence proposes, each with the message's mark, which all its copies share. */
static int message_examine(const struct correction *correction, const struct store_id *mailbox, uint64_t lsn,
			   struct keel_buffer *entries)
{
	KEEL_CLEANUP(header_task_exit)
	struct header_task task = { .task.kind = CONFINED_SENDER,
				    .read = { .account = correction->account, .mailbox = *mailbox, .lsn = lsn } };
	struct codec request = codec_writer(&task.task.request);
	uint32_t evidence = correction->evidence;
	struct sender_entry *rows;
	size_t n;
	int ret;

	codec_u32(&request, &evidence);
	ret = header_task_run(&task, correction->mail);
	/* A message that has left its mailbox again no longer stands for the user's opinion. */
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	if (task.task.reply.len > REPLY_MAX)
		return -EPROTO;
	ret = sender_list_parse(&task.task.reply, entries);
	for (rows = sender_list_get(entries, &n); n--;) {
		if (sender_entry_is_typed(&rows[n]) || rows[n].state == SENDER_FIRM_BLOCK)
			return -EPROTO;
		rows[n].trail.marks[0] = (uint32_t)junk_hash(0, &task.read.body, sizeof(task.read.body)) | 1;
	}
	return ret;
}

/* ---- the command ---- */

/* A web form or a colleague sends all kinds of mail. Returns 0 or -errno. */
static int own_address_spare(struct mail *mail, struct sender_entry *entry)
{
	const char *at = strrchr(entry->name, '@');
	struct mail_resolve found;
	char domain[256];
	int ret;

	if (!at || address_domain(at + 1, domain))
		return 0;
	ret = admin_resolve(mail, domain, &found);
	if (!ret && found.local)
		entry->state = SENDER_UNLISTED;
	return ret;
}

/* A command counts once for each sender, because one slip can move a whole conversation. */
static int finding_add(struct corrector *corrector, const struct sender_entry *entry)
{
	const struct sender_entry *old = sender_list_find(&corrector->list, entry);
	struct sender_correction *known = finding_find(corrector, entry);
	struct sender_correction finding = { .evidence = corrector->correction->evidence, .entry = *entry };
	const uint32_t mark = entry->trail.marks[0];
	int ret = junk_set_add(&corrector->marks, mark);

	if (known && old && sender_trail_has(&old->trail, mark))
		known->entry.trail.marks[0] = mark;
	if (ret || known)
		return ret;
	finding.entry.added = (uint64_t)time(NULL);
	finding.entry.is_recipient = false;
	finding.entry.trail = corrector->trail;
	finding.entry.trail.marks[0] = mark;
	if (sender_entry_blocks(entry))
		ret = own_address_spare(corrector->correction->mail, &finding.entry);
	if (ret)
		return ret;
	return keel_buffer_append(&corrector->findings, &finding, sizeof(finding));
}

static int findings_collect(struct corrector *corrector, uint64_t lsn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	const enum sender_evidence evidence = corrector->correction->evidence;
	const bool is_answered = evidence == SENDER_ANSWERED || evidence == SENDER_ANSWERED_BEFORE;
	int ret = message_examine(corrector->correction, &corrector->correction->mailbox, lsn, &entries);
	size_t n;
	const struct sender_entry *rows = sender_list_get(&entries, &n);

	for (size_t i = 0; !ret && i < n; i++) {
		if (is_answered && rows[i].kind == SENDER_AUTHOR)
			correspondent_add(corrector->correction->tally, rows[i].name);
		ret = finding_add(corrector, &rows[i]);
	}
	return ret;
}

static int inbox_take(const struct store_mailbox *mailbox, void *trail)
{
	if (!strcmp(mailbox->name, "INBOX"))
		((struct sender_trail *)trail)->inbox_modseq = mailbox->highestmodseq;
	return 0;
}

static int position_read(struct corrector *corrector)
{
	const struct correction *correction = corrector->correction;
	struct mail_list list = { .kind = MAIL_LIST_MAILBOXES,
				  .account = correction->account,
				  .each_mailbox = inbox_take,
				  .arg = &corrector->trail };

	for (size_t i = 0; i < correction->n; i++)
		corrector->trail.lsn = MAX(corrector->trail.lsn, correction->lsns[i]);
	/* A keyword does not wait for the job, so the user may have read further mail by now. INBOX has the account's ID. */
	if (correction->modseq &&
	    !memcmp(&correction->mailbox, &correction->account->id, sizeof(correction->mailbox))) {
		corrector->trail.inbox_modseq = correction->modseq;
		return 0;
	}
	return admin_list(correction->mail, &list);
}

/* ---- the history ---- */

/* The store has no time of reading. MODSEQs show it in INBOX; in another mailbox, the arrival there stands for it. */
static bool candidate_is_later(const struct junk_candidate *candidate, const struct sender_trail *trail)
{
	if (candidate->is_in_inbox)
		return candidate->modseq > trail->inbox_modseq;
	return candidate->lsn > trail->lsn;
}

static int history_add(struct corrector *corrector, const struct junk_candidate *candidate)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	const int ret = message_examine(corrector->correction, &candidate->mailbox, candidate->lsn, &entries);
	const struct sender_entry *author = (const void *)entries.data, *old;
	struct sender_correction *finding;

	if (ret || !entries.len)
		return ret == -EBADMSG ? 0 : ret;
	finding = finding_find(corrector, author);
	old = sender_list_find(&corrector->list, author);
	if (!finding || !old)
		return 0;
	/* A client without MOVE deletes the original after the copy. */
	if (junk_set_has(&corrector->marks, author->trail.marks[0]) ||
	    sender_trail_has(&old->trail, author->trail.marks[0]))
		return 0;
	finding->history.read++;
	finding->history.has_read_since |= candidate_is_later(candidate, &old->trail);
	return 0;
}

static bool history_is_needed(const struct corrector *corrector)
{
	size_t n;
	const struct sender_correction *findings = findings_get(corrector, &n);

	for (size_t i = 0; i < n; i++)
		if (!findings[i].history.has_read_since &&
		    sender_correction_needs_history(&corrector->list, &findings[i]))
			return true;
	return false;
}

static int history_read(struct corrector *corrector)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct correction *correction = corrector->correction;
	int ret = junk_candidates_list(correction->mail, correction->account, JUNK_KIND_WANTED, HISTORY_QUOTA, &list);
	const struct junk_candidate *candidates = (const void *)list.data;
	size_t n;
	struct sender_correction *findings = findings_get(corrector, &n);

	for (size_t i = 0; !ret && i < list.len / sizeof(*candidates) && history_is_needed(corrector); i++)
		if (candidates[i].evidence.is_seen || candidates[i].evidence.is_answered)
			ret = history_add(corrector, &candidates[i]);
	for (size_t i = 0; i < n; i++)
		findings[i].history.is_known = true;
	return ret;
}

/* ---- the list ---- */

static bool list_correct(struct keel_buffer *list, void *corrector)
{
	size_t n;
	const struct sender_correction *findings = findings_get(corrector, &n);
	bool has_changed = false;

	for (size_t i = 0; i < n; i++)
		has_changed |= sender_list_correct(list, &findings[i]);
	return has_changed;
}

int correction_apply(const struct correction *correction)
{
	KEEL_CLEANUP(corrector_exit) struct corrector corrector = { .correction = correction };
	int ret = 0;

	if (correction->evidence == SENDER_JUNKED || correction->evidence == SENDER_JUNKED_AGAIN) {
		ret = position_read(&corrector);
		if (!ret)
			ret = senders_load(correction->mail, correction->account, &corrector.list);
	}
	for (size_t i = 0; !ret && i < correction->n; i++)
		ret = findings_collect(&corrector, correction->lsns[i]);
	if (!ret && !correction->skips_history && history_is_needed(&corrector))
		ret = history_read(&corrector);
	if (ret || !corrector.findings.len)
		return ret;
	return senders_change(correction->mail, correction->account, list_correct, &corrector);
}
