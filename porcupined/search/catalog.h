/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The accounts that have or should have an index: whose turn it is, and which gives way. Pure. */
#ifndef PORCUPINED_SEARCH_CATALOG_H
#define PORCUPINED_SEARCH_CATALOG_H

#include "porcupined/search/update.h"

#define CATALOG_KEEP_MS 3600000 /* after a search, so that two accounts do not evict each other in turn */

enum catalog_turn { CATALOG_REST, CATALOG_DUE, CATALOG_URGENT, CATALOG_TURNS };

struct catalog_row {
	struct search_account account;
	uint64_t bytes;
	uint64_t searched; /* monotonic ms; 0 is not since the node's start */
	enum catalog_turn turn;
	bool is_repeated; /* another walk follows the current one */
	bool is_limited;  /* its last walk lacked room */
	struct search_walk walk;
};

/* A zeroed one is empty. A change of its rows invalidates the pointers to them. */
struct catalog {
	struct keel_buffer rows; /* in order of IDs */
	uint64_t bytes;
	size_t limited, turns[CATALOG_TURNS]; /* rows */
	size_t next[CATALOG_TURNS];
	unsigned steps;
};

static inline struct catalog_row *catalog_rows(const struct catalog *catalog, size_t *n)
{
	*n = catalog->rows.len / sizeof(struct catalog_row);
	return (struct catalog_row *)(void *)catalog->rows.data;
}

void catalog_free(struct catalog *catalog);
/* Finds the row or adds it. NULL if out of memory. */
struct catalog_row *catalog_get(struct catalog *catalog, const struct search_account *account);
void catalog_remove(struct catalog *catalog, struct catalog_row *row);
void catalog_set_turn(struct catalog *catalog, struct catalog_row *row, enum catalog_turn turn);
void catalog_set_bytes(struct catalog *catalog, struct catalog_row *row, uint64_t bytes);
void catalog_set_limited(struct catalog *catalog, struct catalog_row *row, bool is_limited);
/* The urgent rows in turn, and every fourth time one that is due, so that erased mail leaves; or NULL. */
struct catalog_row *catalog_next(struct catalog *catalog);
/* The row with files whose last search is oldest, or NULL. With a claimant, only one that has to give way to it. */
struct catalog_row *catalog_victim(const struct catalog *catalog, const struct catalog_row *claimant, uint64_t now);

#endif
