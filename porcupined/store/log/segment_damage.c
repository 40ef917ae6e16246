// SPDX-License-Identifier: GPL-2.0-or-later
/* The known damage of segments. An empty file ID.damaged beside a segment carries that knowledge over a restart. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

void segment_damage_set(struct segment *segment, struct segment_damage damage)
{
	const struct segment_damage *before = &segment->damage;

	keel_gauge_add(&store_metric.unrepaired,
		       (int64_t)segment_damage_count(&damage) - (int64_t)segment_damage_count(before));
	keel_gauge_add(&store_metric.lost, (int64_t)damage.lost - (int64_t)before->lost);
	segment->damage = damage;
	segment->damaged = segment_damage_count(&damage) > 0;
}

void segment_suspect(struct segment_table *table, uint64_t id)
{
	struct segment *segment;

	pthread_mutex_lock(&table->lock);
	segment = segment_find(table, id);
	if (segment && !segment->damaged)
		segment_damage_set(segment, (struct segment_damage){ .waiting = 1 });
	if (segment)
		segment->damage.noticed = true;
	table->damaged = true;
	pthread_mutex_unlock(&table->lock);
}

void segment_mark(int dir, uint64_t id, bool damaged)
{
	char name[32];

	/* If this fails or is lost in a power cut, the next read or scrub finds the damage again. */
	snprintf(name, sizeof(name), "%016" PRIx64 SEGMENT_MARK, id);
	if (damaged)
		keel_close_at(&(int){ openat(dir, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) });
	else
		unlinkat(dir, name, 0);
}

int segment_open_direct(int dir, uint64_t id)
{
	char name[32];

	segment_name(name, id, false);
	return openat(dir, name, O_RDONLY | O_DIRECT | O_CLOEXEC);
}

void segment_read_readable(int fd, uint8_t *out, size_t n, uint64_t offset)
{
	if (!keel_disk_pread(fd, out, n, (off_t)offset))
		return;
	memset(out, 0, n);
	for (size_t at = 0, len; at < n; at += len) {
		len = SEGMENT_BLOCK - (offset + at) % SEGMENT_BLOCK;
		if (len > n - at)
			len = n - at;
		keel_disk_pread(fd, out + at, len, (off_t)(offset + at));
	}
}
