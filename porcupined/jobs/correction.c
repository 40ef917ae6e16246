// SPDX-License-Identifier: GPL-2.0-or-later
/* Enters the senders of stored messages in an account's list. The front "jobs" parses their headers. */
#include <errno.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/filter/junk/sender.h"
#include "porcupined/jobs/feedback.h"
#include "porcupined/mail/codec.h"
#include "porcupined/mail/script/senders.h"
#include "porcupined/node/confined_task.h"
#include "tools/lib/keel/cleanup.h"

#define REQUEST_MAX (64u << 10)
#define REPLY_MAX (SENDER_KINDS * sizeof(struct sender_entry))

struct correction {
	enum correction_kind kind;
	struct keel_buffer entries;
};

static const enum sender_evidence evidences[] = {
	[CORRECTION_BLOCK] = SENDER_JUNKED,         [CORRECTION_RESCUE] = SENDER_RESCUED,
	[CORRECTION_UPLOAD] = SENDER_UPLOADED,      [CORRECTION_ANSWER] = SENDER_ANSWERED,
	[CORRECTION_PAST_ANSWER] = SENDER_ANSWERED,
};

static void task_exit(struct confined_task *task)
{
	keel_buffer_free(&task->request);
	keel_buffer_free(&task->reply);
}

static int message_examine(struct correction *correction, struct mail *mail, struct mail_read *read)
{
	KEEL_CLEANUP(task_exit) struct confined_task task = { .kind = CONFINED_SENDER };
	struct codec request = codec_writer(&task.request);
	uint32_t evidence = evidences[correction->kind];
	int ret;

	if (mail_read_open(mail, read) != MAIL_DONE)
		return read->call.error;
	codec_u32(&request, &evidence);
	codec_text(&request, &read->return_path);
	while (task.request.len < REQUEST_MAX) {
		if (mail_read_next(read) != MAIL_DONE)
			return read->call.error;
		if (!read->len)
			break;
		keel_buffer_append(&task.request, read->data, MIN(read->len, REQUEST_MAX - task.request.len));
	}
	ret = confined_task_run(&task);
	if (ret)
		return ret;
	return task.reply.len > REPLY_MAX ? -EPROTO : sender_list_parse(&task.reply, &correction->entries);
}

static bool list_correct(struct keel_buffer *list, void *arg)
{
	const struct correction *correction = arg;
	size_t n;
	struct sender_entry *entries = sender_list_get(&correction->entries, &n);
	bool has_changed = false;

	for (size_t i = 0; i < n; i++) {
		const struct sender_entry *old = sender_list_find(list, &entries[i]);

		if (old && correction->kind == CORRECTION_PAST_ANSWER)
			continue;
		/* Such an entry only lifts a block. */
		if (entries[i].state == SENDER_UNLISTED && old && old->state == SENDER_ALLOWED)
			continue;
		entries[i].added = (uint64_t)time(NULL);
		has_changed |= sender_list_set(list, &entries[i]);
	}
	return has_changed;
}

int correction_apply(struct mail *mail, const struct store_account *account, enum correction_kind kind,
		     const struct store_id *mailbox, const uint64_t *lsns, size_t n)
{
	struct correction correction = { .kind = kind };
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++) {
		KEEL_CLEANUP(mail_read_close)
		struct mail_read read = {
			.account = account, .mailbox = *mailbox, .lsn = lsns[i], .wants_header = true
		};

		ret = message_examine(&correction, mail, &read);
		/* A message that has left its mailbox again no longer stands for the user's opinion. */
		if (ret == -ENOENT)
			ret = 0;
	}
	if (!ret && correction.entries.len)
		ret = senders_change(mail, account, list_correct, &correction);
	keel_buffer_free(&correction.entries);
	return ret;
}
