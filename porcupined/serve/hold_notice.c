// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/hold_notice.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/delivery/posting.h"
#include "porcupined/delivery/spam_notice.h"
#include "porcupined/message/message.h"
#include "porcupined/net/loop.h"
#include "porcupined/serve/incoming.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define NOTICE_KEY "milter/held" /* a property of the login's account, or else of the queue's; it expires */
#define NOTICE_SECONDS 3600

struct notice {
	struct keel_worker_job job;
	struct node *node;
	struct rules *rules;
	char login[STORE_ADDRESS_MAX]; /* "" for a local program or a relay network */
	char id[sizeof(((struct incoming *)NULL)->id)];
};

/* It has no text of the message, which the filter has found suspect. */
static int notice_append(struct keel_buffer *out, const struct notice *notice, const char *message_id, uint64_t now)
{
	const bool logged_in = *notice->login;
	const char *domain = logged_in ? strrchr(notice->login, '@') + 1 : notice->rules->hostname;

	keel_buffer_printf(out, "From: Mail system <postmaster@%s>\r\nTo: <postmaster@%s>", domain, domain);
	if (logged_in)
		keel_buffer_printf(out, ", <%s>", notice->login);
	keel_buffer_puts(out, "\r\nDate: ");
	message_date_append(out, now);
	return keel_buffer_printf(out,
				  "\r\nMessage-ID: %s\r\n"
				  "Subject: Message held by the spam filter\r\n"
				  "Auto-Submitted: auto-generated\r\n"
				  "MIME-Version: 1.0\r\n"
				  "Content-Type: text/plain; charset=utf-8\r\n"
				  "Content-Transfer-Encoding: 8bit\r\n\r\n"
				  "The spam filter has marked a message that %s has just sent.\r\n"
				  "No recipient gets it until the postmaster releases it.\r\n"
				  "Further messages that are held within an hour get no notice.\r\n\r\n"
				  "For the postmaster:\r\n\r\n"
				  "    porcupinectl trace %s\r\n"
				  "    porcupinectl queue list\r\n\r\n"
				  "\"porcupinectl queue retry ENTRY\" releases a held copy.\r\n",
				  message_id, logged_in ? notice->login : "a program without a login", notice->id);
}

/* Succeeds if anybody gets the notice. A full mailbox must not silence it. */
static int notice_address(const struct notice *notice, struct posting *posting)
{
	struct posting_recipient recipient = { .address = "postmaster", .sender = "", .ignores_quota = true };
	const int site = posting_add(posting, &recipient);
	char postmaster[STORE_ADDRESS_MAX + sizeof("postmaster")];
	int login;

	if (!*notice->login)
		return site;
	snprintf(postmaster, sizeof(postmaster), "postmaster%s", strrchr(notice->login, '@'));
	recipient.address = postmaster;
	posting_add(posting, &recipient); /* a domain need not have its own */
	recipient.address = notice->login;
	login = posting_add(posting, &recipient);
	return site ? login : 0;
}

/* Returns 0, -EEXIST if one has been sent within the hour, or -errno. */
static int notice_send(const struct notice *notice)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(posting_free) struct posting *posting = NULL;
	const uint64_t now = (uint64_t)time(NULL);
	const struct store_property_edit once = { { NOTICE_KEY, "", 0, now + NOTICE_SECONDS }, STORE_IF_ABSENT };
	struct store_account account;
	/* On a member, node->queue may lack the account's id. */
	struct mail_account lookup = { .address = *notice->login ? notice->login : QUEUE_ADDRESS, .account = &account };
	struct mail_submit update = { .account = &account, .properties = &once, .n_properties = 1 };
	char message_id[384];
	struct posting_message message = { .message_id = message_id };
	int ret;

	if (mail_account(notice->node->mail, &lookup) != MAIL_DONE)
		return lookup.call.error;
	snprintf(message_id, sizeof(message_id), "<held.%s@%s>", notice->id, notice->rules->hostname);
	ret = notice_append(&text, notice, message_id, now);
	if (!ret)
		ret = posting_new(notice->node, notice->rules, &posting);
	if (!ret)
		ret = notice_address(notice, posting);
	if (ret)
		return ret;
	message.text = text.data;
	message.len = text.len;
	message.queue_flags = message_has_eight_bit(text.data, text.len) ? QUEUE_UTF8 : 0;
	return posting_commit(posting, &message, &update);
}

static void notice_log_failure(const char *id, int error)
{
	keel_log(KEEL_LOG_ERROR, "cannot send the notice of a held message", "id", id, "why", strerror(-error), NULL);
}

static void notice_run(struct keel_worker_job *job)
{
	const struct notice *notice = KEEL_CONTAINER_OF(job, struct notice, job);
	const int ret = notice_send(notice);

	if (ret && ret != -EEXIST)
		notice_log_failure(notice->id, ret);
}

static void notice_run_alias(struct keel_worker_job *job)
{
	const struct notice *notice = KEEL_CONTAINER_OF(job, struct notice, job);

	spam_notice_send(notice->node, notice->rules);
}

static void notice_done(struct keel_worker_job *job)
{
	struct notice *notice = KEEL_CONTAINER_OF(job, struct notice, job);

	rules_put(&notice->rules);
	free(notice);
}

void hold_notice_start(const struct incoming *in)
{
	struct loop *loop = in->c->loop;
	struct node *node = loop->node;
	/* These workers run scripts, as a posting may. At a shutdown they end before the last callbacks run. */
	struct notice *notice = node->script_workers ? malloc(sizeof(*notice)) : NULL;

	if (!notice) {
		notice_log_failure(in->id, node->script_workers ? -ENOMEM : -ECANCELED);
		return;
	}
	*notice = (struct notice){ .job = { .run = notice_run, .done = notice_done, .back = loop->box },
				   .node = node,
				   .rules = rules_get(loop->rules) };
	if (!in->held)
		notice->job.run = notice_run_alias;
	snprintf(notice->login, sizeof(notice->login), "%s", in->account ? in->account : "");
	memcpy(notice->id, in->id, sizeof(notice->id));
	keel_worker_submit(node->script_workers, KEEL_WORKER_QUICK, &notice->job);
}
