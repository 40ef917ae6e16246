/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * SPINE: the generic netlink family "osnc_spine" and the devices of spine.ko, and Active Messages on the wire. Append only.
 * Documentation/abi/osnc_spine.md describes it.
 */
#ifndef OSNC_UAPI_SPINE_H
#define OSNC_UAPI_SPINE_H

#ifndef __VMLINUX_H__ /* BPF programs have the types from there */
#include <linux/ioctl.h>
#include <linux/types.h>
#endif

#define OSNC_SPINE_FAMILY "osnc_spine"
#define OSNC_SPINE_VERSION 1

#define OSNC_SPINE_NAME_MAX 16       /* octets of an extension's name with its NUL */
#define OSNC_SPINE_EXTENSIONS_MAX 64 /* of a device */
#define OSNC_SPINE_HANDLERS_MAX 24   /* of an extension */
#define OSNC_SPINE_MESSAGES_MAX 16   /* handlers for Active Messages among them */
#define OSNC_SPINE_HANDLES_MAX 256   /* of an extension: 0 to 255 */
#define OSNC_SPINE_SHARES_MAX 16     /* of an extension */
#define OSNC_SPINE_MATCHES_MAX 16    /* in the match of an extension, and in its confinement */
#define OSNC_SPINE_NOTE_MAX 32768    /* bytes of an extension's note */
#define OSNC_SPINE_COST_MAX 65536    /* weighted instructions of one run */
#define OSNC_SPINE_RATE_MAX 16777216 /* weighted instructions a millisecond and processor */
#define OSNC_SPINE_RATE_DEFAULT 100000
#define OSNC_SPINE_BURST_DEFAULT 2000000
#define OSNC_SPINE_INTERVAL_DEFAULT 1000 /* milliseconds between two ticks */

enum osnc_spine_command {
	OSNC_SPINE_CMD_UNSPEC,
	OSNC_SPINE_CMD_INSTALL,       /* DEVICE, NAME, OWNER, PRIORITY, RATE, BURST, HANDLERS, BINDINGS, SHARES */
	OSNC_SPINE_CMD_REMOVE,        /* DEVICE, NAME, OWNER */
	OSNC_SPINE_CMD_EXTENSION_GET, /* dump: DEVICE, or all of the namespace */
	OSNC_SPINE_CMD_ENDPOINT_GET,  /* dump: DEVICE, or all of the namespace */
	OSNC_SPINE_CMD_CONFINE,       /* DEVICE, NAME, OWNER, CONFINE */
	OSNC_SPINE_CMD_NOTE,          /* DEVICE, NAME, OWNER; the reply has NOTE */
	__OSNC_SPINE_CMD_END,
};

