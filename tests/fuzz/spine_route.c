// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The mirror of routes and neighbours against a slow twin, which keeps what it was told in lists and looks for every address through all of it. The input:
 * an octet that chooses how much room there is, then steps of eight octets. Addresses and numbers are from small sets, so that things meet.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/spined/route/mirror.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define MOST 64 /* of each kind that the twin keeps */
#define HOPS 128
#define DEVICES 4

static uint32_t root[ROUTER_FAMILIES * ROUTER_ROOT], block[1024 * ROUTER_BLOCK];
static struct router_hop hop[HOPS];
static struct route_mirror mirror;

static struct {
	struct route_news route[MOST];
	struct route_neighbour_news neighbour[MOST];
	struct route_link link[DEVICES + 1];
	unsigned int routes, neighbours;
} twin;

static void require(int holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz spine_route: %s\n", what);
		abort();
	}
}

/* ---- the twin ------------------------------------------------------------------------------------------------------------------------- */

static int same_place(const struct route_news *a, const struct route_news *b)
{
	return a->table == b->table && a->metric == b->metric && !memcmp(&a->prefix, &b->prefix, sizeof(a->prefix));
}

static int has(const struct route_prefix *prefix, uint8_t family, const uint8_t *address)
{
	unsigned int i;

	if (prefix->family != family)
		return 0;
	for (i = 0; i < prefix->length; i++)
		if ((prefix->address[i / 8] ^ address[i / 8]) & (0x80 >> i % 8))
			return 0;
	return 1;
}

static int never_leaves(uint8_t family, const uint8_t *a)
{
	if (family == ROUTER_IPV4)
		return a[0] == 0 || a[0] == 127 || a[0] >= 224;
	return (!a[0] && !a[1]) || (a[0] == 0xfe && (a[1] & 0xc0) == 0x80) || a[0] == 0xff;
}

/* What a frame to the neighbour begins with, if packets may go there. */
static struct router_hop reach(uint32_t device, uint8_t family, const uint8_t *address)
{
	struct router_hop wanted = { 0 };
	unsigned int i;

	for (i = 0; i < twin.neighbours; i++) {
		const struct route_neighbour_news *one = &twin.neighbour[i];

		if (!one->known || one->device != device || one->family != family ||
		    memcmp(one->address, address, 16) || !twin.link[device].port)
			continue;
		memcpy(wanted.hardware, one->hardware, 6);
		memcpy(wanted.hardware + 6, twin.link[device].hardware, 6);
		wanted.most = twin.link[device].most;
		wanted.port = twin.link[device].port;
	}
	return wanted;
}

/* routed: whether any route has the address. */
static struct router_hop find(uint8_t family, const uint8_t *address, int *routed, int *martian)
{
	const struct router_hop host = { 0 };
	const struct route_news *best = NULL;
	int odd = 0;
	unsigned int i;

	*routed = 1;
	*martian = 0;
	if (never_leaves(family, address))
		return host;
	for (i = 0; i < twin.routes; i++) {
		const struct route_news *one = &twin.route[i];

		if (!has(&one->prefix, family, address) || (best && one->prefix.length < best->prefix.length))
			continue;
		if (!best || one->prefix.length > best->prefix.length) {
			best = one;
			odd = one->odd;
			continue;
		}
		odd |= one->odd || same_place(one, best);
		if (one->table > best->table || (one->table == best->table && one->metric < best->metric))
			best = one;
	}
	*routed = best != NULL;
	/* two alike that are not the best ones are in the way, too */
	for (i = 0; best && i < twin.routes; i++)
		for (unsigned int j = 0; j < i; j++)
			odd |= same_place(&twin.route[i], &twin.route[j]) &&
			       !memcmp(&twin.route[i].prefix, &best->prefix, sizeof(best->prefix));
	/* a table that is asked before: IPv6 takes what it has, IPv4 may, so the host decides */
	for (i = 0; best && i < twin.routes; i++)
		odd |= twin.route[i].table > best->table && has(&twin.route[i].prefix, family, address);
	*martian = best && (odd || best->kind == ROUTE_MARTIAN);
	if (!best || *martian || best->kind == ROUTE_HOST)
		return host;
	return reach(best->device, family, best->kind == ROUTE_VIA ? best->gateway : address);
}

static void compare(uint8_t family, const uint8_t *address)
{
	const uint32_t number = route_table_find(&mirror.table, family, address);
	int routed, martian;
	const struct router_hop wanted = find(family, address, &routed, &martian);

	require(number < HOPS, "a hop that is none");
	require(hop[number].port == wanted.port, "another port");
	require(!wanted.port || !memcmp(&hop[number], &wanted, offsetof(struct router_hop, used)), "another neighbour");
	require(routed == (number != ROUTER_HOP_NONE), "a route that is none, or none that is one");
	require(never_leaves(family, address) || martian == (number == ROUTER_HOP_MARTIAN),
		"a wrong verdict on a source");
}

static void compare_all(void)
{
	unsigned int i;

	for (i = 0; i < twin.routes; i++) {
		struct route_prefix last = twin.route[i].prefix;

		compare(last.family, last.address);
		for (unsigned int bit = last.length; bit < route_prefix_full(last.family); bit++)
			last.address[bit / 8] |= (uint8_t)(0x80 >> bit % 8);
		compare(last.family, last.address);
	}
	for (i = 0; i < twin.neighbours; i++)
		compare(twin.neighbour[i].family, twin.neighbour[i].address);
}

