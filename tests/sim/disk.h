/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A journal's disk in memory, with a page cache, failing operations and power cuts. */
#ifndef TESTS_SIM_DISK_H
#define TESTS_SIM_DISK_H

#include "porcupined/cluster/journal/disk.h"
#include "tools/lib/keel/buffer.h"

struct sim_file {
	struct sim_file *next;
	uint32_t segment;
	struct keel_buffer cache;  /* as read() sees it */
	struct keel_buffer medium; /* as a power cut leaves it at worst */
	size_t dirty_start;
	size_t dirty_end;
	bool linked;
	bool linked_durably;
};

struct sim_disk {
	struct journal_disk disk;
	struct sim_file *files;
	uint64_t random;
	/* Counts the operations that change something; the one that takes it to 0 fails part-way. 0: none fails. */
	unsigned fail_countdown;
	bool failed;
	unsigned syncs;
	unsigned removals;
};

void sim_disk_init(struct sim_disk *disk, uint64_t seed);
/* Erases the disk; it remains usable. */
void sim_disk_erase(struct sim_disk *disk);
/* Keeps a random part of everything that was not synced. Returns whether data was lost. */
bool sim_disk_cut_power(struct sim_disk *disk);
/* The file of a segment, or NULL. */
struct sim_file *sim_disk_file(const struct sim_disk *disk, uint32_t segment);

#endif