enum osnc_spine_attribute {
	OSNC_SPINE_ATTR_UNSPEC,
	OSNC_SPINE_ATTR_PAD,
	OSNC_SPINE_ATTR_DEVICE,         /* u32: interface index of a device of kind "spine" */
	OSNC_SPINE_ATTR_NAME,           /* string: of an extension, unique on its device */
	OSNC_SPINE_ATTR_OWNER,          /* u32 */
	OSNC_SPINE_ATTR_PRIORITY,       /* u32: the lowest runs first; among equals who came first */
	OSNC_SPINE_ATTR_RATE,           /* u32: weighted instructions a millisecond, on each processor */
	OSNC_SPINE_ATTR_BURST,          /* u32: weighted instructions that may be saved up, on each processor */
	OSNC_SPINE_ATTR_COST,           /* u32: weighted instructions of the longest path */
	OSNC_SPINE_ATTR_REFUSAL,        /* u32: why an extension was refused */
	OSNC_SPINE_ATTR_REFUSAL_WORD,   /* string */
	OSNC_SPINE_ATTR_REFUSAL_AT,     /* u32: the offending instruction of the translated text */
	OSNC_SPINE_ATTR_REFUSAL_EVENT,  /* u32: enum osnc_spine_event: of the handler that was refused */
	OSNC_SPINE_ATTR_REFUSAL_NUMBER, /* u32: its number */
	OSNC_SPINE_ATTR_COUNTERS,       /* nest: enum osnc_spine_counter -> u64 */
	OSNC_SPINE_ATTR_FAULTS,         /* u32: so far */
	OSNC_SPINE_ATTR_FAULT_WORD,     /* string: the last fault */
	OSNC_SPINE_ATTR_QUARANTINE,     /* flag: it does not run any more */
	OSNC_SPINE_ATTR_HANDLERS, /* nest of nests of enum osnc_spine_handler_attribute, their types do not matter */
	OSNC_SPINE_ATTR_BINDINGS, /* nest of nests of enum osnc_spine_binding_attribute, their types do not matter */
	OSNC_SPINE_ATTR_SID,      /* u32: security identifier */
	OSNC_SPINE_ATTR_ENDPOINT, /* u32: number of an endpoint on its device; 0: what came for none */
	OSNC_SPINE_ATTR_DROPS, /* nest: enum osnc_spine_drop and 1 -> u64: messages so far, first those that were taken */
	OSNC_SPINE_ATTR_SENT, /* the same of what the endpoint wanted to send, first those that left; not of endpoint 0 */
	OSNC_SPINE_ATTR_SHARES,       /* nest of nests of enum osnc_spine_share_attribute, their types do not matter */
	OSNC_SPINE_ATTR_FLAGS,        /* u32: mask of enum osnc_spine_flag */
	OSNC_SPINE_ATTR_MATCH,        /* array of struct osnc_spine_match: the packets that the extension asks for */
	OSNC_SPINE_ATTR_CONFINE,      /* array of struct osnc_spine_match: the packets that it may have */
	OSNC_SPINE_ATTR_CPU_RUNS,     /* array of u64, read-only: the counter RUNS by CPU, without trailing zeros */
	OSNC_SPINE_ATTR_NOTE,         /* binary: the installer's own data, which the module only stores */
	OSNC_SPINE_ATTR_BARRED,       /* flag, read-only: the access policy does not let the extension run */
	OSNC_SPINE_ATTR_UNBOUNDED,    /* flag, write-only: root's packet handler need not keep the contract */
	OSNC_SPINE_ATTR_FAILED_CALL,  /* string, read-only: the kfunc that last returned an error */
	OSNC_SPINE_ATTR_FAILED_ERROR, /* u32, read-only: that error, as a positive errno */
	__OSNC_SPINE_ATTR_END,
};
#define OSNC_SPINE_ATTR_MAX (__OSNC_SPINE_ATTR_END - 1)

/* What happens to a packet for which the packet handler gives no verdict. Without a flag, it passes. */
enum osnc_spine_flag {
	OSNC_SPINE_FLAG_ABORT_DROPS = 1 << 0, /* as in XDP, an invalid verdict drops the packet and never quarantines */
	OSNC_SPINE_FLAG_FAIL_CLOSED = 1 << 1, /* drop when over budget, in quarantine or after a fault */
};

/* A class of packets, by destination. A field of 0 accepts any value; all zeros accept every frame, also without IP. */
struct osnc_spine_match {
	__u8 version;             /* of IP: 4 or 6 */
	__u8 protocol;            /* IPPROTO_*, after any IPv6 extension headers */
	__u8 prefix;              /* significant bits of @address */
	__u8 reserved;            /* 0 */
	__u16 port_min, port_max; /* inclusive, in host byte order */
	__u8 address[16];
};

/* When a handler runs. */
enum osnc_spine_event {
	OSNC_SPINE_ON_UNSPEC,
	OSNC_SPINE_ON_PACKET, /* for each packet that comes in by the device below */
	OSNC_SPINE_ON_AM,   /* for an Active Message to an endpoint of the extension; NUMBER is the message's handler */
	OSNC_SPINE_ON_TICK, /* again and again, each INTERVAL */
	OSNC_SPINE_ON_INIT, /* once, before any other: after a fault the extension is not installed */
	OSNC_SPINE_ON_EXIT, /* once, after all others */
	OSNC_SPINE_ON_FAULT, /* after a fault of another handler; argument 0 of its message is the fault */
	__OSNC_SPINE_ON_END,
};

