/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A cluster without Raft: each shard is one real store, which both nodes take for their replica. Each node has a real
 * router and hand-over backend. The functions belong to the test's main thread.
 */
#ifndef TESTS_UNIT_CLUSTER_HANDOVER_SITE_H
#define TESTS_UNIT_CLUSTER_HANDOVER_SITE_H

#include <stdatomic.h>

#include "porcupined/cluster/handover/handover.h"

#define SITE_NODES 2
#define SITE_SHARDS_MAX 8

struct site {
	struct mail *mail[SITE_NODES];
	size_t shards;
	struct store *stores[SITE_SHARDS_MAX];

	/* The test may change these at any time. A bit stands for the shard with that index. */
	atomic_uint leads[SITE_NODES];
	atomic_uint down;   /* refuse commands of version 3 */
	atomic_uint full;   /* have no room, so the next shard holds their bodies */
	atomic_uint busy;   /* the same, but they have room */
	atomic_uint faults; /* percentage of the commands of version 3 that are lost, late or unanswered */

	atomic_int refusal; /* if set, the error for each command of version 3 that has the text "message 0\r\n" */

	atomic_uint version; /* the greatest of any command */
};

extern struct site site;

/* Starts with one shard, which node 0 leads. */
void site_start(unsigned seed);
void site_stop(void);
/* The index of the shard that has the bucket. */
size_t site_shard(uint16_t bucket);
/* Adds a shard that begins at that bucket. Routes show it only after site_publish(). */
void site_split(uint16_t at);
void site_publish(void);
/* Applies the commands that are late. */
void site_flush(void);
/* Ends a node's calls and loses its memory. run() is called until the callers' own callbacks have run. */
void site_restart(size_t node, void (*run)(size_t node));

#endif
