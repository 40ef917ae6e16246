/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINECTL_MOVES_H
#define PORCUPINECTL_MOVES_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define MOVES_POLL_US 500000

/* A wait for a node's replicas to arrive or to leave. The other fields start as zeros. */
struct moves {
	const char *name; /* NULL: the node that answers */
	bool draining;
	uint64_t done, total;       /* bytes */
	unsigned settled, troubled; /* answers in a row */
	char summary[256];          /* of the last one */
};

enum moves_state { MOVES_RUNNING, MOVES_DONE, MOVES_FAILED };

/* Takes an answer to cluster.status, every MOVES_POLL_US, and shows the progress. A failure adds its cause to error. */
enum moves_state moves_follow(struct moves *moves, json_t *status, struct keel_buffer *error);
/* Shows only the progress of the node that answers; 'logged' as for progress_show(). */
void moves_show_joining(json_t *status, bool logged);
/* After a join or a drain without --wait: tells a terminal how to follow the moves that go on. */
void moves_hint(json_t *request, json_t *answer);

#endif