/* One handler: a program and when it runs. */
enum osnc_spine_handler_attribute {
	OSNC_SPINE_HANDLER_UNSPEC,
	OSNC_SPINE_HANDLER_EVENT,      /* u32: enum osnc_spine_event */
	OSNC_SPINE_HANDLER_NUMBER,     /* u32: of an ON_AM handler, 0 to 15 */
	OSNC_SPINE_HANDLER_PROGRAM_FD, /* u32: a program of type XDP; only written */
	OSNC_SPINE_HANDLER_PROGRAM_ID, /* u32: only read */
	OSNC_SPINE_HANDLER_COST,       /* u32: weighted instructions of its longest path; only read */
	OSNC_SPINE_HANDLER_INTERVAL,   /* u32: milliseconds between two ticks, 10 to 3,600,000 */
	OSNC_SPINE_HANDLER_EXPORT,     /* flag: an ON_AM handler that extensions of other owners may call */
	OSNC_SPINE_HANDLER_UNBOUNDED,  /* string, read-only: the refusal that the handler is exempt from */
	__OSNC_SPINE_HANDLER_END,
};
#define OSNC_SPINE_HANDLER_MAX (__OSNC_SPINE_HANDLER_END - 1)

/* What a handle of an extension leads to. */
enum osnc_spine_object {
	OSNC_SPINE_OBJECT_UNSPEC,
	OSNC_SPINE_OBJECT_PEER,     /* DEVICE: another device of kind spine, in the same network namespace */
	OSNC_SPINE_OBJECT_ENDPOINT, /* DEVICE (its own, if not given), ENDPOINT, KEY: an endpoint on this machine */
	OSNC_SPINE_OBJECT_REMOTE,   /* HARDWARE or ADDRESS and PORT, ENDPOINT, KEY: an endpoint of another machine */
	OSNC_SPINE_OBJECT_CALLEE, /* DEVICE (its own, if not given), NAME, NUMBER: another extension's ON_AM handler */
	OSNC_SPINE_OBJECT_REGION, /* NAME: a region of the extension's owner on its device */
	__OSNC_SPINE_OBJECT_END,
};

/* What an extension may do by a handle; bits. */
enum osnc_spine_right {
	OSNC_SPINE_RIGHT_FORWARD = 1 << 0, /* PEER: packets leave by it */
	OSNC_SPINE_RIGHT_DELIVER = 1 << 1, /* ENDPOINT: packets and messages go into its ring */
	OSNC_SPINE_RIGHT_SEND = 1 << 2,    /* ENDPOINT, REMOTE: requests to it */
	OSNC_SPINE_RIGHT_CALL = 1 << 3,    /* CALLEE */
	OSNC_SPINE_RIGHT_OWN =
		1 << 4, /* ENDPOINT: made with the extension and its own: messages to it run ON_AM handlers */
	OSNC_SPINE_RIGHT_READ = 1 << 5,  /* REGION */
	OSNC_SPINE_RIGHT_WRITE = 1 << 6, /* REGION: also to notify its host program */
};

