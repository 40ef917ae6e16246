/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The headers of a collection's messages, in memory. Makes no calls. */
#ifndef PORCUPINED_MAIL_COLLECTION_TABLE_H
#define PORCUPINED_MAIL_COLLECTION_TABLE_H

#include "porcupined/mail/collection/resource.h"
#include "porcupined/mail/value/types.h"

struct collection_row {
	struct resource resource;
	struct store_message message;
	bool is_gone; /* private to the table */
	char text[];
};

/* Identifies the content of a collection, on any node and in any copy of its account. */
struct collection_state {
	uint64_t top;    /* the highest version */
	uint64_t digest; /* the sum of collection_digest() over the current resources */
};

/* A zeroed one is empty. */
struct collection_table {
	struct collection_row **arrived; /* in the order of the listing */
	/*
	 * By name. The first row of a name counts: the highest version with data, or else the last deletion. A deletion
	 * expunges all versions, so one that exists beside it was undeleted or restored.
	 */
	struct collection_row **rows;
	struct collection_row **by_uid, **by_version; /* the same rows; equal ones are in the order of 'rows' */
	size_t n;
	size_t names;
	size_t resources;        /* the names that have data */
	uint64_t first_deletion; /* no deletion has a lower version, other than those of imported resources */
	struct collection_state state;
};

static inline bool collection_state_equals(struct collection_state a, struct collection_state b)
{
	return a.top == b.top && a.digest == b.digest;
}

uint64_t collection_hash(uint64_t seed, const void *bytes, size_t len);
/* 0 for a deletion. */
uint64_t collection_digest(const struct resource *resource);

/* Sets *out, to free(), from the first bytes of a message. Returns 0, -EBADMSG or -ENOMEM. */
int collection_row_new(const struct store_message *message, const uint8_t *bytes, size_t len,
		       struct collection_row **out);

/* Sets *out, or leaves it NULL to omit the message. Returns 0 or -errno. */
typedef int collection_row_loader(const struct store_message *message, struct collection_row **out, void *arg);

/* Follows a listing, and loads only the new messages. Returns 0, or -errno with an empty table. */
int collection_table_update(struct collection_table *table, const struct store_message *messages, size_t n,
			    collection_row_loader *load, void *arg);
/*
 * Follows one change of a client, whose message is the newest and replaces all rows of its name. Takes over the row.
 * Returns 0, or -ENOMEM without a change.
 */
int collection_table_replace(struct collection_table *table, struct collection_row *row);
void collection_table_exit(struct collection_table *table);

/* Returns the index of the name's first row, and sets *count, which is 0 for an unknown name. */
size_t collection_table_locate(const struct collection_table *table, const char *name, size_t *count);
/* Whether the row is the first of its name. */
bool collection_table_counts(const struct collection_table *table, size_t index);
/* Returns the current version of a resource, or NULL. */
const struct collection_row *collection_table_find(const struct collection_table *table, const char *name);
/* Returns the index in by_uid of the first row with that UID, or with a later one. */
size_t collection_table_seek_uid(const struct collection_table *table, const char *uid);
/* Returns the current version of the first resource with that UID, or NULL. */
const struct collection_row *collection_table_find_uid(const struct collection_table *table, const char *uid);
/* Returns the index in by_version of the first row with a higher version. */
size_t collection_table_seek_after(const struct collection_table *table, uint64_t version);
/* As collection_table_counts(), for a row of any order. */
bool collection_row_counts(const struct collection_table *table, const struct collection_row *row);

#endif
