// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/notice/notice.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/mail/property.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/message/message.h"
#include "porcupined/node/confined_task.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/number.h"

static void mailbox_append(struct keel_buffer *out, const char *address)
{
	const char *at = strrchr(address, '@');
	char local[STORE_ADDRESS_MAX];

	keel_assert(at);
	snprintf(local, sizeof(local), "%.*s", (int)(at - address), address);
	keel_buffer_putc(out, '<');
	message_address_append(out, local, at + 1);
	keel_buffer_putc(out, '>');
}

static int notice_append(struct keel_buffer *out, const struct notice *notice, const char *message_id, uint64_t now)
{
	keel_buffer_puts(out, "From: Mail system ");
	if (notice->from)
		mailbox_append(out, notice->from);
	else
		keel_buffer_printf(out, "<postmaster@%s>", notice->domain);
	keel_buffer_puts(out, "\r\n");
	for (size_t i = 0; i < NOTICE_RECIPIENTS_MAX && notice->to[i]; i++) {
		keel_buffer_puts(out, i ? ", " : "To: ");
		mailbox_append(out, notice->to[i]);
	}
	keel_buffer_puts(out, "\r\nDate: ");
	message_date_append(out, now);
	return keel_buffer_printf(out,
				  "\r\nMessage-ID: %s\r\n"
				  "Subject: %s\r\n"
				  "Auto-Submitted: auto-generated\r\n"
				  "MIME-Version: 1.0\r\n"
				  "Content-Type: text/plain; charset=utf-8\r\n"
				  "Content-Transfer-Encoding: 8bit\r\n\r\n%s",
				  message_id, notice->subject, notice->text);
}

static int notice_post_await(struct notice_post *post)
{
	struct confined_task task = { CONFINED_NOTICE, .owner = &post->owner, .edit = &post->edit };
	struct codec c = codec_writer(&task.request);
	int ret;

	notice_post_code(&c, post);
	/* The front's calls need workers too. */
	keel_worker_wait_begin();
	ret = confined_task_run(&task);
	keel_worker_wait_end();
	if (!ret) {
		c = codec_reader(task.reply.data, task.reply.len, NULL);
		codec_error(&c, &ret);
		ret = codec_finish(&c) ?: ret;
	}
	keel_buffer_free(&task.request);
	keel_buffer_free(&task.reply);
	return ret;
}

static int notice_commit(const struct rules *rules, const struct notice *notice, const struct store_account *account)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const uint64_t now = (uint64_t)time(NULL), expires = notice->seconds ? now + notice->seconds : 0;
	const struct store_property_edit once = { { notice->key, "", 0, expires }, STORE_IF_ABSENT };
	char owner[2 * sizeof(account->id) + 1], message_id[448];
	struct notice_post post = { *account, notice->edit ? *notice->edit : once, .message_id = message_id };

	keel_hex_encode(&account->id, sizeof(account->id), owner);
	snprintf(message_id, sizeof(message_id), "<%s.%" PRIx64 ".%s@%s>", notice->id, now, owner, rules->hostname);
	notice_append(&text, notice, message_id, now);
	post.text = keel_buffer_text(&text);
	memcpy((void *)post.recipients, (const void *)notice->recipients, sizeof(post.recipients));
	if (notice->more_recipients) {
		post.more_recipients = notice->more_recipients->data;
		post.more_len = notice->more_recipients->len;
	}
	return post.text ? notice_post_await(&post) : -ENOMEM;
}

int notice_is_sent(struct node *node, const struct store_account *account, const char *key, bool synced)
{
	const struct properties properties = { .mail = node->mail, .account = account, .synced = synced };
	uint64_t lsn;
	const int ret = property_read(properties, key, NULL, &lsn);

	return ret ? ret : lsn != 0;
}

int notice_send(struct node *node, const struct rules *rules, const struct notice *notice)
{
	struct store_account queue;
	struct mail_account lookup = { .address = QUEUE_ADDRESS, .account = &queue };
	const struct store_account *account = notice->account ? notice->account : &queue;

	/* On a member, node->queue may lack the account's id. */
	if (!notice->account && mail_account(node->mail, &lookup) != MAIL_DONE)
		return lookup.call.error;
	/* The command tests this again. A look first spares the recipients' scripts a run. */
	if (!notice->edit && notice_is_sent(node, account, notice->key, false) > 0)
		return -EEXIST;
	return notice_commit(rules, notice, account);
}

int notice_format(struct keel_buffer *out, const struct rules *rules, const struct notice *notice)
{
	char message_id[448];

	snprintf(message_id, sizeof(message_id), "<%s.%" PRIx64 "@%s>", notice->id, keel_clock_us(CLOCK_REALTIME),
		 rules->hostname);
	return notice_append(out, notice, message_id, (uint64_t)time(NULL));
}

int notice_store(struct node *node, const struct rules *rules, const struct notice *notice)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(mail_body_close) struct mail_body body = { 0 };
	const struct store_account *account = notice->account;
	struct store_delivery delivery = { account->id, account->bucket, .return_path = "", .delivered_to = "" };
	struct mail_submit append = {
		.command = MAIL_APPEND, .account = account, .body = &body, .deliveries = &delivery, .n_deliveries = 1
	};
	int ret = notice_format(&text, rules, notice);

	if (!ret)
		ret = mail_body_open_accepted(node->mail, &body);
	if (!ret)
		ret = mail_body_append(&body, text.data, text.len);
	if (ret)
		return ret;
	delivery.size = text.len;
	mail_submit(node->mail, &append);
	return append.call.error;
}
