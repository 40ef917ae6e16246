// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/sending_alert.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/delivery/posting.h"
#include "porcupined/message/message.h"
#include "porcupined/net/loop.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define ALERT_KEY "sending/alert" /* a property of the account, which expires */
#define ALERT_SECONDS 3600

struct alert {
	struct keel_worker_job job;
	struct node *node;
	struct rules *rules;
	struct store_account account;
	unsigned long long limit;
	const char *period;
	char client[KEEL_ENDPOINT_TEXT];
};

/* The operator pastes the commands into a shell, and an address may have its special characters. */
static void command_append(struct keel_buffer *out, const char *command, const char *address)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789@._-";
	const char *quote = address[strspn(address, plain)] ? "'" : "";

	keel_buffer_printf(out, "    porcupinectl %s%s", command, quote);
	for (; *address; address++) {
		if (*address == '\'')
			keel_buffer_puts(out, "'\\'");
		keel_buffer_putc(out, (uint8_t)*address);
	}
	keel_buffer_printf(out, "%s\r\n", quote);
}

static int alert_append(struct keel_buffer *out, const struct alert *alert, const char *message_id, uint64_t now)
{
	const char *address = alert->account.address, *domain = strrchr(address, '@');

	keel_buffer_printf(out, "From: Mail system <postmaster%s>\r\nTo: <postmaster%s>\r\nDate: ", domain, domain);
	message_date_append(out, now);
	keel_buffer_printf(out,
			   "\r\nMessage-ID: %s\r\n"
			   "Subject: Sending limit reached: %s\r\n"
			   "Auto-Submitted: auto-generated\r\n"
			   "MIME-Version: 1.0\r\n"
			   "Content-Type: text/plain; charset=utf-8\r\n"
			   "Content-Transfer-Encoding: 8bit\r\n\r\n"
			   "Account: %s\r\nLimit:   %llu outside recipients per %s\r\nClient:  %s, at %s\r\n\r\n",
			   message_id, address, address, alert->limit, alert->period, alert->client,
			   alert->rules->hostname);
	keel_buffer_puts(out, "Mail beyond the limit is deferred. To see what the account has sent:\r\n\r\n");
	command_append(out, "trace ", address);
	command_append(out, "queue list --account=", address);
	keel_buffer_puts(out, "\r\nIf its password is stolen:\r\n\r\n");
	command_append(out, "user suspend ", address);
	keel_buffer_puts(out, "\r\nIf the mail is legitimate:\r\n\r\n");
	command_append(out, "user limit --per-hour=COUNT --per-day=COUNT ", address);
	return keel_buffer_puts(out, "\r\nYou get at most one such message an hour for each account.\r\n");
}

static int property_ignore(const struct store_property *property, void *arg)
{
	return 0;
}

/*
 * The postmaster of the account's domain, and the site's. One mailbox that is both gets one copy. An attacker must not
 * silence the alert by filling that mailbox first.
 */
static int alert_address(const struct alert *alert, struct posting *posting)
{
	char address[STORE_ADDRESS_MAX];
	struct posting_recipient recipient = { .address = address, .sender = "", .ignores_quota = true };
	int domain, site;

	snprintf(address, sizeof(address), "postmaster%s", strrchr(alert->account.address, '@'));
	domain = posting_add(posting, &recipient);
	recipient.address = "postmaster";
	site = posting_add(posting, &recipient);
	return site ? domain : 0;
}

/* Returns 0, -EEXIST if it has been sent already, or -errno. */
static int alert_send(const struct alert *alert)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(posting_free) struct posting *posting = NULL;
	const uint64_t now = (uint64_t)time(NULL);
	const struct store_property_edit once = { { ALERT_KEY, "", 0, now + ALERT_SECONDS }, STORE_IF_ABSENT };
	struct mail_submit update = { .account = &alert->account, .properties = &once, .n_properties = 1 };
	struct mail_list sent = { .kind = MAIL_LIST_PROPERTY,
				  .account = &alert->account,
				  .key = ALERT_KEY,
				  .each_property = property_ignore };
	char account[2 * sizeof(alert->account.id) + 1], message_id[384];
	struct posting_message message = { .message_id = message_id };
	int ret;

	/* The command tests this again. A look first spares the postmaster's script a run. */
	if (mail_list(alert->node->mail, &sent) == MAIL_DONE)
		return -EEXIST;
	keel_hex_encode(&alert->account.id, sizeof(alert->account.id), account);
	snprintf(message_id, sizeof(message_id), "<sending.%llx.%s@%s>", (unsigned long long)now, account,
		 alert->rules->hostname);
	ret = alert_append(&text, alert, message_id, now);
	if (!ret)
		ret = posting_new(alert->node, alert->rules, &posting);
	if (!ret)
		ret = alert_address(alert, posting);
	if (ret)
		return ret;
	message.text = text.data;
	message.len = text.len;
	message.queue_flags = message_has_eight_bit(text.data, text.len) ? QUEUE_UTF8 : 0;
	return posting_commit(posting, &message, &update);
}

static void alert_log_failure(const char *address, int error)
{
	keel_log(KEEL_LOG_ERROR, "cannot notify the postmaster of a sending limit", "account", address, "why",
		 strerror(-error), NULL);
}

static void alert_run(struct keel_worker_job *job)
{
	const struct alert *alert = KEEL_CONTAINER_OF(job, struct alert, job);
	const int ret = alert_send(alert);

	if (ret && ret != -EEXIST)
		alert_log_failure(alert->account.address, ret);
}

static void alert_done(struct keel_worker_job *job)
{
	struct alert *alert = KEEL_CONTAINER_OF(job, struct alert, job);

	rules_put(&alert->rules);
	free(alert);
}

void sending_alert_start(const struct connection *c, const struct store_account *account, unsigned long long limit,
			 const char *period)
{
	struct node *node = c->loop->node;
	/* These workers run scripts, as a posting may. At a shutdown they end before the last callbacks run. */
	struct alert *alert = node->script_workers ? malloc(sizeof(*alert)) : NULL;
	const char *client = *c->peer ? c->peer : "local";

	keel_log(KEEL_LOG_WARNING, "sending limit reached", "account", account->address, "client", client, "limit",
		 KEEL_N(limit), "per", period, NULL);
	if (!alert) {
		alert_log_failure(account->address, node->script_workers ? -ENOMEM : -ECANCELED);
		return;
	}
	*alert = (struct alert){ .job = { .run = alert_run, .done = alert_done, .back = c->loop->box },
				 .node = node,
				 .rules = rules_get(c->loop->rules),
				 .account = *account,
				 .limit = limit,
				 .period = period };
	snprintf(alert->client, sizeof(alert->client), "%s", client);
	keel_worker_submit(node->script_workers, KEEL_WORKER_QUICK, &alert->job);
}
