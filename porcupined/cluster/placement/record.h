/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The records of the cluster map: values by key. A node keeps records that it does not understand, so a new kind of
 * record needs no new encoding. Documentation/abi/cluster.md lists the keys.
 */
#ifndef PORCUPINED_CLUSTER_PLACEMENT_RECORD_H
#define PORCUPINED_CLUSTER_PLACEMENT_RECORD_H

#include <stdbool.h>
#include <stddef.h>

#define CLUSTER_KEY_SIZE 128
#define CLUSTER_VALUE_MAX 8192
#define CLUSTER_RECORDS_BYTES_MAX (128 * 1024) /* of all values, and CLUSTER_KEY_SIZE for each */

struct cluster_record {
	char key[CLUSTER_KEY_SIZE]; /* printable ASCII without spaces */
	size_t len;
	char *value; /* any bytes, followed by a NUL */
};

/* Zeroed when empty. */
struct cluster_records {
	unsigned count;
	struct cluster_record *of; /* by rising key */
};

/* Returns 0, or -ENOMEM with an empty copy. */
int cluster_records_copy(struct cluster_records *copy, const struct cluster_records *records);
void cluster_records_free(struct cluster_records *records);
/* Returns NULL if there is none. The record is valid until the next change. */
const struct cluster_record *cluster_records_find(const struct cluster_records *records, const char *key);
/* Adds or replaces. Returns 0; or, without a change, -EINVAL for a bad key, -ENOSPC at a limit, or -ENOMEM. */
int cluster_records_put(struct cluster_records *records, const char *key, const void *value, size_t len);
void cluster_records_delete(struct cluster_records *records, const char *key);

#endif