/* One handle: its number and what it is bound to. */
enum osnc_spine_binding_attribute {
	OSNC_SPINE_BINDING_UNSPEC,
	OSNC_SPINE_BINDING_PAD,
	OSNC_SPINE_BINDING_HANDLE,   /* u32: 0 to 255 */
	OSNC_SPINE_BINDING_OBJECT,   /* u32: enum osnc_spine_object */
	OSNC_SPINE_BINDING_RIGHTS,   /* u32: enum osnc_spine_right */
	OSNC_SPINE_BINDING_DEVICE,   /* u32: interface index of a device of kind "spine" */
	OSNC_SPINE_BINDING_ENDPOINT, /* u32 */
	OSNC_SPINE_BINDING_KEY,      /* u64: the endpoint's; only written */
	OSNC_SPINE_BINDING_HARDWARE, /* 6 octets: on the LAN of the extension's device */
	OSNC_SPINE_BINDING_ADDRESS,  /* 4 or 16 octets: IPv4 or IPv6 */
	OSNC_SPINE_BINDING_PORT,     /* u16: UDP, in host order */
	OSNC_SPINE_BINDING_NAME,     /* string: an extension or a region */
	OSNC_SPINE_BINDING_NUMBER,   /* u32: of its ON_AM handler */
	OSNC_SPINE_BINDING_SID,      /* u32: security identifier of the object; only read */
	OSNC_SPINE_BINDING_USES,     /* u64: how often the extension was let use it; only read */
	OSNC_SPINE_BINDING_SIZE,     /* u64, read-only: bytes of a region; 0 while it does not exist */
	__OSNC_SPINE_BINDING_END,
};
#define OSNC_SPINE_BINDING_MAX (__OSNC_SPINE_BINDING_END - 1)

/* One share: extensions of another owner may be installed with a map of this one. */
enum osnc_spine_share_attribute {
	OSNC_SPINE_SHARE_UNSPEC,
	OSNC_SPINE_SHARE_MAP,   /* string: the name of a map that a handler uses */
	OSNC_SPINE_SHARE_OWNER, /* u32: who may read and write it, too */
	__OSNC_SPINE_SHARE_END,
};
#define OSNC_SPINE_SHARE_MAX (__OSNC_SPINE_SHARE_END - 1)

/* What is counted of an extension: name, word, what it means. Append only. */
/* clang-format off */
#define OSNC_SPINE_COUNTERS(X) \
	X(RUNS,        "runs",        "handler runs, excluding calls by other extensions") \
	X(CHARGED,     "charged",     "weighted instructions charged to the budget") \
	X(PASSED,      "passed",      "packets passed on") \
	X(CONSUMED,    "consumed",    "packets consumed") \
	X(REPLIED,     "replied",     "packets sent back through the ingress device") \
	X(FORWARDED,   "forwarded",   "packets forwarded to a peer") \
	X(LOST,        "lost",        "uses of a handle whose object no longer exists") \
	X(CALLED,      "called",      "runs called and paid for by other extensions") \
	X(OVER_BUDGET, "over_budget", "runs and calls skipped because the budget was exhausted") \
	X(QUARANTINED, "quarantined", "runs skipped because the extension is quarantined") \
	X(FAULTED,     "faulted",     "runs that ended in a fault") \
	X(REFUSED,     "refused",     "runs skipped because the access policy no longer allows the extension") \
	X(TIMED,       "timed",       "runs that were timed: the first of each tick on each CPU") \
	X(NANOSECONDS, "nanoseconds", "total duration of the timed runs") \
	X(ESCAPED,     "escaped",     "packets dropped because the extension rewrote them to leave its confinement") \
	X(FAILED,      "failed",      "kfunc calls that returned an error")
/* clang-format on */

enum osnc_spine_counter {
	OSNC_SPINE_COUNTER_UNSPEC,
#define X(name, ...) OSNC_SPINE_COUNTER_##name,
	OSNC_SPINE_COUNTERS(X)
#undef X
		__OSNC_SPINE_COUNTER_END,
};
#define OSNC_SPINE_COUNTER_MAX (__OSNC_SPINE_COUNTER_END - 1)

/* What an extension answers for a packet: the numbers of enum xdp_action. Any other is a fault. */
enum osnc_spine_verdict {
	OSNC_SPINE_CONSUME = 1, /* the packet ends here */
	OSNC_SPINE_PASS = 2,    /* it goes on to the next extension, after the last one to the host */
	OSNC_SPINE_REPLY = 3,   /* it leaves where it came in */
	OSNC_SPINE_FORWARD = 4, /* it leaves by the peer that spine_forward() was called with */
};

