/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Objects that both ends of a link know by a number. Not thread-safe. */
#ifndef PORCUPINED_LINK_TABLE_H
#define PORCUPINED_LINK_TABLE_H

#include <stddef.h>
#include <stdint.h>

/* Holds pointers to the numbers, which are members of the objects. A zeroed one is empty. */
struct link_table {
	void *tree;
	size_t count;
};

/* Returns 0, -EEXIST or -ENOMEM. */
int link_table_add(struct link_table *table, uint64_t *number);
void link_table_remove(struct link_table *table, uint64_t *number);
/* Both return NULL if there is none. */
uint64_t *link_table_find(const struct link_table *table, uint64_t number);
uint64_t *link_table_any(const struct link_table *table);

#endif
