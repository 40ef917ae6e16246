/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Segment files: log/<16 hex digits>.seg. A header page, records, and once sealed a footer. A segment is found by id in the
 * store's table and pinned while it is read; one that compaction replaced lives until its last pin is gone.
 */
#ifndef PORCUPINED_STORE_LOG_SEGMENT_H
#define PORCUPINED_STORE_LOG_SEGMENT_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "porcupined/store/log/footer.h"

#define SEGMENT_HEADER 4096u
#define SEGMENT_MAGIC "OSNCSEG1"
#define SEGMENT_BLOCK 4096u /* the unit in which a disk fails */
#define SEGMENT_MARK ".damaged"

/* What the last repair has left, in records. Damage that no repair has examined yet counts as one that waits. */
struct segment_damage {
	uint32_t waiting; /* bodies for which a replica has not answered */
	uint32_t lost;    /* without an intact copy */
	uint32_t gaps;    /* runs of records that only a new copy of the store can replace */
	uint32_t pause_ms;
	uint64_t attempt_ms; /* monotonic */
	bool noticed;        /* by a read since that attempt */
};

struct segment {
	uint64_t id;
	uint64_t salt;
	uint64_t void_first,
		void_last; /* LSNs that a failed fdatasync left in an earlier segment: they never were; 0, 0 = none */
	uint64_t size;     /* of the file */
	uint64_t dead;     /* of that size, at the last split or open of a store with a range; under the table's lock */
	uint64_t durable_end;         /* offset up to which records are durable, 0 = none are; under the table's lock */
	uint64_t listed_end;          /* the same by the manifest, at the start */
	struct segment_damage damage; /* under the table's lock */
	_Atomic uint64_t verified;    /* the last large body that a reader has verified, and when */
	_Atomic bool sealed;
	_Atomic bool abandoned;        /* full or failed, and without a footer until the next start */
	_Atomic bool damaged;          /* it has damage, and is not compacted */
	bool temporary;                /* not published yet: a start removes it */
	bool retired;                  /* replaced: unlink at the last unpin */
	struct footer_trailer trailer; /* if sealed */
	int fd;                        /* -1 = closed for now */
	int random_fd;                 /* see segment_random_fd(); under the table's lock */
	bool has_random_fd;
	unsigned pins;
};

struct segment_table {
	char *path; /* the log directory, owned */
	int dir;    /* its fd */
	struct store_id uuid;
	pthread_mutex_t lock;
	struct segment **rows; /* by id */
	size_t n, cap;
	uint64_t next_id;
	uint64_t octets_read; /* by segment_read and segment_load: what opening a store cost */
	bool replicated;      /* other stores have its records, so unreadable bytes are damage and no reason to fail */
	_Atomic bool damaged; /* a segment may be */
};

static inline uint64_t segment_block_floor(uint64_t offset)
{
	return offset - offset % SEGMENT_BLOCK;
}

static inline uint64_t segment_damage_count(const struct segment_damage *damage)
{
	return (uint64_t)damage->waiting + damage->lost + damage->gaps;
}

/* Whether its records are in the order of their LSNs, and none is left out. Only compaction writes other segments. */
static inline bool segment_is_consecutive(const struct segment *s)
{
	const struct footer_trailer *t = &s->trailer;

	return !s->sealed || (!t->part[FOOTER_REPLACED].length && t->records == t->max_lsn - t->min_lsn + 1);
}

/* A filler stands in for the damaged body of a deleted message. */
static inline bool segment_record_is_filler(const struct record *record)
{
	static const struct store_id none;

	return record->type == RECORD_BODY && !memcmp(&record->object, &none, sizeof(none));
}

void segment_name(char out[32], uint64_t id, bool tmp);
/* Opens the directory (made if absent) and reads every segment's header and trailer. Files that are no segment are left alone; a
 * header that does not fit the uuid, or is damaged, fails with error. Unfinished compaction output (.tmp) and segments that a
 * sealed one replaces are removed. 0 or -errno. */
int segment_table_open(struct segment_table *t, const char *path, const struct store_id *uuid, bool replicated,
		       struct keel_buffer *error);
void segment_table_close(struct segment_table *t);

/* Makes a segment file with room for size octets, header and directory entry durable. tmp: under a name that only
 * segment_publish() makes real. The row enters the table pinned once, with its fd open. 0 or -errno. */
int segment_create(struct segment_table *t, uint64_t size, uint64_t void_first, uint64_t void_last, bool tmp,
		   struct segment **out);
