/* SPDX-License-Identifier: GPL-2.0-only OR BSD-2-Clause */
/*
 * What an extension of SPINE is written with: handlers are functions in the sections
 *
 *	SEC("spine/packet")   for each packet that comes in; SEC("xdp") means the same
 *	SEC("spine/am/0")     for an Active Message to handler 0 (to 15) of one of its endpoints
 *	SEC("spine/tick")     again and again, see SPINE_TICK
 *	SEC("spine/init")     once, before any other
 *	SEC("spine/exit")     once, after all others
 *	SEC("spine/fault")    after a fault of another handler
 *
 * which take a struct xdp_md * and return one of SPINE_PASS, SPINE_CONSUME, SPINE_REPLY, or what spine_forward() returned. All but the first see a
 * message: its header begins at spine_data(), see struct spine_message. Documentation/guide/spine.md
 * begins with a first one.
 */
#ifndef SPINE_BPF_H
#define SPINE_BPF_H

#ifndef __VMLINUX_H__
#include <linux/bpf.h>
#endif
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include <linux/osnc_spine.h>

#include "spine_manifest.h"

#define SPINE_PASS OSNC_SPINE_PASS /* the packet goes on to the next extension, a message goes back to its sender */
#define SPINE_CONSUME OSNC_SPINE_CONSUME /* it ends here; who sent a message is told that it was taken */
#define SPINE_REPLY OSNC_SPINE_REPLY     /* it leaves where it came in; a message as a reply */

/* ---- the manifest ---------------------------------------------------------------------------------------------- */

#define SPINE_JOIN_(a, b) a##b
#define SPINE_JOIN(a, b) SPINE_JOIN_(a, b)
#define SPINE_NOTE(kind_, number_, value_, name_)                                                                           \
	static const struct spine_note SPINE_JOIN(spine_note_, __COUNTER__) SEC(SPINE_MANIFEST_SECTION) = {                 \
		.kind = SPINE_NOTE_##kind_, .number = (number_), .value = (value_), .name = name_                           \
	}

#define SPINE_EXTENSION(name) SPINE_NOTE(EXTENSION, 0, 0, name)
/* The lowest sees a packet first. */
#define SPINE_PRIORITY(priority) SPINE_NOTE(PRIORITY, 0, priority, "")
/* Weighted instructions a millisecond, and how many may be saved up; each processor's own. */
#define SPINE_BUDGET(rate, burst)             \
	SPINE_NOTE(RATE, 0, rate, "");        \
	SPINE_NOTE(BURST, 0, burst, "")
#define SPINE_TICK(milliseconds) SPINE_NOTE(TICK, 0, milliseconds, "")
/*
 * The packet handler runs, and is charged, only for this traffic: SPINE_MATCH("udp port 5004"). The text has up to 31
 * characters, in the syntax of `spinectl install --match`, which overrides it. Several of these add up.
 */
#define SPINE_MATCH(classes) SPINE_NOTE(MATCH, 0, 0, classes)
/* Extensions of other owners may call the handler "spine/am/NUMBER", too. */
#define SPINE_EXPORT(number) SPINE_NOTE(EXPORT, number, 0, "")
/* Extensions of this owner, a user id, may be installed with the map, to read and write it. Up to 16 of these. */
#define SPINE_SHARE(map, owner) SPINE_NOTE(SHARE, 0, owner, #map)

/* What the extension reaches outside of itself: handles 0 to 255, bound by their names when it is installed. */
#define SPINE_PEER(handle, name) SPINE_NOTE(PEER, handle, 0, name) /* another device, for spine_forward() */
#define SPINE_MAYBE_PEER(handle, name) \
	SPINE_NOTE(PEER, handle, 1, name) /* the same, or nothing: then the handle is not to be used */
#define SPINE_ENDPOINT(handle, name) \
	SPINE_NOTE(ENDPOINT, handle, 0, name) /* a program's on the same device, for spine_deliver() and spine_send() */
#define SPINE_REMOTE(handle, name) SPINE_NOTE(REMOTE, handle, 0, name) /* of another machine, for spine_send() */
#define SPINE_CALLEE(handle, name) \
	SPINE_NOTE(CALLEE, handle, 0, name) /* another extension's handler, for spine_call() */
