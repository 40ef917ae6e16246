/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Damage to a store's index. From its discovery on, every call that needs the index fails temporarily. The store's next
 * open rebuilds the index.
 */
#ifndef PORCUPINED_STORE_INDEX_INDEX_CHECK_H
#define PORCUPINED_STORE_INDEX_INDEX_CHECK_H

#include <stdbool.h>
#include <stdint.h>

struct store;

/* Has damaged() called once, on any thread and with locks held; at once if the index is damaged already. */
void store_index_watch(struct store *store, void (*damaged)(void *arg), void *arg);
bool store_index_is_damaged(const struct store *store);
/* Of its file; 0 if that is unknown. */
uint64_t store_index_size(const struct store *store);

/*
 * Verifies every row, and that each table has exactly the rows that were written to it. After each part it calls
 * pace(), which may be NULL, may sleep, and ends the check with any result but 0. Returns that result, 0, -EBADMSG
 * (the index is damaged) or -errno. A row that is wrong stays so, and so does the sum of a table from which it is then
 * removed: success therefore also confirms every answer that the index has given before. [blocks]
 */
int store_index_check(struct store *store, int (*pace)(void *arg, uint64_t bytes), void *arg);

#endif
