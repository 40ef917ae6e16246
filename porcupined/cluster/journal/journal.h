/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The journal: one log per node that holds the entries, terms and votes of all its Raft groups, so that one sync
 * serves them all. Documentation/abi/cluster.md describes the format.
 *
 * Changes are visible at once and collect in memory until a commit makes them durable. One thread calls every
 * function; only journal_commit_write() may run on another. After a failed change or commit the content on disk is
 * unknown: the journal keeps returning that error, and the caller must close and reopen it.
 */
#ifndef PORCUPINED_CLUSTER_JOURNAL_JOURNAL_H
#define PORCUPINED_CLUSTER_JOURNAL_JOURNAL_H

#include "porcupined/cluster/journal/disk.h"
#include "tools/lib/keel/buffer.h"

#define JOURNAL_VERSION 1
#define JOURNAL_ENTRY_MAX (16u << 20)
#define JOURNAL_METADATA_MAX 512
#define JOURNAL_INDEX_MAX (UINT64_C(1) << 62)
#define JOURNAL_SEGMENT_DEFAULT (16u << 20)
#define JOURNAL_SEGMENT_MAX (256u << 20)
#define JOURNAL_ERROR_SIZE 200

struct journal;
struct journal_group;

struct journal_options {
	struct journal_disk *disk;
	/* A random number that identifies a new journal. With 0, a disk without segments is an error. */
	uint64_t create_id;
	/* A segment ends with the batch that reaches this size. 0 selects JOURNAL_SEGMENT_DEFAULT. */
	uint32_t segment_bytes;
};

/* The persistent state of a group, apart from its entries. */
struct journal_state {
	uint64_t replica; /* id of the local replica */
	uint64_t term;
	uint64_t vote;
	uint64_t snapshot_index;
	uint64_t snapshot_term;
	uint64_t first; /* the journal holds the entries first..last; none if first == last + 1 */
	uint64_t last;
	uint16_t metadata_len;
	uint8_t metadata[JOURNAL_METADATA_MAX]; /* of the snapshot; opaque to the journal */
};

struct journal_entry {
	uint64_t term;
	const void *data;
	uint32_t len;
	uint8_t type; /* opaque to the journal */
};

/* ---- Lifecycle ---- */

/*
 * Reads every segment, removes a torn tail and makes the rest durable. Blocks.
 *
 * Returns 0, or with a description in 'error': -ENOENT (no journal), -EBADMSG (a damaged, unreadable, missing or foreign segment;
 * the disk is left unchanged), -EPROTONOSUPPORT (another format version), -EINVAL, -ENOMEM or an error of the disk.
 */
int journal_open(struct journal **journal, const struct journal_options *options, char error[JOURNAL_ERROR_SIZE]);
/* Frees the journal and its groups; uncommitted changes are lost. Accepts NULL. */
void journal_close(struct journal *journal);

/* ---- Groups ---- */

/* The group with this id, or NULL. */
struct journal_group *journal_group_find(const struct journal *journal, uint64_t id);
/* The group after 'group', the first for NULL, and NULL after the last. */
struct journal_group *journal_group_next(const struct journal *journal, const struct journal_group *group);
uint64_t journal_group_id(const struct journal_group *group);
const struct journal_state *journal_group_state(const struct journal_group *group);

/* Adds a group without entries. Returns 0, -EEXIST, -EINVAL or the journal's error. */
int journal_group_add(struct journal *journal, uint64_t id, const struct journal_state *state);
/*
 * Replaces the state. Entries outside first..last are dropped. 'first' never falls, and 'last' rises only if no entry
 * remains. Returns 0, -EINVAL or the journal's error.
 */
int journal_group_update(struct journal_group *group, const struct journal_state *state);
/* Removes the group with its entries and frees it. Returns 0 or the journal's error. */
int journal_group_remove(struct journal_group *group);

/* ---- Entries ---- */

/*
 * Stores an entry at an index from snapshot_index + 1 to last + 1, and drops the entries at and after that index.
 * Returns 0, -EINVAL, -EMSGSIZE or the journal's error.
 */
int journal_entry_append(struct journal_group *group, uint64_t index, const struct journal_entry *entry);
/* Fills in all but 'data', without I/O. Returns false if the journal does not hold the entry. */
bool journal_entry_peek(const struct journal_group *group, uint64_t index, struct journal_entry *entry);
/* Returns the term of an entry that the journal holds, or of the snapshot's last entry; otherwise 0. */
uint64_t journal_entry_term(const struct journal_group *group, uint64_t index);
/* Appends the entry's data to 'out'. Returns 0, -ENOENT, -EBADMSG (wrong checksum), -ENOMEM or an error of the disk. */
int journal_entry_read(const struct journal_group *group, uint64_t index, struct keel_buffer *out);

/* ---- Group commit ---- */

/* All changes made so far are durable once journal_durable() reaches the returned ticket. */
uint64_t journal_ticket(const struct journal *journal);
/* The same for the changes of one group. */
uint64_t journal_group_ticket(const struct journal_group *group);
uint64_t journal_durable(const struct journal *journal);
/* Bytes that wait for the next commit. */
size_t journal_backlog(const struct journal *journal);

/* Takes all waiting changes as one batch. Returns false if there are none, a commit is in flight, or after an error. */
bool journal_commit_begin(struct journal *journal);
/* Writes and syncs that batch, then removes segments that are no longer needed. Blocks. Returns 0 or -errno. */
int journal_commit_write(struct journal *journal);
/* Ends the commit with the result of journal_commit_write(). */
void journal_commit_end(struct journal *journal, int result);
/* The three steps above on the calling thread. Returns 0, -EBUSY (a commit is in flight) or the journal's error. */
int journal_commit(struct journal *journal);
/*
 * Makes the next commit write a batch even if nothing changes. Damage to the last batch looks like a torn write; after
 * this commit it is reported. For an idle node and for shutdown. Returns 0 or the journal's error.
 */
int journal_confirm(struct journal *journal);

/* ---- Checking ---- */

struct journal_check {
	struct journal_disk *disk; /* the checking thread's own, for the same segments */
	uint64_t id;
	uint32_t first, last; /* segments */
	uint32_t end;         /* of the durable batches in the last one */
	uint32_t missing;     /* result: a segment that has no file, or 0 */
};

/* Describes what is durable now, but for the disk. */
struct journal_check journal_check_prepare(const struct journal *journal);
/* Any thread: reads that, back to the first missing segment. Returns 0, -EBADMSG with 'error', or -errno. */
int journal_check_run(struct journal_check *check, char error[JOURNAL_ERROR_SIZE]);
/* Returns -EBADMSG with 'error' if the journal still needs the missing segment, which it may have removed meanwhile. */
int journal_check_finish(const struct journal *journal, const struct journal_check *check,
			 char error[JOURNAL_ERROR_SIZE]);

/* ---- Trimming ---- */

uint32_t journal_segment_count(const struct journal *journal);
/* A group whose entries keep the oldest segment from being removed, or NULL. The active segment does not count. */
struct journal_group *journal_group_oldest(const struct journal *journal);

#endif