/* IFLA_INFO_DATA of a device of kind "spine", which stands on the device of IFLA_LINK. */
#define OSNC_SPINE_LINK_KIND "spine"

enum osnc_spine_link_attribute {
	OSNC_SPINE_LINK_UNSPEC,
	OSNC_SPINE_LINK_LIMIT, /* u32: extensions that it may have, 1 to 64; default 64 */
	OSNC_SPINE_LINK_COUNT, /* u32, only read: extensions that it has */
	OSNC_SPINE_LINK_PORT,  /* u16: UDP port on which it takes Active Messages, of all addresses; default 0: none */
	OSNC_SPINE_LINK_STACK, /* u32, read-only: mask of enum osnc_spine_stack */
	OSNC_SPINE_LINK_CPU,   /* u32: the dedicated CPU; absent if there is none */
	OSNC_SPINE_LINK_RUNS_GENERIC, /* flag, read-only: its XDP program in generic mode runs as an extension */
	OSNC_SPINE_LINK_YIELD,        /* u32, read-only: the mask that OSNC_SPINE_YIELD() may have */
	OSNC_SPINE_LINK_READS_INDEX,  /* flag, read-only: its XDP program may read ingress_ifindex */
	OSNC_SPINE_LINK_FALLBACK,     /* flag, read-only: the module stands in for the entry program */
	OSNC_SPINE_LINK_LOCK,         /* u32, ignored at creation: 1 locks the entry program's link; default 0 */
	__OSNC_SPINE_LINK_END,
};
#define OSNC_SPINE_LINK_MAX (__OSNC_SPINE_LINK_END - 1)

/* Features of the host stack that apply to packets routed through the lower device, and that XDP would bypass. */
enum osnc_spine_stack {
	OSNC_SPINE_STACK_NETFILTER_IPV4 = 1 << 0,
	OSNC_SPINE_STACK_NETFILTER_IPV6 = 1 << 1,
	OSNC_SPINE_STACK_NETFILTER_INGRESS = 1 << 2,
	OSNC_SPINE_STACK_NETFILTER_EGRESS = 1 << 3,
	OSNC_SPINE_STACK_XFRM = 1 << 4,
	OSNC_SPINE_STACK_TC_INGRESS = 1 << 5,
	OSNC_SPINE_STACK_TC_EGRESS = 1 << 6,
	OSNC_SPINE_STACK_VLAN = 1 << 7,
	OSNC_SPINE_STACK_MASTER = 1 << 8,
	OSNC_SPINE_STACK_IPV6_DISABLED = 1 << 9,
	OSNC_SPINE_STACK_IPV6_MTU = 1 << 10,
	OSNC_SPINE_STACK_GENERIC_XDP = 1 << 11,
	OSNC_SPINE_STACK_NO_XDP_XMIT = 1 << 12,
	OSNC_SPINE_STACK_PEER_NO_NAPI = 1 << 13,
	OSNC_SPINE_STACK_PEER_CHECKSUM = 1 << 14,
	OSNC_SPINE_STACK_STRIPS_TAGS = 1 << 15,
};

/* Added to the peer of spine_forward(): it returns PASS while one of these features applies. */
#define OSNC_SPINE_YIELD(stack) ((stack) << 24)
#define OSNC_SPINE_YIELD_FEATURES 0x7f /* OSNC_SPINE_STACK_NETFILTER_IPV4 to OSNC_SPINE_STACK_TC_EGRESS */

/* ---- Active Messages: octet offsets of the header, every field in network order ------------------------------------------------ */

/*
 * A request goes from one endpoint to another; its answer (a reply, a return, a credit) goes back. An answer says which request it is about by that one's
 * own key, incarnation and sequence: whoever answers need not know the asker's key.
 */
#define OSNC_SPINE_AM_ETHERTYPE 0x88b5 /* IEEE 802 local experimental */
#define OSNC_SPINE_AM_PORT 48864       /* UDP, when routed */
#define OSNC_SPINE_AM_VERSION 1

