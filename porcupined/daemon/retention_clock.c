// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/retention_clock.h"

#include <endian.h>
#include <errno.h>

#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cursor.h"

#define CLOCK_KEY "retention/clock" /* a property of the queue's account */

struct reading {
	uint64_t value, lsn; /* lsn is 0 while the property is absent */
};

static int reading_take(const struct store_property *property, void *arg)
{
	struct reading *reading = arg;
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, property->value, property->len);
	*reading = (struct reading){ keel_cursor_le64(&cursor), property->lsn };
	return 0;
}

static int clock_advance(struct mail *mail, const struct store_account *queue, struct reading *reading, uint64_t step)
{
	const uint64_t value = htole64(reading->value + step);
	const struct store_property_edit edit = { { CLOCK_KEY, &value, sizeof(value), .lsn = reading->lsn },
						  reading->lsn ? STORE_IF_SAME : STORE_IF_ABSENT };
	struct mail_submit update = { .command = MAIL_UPDATE, .account = queue, .properties = &edit, .n_properties = 1 };

	if (mail_submit(mail, &update) == MAIL_DONE)
		reading->value += step;
	return update.call.error;
}

int retention_clock_update(struct retention_clock *clock, struct mail *mail, uint64_t period_ms)
{
	const uint64_t start = mail_now(), step_max = 2 * period_ms, elapsed = start - clock->read_end;
	struct store_account queue;
	struct reading reading = { 0 };
	struct mail_account lookup = { .address = QUEUE_ADDRESS, .account = &queue };
	struct mail_list list = { .kind = MAIL_LIST_PROPERTY,
				  .account = &queue,
				  .key = CLOCK_KEY,
				  .each_property = reading_take,
				  .arg = &reading };

	if (clock->read_end && elapsed < period_ms)
		return 0;
	if (mail_account(mail, &lookup) != MAIL_DONE)
		return lookup.call.error;
	if (mail_list(mail, &list) != MAIL_DONE && list.call.error != -ENOENT)
		return list.call.error;
	/* After a change, another node has counted this time. */
	if (clock->read_end && reading.value == clock->value) {
		const int ret = clock_advance(mail, &queue, &reading, elapsed < step_max ? elapsed : step_max);

		if (ret && ret != -ESTALE && ret != -EEXIST)
			return ret;
	}
	*clock = (struct retention_clock){ reading.value, start, mail_now(), step_max };
	return 0;
}

/* The next step may count time from before the read. Each later one counts only time after it. */
uint64_t retention_clock_stamp(const struct retention_clock *clock)
{
	keel_assert(clock->read_end);
	return clock->value + clock->step_max + (mail_now() - clock->read_start);
}
