// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that APPEND brings: their quota, their spool and their commit. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/access/imap/mailstore.h"
#include "tools/lib/keel/cleanup.h"

#define QUOTA_STEP (64u << 10) /* bytes of a MULTIAPPEND between two checks, since each waits for the core */

void mailstore_body_drop(void *arg)
{
	struct mailstore *m = arg;

	mail_body_close(&m->body);
	m->bodies = 0;
}

uint64_t mailstore_quota(struct mailstore *m, const struct store_account *account)
{
	struct store_account current;
	struct mail_account find = { { .nowait = true, .synced = true }, m->account.address, &current };
	uint64_t limit;

	if (account == &m->account && mail_account(m->mail, &find) == MAIL_DONE && account_is_same(&current, account))
		m->account.quota = current.quota;
	limit = account->quota ? account->quota : m->default_quota;
	return limit == MAIL_QUOTA_UNLIMITED ? 0 : limit;
}

/* Spares the client a useless upload. The core checks the quota anyway, when it stores the messages. */
static bool quota_is_exceeded(struct mailstore *m, uint64_t octets)
{
	struct mail_usage request = { .call = { .nowait = true, .synced = true },
				      .account = &m->account,
				      .quota = mailstore_quota(m, &m->account),
				      .more = { .messages = m->bodies, .octets = octets } };

	return request.quota && mail_usage(m->mail, &request) == MAIL_DONE && request.full;
}

static bool quota_check_is_due(const struct mailstore *m, uint64_t octets)
{
	if (m->body.spool)
		return m->body.size % QUOTA_STEP + octets >= QUOTA_STEP;
	return !m->had_room || octets > MAIL_BODY_SMALL;
}

static int body_begin(struct mailstore *m, uint64_t octets, bool is_own)
{
	const uint64_t before = m->body.spool ? m->body.size : 0;
	const bool checks = is_own && quota_check_is_due(m, octets);
	const int ret = mail_writable(m->mail);

	if (ret)
		return ret;
	m->bodies = m->body.spool ? m->bodies + 1 : 1;
	m->had_room = false;
	if (checks && quota_is_exceeded(m, before + octets))
		return -EDQUOT;
	if (!m->body.spool)
		return mail_body_open(m->mail, &m->body);
	mail_body_next(&m->body);
	return 0;
}

int mailstore_body_begin(void *arg, uint64_t octets)
{
	return body_begin(arg, octets, true);
}

int mailstore_body_begin_unchecked(void *arg, uint64_t octets)
{
	return body_begin(arg, octets, false);
}

int mailstore_body_data(void *arg, const uint8_t *data, size_t n)
{
	struct mailstore *m = arg;

	return mail_body_append(&m->body, data, n);
}

int mailstore_body_store(void *arg, const struct imap_mailbox *to, const struct imap_new_message *messages, size_t n,
			 uint32_t *uids)
{
	struct mailstore *m = arg;
	KEEL_AUTO_FREE struct store_keyword_set *sets = calloc(n, sizeof(*sets));
	KEEL_AUTO_FREE struct store_delivery *deliveries = calloc(n, sizeof(*deliveries));
	KEEL_AUTO_FREE struct store_message *reports = calloc(n, sizeof(*reports));
	struct mail_submit request = { .command = n > 1 ? MAIL_APPEND : MAIL_DELIVER,
				       .body = &m->body,
				       .deliveries = deliveries,
				       .n_deliveries = n,
				       .reports = reports };
	const struct store_account *owner = mailstore_owner(m, to);
	const bool has_only_name = !to->uidvalidity;
	const struct store_id id = has_only_name ? owner->id : mailstore_id(to);
	int ret;

	if (!sets || !deliveries || !reports)
		return -ENOMEM;
	if (m->nowait && to->owner)
		return -EAGAIN;
	request.name = has_only_name ? to->name : NULL;
	for (size_t i = 0; i < n; i++) {
		sets[i] = mailstore_keyword_set(&messages[i].flags);
		/* no delivery brought it: nothing stands in front of it */
		deliveries[i] = (struct store_delivery){ .account = owner->id,
							 .bucket = owner->bucket,
							 .date = messages[i].date,
							 .dated = messages[i].dated,
							 .size = messages[i].size,
							 .flags = messages[i].flags.bits,
							 .keywords = &sets[i],
							 .return_path = "",
							 .delivered_to = "",
							 .mailbox = &id };
	}
	if (m->nowait)
		return mailstore_change_start(m, &request);
	ret = mailstore_submit(m, owner, &request);
	for (size_t i = 0; i < n && !ret; i++)
		uids[i] = reports[i].uid;
	m->had_room = !ret;
	m->stored_uidvalidity = request.uid;
	return ret;
}

uint32_t mailstore_stored_uidvalidity(void *arg)
{
	const struct mailstore *m = arg;

	return m->stored_uidvalidity;
}
