// SPDX-License-Identifier: GPL-2.0-only
/*
 * multicast: sends a copy of each request to every bound member, collects their responses, and notifies the sender once
 * through the region "multicast". Argument 0 identifies a message; the reply's argument 1 is the number of members.
 */
#include <stddef.h>

#include "bpf/include/applications.h"
#include "bpf/include/spine.bpf.h"

#define GROUP MULTICAST_MEMBERS
#define STATUS (MULTICAST_MEMBERS + 1)

SPINE_EXTENSION("multicast");
SPINE_OWN(GROUP, "group", 0);
SPINE_REGION(STATUS, "multicast", SPINE_WRITE);

#define MEMBER(n) SPINE_MAYBE_REMOTE(n, "member" #n)
#define TEN_MEMBERS(tens)                                                                    \
	MEMBER(tens##0); MEMBER(tens##1); MEMBER(tens##2); MEMBER(tens##3); MEMBER(tens##4); \
	MEMBER(tens##5); MEMBER(tens##6); MEMBER(tens##7); MEMBER(tens##8); MEMBER(tens##9)
TEN_MEMBERS();
TEN_MEMBERS(1);
TEN_MEMBERS(2);
MEMBER(30);
MEMBER(31);

/* The message in flight. */
struct flight {
	__u32 id;
	__u32 pending; /* responses, and 1 while copies are being sent */
	__u32 failed;
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct flight);
} flights SEC(".maps");

static __always_inline void flight_put(struct xdp_md *context, struct flight *flight)
{
	if (__sync_fetch_and_sub(&flight->pending, 1) != 1)
		return;
	spine_region_store(context, STATUS, offsetof(struct multicast_status, failed), flight->failed);
	spine_region_store(context, STATUS, offsetof(struct multicast_status, completed), flight->id);
	spine_region_notify(context, STATUS);
}

/* Global, so that the verifier checks it once rather than for every combination of members. Returns 1 for a member. */
__attribute__((noinline)) int member_send(struct xdp_md *context, __u32 member)
{
	const __u32 zero = 0;
	struct flight *flight = bpf_map_lookup_elem(&flights, &zero);

	if (!flight || !spine_is_bound(context, member))
		return 0;
	__sync_fetch_and_add(&flight->pending, 1);
	if (spine_send(context, member, 0)) {
		__sync_fetch_and_add(&flight->failed, 1);
		__sync_fetch_and_sub(&flight->pending, 1);
	}
	return 1;
}

SEC("spine/am/0")
int multicast_handle(struct xdp_md *context)
{
	struct spine_message *message = spine_data(context);
	__u32 zero = 0, members = 0;
	struct flight *flight = bpf_map_lookup_elem(&flights, &zero);

	if (!flight || !spine_has(context, message))
		return SPINE_PASS;
	if (message->type != OSNC_SPINE_AM_REQUEST) {
		if (bpf_ntohl(message->argument[0]) != flight->id)
			return SPINE_CONSUME;
		if (message->type != OSNC_SPINE_AM_REPLY)
			__sync_fetch_and_add(&flight->failed, 1);
		flight_put(context, flight);
		return SPINE_CONSUME;
	}
	*flight = (struct flight){ .id = bpf_ntohl(message->argument[0]), .pending = 1 };
#pragma unroll
	for (__u32 member = 0; member < MULTICAST_MEMBERS; member++)
		members += member_send(context, member);
	flight_put(context, flight);
	message = spine_data(context);
	if (!spine_has(context, message))
		return SPINE_PASS;
	message->argument[1] = bpf_htonl(members);
	message->length = 0;
	return SPINE_REPLY;
}

char LICENSE[] SEC("license") = "GPL";
