/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Evidence that a TCP connection has really been closed. The state machine accepts any FIN or RST, which leaves a live
 * connection minutes to correct it. Early reuse of the port leaves seconds, so it needs one within the host's window.
 */
#ifndef OSNC_NAT64_CORE_WINDOW_H
#define OSNC_NAT64_CORE_WINDOW_H

#include "kmod/nat64/core/session.h"

/* A retransmitted last segment begins before the acknowledgement. */
#define NAT64_WINDOW_BEHIND 4096

struct nat64_window {
	__u16 position; /* of the IPv6 host's latest acknowledgement, in units of 64 KiB */
	__u8 known;     /* position is valid */
	__u8 doubted;   /* the session's end rests on a segment from IPv4 that was outside the window */
};

/* Follows a segment that led from state to step. number is its acknowledgement if from6, else its sequence number. */
static inline void nat64_window_step(struct nat64_window *window, __u8 state, const struct nat64_step *step, int from6,
				     __u8 tcp_flags, __u32 number)
{
	if (from6 && (tcp_flags & NAT64_TCP_ACK)) {
		window->position = (number - NAT64_WINDOW_BEHIND) >> 16;
		window->known = 1;
	}
	if (step->state == NAT64_STATE_ESTABLISHED || (from6 && (tcp_flags & (NAT64_TCP_RST | NAT64_TCP_SYN)))) {
		window->doubted = 0;
		return;
	}
	if (from6 || !(tcp_flags & (NAT64_TCP_FIN | NAT64_TCP_RST)))
		return;
	if (window->known && (__u16)((number >> 16) - window->position) <= 1)
		window->doubted = 0;
	else if (step->state != state || step->lifetime)
		window->doubted = 1;
}

#endif
