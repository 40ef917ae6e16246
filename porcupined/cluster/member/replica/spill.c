// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/replica/spill.h"

#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/disk.h"

/* The node's shards together collect up to half of store.total_memory in memory. */
static int spill_open(void *context)
{
	const struct member *member = ((const struct member_group *)context)->member;
	uint64_t collected = 0;

	member_check_thread(member);
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->shard)
			collected += shard_collected(member->replicas.groups[i]->shard);
	/* The reserve of a full disk is for the journal. */
	if (collected <= member->store_config.total_memory / 2 || member->full)
		return -EAGAIN;
	keel_count(&node_metric.spilled_commands);
	return keel_disk_open_unnamed(member->options.path);
}

static int spill_write(int file, const void *data, size_t len, uint64_t offset)
{
	return keel_disk_pwrite(file, data, len, (off_t)offset);
}

static int spill_read(int file, void *out, size_t len, uint64_t offset)
{
	return keel_disk_pread(file, out, len, (off_t)offset);
}

static void spill_close(int file)
{
	close(file);
}

const struct shard_spill_ops member_spill_ops = { spill_open, spill_write, spill_read, spill_close };
