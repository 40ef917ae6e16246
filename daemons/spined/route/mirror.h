/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the kernel says of its routes, neighbours and links becomes what the router extension looks up in (bpf/include/router.h), change by change. A packet
 * goes where the kernel would send it, or to the host: what is not understood, not known yet or in doubt is the host's.
 *
 * Pure: messages come in as data, and all effects are in the extension's memory. Whoever calls lets time pass there: when route_mirror_settles says so, every
 * processor must leave what it was in (membarrier(2)), and then route_mirror_settle is called.
 */
#ifndef SPINED_ROUTE_MIRROR_H
#define SPINED_ROUTE_MIRROR_H

#include "daemons/spined/route/rib.h"
#include "daemons/spined/route/table.h"
#include "tools/lib/keel/arena.h"

#define ROUTE_LINKS 255 /* devices that packets may leave by: a handle has an octet */

/* A route comes or goes. */
struct route_news {
	struct route_prefix prefix;
	uint32_t table, metric, device;
	uint8_t kind;        /* enum route_kind */
	uint8_t odd;         /* as of struct route */
	uint8_t gone;        /* 1: it goes */
	uint8_t replaces;    /* 1: the one of the same prefix, table and metric goes */
	uint8_t gateway[16]; /* ROUTE_VIA: a neighbour on the device */
};

/* What is known of a neighbour now. */
struct route_neighbour_news {
	uint32_t device;
	uint8_t family;
	uint8_t address[16];
	uint8_t hardware[6];
	uint8_t known;   /* 0: packets to it are the host's, which looks for it */
	uint8_t lasting; /* 1: known for good: nobody asks whether it is there */
};

/* A device that packets may leave by. */
struct route_link {
	uint32_t device;
	uint8_t hardware[6];
	uint16_t most; /* octets of an IP packet */
	uint8_t port;  /* the handle; 0: packets do not leave by it */
};

/* A neighbour, which is a hop of its number. */
struct route_neighbour {
	uint32_t device; /* 0: none */
	uint8_t family, known, lasting;
	uint8_t stirred; /* packets may still be looking at the hop's addresses */
	uint8_t hardware[6];
	uint8_t address[16];
	uint32_t routes; /* that lead by it */
	uint32_t round;
	uint32_t next; /* of its bucket */
	uint32_t next_stirred;
};

struct route_mirror {
	struct route_table table;
	struct route_rib rib;
	struct route_pool hops;
	struct router_hop *hop;
	struct route_neighbour *neighbour;
	uint32_t *first;  /* neighbours by address */
	uint32_t buckets; /* a power of two */
	uint32_t stirred;
	struct route_link link[ROUTE_LINKS];
	uint32_t links;
	uint32_t round;
	/* for which there was no room: the table is not to be used while there are any, and all should be read again */
	uint32_t unplaced, unheld;
	bool doubt; /* something did not fit what was told before: all should be read again */
};

/* The extension's maps, and how much there may be. */
struct route_memory {
	uint32_t *root;  /* ROUTER_FAMILIES times ROUTER_ROOT */
	uint32_t *block; /* blocks times ROUTER_BLOCK */
	uint32_t blocks;
	struct router_hop *hop;
	uint32_t hops;   /* at most ROUTER_HOPS; the first three are no neighbours */
	uint32_t routes; /* the mirror's own memory: about 60 octets each */
	uint32_t seed;
};

/* An empty mirror, which leaves all packets to the host. The arena's pieces are its own. 0 or -ENOMEM. */
int route_mirror_begin(struct route_mirror *mirror, const struct route_memory *memory, struct keel_arena *arena);

void route_mirror_route(struct route_mirror *mirror, const struct route_news *news);
void route_mirror_neighbour(struct route_mirror *mirror, const struct route_neighbour_news *news);
/* A link of this device is as @link says. */
void route_mirror_link(struct route_mirror *mirror, const struct route_link *link);

/* All routes and neighbours are told between these two; what is not is gone. */
void route_mirror_read_begin(struct route_mirror *mirror);
void route_mirror_read_end(struct route_mirror *mirror);

/* Whether something waits for packets under way to end, and that they have. */
bool route_mirror_settles(const struct route_mirror *mirror);
void route_mirror_settle(struct route_mirror *mirror);

/* The next neighbour from number @from on, none that lasts, that packets were sent to since it was asked for last; ROUTE_POOL_NONE: no more. */
uint32_t route_mirror_used(struct route_mirror *mirror, uint32_t from);

#endif
