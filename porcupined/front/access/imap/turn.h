/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An account's turns on an event loop. Once its sessions have together used the loop for a millisecond, the others of
 * them wait until the loop has polled its sockets again. For the loop's thread.
 */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_TURN_H
#define PORCUPINED_FRONT_ACCESS_IMAP_TURN_H

#include <sys/queue.h>

#include "porcupined/front/net/connection.h"
#include "porcupined/mail/mail.h"

/* A session's place. Zeroed, as before the login, it never waits. */
struct turn {
	struct turn_queue *queue;
	struct connection *connection;
	STAILQ_ENTRY(turn) link;
	uint64_t began; /* monotonic nanoseconds; 0 if the step is not timed */
};

/* Returns 0 or -ENOMEM. */
int turn_init(struct turn *turn, struct connection *c, const struct store_id *account);
void turn_exit(struct turn *turn);
/* Before a step. If false, the step returns CONNECTION_WAIT, and the connection is resumed in its turn. */
bool turn_begin(struct turn *turn);
/* After a step that began. output: the bytes that the loop will now send. */
void turn_end(struct turn *turn, size_t output);

#endif
