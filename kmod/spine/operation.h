/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The kernel functions that extensions call; callable.h lists them. They act for the extension that runs on this processor, and know objects by its handles
 * only. Declared here for the contract, which knows them by their addresses.
 */
#ifndef OSNC_SPINE_OPERATION_H
#define OSNC_SPINE_OPERATION_H

#include <linux/bpf.h>
#include <linux/types.h>

#include "kmod/spine/transfer.h"

/*
 * Has the packet leave by the device below the peer @peer: the extension returns what this returns. FORWARD; or PASS, if the peer is gone, or, which is
 * a fault, if @peer is no handle of one. With OSNC_SPINE_YIELD() in @peer, also PASS while such a feature applies.
 */
int spine_forward(struct xdp_md *context, __u32 peer);

/*
 * Runs another extension's handler on the packet or message of this one, which pays for it. The verdict that it answers; FORWARD may be passed on. Or
 * -EBADF, which is a fault: @callee is no handle of one; -ENOENT: it is gone or in quarantine; -EBUSY: the budget does not reach, or the calls of this run
 * together cost more than a run may; -ELOOP: more than four calls within each other; -EPROTO: it failed.
 */
int spine_call(struct xdp_md *context, __u32 callee);

/*
 * Asks @handler of an endpoint, from the extension's first own one, with the arguments and the payload of the message that it sees. The answer runs the
 * extension's ON_AM handler of the same number, unless either gets lost. 0, or -EBADF, which is a fault: @endpoint is no handle of one to send to;
 * -EINVAL: the extension sees a packet, or what it left there is no message; -ENOTCONN: it has no endpoint; -EIO: the device below took nothing.
 */
int spine_send(struct xdp_md *context, __u32 endpoint, __u32 handler);

/*
 * Writes the beginning of what the extension sees into the ring of a host program. 0, or -EBADF, which is a fault: @endpoint is no handle of one to deliver
 * to; -ENOENT: there is none; -EACCES: it has another key; -ENOSPC: its ring is full.
 */
int spine_deliver(struct xdp_md *context, __u32 endpoint);

/* Returns 1 if the installer has bound @handle, else 0. Never a fault. */
int spine_is_bound(struct xdp_md *context, __u32 handle);

#endif
