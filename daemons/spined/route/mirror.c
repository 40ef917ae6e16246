// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/route/mirror.h"

#include <errno.h>
#include <stddef.h>

#define FIRST_HOP (ROUTER_HOP_MARTIAN + 1)
#define OWN_TABLE UINT32_MAX /* goes before all of the kernel's */

/* No packet to these is forwarded, whatever routes there are. */
static const struct route_prefix never[] = {
	{ { 0 }, ROUTER_IPV4, 8 },           { { 127 }, ROUTER_IPV4, 8 },  { { 224 }, ROUTER_IPV4, 4 },
	{ { 240 }, ROUTER_IPV4, 4 },         { { 0 }, ROUTER_IPV6, 16 }, /* unspecified, loopback, and what has an IPv4 address in it */
	{ { 0xfe, 0x80 }, ROUTER_IPV6, 10 }, { { 0xff }, ROUTER_IPV6, 8 },
};

#define NEVER (sizeof(never) / sizeof(never[0]))

/* ---- neighbours and their hops ---------------------------------------------------------------------------------------------------- */

static uint32_t bucket_of(const struct route_mirror *mirror, uint32_t device, const uint8_t address[16])
{
	uint64_t half[2], mixed;

	memcpy(half, address, sizeof(half));
	mixed = (half[0] ^ mirror->rib.seed) * 0x9e3779b97f4a7c15u;
	mixed = (mixed ^ mixed >> 29 ^ half[1] ^ (uint64_t)device << 32) * 0xbf58476d1ce4e5b9u;
	return (uint32_t)(mixed >> 32) & (mirror->buckets - 1);
}

static uint32_t find_neighbour(const struct route_mirror *mirror, uint32_t device, uint8_t family,
			       const uint8_t address[16])
{
	uint32_t at;

	for (at = mirror->first[bucket_of(mirror, device, address)]; at; at = mirror->neighbour[at].next) {
		const struct route_neighbour *neighbour = &mirror->neighbour[at];

		if (neighbour->device == device && neighbour->family == family &&
		    !memcmp(neighbour->address, address, 16))
			return at;
	}
	return 0;
}

/* 0: there is no number left. */
static uint32_t make_neighbour(struct route_mirror *mirror, uint32_t device, uint8_t family, const uint8_t address[16])
{
	uint32_t *first = &mirror->first[bucket_of(mirror, device, address)];
	const uint32_t number = route_pool_take(&mirror->hops);
	struct route_neighbour *neighbour;

	if (number == ROUTE_POOL_NONE)
		return 0;
	neighbour = &mirror->neighbour[number];
	memset(neighbour, 0, sizeof(*neighbour));
	neighbour->device = device;
	neighbour->family = family;
	memcpy(neighbour->address, address, 16);
	neighbour->next = *first;
	*first = number;
	return number;
}

static const struct route_link *find_link(const struct route_mirror *mirror, uint32_t device)
{
	uint32_t i;

	for (i = 0; i < mirror->links; i++)
		if (mirror->link[i].device == device)
			return &mirror->link[i];
	return NULL;
}

static void open_port(struct router_hop *hop, uint8_t port)
{
	__atomic_store_n(&hop->port, port, __ATOMIC_RELEASE);
}

/*
 * Makes a hop what is known of its neighbour. A packet must not leave with half of an old address and half of a new one: the port is closed first, the
 * host has the packets for a moment, and the rest is written when none looks at it.
 */
static void renew(struct route_mirror *mirror, uint32_t number)
{
	struct route_neighbour *neighbour = &mirror->neighbour[number];
	const struct route_link *link = neighbour->known ? find_link(mirror, neighbour->device) : NULL;
	struct router_hop *hop = &mirror->hop[number], wanted = { 0 };

	if (link && link->port) {
		memcpy(wanted.hardware, neighbour->hardware, 6);
		memcpy(wanted.hardware + 6, link->hardware, 6);
		wanted.most = link->most;
		wanted.port = link->port;
	}
	if (neighbour->stirred)
		return;
	if (hop->port) {
		if (!memcmp(hop, &wanted, offsetof(struct router_hop, used)))
			return;
		open_port(hop, 0);
		neighbour->stirred = 1;
		neighbour->next_stirred = mirror->stirred;
		mirror->stirred = number;
		return;
	}
	memcpy(hop->hardware, wanted.hardware, sizeof(hop->hardware));
	hop->most = wanted.most;
	open_port(hop, wanted.port);
}

