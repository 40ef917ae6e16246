// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/retention_marks.h"

#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/cursor.h"

#define MARK_HEAD_SIZE (sizeof(struct store_id) + 8) /* all but the time */
#define AHEAD_SECONDS 3600

struct mark {
	uint32_t uidnext;
	uint64_t time;
};

/* Reads the next mark of the mailbox. A rename changes its UIDVALIDITY, so a mailbox moved into Trash has none. */
static bool mark_read(struct keel_cursor *cursor, const struct retention_mailbox *mailbox, struct mark *mark)
{
	while (keel_cursor_left(cursor)) {
		const uint8_t *id = keel_cursor_take(cursor, sizeof(mailbox->id));
		const uint32_t uidvalidity = keel_cursor_le32(cursor);

		mark->uidnext = keel_cursor_le32(cursor);
		mark->time = keel_cursor_le64(cursor);
		if (!keel_cursor_ok(cursor))
			return false;
		if (!memcmp(id, &mailbox->id, sizeof(mailbox->id)) && uidvalidity == mailbox->uidvalidity)
			return true;
	}
	return false;
}

static void mark_append(struct keel_buffer *out, const struct retention_mailbox *mailbox, const struct mark *mark)
{
	keel_buffer_append(out, &mailbox->id, sizeof(mailbox->id));
	keel_buffer_le32(out, mailbox->uidvalidity);
	keel_buffer_le32(out, mark->uidnext);
	keel_buffer_le64(out, mark->time);
}

uint32_t retention_marks_expired(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
				 const struct clock_reading *clock)
{
	struct keel_cursor cursor;
	struct mark mark;
	uint32_t uid = 0;

	keel_cursor_init(&cursor, marks->data, marks->len);
	while (mark_read(&cursor, mailbox, &mark))
		if (clock_reading_age(clock, mark.time) >= mailbox->age && mark.uidnext > uid)
			uid = mark.uidnext;
	return uid;
}

int retention_marks_renew(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
			  const struct retention_time *time, struct keel_buffer *out)
{
	uint32_t covered = retention_marks_expired(marks, mailbox, &time->clock);
	uint64_t next_time = 0;
	struct keel_cursor cursor;
	struct mark mark;

	keel_cursor_init(&cursor, marks->data, marks->len);
	while (mark_read(&cursor, mailbox, &mark)) {
		if (mark.uidnext <= covered)
			continue;
		/* The mark is from a clock that was ahead. */
		if (mark.time > time->stamp + AHEAD_SECONDS)
			mark.time = time->stamp;
		mark_append(out, mailbox, &mark);
		covered = mark.uidnext;
		next_time = mark.time + mailbox->age / RETENTION_STEPS;
	}
	if (mailbox->uidnext > covered && time->stamp >= next_time)
		mark_append(out, mailbox, &(struct mark){ mailbox->uidnext, time->stamp });
	return out->failed;
}

int retention_marks_convert(const struct keel_buffer *old, uint64_t count_ms, uint64_t stamp, struct keel_buffer *out)
{
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, old->data, old->len);
	while (keel_cursor_left(&cursor) >= MARK_HEAD_SIZE + sizeof(uint64_t)) {
		const uint8_t *head = keel_cursor_take(&cursor, MARK_HEAD_SIZE);
		const uint64_t time_ms = keel_cursor_le64(&cursor);
		const uint64_t age = count_ms > time_ms ? (count_ms - time_ms) / 1000 : 0;

		keel_buffer_append(out, head, MARK_HEAD_SIZE);
		keel_buffer_le64(out, stamp - MIN(age, stamp));
	}
	return out->failed;
}