/* An endpoint of its own: messages to this number run the handlers "spine/am/...". */
#define SPINE_OWN(handle, name, endpoint) SPINE_NOTE(OWN, handle, endpoint, name)
/* As SPINE_REMOTE, but the installer may leave it unbound; see spine_is_bound(). */
#define SPINE_MAYBE_REMOTE(handle, name) SPINE_NOTE(MAYBE_REMOTE, handle, 0, name)
/* A region of the extension's owner: that of the same name, unless the installer binds another. */
#define SPINE_REGION(handle, name, rights) SPINE_NOTE(REGION, handle, rights, name)
#define SPINE_READ OSNC_SPINE_RIGHT_READ
#define SPINE_WRITE OSNC_SPINE_RIGHT_WRITE

/* ---- what it may call ------------------------------------------------------------------------------------------ */

/* The packet leaves by a peer, if what this returns is returned. See also OSNC_SPINE_YIELD(). */
extern int spine_forward(struct xdp_md *packet, __u32 peer) __ksym;
/* Copies the first 256 octets of the packet or message into the ring of a program's endpoint. 0 or -errno. */
extern int spine_deliver(struct xdp_md *packet, __u32 endpoint) __ksym;
/*
 * Sends the message's arguments and payload as a new request to handler of an endpoint, here or on another machine, from the first SPINE_OWN. It may get lost; the
 * answer is a message to this extension's handler of the same number. 0 or -errno. A packet handler has no message, and
 * is refused if it calls this.
 */
extern int spine_send(struct xdp_md *message, __u32 endpoint, __u32 handler) __ksym;
/* Runs another extension's handler on the same packet or message. Its verdict, or -errno. */
extern int spine_call(struct xdp_md *packet, __u32 callee) __ksym;
/* 1 if the installer has bound the handle, else 0. */
extern int spine_is_bound(struct xdp_md *packet, __u32 handle) __ksym;

/* A position in a region's window. In a region without a window, the position is the byte offset. */
#define SPINE_AT(row, column) ((__u64)(row) << 32 | (__u32)(column))
/*
 * Copy from the packet to a region, and from a region into the packet. The copy is clipped to one row of the window.
 * They return the number of bytes copied, or -errno: -ENOENT while the region does not exist, and -EINVAL, with nothing
 * copied, if the range exceeds the packet. `spinectl explain` reports the last error of any of these functions.
 */
extern int spine_region_write(struct xdp_md *packet, __u32 region, __u64 position, __u32 packet_offset,
			      __u32 length) __ksym;
extern int spine_region_read(struct xdp_md *packet, __u32 region, __u64 position, __u32 packet_offset,
			     __u32 length) __ksym;
/* An aligned 32-bit word of an application buffer, ordered after earlier reads and before later accesses; or -errno. */
extern __s64 spine_region_load(struct xdp_md *packet, __u32 region, __u64 position) __ksym;
/* Writes such a word after all earlier accesses. 0 or -errno. */
extern int spine_region_store(struct xdp_md *packet, __u32 region, __u64 position, __u32 value) __ksym;
/* Makes the region's descriptor readable. 0 or -errno. */
extern int spine_region_notify(struct xdp_md *packet, __u32 region) __ksym;

/* ---- what is in a packet --------------------------------------------------------------------------------------- */

/*
 * Where its octets begin, and where they end. The loads are written out: compilers merge them into one from a computed address, which the kernel refuses.
 */
static __always_inline void *spine_data(const struct xdp_md *packet)
{
	void *data;

	asm volatile("%0 = *(u32 *)(%1 + 0)" : "=r"(data) : "r"(packet));
	return data;
}

static __always_inline void *spine_end(const struct xdp_md *packet)
{
	void *end;

	asm volatile("%0 = *(u32 *)(%1 + 4)" : "=r"(end) : "r"(packet));
	return end;
}

/* Whether the packet goes on to the end of *object; to be asked before that is touched. A pointer or NULL would not do: only root's programs may compare those. */
#define spine_has(packet, object) ((const void *)((object) + 1) <= spine_end(packet))

/* A message's header, in network order; Documentation/abi/osnc_spine.md says what is in it. */
struct spine_message {
	__u8 version, type;
	__be16 flags, handler, length;
	__be32 destination, source, incarnation, sequence, ack;
	__be16 credits, reserved;
	__be64 key;
	__be32 argument[4];
};

#endif