/* ---- steps ------------------------------------------------------------------------------------------------------------------------------ */

/* One of few addresses; those of links and those of neighbours meet. */
static void choose(uint8_t family, uint8_t from, uint8_t *address)
{
	static const uint8_t first[8] = { 10, 10, 10, 192, 127, 224, 0xfe, 0x20 };

	memset(address, 0, 16);
	address[0] = first[from & 7];
	address[1] = from >> 3 & 1;
	address[2] = from >> 4 & 1 ? 0x80 : 0;
	address[family == ROUTER_IPV4 ? 3 : 15] = from >> 5;
	if (family == ROUTER_IPV6)
		address[7] = from >> 6;
}

static struct route_news news_of(const uint8_t step[8])
{
	static const uint32_t tables[4] = { 254, 255, 254, 253 };
	struct route_news news = { .table = tables[step[1] & 3],
				   .metric = step[1] >> 2 & 1,
				   .device = 1 + (step[1] >> 3) % DEVICES,
				   .kind = step[2] % 4,
				   .odd = step[6] >= 0xe0 };
	const uint8_t family = step[1] >> 7;
	uint8_t address[16];

	choose(family, step[3], address);
	news.prefix = route_prefix_of(family, address, step[4] % (route_prefix_full(family) + 1));
	if (news.kind == ROUTE_VIA)
		choose(family, step[5], news.gateway);
	return news;
}

static void change_route(const uint8_t step[8], int told)
{
	struct route_news news = news_of(step);
	unsigned int i;

	for (i = 0; i < twin.routes && !same_place(&twin.route[i], &news); i++)
		;
	if (i < twin.routes && step[6] & 1) {
		news = twin.route[i];
		twin.route[i] = twin.route[--twin.routes];
		news.gone = 1;
	} else if (i < twin.routes && step[6] & 2) {
		news.replaces = 1;
		twin.route[i] = news;
		/* the kernel replaces one; what others there are is in doubt until the next reading */
	} else if (twin.routes < MOST) {
		if (i < twin.routes && !memcmp(&twin.route[i], &news, sizeof(news)))
			return; /* the kernel refuses the very same */
		twin.route[twin.routes++] = news;
	} else {
		return;
	}
	if (told)
		route_mirror_route(&mirror, &news);
	if (i < twin.routes)
		twin.route[i].replaces = 0;
}

static void change_neighbour(const uint8_t step[8], int told)
{
	struct route_neighbour_news news = { .device = 1 + step[1] % DEVICES,
					     .family = step[1] >> 7,
					     .known = step[2] & 1 };
	unsigned int i;

	memcpy(news.hardware, step + 4, 4);
	choose(news.family, step[3], news.address);
	for (i = 0; i < twin.neighbours; i++)
		if (twin.neighbour[i].device == news.device && twin.neighbour[i].family == news.family &&
		    !memcmp(twin.neighbour[i].address, news.address, 16))
			break;
	if (i == MOST)
		return;
	twin.neighbour[i] = news;
	if (i == twin.neighbours)
		twin.neighbours++;
	if (told)
		route_mirror_neighbour(&mirror, &news);
}

static void change_link(const uint8_t step[8])
{
	const struct route_link link = {
		.device = 1 + step[1] % DEVICES, .hardware = { 2, step[2] }, .most = step[3], .port = step[4] & 3
	};

	twin.link[link.device] = link;
	route_mirror_link(&mirror, &link);
}

static void read_all(void)
{
	unsigned int i;

	route_mirror_read_begin(&mirror);
	for (i = 0; i < twin.routes; i++)
		route_mirror_route(&mirror, &twin.route[i]);
	for (i = 0; i < twin.neighbours; i++)
		route_mirror_neighbour(&mirror, &twin.neighbour[i]);
	route_mirror_read_end(&mirror);
}

static void settle(void)
{
	/* a hop may change its neighbour in two steps */
	while (route_mirror_settles(&mirror))
		route_mirror_settle(&mirror);
}

static void step_on(const uint8_t step[8])
{
	const int told = step[0] < 0xe0; /* a lost message */

	switch (step[0] & 7) {
	case 0:
	case 1:
	case 2:
	case 3:
		change_route(step, told);
		break;
	case 4:
	case 5:
		change_neighbour(step, told);
		break;
	case 6:
		change_link(step);
		break;
	default:
		break;
	}
	if (!told || mirror.doubt || mirror.unplaced || mirror.unheld || (step[0] & 7) == 7)
		read_all();
	settle();
	require(!mirror.doubt, "in doubt after a reading");
	if (!mirror.unplaced && !mirror.unheld)
		compare_all();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct keel_arena arena;
	const uint8_t room = size ? data[0] : 0;
	const struct route_memory memory = { .root = root,
					     .block = block,
					     .blocks = room & 1 ? 1024 : 8 + room,
					     .hop = hop,
					     .hops = HOPS,
					     .routes = room & 2 ? 256 : 16 + room,
					     .seed = room };
	size_t at;

	memset(&twin, 0, sizeof(twin));
	keel_arena_reset(&arena);
	require(!route_mirror_begin(&mirror, &memory, &arena), "no beginning");
	for (at = 1; at + 8 <= size; at += 8)
		step_on(data + at);
	/* nothing is left of what is gone */
	twin.routes = twin.neighbours = 0;
	read_all();
	settle();
	require(!mirror.table.pool.taken && !mirror.hops.taken, "blocks or hops are lost");
	return 0;
}