/* A neighbour that neither the kernel nor a route knows goes. */
static void drop_idle(struct route_mirror *mirror, uint32_t number)
{
	struct route_neighbour *neighbour = &mirror->neighbour[number];
	uint32_t *at = &mirror->first[bucket_of(mirror, neighbour->device, neighbour->address)];

	if (neighbour->known || neighbour->routes)
		return;
	while (*at != number)
		at = &mirror->neighbour[*at].next;
	*at = neighbour->next;
	neighbour->device = 0;
	route_pool_give(&mirror->hops, number);
}

/* ---- places in the table ------------------------------------------------------------------------------------------------------------ */

static uint32_t known_on(const struct route_mirror *mirror, uint32_t device, const struct route_prefix *prefix)
{
	const uint32_t number = prefix->length == route_prefix_full(prefix->family)
					? find_neighbour(mirror, device, prefix->family, prefix->address)
					: 0;

	return number && mirror->neighbour[number].known ? number : 0;
}

/* Where packets to @prefix go by the routes of it, or of a shorter one that has it. */
static uint32_t hop_of(const struct route_mirror *mirror, const struct route_choice *choice,
		       const struct route_prefix *prefix)
{
	uint32_t number = 0;

	if (!choice->route)
		return ROUTER_HOP_NONE;
	/* With an odd choice the kernel may take another route, which may be a local one. */
	if (choice->odd || choice->route->kind == ROUTE_MARTIAN)
		return ROUTER_HOP_MARTIAN;
	if (choice->route->kind == ROUTE_VIA)
		number = choice->route->hop;
	else if (choice->route->kind == ROUTE_LINK)
		number = known_on(mirror, choice->route->device, prefix);
	return number ? number : ROUTER_HOP_HOST;
}

/* Makes the table right for a prefix after any change of its routes, or of the neighbour with that address. */
static void place(struct route_mirror *mirror, const struct route_prefix *prefix)
{
	struct route_choice choice = route_rib_best(&mirror->rib, prefix);
	bool own = choice.route;
	uint32_t hop;

	if (!own)
		choice = route_rib_cover(&mirror->rib, prefix);
	choice.odd |= choice.route && route_rib_forestalls(&mirror->rib, choice.route);
	hop = hop_of(mirror, &choice, prefix);
	/* a neighbour on a link has a place of its own, as if there were a route to it */
	own |= choice.route && choice.route->kind == ROUTE_LINK && hop >= FIRST_HOP;
	if (!own)
		route_table_clear(&mirror->table, prefix, choice.route ? choice.route->prefix.length : 0, hop);
	else if (route_table_set(&mirror->table, prefix, hop))
		mirror->unplaced++;
}

/*
 * The same after @changed came or went: also for longer prefixes that a later table has, and for neighbours within it, if it is a link's, or was, or takes
 * addresses from one.
 */
static void place_all(struct route_mirror *mirror, const struct route *changed)
{
	const struct route_prefix *prefix = &changed->prefix;
	const bool forestalls = changed->table > mirror->rib.last;
	uint32_t i;

	place(mirror, prefix);
	if (prefix->length == route_prefix_full(prefix->family))
		return;
	for (i = 0; forestalls && i < mirror->rib.made; i++) {
		const struct route *route = &mirror->rib.route[i];

		if (route->table && route->table < changed->table && route_prefix_covers(prefix, &route->prefix))
			place(mirror, &route->prefix);
	}
	if (!(forestalls || changed->kind == ROUTE_LINK || route_rib_best(&mirror->rib, prefix).link ||
	      route_rib_cover(&mirror->rib, prefix).link))
		return;
	for (i = FIRST_HOP; i < mirror->hops.made; i++) {
		const struct route_neighbour *neighbour = &mirror->neighbour[i];
		const struct route_prefix one = route_prefix_of(neighbour->family, neighbour->address, 128);

		if (neighbour->known && route_prefix_covers(prefix, &one))
			place(mirror, &one);
	}
}

/* ---- routes ------------------------------------------------------------------------------------------------------------------------- */

static void leave_hop(struct route_mirror *mirror, const struct route *route)
{
	if (route->kind != ROUTE_VIA)
		return;
	mirror->neighbour[route->hop].routes--;
	drop_idle(mirror, route->hop);
}

static void remove_route(struct route_mirror *mirror, struct route *route)
{
	const struct route old = *route;

	route_rib_remove(&mirror->rib, route);
	place_all(mirror, &old);
	leave_hop(mirror, &old);
}

