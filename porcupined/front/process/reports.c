// SPDX-License-Identifier: GPL-2.0-or-later
/* The task that sums up the DMARC and TLS reports in an account. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/filter/report/report.h"
#include "porcupined/front/process/task.h"
#include "porcupined/message/use.h"
#include "porcupined/protocol/imap/imap.h"
#include "tools/lib/keel/cleanup.h"

#define MESSAGES_MAX 20000

struct entry {
	struct store_message message;
	const char *mailbox;
};

struct reading {
	struct mail *mail;
	struct store_account account;
	uint64_t since;               /* Unix seconds */
	struct keel_buffer mailboxes; /* struct store_mailbox */
	struct keel_buffer entries;
	struct report_summary *summary;
};

static void reading_exit(struct reading *reading)
{
	keel_buffer_free(&reading->mailboxes);
	keel_buffer_free(&reading->entries);
	report_summary_free(&reading->summary);
}

static int list_run(const struct reading *reading, struct mail_list *list)
{
	mail_list(reading->mail, list);
	return list->call.error;
}

/* Junk counts: spam filters often put reports there. */
static int mailbox_take(const struct store_mailbox *mailbox, void *arg)
{
	const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn };
	struct reading *reading = arg;
	uint64_t score;

	if (message_use_score(&claim, &score) & IMAP_USE_TRASH)
		return 0;
	return keel_buffer_append(&reading->mailboxes, mailbox, sizeof(*mailbox));
}

static int entries_add(struct reading *reading, const struct store_mailbox *mailbox)
{
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES, .account = &reading->account, .mailbox = mailbox->id };
	const int ret = list_run(reading, &list);

	/* A client has just removed the mailbox. */
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	for (size_t i = 0; i < list.n; i++) {
		const struct entry entry = { list.messages[i], mailbox->name };

		if (entry.message.date >= reading->since)
			keel_buffer_append(&reading->entries, &entry, sizeof(entry));
	}
	free(list.messages);
	return reading->entries.failed;
}

/* Smallest first, so that large messages cannot use up the limits before the ordinary reports are read. */
static int entry_compare(const void *a, const void *b)
{
	const struct store_message *x = &((const struct entry *)a)->message, *y = &((const struct entry *)b)->message;

	if (x->size != y->size)
		return x->size < y->size ? -1 : 1;
	return (x->lsn > y->lsn) - (x->lsn < y->lsn);
}

static int entries_list(struct reading *reading)
{
	struct mail_list list = {
		.kind = MAIL_LIST_MAILBOXES, .account = &reading->account, .each_mailbox = mailbox_take, .arg = reading
	};
	int ret = list_run(reading, &list);

	for (size_t at = 0; !ret && at < reading->mailboxes.len; at += sizeof(struct store_mailbox))
		ret = entries_add(reading, (const void *)(reading->mailboxes.data + at));
	if (!ret && reading->entries.len)
		qsort(reading->entries.data, reading->entries.len / sizeof(struct entry), sizeof(struct entry),
		      entry_compare);
	return ret;
}

static int body_load(struct mail_read *read, struct keel_buffer *body)
{
	do {
		if (mail_read_next(read) != MAIL_DONE)
			return read->call.error;
	} while (read->len && !keel_buffer_append(body, read->data, read->len));
	return body->failed;
}

static int entry_read(struct reading *reading, const struct entry *entry, size_t index)
{
	const struct store_message *message = &entry->message;
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = &reading->account, .mailbox = message->mailbox, .lsn = message->lsn };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer body = { .limit = REPORT_MESSAGE_MAX };
	struct report_origin origin = { entry->mailbox, "", message->uid, message->date };
	int ret;

	if (index >= MESSAGES_MAX || report_summary_is_full(reading->summary)) {
		report_summary_skip(reading->summary, &origin,
				    "the period has more than 20000 messages or 512 MiB: choose fewer days");
		return 0;
	}
	mail_read_open(reading->mail, &read);
	ret = read.call.error;
	if (!ret) {
		origin.sender = read.return_path;
		ret = body_load(&read, &body);
	}
	if (!ret)
		report_summary_add(reading->summary, &origin, body.data, body.len);
	else if (ret == -EMSGSIZE)
		report_summary_skip(reading->summary, &origin, "the message is larger than 16 MiB");
	else if (ret == -EBADMSG)
		report_summary_skip(reading->summary, &origin, "the message is damaged: see porcupinectl scrub");
	else if (ret == -ENOENT)
		report_summary_skip(reading->summary, &origin, "the message has just been moved or removed");
	else
		return ret;
	return 0;
}

static int entries_read(struct reading *reading, uint64_t task)
{
	int ret = entries_list(reading);
	const struct entry *entries = (const void *)reading->entries.data;
	const size_t n = reading->entries.len / sizeof(*entries);

	for (size_t i = 0; !ret && i < n; i++) {
		ret = core_task_progress(task, i, n);
		if (!ret)
			ret = entry_read(reading, &entries[i], i);
	}
	return ret;
}

int core_reports_read(struct mail *mail, uint64_t task, const struct link_reports *request, char **text)
{
	KEEL_CLEANUP(reading_exit)
	struct reading reading = { mail, request->account, request->now - (uint64_t)request->days * REPORT_DAY };
	json_auto_t *result = NULL;
	int ret;

	reading.summary = report_summary_new(request->domain, request->now, request->days);
	if (!reading.summary)
		return -ENOMEM;
	ret = store_id_is_zero(&reading.account.id) ? 0 : entries_read(&reading, task);
	if (ret)
		return ret;
	result = report_summary_publish(reading.summary);
	*text = result ? json_dumps(result, JSON_COMPACT) : NULL;
	return *text ? 0 : -ENOMEM;
}