#define OSNC_SPINE_AM_OFF_VERSION 0      /* u8 */
#define OSNC_SPINE_AM_OFF_TYPE 1         /* u8: enum osnc_spine_am_type */
#define OSNC_SPINE_AM_OFF_FLAGS 2        /* u16: enum osnc_spine_am_flag */
#define OSNC_SPINE_AM_OFF_HANDLER 4      /* u16 */
#define OSNC_SPINE_AM_OFF_LENGTH 6       /* u16: octets of payload behind the header */
#define OSNC_SPINE_AM_OFF_DESTINATION 8  /* u32: endpoint */
#define OSNC_SPINE_AM_OFF_SOURCE 12      /* u32: endpoint */
#define OSNC_SPINE_AM_OFF_INCARNATION 16 /* u32: of the asker, towards this endpoint */
#define OSNC_SPINE_AM_OFF_SEQUENCE 20    /* u32: of the request */
#define OSNC_SPINE_AM_OFF_ACK 24         /* u32: in an answer: all requests up to this one have arrived */
#define OSNC_SPINE_AM_OFF_CREDITS 28     /* u16: in an answer: requests beyond the ack that are taken */
#define OSNC_SPINE_AM_OFF_REASON 30      /* u16: in a return: enum osnc_spine_drop */
#define OSNC_SPINE_AM_OFF_KEY 32         /* u64: of the endpoint that is asked */
#define OSNC_SPINE_AM_OFF_ARGUMENT 40    /* u32, four of them */
#define OSNC_SPINE_AM_OFF_TAG 56 /* u64, with the flag TAGGED: SipHash-2-4 over header and payload, without the tag */

#define OSNC_SPINE_AM_HEADER 56  /* octets */
#define OSNC_SPINE_AM_TAG 8      /* octets of the tag, with the flag TAGGED */
#define OSNC_SPINE_AM_SHORT 64   /* octets of payload of a short message */
#define OSNC_SPINE_AM_MEDIUM 256 /* octets of payload of any message */

enum osnc_spine_am_type {
	OSNC_SPINE_AM_REQUEST,
	OSNC_SPINE_AM_REPLY,
	OSNC_SPINE_AM_RETURN, /* a request that could not be delivered, back to its sender, with the reason */
	OSNC_SPINE_AM_CREDIT, /* ack and credits only, without payload; with the flag ASK the question for them */
	__OSNC_SPINE_AM_TYPES,
};

enum osnc_spine_am_flag {
	OSNC_SPINE_AM_TAGGED = 1 << 0, /* a tag stands between header and payload */
	OSNC_SPINE_AM_ASK =
		1 << 1, /* of a request or a credit: the asker wants a credit at once if there is no reply yet */
};

/* Why a message is not taken: name, word, what it means. Append only: the numbers are on the wire. */
/* clang-format off */
#define OSNC_SPINE_DROPS(X) \
	X(NONE,          "none",          "accepted") \
	/* the header */ \
	X(TRUNCATED,     "truncated",     "the header, tag or payload extends beyond the frame") \
	X(VERSION,       "version",       "the version is not 1") \
	X(TYPE,          "type",          "the type is not request, reply, return or credit") \
	X(FLAGS,         "flags",         "a flag is unknown or invalid for the type") \
	X(LENGTH,        "length",        "the payload exceeds 256 bytes, or a credit has a payload") \
	/* who sends it, and to whom */ \
	X(ENDPOINT,      "endpoint",      "the destination endpoint does not exist") \
	X(KEY,           "key",           "the key does not match the destination endpoint") \
	X(TAG,           "tag",           "the tag is missing or wrong") \
	X(REMOTE,        "remote",        "a response from an endpoint that got no request, or an invalid remote number") \
	X(INCARNATION,   "incarnation",   "the incarnation is older than the sender's current one") \
	/* its place in the conversation */ \
	X(DUPLICATE,     "duplicate",     "the sequence number was already received") \
	X(STALE,         "stale",         "the sequence number is older than the window") \
	X(AHEAD,         "ahead",         "the sequence number exceeds the credits granted, or the receiver has expired the sender") \
	/* the end of its way */ \
	X(HANDLER,       "handler",       "the endpoint has no such handler") \
	X(FULL,          "full",          "the endpoint's ring is full") \
	X(CROWDED,       "crowded",       "the endpoint has reached its limit of remotes") \
	X(REFUSED,       "refused",       "the extension declined the message, is over budget or quarantined, or faulted") \
	X(LINK,          "link",          "the lower device did not accept the frame")
