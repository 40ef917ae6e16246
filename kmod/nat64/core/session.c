// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/core/session.h"

void nat64_lifetimes_default(struct nat64_lifetimes *lifetimes)
{
#define X(name, standard, minimum, source) lifetimes->name = standard;
	NAT64_LIFETIMES(X)
#undef X
}

const char *nat64_lifetimes_bad(const struct nat64_lifetimes *lifetimes)
{
#define X(name, standard, minimum, source)                                          \
	if (lifetimes->name < minimum || lifetimes->name > NAT64_LIFETIME_MAX)      \
		return #name;
	NAT64_LIFETIMES(X)
#undef X
	return (const char *)0;
}

/* Whether these are the flags of a connection's first segment. */
static int tcp_opens(__u8 flags)
{
	return (flags & (NAT64_TCP_SYN | NAT64_TCP_ACK | NAT64_TCP_FIN | NAT64_TCP_RST)) == NAT64_TCP_SYN;
}

/*
 * RFC 6146 3.5.2.2. A RST moves ESTABLISHED to TRANS; in the FIN states, of which 6146 says nothing, it shortens what is left to RFC 7857 2.2's four
 * minutes, and any other packet takes that back. It never prolongs: who shoots RSTs off the path keeps nothing alive (RFC 7857 7.1).
 */
void nat64_session_step_tcp(__u8 state, int from6, __u8 flags, const struct nat64_lifetimes *lifetimes,
			    struct nat64_step *step)
{
	switch (state) {
	case NAT64_STATE_V4_INIT:
		if (from6 && (flags & NAT64_TCP_SYN)) {
			step->state = NAT64_STATE_ESTABLISHED;
			step->lifetime = lifetimes->tcp_established;
		}
		break;
	case NAT64_STATE_V6_INIT:
		if (!(flags & NAT64_TCP_SYN))
			break;
		if (from6) {
			step->lifetime = lifetimes->tcp_opening;
		} else {
			step->state = NAT64_STATE_ESTABLISHED;
			step->lifetime = lifetimes->tcp_established;
		}
		break;
	case NAT64_STATE_ESTABLISHED:
		if (flags & NAT64_TCP_FIN) {
			step->state = from6 ? NAT64_STATE_V6_FIN : NAT64_STATE_V4_FIN;
		} else if (flags & NAT64_TCP_RST) {
			step->state = NAT64_STATE_TRANS;
			step->lifetime = lifetimes->tcp_closing;
		}
		break;
	case NAT64_STATE_V4_FIN:
	case NAT64_STATE_V6_FIN:
		if ((flags & NAT64_TCP_FIN) && from6 == (state == NAT64_STATE_V4_FIN)) {
			step->state = NAT64_STATE_BOTH_FIN;
			step->lifetime = lifetimes->tcp_closing;
		} else if (flags & NAT64_TCP_RST) {
			step->lifetime = lifetimes->tcp_closing;
		} else {
			/* A new connection forgets the FIN. Not INIT: a stray SYN would then end a half-closed one. */
			if (tcp_opens(flags))
				step->state = NAT64_STATE_ESTABLISHED;
			step->lifetime = lifetimes->tcp_established;
		}
		break;
	case NAT64_STATE_BOTH_FIN:
		/* A new connection between the same ports (RFC 5382 REQ-2), which RFC 6146 omits. */
		if (tcp_opens(flags)) {
			step->state = from6 ? NAT64_STATE_V6_INIT : NAT64_STATE_V4_INIT;
			step->lifetime = lifetimes->tcp_opening;
		}
		break;
	case NAT64_STATE_TRANS:
		if (!(flags & NAT64_TCP_RST)) {
			step->state = NAT64_STATE_ESTABLISHED;
			step->lifetime = lifetimes->tcp_established;
		}
		break;
	}
}

static enum nat64_open open4(const struct nat64_opening *opening, int syn)
{
	int hold = syn && opening->hold_syn;

	if (!opening->mapped)
		return hold ? NAT64_OPEN_HOLD : NAT64_OPEN_REFUSE;
	if (opening->filtering == NAT64_FILTER_ADDRESS_DEPENDENT && !opening->known)
		return hold ? NAT64_OPEN_HOLD : NAT64_OPEN_FILTER;
	return opening->l4 != NAT64_L4_TCP || syn ? NAT64_OPEN_CREATE : NAT64_OPEN_PASS;
}

static enum nat64_open open6(const struct nat64_opening *opening, int syn)
{
	if (opening->l4 != NAT64_L4_TCP || syn)
		return NAT64_OPEN_CREATE;
	return opening->mapped ? NAT64_OPEN_PASS : NAT64_OPEN_REFUSE;
}

enum nat64_open nat64_session_open(const struct nat64_opening *opening, const struct nat64_lifetimes *lifetimes,
				   struct nat64_step *step)
{
	int syn = opening->l4 == NAT64_L4_TCP && (opening->tcp_flags & NAT64_TCP_SYN);
	enum nat64_open open = opening->from6 ? open6(opening, syn) : open4(opening, syn);

	if (open != NAT64_OPEN_CREATE)
		return open;
	if (opening->l4 == NAT64_L4_TCP) {
		step->state = opening->from6 ? NAT64_STATE_V6_INIT : NAT64_STATE_V4_INIT;
		step->lifetime = lifetimes->tcp_opening;
	} else {
		step->state = NAT64_STATE_ESTABLISHED;
		step->lifetime = nat64_datagram_lifetime((enum nat64_l4)opening->l4, lifetimes);
	}
	return open;
}

void nat64_session_expire(__u8 state, enum nat64_l4 l4, const struct nat64_lifetimes *lifetimes,
			  struct nat64_step *step)
{
	step->state = NAT64_STATE_CLOSED;
	step->lifetime = 0;
	if (l4 == NAT64_L4_TCP && state == NAT64_STATE_ESTABLISHED) {
		step->state = NAT64_STATE_TRANS;
		step->lifetime = lifetimes->tcp_closing;
	}
}

static enum nat64_reuse reuse_after(__u32 lifetime, __u32 left)
{
	if (left > lifetime)
		return NAT64_REUSE_NO;
	return lifetime - left >= NAT64_REUSE_DELAY ? NAT64_REUSE_NOW : NAT64_REUSE_SOON;
}

enum nat64_reuse nat64_session_reuse(__u8 state, __u32 left, const struct nat64_lifetimes *lifetimes)
{
	switch (state) {
	case NAT64_STATE_V4_INIT:
	case NAT64_STATE_V6_INIT:
		/* Refused or unanswered, as by a port scan. A host's retransmitted SYN would get a new mapping. */
		return reuse_after(lifetimes->tcp_opening, left);
	case NAT64_STATE_V4_FIN:
	case NAT64_STATE_V6_FIN:
		/* Only its short lifetime tells a reset connection from a half-closed one. */
		if (lifetimes->tcp_closing > lifetimes->tcp_established / 2)
			return NAT64_REUSE_NO;
		return reuse_after(lifetimes->tcp_closing, left);
	case NAT64_STATE_BOTH_FIN:
	case NAT64_STATE_TRANS:
		return reuse_after(lifetimes->tcp_closing, left);
	default:
		return NAT64_REUSE_NO;
	}
}
