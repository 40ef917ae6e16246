// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The lease is read before the site's state, and taken on condition that it is unchanged. So a plan is never applied on
 * top of another's changes, and a synchronization without changes writes nothing.
 */
#include <errno.h>
#include <sys/random.h>
#include <time.h>

#include "porcupined/admin/directory/sync.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/queue/queue.h"

#define LEASE_KEY "directory/lease" /* a property of the queue's account */
#define LEASE_SECONDS 30
#define RENEW_MS 5000

static int lease_parse(const struct store_property *property, void *arg)
{
	struct sync_lease *lease = arg;

	lease->lsn = property->lsn;
	if (property->len >= sizeof(lease->value))
		memcpy(&lease->value, property->value, sizeof(lease->value));
	return 0;
}

static int lease_load(struct sync_lease *lease)
{
	struct mail_list list = { .kind = MAIL_LIST_PROPERTY,
				  .account = &lease->queue,
				  .key = LEASE_KEY,
				  .each_property = lease_parse,
				  .arg = lease };
	const int ret = admin_list(lease->mail, &list);

	return ret == -ENOENT ? 0 : ret;
}

static int lease_store(const struct sync_lease *lease, const struct sync_lease_value *value)
{
	const struct store_property_edit edit = { { LEASE_KEY, value, sizeof(*value), .lsn = lease->lsn },
						  lease->lsn ? STORE_IF_SAME : STORE_IF_ABSENT };
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = &lease->queue, .properties = &edit, .n_properties = 1
	};
	const int ret = admin_submit(lease->mail, &update);

	return ret == -ESTALE || ret == -EEXIST ? -EBUSY : ret;
}

int sync_lease_read(struct sync_lease *lease, struct mail *mail)
{
	const uint64_t now = (uint64_t)time(NULL);
	uint64_t until;
	int ret;

	*lease = (struct sync_lease){ mail };
	ret = admin_account_find(mail, QUEUE_ADDRESS, &lease->queue);
	if (!ret)
		ret = lease_load(lease);
	if (ret)
		return ret;
	until = le64toh(lease->value.until);
	/* A holder whose clock was far ahead must not block the others for that long. */
	return until > now && until < now + 4 * (uint64_t)LEASE_SECONDS ? -EBUSY : 0;
}

int sync_lease_take(struct sync_lease *lease)
{
	struct sync_lease_value value = { .until = htole64((uint64_t)time(NULL) + LEASE_SECONDS) };
	int ret;

	if (lease->renewed && mail_now() - lease->renewed < RENEW_MS)
		return 0;
	if (getrandom(value.holder, sizeof(value.holder), 0) != sizeof(value.holder))
		return -EIO;
	lease->renewed = 0;
	ret = lease_store(lease, &value);
	/* A command does not report the LSN. */
	if (!ret)
		ret = lease_load(lease);
	if (ret)
		return ret;
	if (memcmp(value.holder, lease->value.holder, sizeof(value.holder)) != 0)
		return -EBUSY;
	lease->renewed = mail_now();
	return 0;
}

/* After a failure here it expires. */
void sync_lease_release(struct sync_lease *lease)
{
	if (lease->renewed)
		lease_store(lease, &(struct sync_lease_value){ .until = 0 });
	lease->renewed = 0;
}