/* The route that the news is of; it holds its neighbour. */
static struct route understand(struct route_mirror *mirror, const struct route_news *news)
{
	struct route route = { .prefix = news->prefix,
			       .kind = news->kind,
			       .odd = news->odd,
			       .table = news->table,
			       .metric = news->metric,
			       .device = news->device,
			       .round = mirror->round };

	if (route.kind != ROUTE_VIA)
		return route;
	route.hop = find_neighbour(mirror, news->device, news->prefix.family, news->gateway);
	if (!route.hop)
		route.hop = make_neighbour(mirror, news->device, news->prefix.family, news->gateway);
	if (route.hop)
		mirror->neighbour[route.hop].routes++;
	else
		route.kind = ROUTE_HOST;
	return route;
}

static bool leads_alike(const struct route *a, const struct route *b)
{
	return a->kind == b->kind && a->odd == b->odd && a->device == b->device && a->hop == b->hop;
}

/* The kernel has another route of this prefix, table and metric. */
static void meet(struct route_mirror *mirror, struct route *known, struct route *route, bool replaces)
{
	const struct route old = *known;

	/* one that was not yet told in this reading may have changed since the last one */
	route->plural = known->round == mirror->round && (!replaces || known->plural);
	route->next = known->next;
	*known = *route;
	place_all(mirror, &old);
	leave_hop(mirror, &old);
}

void route_mirror_route(struct route_mirror *mirror, const struct route_news *news)
{
	struct route *known = route_rib_find(&mirror->rib, &news->prefix, news->table, news->metric);
	struct route route;

	if (news->gone && !known)
		return;
	route = understand(mirror, news);
	if (news->gone) {
		/* one of several, or one that was replaced before this reading: what is there now is not known */
		if (leads_alike(known, &route) && !known->plural)
			remove_route(mirror, known);
		else
			mirror->doubt = true;
		leave_hop(mirror, &route);
	} else if (!known) {
		if (route_rib_add(&mirror->rib, &route)) {
			place_all(mirror, &route);
		} else {
			mirror->unheld++;
			leave_hop(mirror, &route);
		}
	} else if (leads_alike(known, &route) && (!known->plural || known->round == mirror->round)) {
		known->round = mirror->round;
		leave_hop(mirror, &route);
	} else {
		meet(mirror, known, &route, news->replaces);
	}
}

/* ---- neighbours and links ----------------------------------------------------------------------------------------------------------- */

void route_mirror_neighbour(struct route_mirror *mirror, const struct route_neighbour_news *news)
{
	const struct route_prefix prefix = route_prefix_of(news->family, news->address, 128);
	uint32_t number = find_neighbour(mirror, news->device, news->family, prefix.address);
	struct route_neighbour *neighbour;
	bool came;

	if (!number && news->known)
		number = make_neighbour(mirror, news->device, news->family, prefix.address);
	if (!number)
		return;
	neighbour = &mirror->neighbour[number];
	came = neighbour->known != news->known;
	neighbour->known = news->known;
	neighbour->lasting = news->lasting;
	neighbour->round = mirror->round;
	memcpy(neighbour->hardware, news->hardware, 6);
	renew(mirror, number);
	if (came)
		place(mirror, &prefix);
	drop_idle(mirror, number);
}

void route_mirror_link(struct route_mirror *mirror, const struct route_link *link)
{
	struct route_link *known = (struct route_link *)find_link(mirror, link->device);
	uint32_t i;

	if (!known) {
		if (!link->port || mirror->links == ROUTE_LINKS)
			return;
		known = &mirror->link[mirror->links++];
	}
	*known = *link;
	if (!link->port)
		*known = mirror->link[--mirror->links];
	for (i = FIRST_HOP; i < mirror->hops.made; i++)
		if (mirror->neighbour[i].device == link->device)
			renew(mirror, i);
}

/* ---- readings and settling ------------------------------------------------------------------------------------------------------------- */

static bool is_there(const struct route *route)
{
	return route->table;
}

/* There was no room in the table for something; there may be now. */
static void place_again(struct route_mirror *mirror)
{
	uint32_t i;

	mirror->unplaced = 0;
	for (i = 0; i < mirror->rib.made; i++)
		if (is_there(&mirror->rib.route[i]))
			place(mirror, &mirror->rib.route[i].prefix);
	for (i = FIRST_HOP; i < mirror->hops.made; i++) {
		const struct route_neighbour *neighbour = &mirror->neighbour[i];
		const struct route_prefix one = route_prefix_of(neighbour->family, neighbour->address, 128);

		if (neighbour->device && neighbour->known)
			place(mirror, &one);
	}
}

