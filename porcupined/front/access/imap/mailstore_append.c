// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages that APPEND brings: their quota, their spool and their commit. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/access/imap/mailstore.h"
#include "tools/lib/keel/cleanup.h"

#define QUOTA_FAR_BYTES (64u << 20)
#define QUOTA_FAR_MESSAGES 10000u
#define QUOTA_FAR_MS 50        /* for which that answer holds: a burst of APPENDs saves a call of the core each */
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

/* Returns 0 if the messages that come fit with that size, -EDQUOT, or the error of the call. */
static int quota_check(struct mailstore *m, const struct store_account *account, uint64_t octets, bool nowait)
{
	struct mail_usage request = { .call = { .nowait = nowait, .synced = true },
				      .account = account,
				      .quota = mailstore_quota(m, account),
				      .more = { .messages = m->bodies, .octets = octets } };

	if (request.quota && mail_usage(m->mail, &request) != MAIL_DONE)
		return request.call.error;
	return request.full ? -EDQUOT : 0;
}

/* Whether the account stays far from its quota with that message, whatever the index has not counted yet. */
static bool quota_is_far(struct mailstore *m, uint64_t octets)
{
	struct mail_usage request = { .call = { .nowait = true, .synced = true },
				      .account = &m->account,
				      .quota = mailstore_quota(m, &m->account),
				      .more = { .messages = QUOTA_FAR_MESSAGES, .octets = QUOTA_FAR_BYTES } };
	const uint64_t now = mail_now();

	if (octets > MAIL_BODY_SMALL)
		return false;
	if (!request.quota || (request.quota == m->far_quota && now < m->far_until))
		return true;
	if (mail_usage(m->mail, &request) != MAIL_DONE || request.full)
		return false;
	m->far_quota = request.quota;
	m->far_until = now + QUOTA_FAR_MS;
	return true;
}

static int body_begin(struct mailstore *m, uint64_t octets, bool is_own)
{
	const uint64_t before = m->body.spool ? m->body.size : 0;
	const bool checks = is_own && (!m->body.spool || before % QUOTA_STEP + octets >= QUOTA_STEP);
	int ret = mail_writable(m->mail);

	if (ret)
		return ret;
	m->bodies = m->body.spool ? m->bodies + 1 : 1;
	/* This runs on the loop. If the usage is not known here, mailstore_body_store() checks the quota. */
	m->quota_far = is_own && m->bodies == 1 && quota_is_far(m, octets);
	if (checks && !m->quota_far)
		ret = quota_check(m, &m->account, before + octets, true);
	m->quota_checked = checks && !ret;
	if (ret == -EDQUOT)
		return ret;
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
	const struct store_id id = mailstore_id(to);
	int ret;

	if (m->nowait && !m->quota_checked)
		return -EAGAIN;
	ret = m->quota_checked ? 0 : quota_check(m, owner, m->body.size, false);
	if (ret || !sets || !deliveries || !reports)
		return ret ? ret : -ENOMEM;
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
	return ret;
}
