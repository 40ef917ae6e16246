/* SPDX-License-Identifier: GPL-2.0-only */
/* What endpoints send. */
#ifndef OSNC_SPINE_OUTBOX_H
#define OSNC_SPINE_OUTBOX_H

#include "kmod/spine/endpoint.h"

/* What the program has queued. The number of slots, or -ENODEV: the device has gone. May sleep. */
int spine_outbox_flush(struct spine_endpoint *endpoint);

/*
 * A request of an extension, with the arguments and the payload of the message at @octets, of OSNC_SPINE_AM_HEADER + OSNC_SPINE_AM_MEDIUM. It may get lost.
 * 0; -EINVAL: that is none; -ENODEV: the device has gone; -ENOSPC: it talks to as many others as it can; -EIO: the device below did not take it. Bottom
 * halves are off, and rcu_read_lock() is held.
 */
int spine_outbox_request(struct spine_endpoint *endpoint, const struct spine_target *target, const u8 *octets,
			 u16 handler);

/* Sends a response that spine_inbox_receive() has produced. With bottom halves off and rcu_read_lock() held. */
void spine_outbox_post(struct spine_device *device, struct spine_letter *letter);

#endif