void route_mirror_read_begin(struct route_mirror *mirror)
{
	mirror->round++;
	mirror->doubt = false;
	mirror->unheld = 0;
}

void route_mirror_read_end(struct route_mirror *mirror)
{
	uint32_t i;

	for (i = 0; i < mirror->rib.made; i++) {
		struct route *route = &mirror->rib.route[i];

		if (is_there(route) && route->table != OWN_TABLE && route->round != mirror->round)
			remove_route(mirror, route);
	}
	for (i = FIRST_HOP; i < mirror->hops.made; i++) {
		const struct route_neighbour *neighbour = &mirror->neighbour[i];
		struct route_neighbour_news news = { .device = neighbour->device, .family = neighbour->family };

		memcpy(news.address, neighbour->address, sizeof(news.address));
		if (neighbour->device && neighbour->known && neighbour->round != mirror->round)
			route_mirror_neighbour(mirror, &news);
	}
	if (mirror->unplaced)
		place_again(mirror);
}

bool route_mirror_settles(const struct route_mirror *mirror)
{
	return mirror->stirred || mirror->hops.waiting != ROUTE_POOL_NONE ||
	       mirror->table.pool.waiting != ROUTE_POOL_NONE;
}

void route_mirror_settle(struct route_mirror *mirror)
{
	uint32_t number = mirror->stirred;

	mirror->stirred = 0;
	while (number) {
		const uint32_t next = mirror->neighbour[number].next_stirred;

		mirror->neighbour[number].stirred = 0;
		renew(mirror, number);
		number = next;
	}
	route_pool_settle(&mirror->hops);
	route_pool_settle(&mirror->table.pool);
}

uint32_t route_mirror_used(struct route_mirror *mirror, uint32_t from)
{
	for (; from < mirror->hops.made; from++) {
		struct router_hop *hop = &mirror->hop[from];

		if (mirror->neighbour[from].known && !mirror->neighbour[from].lasting &&
		    __atomic_load_n(&hop->used, __ATOMIC_RELAXED)) {
			__atomic_store_n(&hop->used, 0, __ATOMIC_RELAXED);
			return from;
		}
	}
	return ROUTE_POOL_NONE;
}

/* Buckets for as many things: a power of two. */
static uint32_t buckets_for(uint32_t count)
{
	uint32_t buckets = 1;

	while (buckets < count && buckets < 1u << 30)
		buckets *= 2;
	return buckets;
}

int route_mirror_begin(struct route_mirror *mirror, const struct route_memory *memory, struct keel_arena *arena)
{
	const uint32_t buckets = buckets_for(memory->routes);
	uint32_t *block_next = keel_arena_zeroed(arena, memory->blocks, sizeof(uint32_t));
	uint32_t *hop_next = keel_arena_zeroed(arena, memory->hops, sizeof(uint32_t));
	uint32_t *first = keel_arena_zeroed(arena, buckets, sizeof(uint32_t));
	struct route *route = keel_arena_zeroed(arena, memory->routes, sizeof(*route));
	uint32_t i;

	memset(mirror, 0, sizeof(*mirror));
	mirror->buckets = buckets_for(memory->hops);
	mirror->neighbour = keel_arena_zeroed(arena, memory->hops, sizeof(*mirror->neighbour));
	mirror->first = keel_arena_zeroed(arena, mirror->buckets, sizeof(uint32_t));
	if (!block_next || !hop_next || !first || !route || !mirror->neighbour || !mirror->first)
		return -ENOMEM;
	mirror->hop = memory->hop;
	memset(mirror->hop, 0, memory->hops * sizeof(*mirror->hop));
	route_table_begin(&mirror->table, memory->root, memory->block, block_next, memory->blocks);
	route_rib_begin(&mirror->rib, route, memory->routes, first, buckets, memory->seed);
	route_pool_begin(&mirror->hops, hop_next, FIRST_HOP, memory->hops);
	for (i = 0; i < NEVER; i++) {
		const struct route own = { .prefix = never[i], .kind = ROUTE_HOST, .table = OWN_TABLE };

		if (!route_rib_add(&mirror->rib, &own))
			return -ENOMEM;
		place(mirror, &own.prefix);
	}
	return 0;
}
