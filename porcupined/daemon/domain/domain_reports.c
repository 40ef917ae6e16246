// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/domain/domain_reports.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/admin/verb.h"
#include "porcupined/filter/report/report.h"
#include "porcupined/message/use.h"
#include "porcupined/node/site/site.h"
#include "porcupined/protocol/imap/imap.h"
#include "tools/lib/keel/cleanup.h"

#define DAYS_DEFAULT 30
#define MESSAGES_MAX 20000
#define READINGS_MAX 2 /* at a time on a node, since each may need 200 MiB */

struct entry {
	struct store_message message;
	const char *mailbox;
};

struct reading {
	const struct admin *admin;
	struct store_account account;
	uint64_t since;               /* Unix seconds */
	struct keel_buffer mailboxes; /* struct store_mailbox */
	struct keel_buffer entries;
	struct report_summary *summary;
};

static _Atomic unsigned readings;

static void reading_exit(struct reading *reading)
{
	keel_buffer_free(&reading->mailboxes);
	keel_buffer_free(&reading->entries);
	report_summary_free(&reading->summary);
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
	const int ret = admin_list(reading->admin->mail, &list);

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
	int ret = admin_list(reading->admin->mail, &list);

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
	mail_read_open(reading->admin->mail, &read);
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

static int entries_read(struct reading *reading)
{
	const struct admin *admin = reading->admin;
	int ret = entries_list(reading);
	const struct entry *entries = (const void *)reading->entries.data;
	const size_t n = reading->entries.len / sizeof(*entries);

	for (size_t i = 0; !ret && i < n; i++) {
		if (admin->progress && admin->progress(i, n, admin->arg))
			return -ECANCELED;
		ret = entry_read(reading, &entries[i], i);
	}
	return ret;
}

/* Sets *problem to the cause for which reports cannot arrive. Returns 0, -ENOENT without an account, or -errno. */
static int account_find(struct reading *reading, const char *address, json_t **problem)
{
	const struct admin *admin = reading->admin;
	struct mail_resolve found = { .check_quota = true, .size = 1, .default_quota = admin->default_quota };
	int ret;

	if (!*admin->report_account) {
		*problem =
			json_string("the site asks for no reports: set reports.account, for example to mail-reports");
		return -ENOENT;
	}
	ret = admin_account_find(admin->mail, address, &reading->account);
	/* The former address of a renamed account must not show its mail to this domain's staff. */
	if (!ret && strcmp(reading->account.address, address) != 0)
		ret = -ENOENT;
	if (ret == -ENOENT)
		*problem = json_sprintf(SITE_REPORTS_MISSING, address, address);
	if (ret)
		return ret;
	snprintf(found.address, sizeof(found.address), "%s", address);
	mail_resolve(admin->mail, &found);
	if (!found.call.error && found.full)
		*problem = json_sprintf("%s is over its quota, so new reports are refused", address);
	return found.call.error;
}

static int request_parse(const struct admin *admin, json_t *request, char domain[256], unsigned *days,
			 struct keel_buffer *error)
{
	const json_t *given = json_object_get(request, "days");
	const json_int_t number = given ? json_integer_value(given) : DAYS_DEFAULT;
	const int ret = admin_domain(request, domain, error);

	if (ret)
		return ret;
	if (number < 1 || number > REPORT_DAYS_MAX)
		return admin_say(error, -EINVAL, "days is not a number from 1 to %d", REPORT_DAYS_MAX);
	*days = (unsigned)number;
	return admin_domain_check_local(admin, domain, error);
}

static ADMIN_RUN(reports_read)
{
	KEEL_CLEANUP(reading_exit) struct reading reading = { admin };
	const uint64_t now = (uint64_t)time(NULL);
	char domain[256], address[STORE_ADDRESS_MAX] = "";
	json_auto_t *problem = NULL;
	unsigned days = DAYS_DEFAULT;
	int ret = request_parse(admin, request, domain, &days, error);

	if (ret)
		return ret;
	if (*admin->report_account)
		snprintf(address, sizeof(address), "%.63s@%s", admin->report_account, domain);
	reading.since = now - (uint64_t)days * REPORT_DAY;
	reading.summary = report_summary_new(domain, now, days);
	ret = reading.summary ? account_find(&reading, address, &problem) : -ENOMEM;
	if (!ret)
		ret = entries_read(&reading);
	else if (ret == -ENOENT && problem)
		ret = 0;
	if (ret)
		return admin_say(error, ret, "cannot read the reports in %s: %s", address, strerror(-ret));
	*result = report_summary_publish(reading.summary);
	if (!*result)
		return -ENOMEM;
	json_object_set_new(*result, "account", json_string(address));
	json_object_set_new(*result, "problem", problem ? json_incref(problem) : json_string(""));
	return 0;
}

static ADMIN_RUN(reports_run)
{
	int ret;

	if (++readings > READINGS_MAX)
		ret = admin_say(error, -EBUSY, "the node is reading reports for %d other requests: try again",
				READINGS_MAX);
	else
		ret = reports_read(admin, request, result, error);
	readings--;
	return ret;
}

const struct admin_verb domain_reports_verb = {
	.name = "domain.reports",
	.run = reports_run,
	.is_long = true,
	.help = "sum up the DMARC and TLS reports of a local domain: domain; optional days",
	.parameters = "domain:domain! days:integer",
	.access = ACCESS_VIEW,
};
