// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/report.h"

#include <stdlib.h>

#include "tools/lib/keel/cursor.h"

#define ROW_SIZE 55

/* The upper bits of 'members' carry the flags for which their own byte has no room. */
static const struct {
	unsigned flag;
	uint16_t bit;
} carried[] = {
	{ CLUSTER_ROW_PREPARED, 0x8000 },
	{ CLUSTER_ROW_HALF_FULL, 0x4000 },
	{ CLUSTER_ROW_EXHAUSTED, 0x2000 },
	{ CLUSTER_ROW_INDIVISIBLE, 0x1000 },
};
_Static_assert(1 << CLUSTER_REPLICAS_MAX <= 0x1000, "the flags lie above the members");

bool cluster_rate_is_indivisible(uint32_t rate, uint32_t rest)
{
	/* Each change of a row's flags is sent at once, so a quiet shard must not have this one. */
	if (rate < CLUSTER_HOT_RATE_MIN)
		return false;
	return rest < CLUSTER_HOT_RATE_MIN || rest < rate / 4;
}

const struct cluster_row *cluster_report_find(const struct cluster_report *report, uint64_t group)
{
	for (unsigned low = 0, high = report->count; low < high;) {
		const unsigned middle = (low + high) / 2;

		if (report->rows[middle].group == group)
			return &report->rows[middle];
		if (report->rows[middle].group < group)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

static void row_encode(struct keel_buffer *out, const struct cluster_row *row)
{
	uint16_t members = row->members;

	for (size_t i = 0; i < sizeof(carried) / sizeof(*carried); i++)
		if (row->flags & carried[i].flag)
			members |= carried[i].bit;
	keel_buffer_le64(out, row->group);
	keel_buffer_le64(out, row->replica);
	keel_buffer_putc(out, (uint8_t)row->flags);
	keel_buffer_le16(out, row->last);
	keel_buffer_le64(out, row->term);
	keel_buffer_le64(out, row->applied);
	keel_buffer_le64(out, row->bytes);
	keel_buffer_le32(out, row->rate);
	keel_buffer_le32(out, row->write_rate);
	keel_buffer_le16(out, members);
	keel_buffer_le16(out, row->voters);
}

static void row_decode(struct keel_cursor *in, struct cluster_row *row)
{
	row->group = keel_cursor_le64(in);
	row->replica = keel_cursor_le64(in);
	row->flags = keel_cursor_u8(in);
	row->last = keel_cursor_le16(in);
	row->term = keel_cursor_le64(in);
	row->applied = keel_cursor_le64(in);
	row->bytes = keel_cursor_le64(in);
	row->rate = keel_cursor_le32(in);
	row->write_rate = keel_cursor_le32(in);
	row->members = keel_cursor_le16(in);
	row->voters = keel_cursor_le16(in);
	for (size_t i = 0; i < sizeof(carried) / sizeof(*carried); i++) {
		if (row->members & carried[i].bit)
			row->flags |= carried[i].flag;
		row->members &= ~carried[i].bit;
	}
}

int cluster_report_encode(const struct cluster_report *report, bool (*wanted)(const struct cluster_row *row, void *arg),
			  void *arg, struct keel_buffer *out)
{
	keel_buffer_le64(out, report->map_index);
	keel_buffer_putc(out, (uint8_t)report->flags);
	keel_buffer_le64(out, report->free_bytes);
	keel_buffer_le32(out, report->busy);
	keel_buffer_le32(out, report->delay_us);
	for (unsigned i = 0; i < report->count; i++)
		if (!wanted || wanted(&report->rows[i], arg))
			row_encode(out, &report->rows[i]);
	return out->failed;
}

bool cluster_report_decode(struct cluster_report *report, const void *data, size_t len)
{
	struct cluster_report next = { 0 };
	struct keel_cursor in;

	keel_cursor_init(&in, data, len);
	next.map_index = keel_cursor_le64(&in);
	next.flags = keel_cursor_u8(&in);
	next.free_bytes = keel_cursor_le64(&in);
	next.busy = keel_cursor_le32(&in);
	next.delay_us = keel_cursor_le32(&in);
	if (!keel_cursor_ok(&in) || keel_cursor_left(&in) % ROW_SIZE)
		return false;
	next.count = (unsigned)(keel_cursor_left(&in) / ROW_SIZE);
	next.rows = next.count ? malloc(next.count * sizeof(*next.rows)) : NULL;
	for (unsigned i = 0; i < next.count; i++) {
		if (next.rows)
			row_decode(&in, &next.rows[i]);
		if (!next.rows || (i && next.rows[i].group <= next.rows[i - 1].group)) {
			free(next.rows);
			return false;
		}
	}
	cluster_report_free(report);
	*report = next;
	return true;
}

void cluster_report_free(struct cluster_report *report)
{
	free(report->rows);
	*report = (struct cluster_report){ 0 };
}
