// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/notice/spam_notice.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/node/rules.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/log.h"

void spam_notice_send(struct node *node, const struct rules *rules)
{
	char postmaster[STORE_ADDRESS_MAX];
	const struct notice notice = {
		.key = "forward/held",
		.seconds = 86400,
		.domain = rules->hostname,
		.to = { postmaster },
		.recipients = { "postmaster" },
		.id = "held-spam",
		.subject = "Spam for a forwarding alias is held",
		.text = "The spam filter has marked a message for an alias that only forwards to\r\n"
			"other domains. The queue holds the copies until you decide:\r\n\r\n"
			"    porcupinectl queue list\r\n"
			"    porcupinectl queue retry ENTRY     (sends the copy)\r\n"
			"    porcupinectl queue remove ENTRY    (deletes it)\r\n\r\n"
			"Further copies that are held within a day get no notice.\r\n",
	};
	int ret;

	snprintf(postmaster, sizeof(postmaster), "postmaster@%s", rules->hostname);
	ret = notice_send(node, rules, &notice);
	if (ret && ret != -EEXIST)
		keel_log(KEEL_LOG_ERROR, "cannot send the notice of held spam", "why", strerror(-ret), NULL);
}
