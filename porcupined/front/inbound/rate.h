/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A message's place within limits.messages_per_minute, which the core counts. It is reserved together with the look-up
 * of the first recipient, so that the loop need not wait for the core at DATA. For the thread of a loop.
 */
#ifndef PORCUPINED_FRONT_INBOUND_RATE_H
#define PORCUPINED_FRONT_INBOUND_RATE_H

#include <stdbool.h>
#include <stdint.h>

struct rate_reservation;

/* key is the client's. Returns NULL if out of memory, which the other functions accept. */
struct rate_reservation *rate_reserve(uint64_t key);
/* Returns whether the message may begin. Unless the reservation has been granted, the core decides anew. */
bool rate_take(struct rate_reservation *reservation, uint64_t key);
/* The client gets an unused reservation back. */
void rate_release(struct rate_reservation **reservation);

#endif
