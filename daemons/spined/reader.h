/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Has a stranger's object read and loaded by a confined child, one for each, while the daemon goes on. */
#ifndef SPINED_READER_H
#define SPINED_READER_H

#include "daemons/spined/object.h"

struct event_base;
struct reader;

/*
 * Called once. answer: NULL if there is none that can be believed, error says why then; the programs' descriptors, one for each handler, are the callee's to
 * close. The reader is gone afterwards.
 */
typedef void (*reader_fn)(const struct object_answer *answer, const int *fds, struct keel_buffer *error, void *arg);

/* The order is read before this returns; the descriptors of its old maps stay the caller's. 0 or -errno: then nothing is called. */
int reader_start(struct event_base *base, const struct object_order *order, unsigned seconds, reader_fn done, void *arg,
		 struct reader **out);
/* Ends a child under way without a call. *reader may be NULL. */
void reader_free(struct reader **reader);

#endif
