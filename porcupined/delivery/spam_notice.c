// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/delivery/spam_notice.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/delivery/posting.h"
#include "porcupined/message/message.h"
#include "porcupined/node/node.h"
#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define NOTICE_KEY "forward/held" /* a property of the queue's account; it expires */
#define NOTICE_SECONDS 86400

static int notice_append(struct keel_buffer *out, const char *hostname, const char *message_id, uint64_t now)
{
	keel_buffer_printf(out, "From: Mail system <postmaster@%s>\r\nTo: <postmaster@%s>\r\nDate: ", hostname,
			   hostname);
	message_date_append(out, now);
	return keel_buffer_printf(out,
				  "\r\nMessage-ID: %s\r\n"
				  "Subject: Spam for a forwarding alias is held\r\n"
				  "Auto-Submitted: auto-generated\r\n\r\n"
				  "The spam filter has marked a message for an alias that only forwards to\r\n"
				  "other domains. The queue holds the copies until you decide:\r\n\r\n"
				  "    porcupinectl queue list\r\n"
				  "    porcupinectl queue retry ENTRY     (sends the copy)\r\n"
				  "    porcupinectl queue remove ENTRY    (deletes it)\r\n\r\n"
				  "Further copies that are held within a day get no notice.\r\n",
				  message_id);
}

static int property_ignore(const struct store_property *property, void *arg)
{
	return 0;
}

/* Returns 0, -EEXIST if one has been sent within the day, or -errno. */
static int notice_commit(struct node *node, const struct rules *rules)
{
	static const struct posting_recipient postmaster = { "postmaster", "", .ignores_quota = true };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	KEEL_CLEANUP(posting_free) struct posting *posting = NULL;
	const uint64_t now = (uint64_t)time(NULL);
	const struct store_property_edit once = { { NOTICE_KEY, "", 0, now + NOTICE_SECONDS }, STORE_IF_ABSENT };
	struct store_account queue;
	struct mail_account lookup = { .address = QUEUE_ADDRESS, .account = &queue };
	struct mail_list sent = {
		.kind = MAIL_LIST_PROPERTY, .account = &queue, .key = NOTICE_KEY, .each_property = property_ignore
	};
	struct mail_submit update = { .account = &queue, .properties = &once, .n_properties = 1 };
	char message_id[384];
	int ret;

	/* On a member, node->queue may lack the account's id. */
	if (mail_account(node->mail, &lookup) != MAIL_DONE)
		return lookup.call.error;
	/* The command tests this again. A look first spares the postmaster's script a run. */
	if (mail_list(node->mail, &sent) == MAIL_DONE)
		return -EEXIST;
	snprintf(message_id, sizeof(message_id), "<held-spam.%" PRIx64 "@%s>", now, rules->hostname);
	ret = notice_append(&text, rules->hostname, message_id, now);
	if (!ret)
		ret = posting_new(node, rules, &posting);
	if (!ret)
		ret = posting_add(posting, &postmaster);
	if (ret)
		return ret;
	return posting_commit(posting, &(struct posting_message){ text.data, text.len, .message_id = message_id },
			      &update);
}

void spam_notice_send(struct node *node, const struct rules *rules)
{
	const int ret = notice_commit(node, rules);

	if (ret && ret != -EEXIST)
		keel_log(KEEL_LOG_ERROR, "cannot send the notice of held spam", "why", strerror(-ret), NULL);
}