/* clang-format on */

enum osnc_spine_drop {
#define X(name, ...) OSNC_SPINE_DROP_##name,
	OSNC_SPINE_DROPS(X)
#undef X
		__OSNC_SPINE_DROPS
};

/* ---- Active Messages of host programs: /dev/spine ------------------------------------------------------------------------------- */

/*
 * An open file is one endpoint: OSNC_SPINE_IOC_ENDPOINT makes it, mmap() at offset 0 shows its rings, and it goes with the last descriptor and mapping.
 * The memory begins with struct osnc_spine_rings; the two rings are arrays of struct osnc_spine_slot, a power of two long. Counters of slots only rise, and
 * wrap; slot number n is at n modulo the length. What the kernel reads here it believes as little as a frame.
 */
#define OSNC_SPINE_DOOR "spine"     /* in /dev */
#define OSNC_SPINE_RING_MAX 4096    /* slots of a ring */
#define OSNC_SPINE_REMOTES_MAX 1024 /* of an endpoint: those it asks and those that ask it */
#define OSNC_SPINE_WINDOW 16        /* requests that one asker may have under way to one endpoint */
#define OSNC_SPINE_SECRET 16        /* octets of the key of tags */

/*
 * A received slot of this type has no message, but the first bytes of a packet that an extension has delivered.
 * Argument 0 is the packet's length, and argument 1 the extension's owner.
 */
#define OSNC_SPINE_SLOT_PACKET 255

/* A message, in host order. 320 octets. */
struct osnc_spine_slot {
	__u32 remote; /* number of the other end: as OSNC_SPINE_IOC_REMOTE has given it, or as a request came with it */
	__u32 endpoint; /* received: the other end's */
	__u8 type;      /* enum osnc_spine_am_type, or OSNC_SPINE_SLOT_PACKET; sent: a request or a reply */
	__u8 reserved;  /* 0 */
	__u16 flags;    /* enum osnc_spine_am_flag; sent: ASK, of a request, or none */
	__u16 handler;
	__u16 length;      /* octets of payload */
	__u32 incarnation; /* a reply repeats the request's; a request's own is set by the kernel */
	__u32 sequence; /* a reply repeats the request's; a request's own is the program's: from 1 on, and the same if it is sent again */
	__u32 ack;     /* received, of an answer */
	__u16 credits; /* received, of an answer */
	__u16 reason; /* enum osnc_spine_drop. Received: of a return. Sent: the kernel writes it before it lets go of the slot */
	__u32 argument[4];
	__u64 unused[2];
	__u8 payload[OSNC_SPINE_AM_MEDIUM];
};

struct osnc_spine_rings {
	/* written by the kernel */
	__u32 received; /* slots of the receive ring that it has filled */
	__u32 sent;     /* slots of the send ring that it is done with */
	__u32 gone;     /* 1: the device has gone, and nothing will come any more */
	__u32 kernel[13];
	/* written by the program */
	__u32 taken;  /* slots of the receive ring that it is done with */
	__u32 queued; /* slots of the send ring that it has filled */
	__u32 sleeps; /* 1: the next message shall signal the eventfd; the kernel makes it 0 then */
	__u32 program[13];
};

