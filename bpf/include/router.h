/* SPDX-License-Identifier: GPL-2.0-only OR BSD-2-Clause */
/*
 * What the router extension looks up in. The mirror of the kernel's routes and neighbours (daemons/spined/route) fills it while packets pass.
 *
 * A destination is looked up by its octets: the first two choose one of the root's entries, and as long as an entry leads to a block of 256, the next octet
 * chooses one of that. Any other entry ends the way: it has the number of a hop, and the length of the prefix that it is from.
 */
#ifndef OSNC_BPF_ROUTER_H
#define OSNC_BPF_ROUTER_H

#ifndef __VMLINUX_H__
#include <linux/types.h>
#endif

#define ROUTER_IPV4 0 /* the root's half */
#define ROUTER_IPV6 1
#define ROUTER_FAMILIES 2

#define ROUTER_ROOT 65536 /* entries of a family */
#define ROUTER_BLOCK 256  /* entries of a block */
#define ROUTER_BLOCKS 16384

/* An entry: bit 31: the others are a block's number. Else bits 16 to 23 are the length of its prefix, and the lowest 16 a hop's number. */
#define ROUTER_ENTRY_BLOCK 0x80000000u
#define ROUTER_ENTRY_HOP 0xffffu

#define ROUTER_HOPS 65536
/* Hops that are none: packets are the host's. */
#define ROUTER_HOP_NONE 0 /* no route */
#define ROUTER_HOP_HOST 1 /* a neighbour that the host does not know yet, or what the mirror leaves to it */
/* The kernel may find no unicast route, as for a local, broadcast or blackhole address: it validates such a source. */
#define ROUTER_HOP_MARTIAN 2

/* A neighbour that packets can be sent to. Written only while its port is 0 and no packet is on its way there. */
struct router_hop {
	__u8 hardware[12]; /* as a frame begins: the neighbour's address, then the sending device's */
	__u16 most;        /* octets of an IP packet that the device takes */
	__u8 port;         /* the peer's handle; 0: the host's business */
	__u8 used; /* set when a packet goes there, cleared by the mirror, which then has the host ask whether the neighbour lives */
};

/* Of the device that the extension runs on. */
struct router_self {
	__u8 hardware[6];            /* frames to other addresses are not routed */
	__u8 on[ROUTER_FAMILIES];    /* 0: all packets are the host's */
	__u8 loose[ROUTER_FAMILIES]; /* 1: packets from where no route leads are the host's, too */
	__u8 yield[ROUTER_FAMILIES]; /* for OSNC_SPINE_YIELD(): the features that spine.ko looks for at each packet */
};

/* Whether the mirror lives: without it the tables grow old, and packets are the host's after ROUTER_PATIENCE ticks of the kernel (2.5 to 25 s). */
#define ROUTER_PATIENCE 2500

struct router_pulse {
	__u32 beat;  /* the mirror counts here, about once a second */
	__u32 seen;  /* the extension's */
	__u64 until; /* the extension's: jiffies */
};

/* The extension's global data, all of it: the mirror knows the map by its size. */
struct router {
	struct router_self self;
	struct router_pulse pulse;
	struct router_hop hop[ROUTER_HOPS];
	__u32 root[ROUTER_FAMILIES][ROUTER_ROOT];
};

/* A value of its map "router_blocks". */
struct router_block {
	__u32 entry[ROUTER_BLOCK];
};

#endif
