// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/retention_marks.h"

#include <string.h>

#include "tools/lib/keel/cursor.h"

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

static bool mark_has_expired(const struct mark *mark, const struct retention_mailbox *mailbox, uint64_t now)
{
	return mark->time <= now && now - mark->time >= mailbox->age_ms;
}

uint32_t retention_marks_expired(const struct keel_buffer *marks, const struct retention_mailbox *mailbox, uint64_t now)
{
	struct keel_cursor cursor;
	struct mark mark;
	uint32_t uid = 0;

	keel_cursor_init(&cursor, marks->data, marks->len);
	while (mark_read(&cursor, mailbox, &mark))
		if (mark_has_expired(&mark, mailbox, now) && mark.uidnext > uid)
			uid = mark.uidnext;
	return uid;
}

int retention_marks_renew(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
			  const struct retention_time *time, struct keel_buffer *out)
{
	uint32_t covered = retention_marks_expired(marks, mailbox, time->now);
	uint64_t next_time = 0;
	struct keel_cursor cursor;
	struct mark mark;

	keel_cursor_init(&cursor, marks->data, marks->len);
	while (mark_read(&cursor, mailbox, &mark)) {
		if (mark.uidnext <= covered)
			continue;
		/* The stamp had the margin of a longer retention time. */
		if (mark.time > time->stamp + time->slack)
			mark.time = time->stamp;
		mark_append(out, mailbox, &mark);
		covered = mark.uidnext;
		next_time = mark.time + mailbox->age_ms / RETENTION_STEPS;
	}
	if (mailbox->uidnext > covered && time->stamp >= next_time)
		mark_append(out, mailbox, &(struct mark){ mailbox->uidnext, time->stamp });
	return out->failed;
}