struct osnc_spine_new_endpoint {
	__u32 device;              /* interface index of a device of kind "spine" in the caller's network namespace */
	__u32 endpoint;            /* number, unique on the device; 0: any, which is written here */
	__u64 key;                 /* whoever asks it must know; 0: a random one, which is written here */
	__s32 event;               /* an eventfd, which several endpoints may share; -1: none */
	__u32 flags;               /* OSNC_SPINE_AM_TAGGED: every message has a tag by @secret */
	__u32 receive;             /* slots of the receive ring: a power of two */
	__u32 send;                /* slots of the send ring: a power of two */
	__u32 receive_at, send_at; /* written: where the rings begin in the memory */
	__u64 size;                /* written: octets of the memory */
	__u8 secret[OSNC_SPINE_SECRET];
};

enum osnc_spine_family {
	OSNC_SPINE_FAMILY_LINK, /* an Ethernet address, on the device's own link; of zeros: the device itself */
	OSNC_SPINE_FAMILY_IPV4,
	OSNC_SPINE_FAMILY_IPV6,
};

/* An endpoint that may be asked. Said again of the same one, the conversation begins anew: with another incarnation, and sequence numbers from 1 on. */
struct osnc_spine_new_remote {
	__u32 endpoint;
	__u16 family; /* enum osnc_spine_family */
	__u16 port;   /* UDP; 0: OSNC_SPINE_AM_PORT */
	__u64 key;
	__u8 address[16]; /* the first 6, 4 or 16 octets */
	__u32 flags;      /* OSNC_SPINE_AM_TAGGED: it wants tags by @secret */
	__u32 remote;     /* written: its number in this endpoint */
	__u8 secret[OSNC_SPINE_SECRET];
	__u32 incarnation; /* written: of the conversation that begins; its answers have it, too */
	__u32 reserved;
};

#define OSNC_SPINE_IOC_ENDPOINT _IOWR(0xb5, 1, struct osnc_spine_new_endpoint)
#define OSNC_SPINE_IOC_REMOTE _IOWR(0xb5, 2, struct osnc_spine_new_remote)
#define OSNC_SPINE_IOC_SEND _IO(0xb5, 3) /* sends what is queued; returns how many slots that was */

/* ---- regions --------------------------------------------------------------------------------------------------- */

#define OSNC_SPINE_REGION_MAX (1u << 30) /* bytes of an application buffer */

/* The part of a region that extensions reach. All but rows are in bytes. */
struct osnc_spine_window {
	__u64 origin; /* offset of the first row in the region */
	__u32 stride; /* from the start of one row to that of the next */
	__u32 width;
	__u32 rows;
	__u32 reserved; /* 0 */
};

enum osnc_spine_region_flag {
	OSNC_SPINE_REGION_PCI = 1 << 0,    /* a BAR instead of the caller's memory; needs CAP_SYS_RAWIO */
	OSNC_SPINE_REGION_WINDOW = 1 << 1, /* window is valid; otherwise the whole region is one row */
	OSNC_SPINE_REGION_OWNER = 1 << 2,  /* owner is valid; otherwise the caller. Needs CAP_NET_ADMIN */
};

struct osnc_spine_new_region {
	__u32 device; /* interface index of a spine device in the caller's network namespace */
	__u32 flags;  /* enum osnc_spine_region_flag */
	char name[OSNC_SPINE_NAME_MAX];
	__u64 address, size; /* of the caller's memory: multiples of the page size */
	__u32 pci_domain;
	__u8 pci_bus, pci_devfn, pci_bar;
	__u8 reserved; /* 0 */
	struct osnc_spine_window window;
	__u32 owner;   /* user ID whose extensions reach the region */
	__u32 padding; /* 0 */
};

#define OSNC_SPINE_IOC_REGION _IOW(0xb5, 4, struct osnc_spine_new_region) /* returns the region's descriptor */
/* On a region's descriptor: */
#define OSNC_SPINE_IOC_WINDOW _IOW(0xb5, 5, struct osnc_spine_window)
#define OSNC_SPINE_IOC_REARM _IO(0xb5, 6) /* clears the notification; returns 1 if there was one */

#endif
