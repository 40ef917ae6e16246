/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The address on which the first router of a pair listens. */
#ifndef NAT64CTL_SYNC_ADDRESS_H
#define NAT64CTL_SYNC_ADDRESS_H

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/endpoint.h"

/* Parses IPV4:PORT, [IPV6]:PORT or [LINK-LOCAL%DEVICE]:PORT. Returns 0, or -EINVAL or -ENODEV with error. */
int sync_address_parse(const char *text, struct keel_endpoint *endpoint, struct keel_buffer *error);

#endif