/* Replaces a pinned segment's file by a new one with the n bytes, so that changes do not reach its other hard links. */
int segment_unshare(struct segment_table *t, struct segment *s, const uint8_t *data, size_t n);
/* Makes a hard link to a sealed segment in the directory dir. */
int segment_link(const struct segment_table *t, uint64_t id, int dir);
/* Whether the segment's file has other links, so that removing it frees nothing. 'size' may be NULL. */
bool segment_is_shared(const struct segment_table *t, uint64_t id, uint64_t *size);
/* Renames a .tmp to its name, durably. */
int segment_publish(struct segment_table *t, struct segment *s);
/* A pinned row with its fd open; NULL and errno if there is none. */
struct segment *segment_pin(struct segment_table *t, uint64_t id);
/* A descriptor of a pinned segment for which the kernel does not read ahead; the ordinary one if it cannot be opened. */
int segment_random_fd(struct segment_table *t, struct segment *s);
/* The row of that id, or NULL. The caller holds the table's lock. */
struct segment *segment_find(const struct segment_table *t, uint64_t id);
/* A copy of a pinned row, which sealing and appends do not change. */
struct segment segment_copy_of(struct segment_table *t, const struct segment *s);
void segment_unpin(struct segment_table *t, struct segment *s);
/* Takes a row out of the table and removes the file's name; whoever has it pinned goes on reading. The caller syncs the directory if
 * it matters when. 0, also if there is no such row; -errno: the name is still there. */
int segment_retire(struct segment_table *t, uint64_t id);
/* Reads exactly n octets. 0, -EBADMSG at end of file, -errno. */
int segment_read(struct segment_table *t, const struct segment *s, uint64_t offset, void *out, size_t n);
/* Writes exactly n octets at offset at; not durable by itself. 0 or -errno. */
int segment_write(const struct segment *s, const uint8_t *data, size_t n, uint64_t at);
/* Writes footer octets at trailer.data_end, cuts the file there, makes it durable, and sets sealed. */
int segment_seal(struct segment_table *t, struct segment *s, struct footer_draft *draft);
/* Loads section part of a sealed segment, checked, into out (appended). */
int segment_load(struct segment_table *t, const struct segment *s, enum footer_section part, struct keel_buffer *out);
/* Checks that the file fd begins with the header page of that segment and store. 0, -EBADMSG or -errno. */
int segment_file_check(int fd, uint64_t id, const struct store_id *uuid);
/* The same, and that it has this salt. */
bool segment_file_matches(int fd, uint64_t id, uint64_t salt, const struct store_id *uuid);
/* Starts to write the n bytes before 'end' to the disk, and waits for earlier ones, so that no sync has much to do. */
int segment_write_back(int fd, uint64_t end, size_t n);
/* Like segment_write(), but writes back as it goes: one sync of many megabytes would delay all others on the disk. */
int segment_write_paced(const struct segment *s, const uint8_t *data, size_t n, uint64_t at);
/* True if the segment holds durable records but its file is no longer in the directory. */
bool segment_is_unlinked(struct segment_table *t, uint64_t id);
/* Ids of all rows, ascending; an array to free(). */
int segment_ids(struct segment_table *t, uint64_t **ids, size_t *n);

/* segment_header.c */

void segment_header_encode(uint8_t page[SEGMENT_HEADER], const struct segment *segment, const struct store_id *uuid);
/* Sets the salt and the void range. -EBADMSG: the page is damaged, or is not that of this id and store. */
int segment_header_decode(const uint8_t page[SEGMENT_HEADER], struct segment *segment, const struct store_id *uuid);
bool segment_header_matches(const uint8_t page[SEGMENT_HEADER], const struct segment *segment,
			    const struct store_id *uuid);
/* Derives the salt from the records, and writes a new page without a void range. 0, -EBADMSG or -errno. */
int segment_header_rebuild(struct segment *segment, const struct store_id *uuid);

/* segment_damage.c */

/* Notes damage for the next store_repair(). Makes no system call. */
void segment_suspect(struct segment_table *table, uint64_t id);
/* Keeps the metrics in step. The caller holds the table's lock, or the last reference. */
void segment_damage_set(struct segment *segment, struct segment_damage damage);
/* Creates or removes the segment's SEGMENT_MARK in the directory dir. */
void segment_mark(int dir, uint64_t id, bool damaged);
/* Returns a descriptor that reads past the page cache, or -1. */
int segment_open_direct(int dir, uint64_t id);
/* Reads n bytes; unreadable and absent ones are zeros. */
void segment_read_readable(int fd, uint8_t *out, size_t n, uint64_t offset);

#endif
