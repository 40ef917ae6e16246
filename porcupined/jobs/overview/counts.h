/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts of mail by run and hour. A run is one process of a node, from its start to its end, and only that process adds
 * to it. Copies of a run therefore merge by their maximum, and nothing counts twice. A table is a JSON object with the
 * runs by ID; Documentation/abi/store.md has its members. Pure; times are Unix seconds.
 */
#ifndef PORCUPINED_JOBS_OVERVIEW_COUNTS_H
#define PORCUPINED_JOBS_OVERVIEW_COUNTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#define COUNTS_HOUR 3600

/* The order is stored. */
enum count_kind {
	COUNT_RECEIVED,
	COUNT_JUNKED,
	COUNT_SENT,
	COUNT_BOUNCED,
	COUNT_REFUSED,
	COUNT_DISCARDED,
	COUNT_KINDS
};

/* The start of the counted period, which has the present hour and the 23 before it. */
int64_t counts_since(int64_t now);

/* Returns a new run. is_late: the node may have handled mail before it, and has no counts of that. */
json_t *counts_run_new(const char *node, bool is_late, int64_t now);
/* Also records that the run was alive. Returns whether a stored copy is now outdated. */
bool counts_run_add(json_t *run, const uint64_t amounts[COUNT_KINDS], int64_t now);
void counts_run_close(json_t *run);

/* Merges the runs of that node, or all for NULL, and skips malformed ones. Returns as counts_run_add(). */
bool counts_merge(json_t *table, json_t *other, const char *node);
void counts_expire(json_t *table, int64_t now);
void counts_sum(json_t *table, int64_t now, json_int_t totals[COUNT_KINDS]);
/* Returns the time up to which the table has the node's counts, or 0. */
int64_t counts_last_seen(json_t *table, const char *node);
/* Sets gaps[NODE] to a text for each further node whose counts are incomplete. The keys of 'running' are run IDs. */
void counts_gaps_find(json_t *table, const json_t *running, int64_t now, json_t *gaps);

#endif
