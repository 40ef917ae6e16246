// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/notice/pop3_notice.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/net/loop.h"
#include "porcupined/node/pop3_junk.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define NOTICE_KEY "pop3/junk"
#define NOTICE_SECONDS 86400

struct junk_review {
	struct keel_worker_job job;
	struct node *node;
	struct rules *rules;
	struct store_account account;
	bool is_open;
};

static int notice_post(const struct junk_review *review, size_t count)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *address = review->account.address, *at = strrchr(address, '@');
	struct notice notice = { .account = &review->account,
				 .key = NOTICE_KEY,
				 .seconds = NOTICE_SECONDS,
				 .domain = at + 1,
				 .to = { address },
				 .recipients = { address },
				 .id = "junk",
				 .subject = "New mail in your Junk mailbox" };

	keel_buffer_printf(&text,
			   "New messages that look like spam or like a forgery: %zu.\r\n"
			   "They are in your Junk mailbox, which your POP3 account does not show.\r\n\r\n"
			   "To read them, use IMAP, or add a second POP3 account with the same\r\n"
			   "password and this user name:\r\n\r\n"
			   "    %.*s" POP3_JUNK_DETAIL "%s\r\n\r\n"
			   "Their senders may not be who they claim to be.\r\n",
			   count, (int)(at - address), address, at);
	notice.text = keel_buffer_text(&text);
	return notice.text ? notice_send(review->node, review->rules, &notice) : -ENOMEM;
}

/* A message is new while it has IMAP's flag \Recent, which means that no session has learned of it. */
static int junk_review(const struct junk_review *review)
{
	struct mail *mail = review->node->mail;
	struct store_mailbox junk = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_MAILBOXES, .account = &review->account, .each_mailbox = pop3_junk_find, .arg = &junk
	};
	struct mail_submit seen = { .command = MAIL_MAILBOX_RECENT, .account = &review->account };
	int ret = 0;

	if (mail_list(mail, &list) != MAIL_DONE)
		return list.call.error;
	if (!junk.unseen || junk.first_recent >= junk.uidnext)
		return 0;
	list = (struct mail_list){ .kind = MAIL_LIST_COUNT, .account = &review->account, .mailbox = junk.id };
	list.since = junk.first_recent ? junk.first_recent : 1;
	if (mail_list(mail, &list) != MAIL_DONE)
		return list.call.error;
	if (list.n && !review->is_open)
		ret = notice_post(review, list.n);
	if (ret)
		return ret == -EEXIST ? 0 : ret;
	seen.mailbox = junk.id;
	seen.uid = junk.uidnext;
	mail_submit(mail, &seen);
	return seen.call.error;
}

static void review_run(struct keel_worker_job *job)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	const struct junk_review *review = KEEL_CONTAINER_OF(job, struct junk_review, job);
	const int ret = junk_review(review);

	if (ret)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot notify a POP3 user of mail in Junk", "user",
				 review->account.address, "why", strerror(-ret), NULL);
}

static void review_done(struct keel_worker_job *job)
{
	struct junk_review *review = KEEL_CONTAINER_OF(job, struct junk_review, job);

	rules_put(&review->rules);
	free(review);
}

/* If it cannot start, the next login tries again. */
void pop3_notice_review(const struct login_client *c, const struct store_account *account, bool is_open)
{
	struct node *node = c->loop->node;
	struct junk_review *review = node->script_workers ? malloc(sizeof(*review)) : NULL;

	if (!review)
		return;
	*review = (struct junk_review){ .job = { .run = review_run, .done = review_done, .back = c->loop->box },
					.node = node,
					.rules = rules_get(c->rules),
					.account = *account,
					.is_open = is_open };
	keel_worker_submit(node->script_workers, KEEL_WORKER_QUICK, &review->job);
}
