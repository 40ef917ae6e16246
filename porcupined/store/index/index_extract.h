/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The index of a range of buckets, from the rows of a wider one. */
#ifndef PORCUPINED_STORE_INDEX_INDEX_EXTRACT_H
#define PORCUPINED_STORE_INDEX_INDEX_EXTRACT_H

#include "porcupined/store/index/index.h"
#include "porcupined/store/replica/split.h"

struct index_extract {
	struct index *from;
	MDB_txn *rows;    /* a read transaction of 'from' */
	uint64_t covered; /* by those rows */
	struct index *to; /* empty */
	struct store_range range;
	const atomic_bool *cancelled; /* may be NULL */
};

/* Gives 'to' the state that a rebuild of the range would. Takes up to 32 bytes of memory a message. 0 or -errno. */
int index_extract(const struct index_extract *job);

#endif
