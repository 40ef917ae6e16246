// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/lease.h"

#include <endian.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"

void lease_init(struct lease *lease, const struct lease_type *type, struct mail *mail)
{
	*lease = (struct lease){ .type = type, .site = { .mail = mail, .timeout_ms = type->timeout_ms } };
	arc4random_buf(&lease->own.holder, sizeof(lease->own.holder));
}

static size_t value_size(const struct lease *lease)
{
	return lease->type->has_end ? sizeof(lease->own) : sizeof(lease->own.holder);
}

static bool term_is_running(const struct lease *lease, const struct lease_value *stored)
{
	const uint64_t now = (uint64_t)time(NULL), end = le64toh(stored->end), seconds = lease->type->seconds;

	if (!lease->type->has_end)
		return lease->lsn && mail_now() < lease->seen + seconds * 1000;
	/* A holder whose clock was far ahead must not block the others for that long. */
	return end > now && end < now + 4 * seconds;
}

int lease_read(struct lease *lease)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct lease_value stored = { 0 };
	uint64_t lsn;
	const int ret = property_read(lease->site, lease->type->key, &value, &lsn);

	if (ret)
		return ret;
	if (value.len >= value_size(lease))
		memcpy(&stored, value.data, value_size(lease));
	/* Another node has had it meanwhile, and may have changed what it guards. The old LSN fails each renewal. */
	if (lease->renewed && stored.holder != lease->own.holder)
		return -EBUSY;
	if (lsn != lease->lsn)
		lease->seen = mail_now();
	lease->lsn = lsn;
	return stored.holder != lease->own.holder && term_is_running(lease, &stored) ? -EBUSY : 0;
}

struct store_property_edit lease_renewal(struct lease *lease)
{
	lease->own.end = htole64((uint64_t)time(NULL) + lease->type->seconds);
	return (struct store_property_edit){ .property = { .key = lease->type->key,
							   .value = &lease->own,
							   .len = value_size(lease),
							   .lsn = lease->lsn },
					     .condition = lease->lsn ? STORE_IF_SAME : STORE_IF_ABSENT };
}

int lease_take(struct lease *lease)
{
	const struct store_property_edit edit = lease_renewal(lease);
	const int ret = property_edit(lease->site, &edit, 1);

	if (ret)
		return ret == -ESTALE || ret == -EEXIST ? -EBUSY : ret;
	lease->renewed = mail_now();
	/* A command does not report the LSN. */
	return lease_read(lease);
}

void lease_release(struct lease *lease)
{
	static const struct lease_value released;

	if (lease->renewed && !lease_read(lease)) {
		struct store_property_edit edit = lease_renewal(lease);

		/* A value with an end stays, so that a contender that has read its absence cannot miss a whole term. */
		edit.remove = !lease->type->has_end;
		edit.property.value = &released;
		edit.property.len = edit.remove ? 0 : sizeof(released);
		property_edit(lease->site, &edit, 1);
	}
	lease->renewed = 0;
}
