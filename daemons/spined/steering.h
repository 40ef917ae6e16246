/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The surroundings of a dedicated CPU: the lower device's interrupts go to it, and RPS returns passed packets to the
 * host's CPUs. Both only save time, so failures are ignored. spine.ko alone decides where extensions run.
 */
#ifndef SPINED_STEERING_H
#define SPINED_STEERING_H

#include "daemons/spined/link.h"

/* Does nothing for a device without a dedicated CPU. An RPS mask that the operator has set stays. */
void steering_apply(const struct link *link);

/* Resets to their defaults those settings that still have the values of steering_apply(). */
void steering_revert(const struct link *link);

#endif
