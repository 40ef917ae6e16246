/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends the claims that no node has any more, such as those of a node that has restarted. A claim does not name its
 * node, so the queue's owner asks every node. Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_INQUIRY_H
#define PORCUPINED_QUEUE_INQUIRY_H

#include "porcupined/queue/peers.h"

/* Starts an inquiry if entries wait for the claims of other nodes. */
void inquiry_run(struct outbound *outbound);
/* PEERS_CLAIMS has entry numbers. The answer has a byte for each: whether this node may still record a result. */
void inquiry_answer(struct outbound *outbound, struct keel_cursor *in, struct keel_buffer *answer);

#endif
