// SPDX-License-Identifier: GPL-2.0-or-later
/* COPY and MOVE, within an account or to another. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/access/imap/mailstore_shared.h"
#include "porcupined/front/access/imap/training.h"
#include "porcupined/mail/share/copy.h"
#include "tools/lib/keel/cleanup.h"

#define COPY_COST (2 * (sizeof(struct store_message) + sizeof(struct imap_message))) /* bytes for each message */
#define STRIP_AT_ONCE 1000u

/* RFC 4314 4: copies lose the flags that the user may not set in their mailbox. */
static int copies_strip(struct mailstore *m, const struct share_copy *copy)
{
	struct store_keyword_set keywords = { 0 };
	uint8_t outcomes[STRIP_AT_ONCE];
	int ret = 0;

	for (unsigned i = STORE_FLAG_KEYWORDS; !copy->keywords && i < STORE_KEYWORDS; i++)
		keywords.bits[i / 8] |= 1u << i % 8;
	for (size_t done = 0; !ret && done < copy->n; done += STRIP_AT_ONCE) {
		struct mail_submit request = { .command = MAIL_FLAGS,
					       .messages = copy->reports + done,
					       .n_messages = copy->n - done < STRIP_AT_ONCE ? copy->n - done
											    : STRIP_AT_ONCE,
					       .how = STORE_TAKE,
					       .flags = imap_rights_flags(IMAP_RIGHTS_ALL) & ~copy->flags,
					       .keywords = &keywords,
					       .unchanged_since = UINT64_MAX,
					       .outcomes = outcomes };

		ret = mailstore_submit(m, copy->to, &request);
	}
	/* The copies exist, so a refusal would be as wrong as a success. */
	return ret ? -ETIMEDOUT : 0;
}

static int copy_within(struct mailstore *m, const struct share_copy *copy)
{
	struct mail_submit request = { .command = copy->move ? MAIL_MOVE : MAIL_COPY,
				       .messages = copy->messages,
				       .n_messages = copy->n,
				       .mailbox = copy->mailbox,
				       .reports = copy->reports,
				       .quota = copy->quota };
	const int ret = mailstore_submit(m, copy->to, &request);

	if (ret)
		return ret;
	training_note(copy->to, &m->watch.mailbox, &copy->mailbox, copy->reports, copy->n);
	return copy->flags == imap_rights_flags(IMAP_RIGHTS_ALL) ? 0 : copies_strip(m, copy);
}

static void source_submit(struct mail_submit *request, void *arg)
{
	const struct mailstore *m = arg;

	removal_submit(m->connection, &m->account, request);
}

static int copy_across(struct mailstore *m, struct share_copy *copy)
{
	int ret = mail_writable(m->mail);

	if (ret)
		return ret;
	copy->flags &= (1u << STORE_KEYWORD_SHIFT) - 1;
	copy->submit = source_submit;
	copy->arg = m;
	m->backlog.own = true;
	ret = share_copy_run(m->mail, copy);
	m->backlog.own = false;
	return ret;
}

int mailstore_copy(void *arg, const struct imap_message *messages, size_t n, const struct imap_mailbox *to, bool move,
		   uint32_t *uids)
{
	struct mailstore *m = arg;
	int ret = mailstore_messages_reserve(m, n * COPY_COST);
	KEEL_AUTO_FREE struct store_message *list = ret ? NULL : mailstore_identify(m, messages, n);
	struct share_copy copy = { .from = m->open,
				   .to = mailstore_owner(m, to),
				   .messages = list,
				   .n = n,
				   .mailbox = mailstore_id(to),
				   .move = move,
				   .flags = imap_rights_flags(imap_mailbox_rights(to)),
				   .keywords = imap_mailbox_rights(to) & IMAP_RIGHT_WRITE };

	if (ret)
		return ret;
	if (!list)
		return -ENOMEM;
	copy.reports = calloc(n + 1, sizeof(*copy.reports));
	if (!copy.reports)
		return -ENOMEM;
	copy.quota = mailstore_quota(m, copy.to);
	if (!memcmp(&copy.from->id, &copy.to->id, sizeof(copy.to->id)))
		ret = copy_within(m, &copy);
	else
		ret = copy_across(m, &copy);
	for (size_t i = 0; i < n && !ret; i++)
		uids[i] = copy.reports[i].uid;
	free(copy.reports);
	return ret;
}
