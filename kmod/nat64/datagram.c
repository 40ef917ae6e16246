// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/datagram.h"

#include "kmod/nat64/prefix.h"

#define WAYS 8
#define SHARES 256 /* of the queue; customers and senders are hashed to them */

struct datagram_key {
	union nat64_addr source, destination;
	u32 identification;
	u8 family;
	u8 protocol;
	u8 zero[2];
};

/* Octets of the datagram that have been seen: [from, to). */
struct datagram_range {
	u32 from, to;
};

struct datagram {
	struct datagram_key key;
	u32 end;      /* when it is forgotten */
	u32 customer; /* a hash */
	u32 serial;   /* of its set, when it was created */
	u8 used;
	u8 first; /* has come: upper and ports */
	u8 bad;   /* fragments overlapped: what still comes is dropped */
	u8 upper;
	u8 udp_zero; /* UDP without a checksum, which only the first fragment shows */
	__be16 source_port, destination_port;
	u16 total;                                /* octets of all of it; 0: the last fragment has not come */
	u16 waiting, waiting_last, waiting_count; /* slots */
	u32 ranges;
	struct datagram_range range[NAT64_DATAGRAM_RANGES];
};

/* A fragment that waits. Slots are numbered from 1; free ones and those of a datagram are chains. */
struct slot {
	void *packet;
	u32 octets;
	u16 next;
	u16 share;
};

struct nat64_datagram_usage {
	u32 slots, octets;
};

struct nat64_datagram_set {
	spinlock_t lock ____cacheline_aligned;
	u32 serial;
	struct datagram datagram[WAYS];
};

struct nat64_datagrams {
	hsiphash_key_t secret;
	u32 sets;
	u32 sweep;       /* the set that the next sweep starts with */
	spinlock_t lock; /* of what follows, which only fragments that wait need; inside a set's lock */
	u32 octets, slots;
	u16 free;
	struct nat64_datagram_usage share[SHARES];
	struct slot slot[NAT64_DATAGRAM_HELD_ALL];
	struct nat64_datagram_set set[];
};

struct nat64_datagrams *nat64_datagrams_new(u32 size)
{
	struct nat64_datagrams *datagrams =
		kvzalloc(sizeof(*datagrams) + size / WAYS * sizeof(datagrams->set[0]), GFP_KERNEL_ACCOUNT);
	u32 i;

	if (!datagrams)
		return NULL;
	spin_lock_init(&datagrams->lock);
	datagrams->sets = size / WAYS;
	for (i = 0; i < datagrams->sets; i++)
		spin_lock_init(&datagrams->set[i].lock);
	get_random_bytes(&datagrams->secret, sizeof(datagrams->secret));
	for (i = 0; i < NAT64_DATAGRAM_HELD_ALL; i++)
		datagrams->slot[i].next = i;
	datagrams->free = NAT64_DATAGRAM_HELD_ALL;
	return datagrams;
}

u32 nat64_datagrams_size(const struct nat64_datagrams *datagrams)
{
	return datagrams->sets * WAYS;
}

void nat64_datagrams_free(struct nat64_datagrams *datagrams, void (*release)(void *packet))
{
	u32 i;

	if (!datagrams)
		return;
	for (i = 0; i < NAT64_DATAGRAM_HELD_ALL; i++)
		if (datagrams->slot[i].packet)
			release(datagrams->slot[i].packet);
	kvfree(datagrams);
}

static void key_of(const struct nat64_flow *flow, struct datagram_key *key)
{
	memset(key, 0, sizeof(*key));
	if (flow->family == 4) {
		key->source.v4 = flow->outer.source.v4;
		key->destination.v4 = flow->outer.destination.v4;
	} else {
		key->source = flow->outer.source;
		key->destination = flow->outer.destination;
	}
	key->identification = flow->outer.identification;
	key->family = flow->family;
	key->protocol = flow->outer.protocol;
}

/* The IPv6 sender's /64, or the IPv4 destination: only a first fragment has the port that would tell more. */
static u32 nat64_datagram_customer(const struct nat64_datagrams *datagrams, const struct datagram_key *key)
{
	const u32 high = (__force u32)(key->family == 4 ? key->destination.v4 : key->source.v6.word[0]);
	const u32 low = key->family == 4 ? 0 : (__force u32)key->source.v6.word[1];

	return hsiphash_3u32(high, low, key->family, &datagrams->secret);
}

static int over(const struct datagram *datagram, u32 now)
{
	return !datagram->used || (s32)(datagram->end - now) <= 0;
}

/* ---- fragments that wait ---------------------------------------------------------------------- */

static u16 nat64_datagram_share(const struct nat64_datagrams *datagrams, const struct datagram *datagram,
				const struct nat64_arrival *arrival)
{
	struct nat64_in6 sender = datagram->key.source.v6;

	if (!arrival->subscriber_length)
		return datagram->customer % SHARES;
	if (datagram->key.family == 6)
		nat64_prefix_mask(&sender, arrival->subscriber_length);
	return hsiphash(&sender, sizeof(sender), &datagrams->secret) % SHARES;
}

/*
 * A datagram with queued fragments cannot be evicted, so a set of them refuses even fragments that come in order.
 * Whether @share may have one more. The last entry stays evictable, however many senders there are. With the locks of
 * the set and the queue held.
 */
static bool nat64_datagram_set_admits(const struct nat64_datagrams *datagrams, const struct nat64_datagram_set *set,
				      u16 share)
{
	u32 way, own = 0, evictable = 0;

	for (way = 0; way < WAYS; way++) {
		const u16 first = set->datagram[way].waiting;

		if (!first)
			evictable++;
		else if (datagrams->slot[first - 1].share == share)
			own++;
	}
	return own + 1 < evictable;
}

/* With the queue's lock held. */
static bool nat64_datagram_queue_admits(const struct nat64_datagrams *datagrams,
					const struct nat64_datagram_usage *share, const struct nat64_arrival *arrival)
{
	const u32 free_slots = NAT64_DATAGRAM_HELD_ALL - datagrams->slots;
	const u32 free_octets = NAT64_DATAGRAM_OCTETS - datagrams->octets;

	if (!free_slots || arrival->octets > free_octets)
		return false;
	return !arrival->rationed || (share->slots < free_slots && share->octets < free_octets);
}

static int hold(struct nat64_datagrams *datagrams, const struct nat64_datagram_set *set, struct datagram *datagram,
		const struct nat64_arrival *arrival)
{
	const u16 share = nat64_datagram_share(datagrams, datagram, arrival);
	const bool needs_way = arrival->rationed && !datagram->waiting;
	struct slot *slot;
	u16 number;

	if (datagram->waiting_count == NAT64_DATAGRAM_HELD)
		return -1;
	spin_lock_bh(&datagrams->lock);
	number = datagrams->free;
	if (!nat64_datagram_queue_admits(datagrams, &datagrams->share[share], arrival) ||
	    (needs_way && !nat64_datagram_set_admits(datagrams, set, share))) {
		spin_unlock_bh(&datagrams->lock);
		return -1;
	}
	slot = &datagrams->slot[number - 1];
	datagrams->free = slot->next;
	WRITE_ONCE(datagrams->octets, datagrams->octets + arrival->octets);
	datagrams->slots++;
	datagrams->share[share].slots++;
	datagrams->share[share].octets += arrival->octets;
	*slot = (struct slot){ .packet = arrival->packet, .octets = arrival->octets, .share = share };
	if (datagram->waiting)
		datagrams->slot[datagram->waiting_last - 1].next = number;
	else
		datagram->waiting = number;
	spin_unlock_bh(&datagrams->lock);
	datagram->waiting_last = number;
	datagram->waiting_count++;
	return 0;
}

static void let_go(struct datagram *datagram, struct nat64_waiting *waiting)
{
	waiting->next = datagram->waiting;
	datagram->waiting = datagram->waiting_last = datagram->waiting_count = 0;
}

void *nat64_datagram_take(struct nat64_datagrams *datagrams, struct nat64_waiting *waiting)
{
	struct slot *slot;
	void *packet;
	u16 number = waiting->next;

	if (!number)
		return NULL;
	slot = &datagrams->slot[number - 1];
	spin_lock_bh(&datagrams->lock);
	packet = slot->packet;
	waiting->next = slot->next;
	WRITE_ONCE(datagrams->octets, datagrams->octets - slot->octets);
	datagrams->slots--;
	datagrams->share[slot->share].slots--;
	datagrams->share[slot->share].octets -= slot->octets;
	*slot = (struct slot){ .next = datagrams->free };
	datagrams->free = number;
	spin_unlock_bh(&datagrams->lock);
	return packet;
}

/* ---- datagrams -------------------------------------------------------------------------------- */

/*
 * Of a full set, the oldest datagram of the customer that has the most there, so that a flood displaces itself. One
 * with queued fragments stays, as the queue has its own limits. NULL if all have some.
 */
static struct datagram *nat64_datagram_choose_victim(struct nat64_datagram_set *set)
{
	struct datagram *victim = NULL, *candidate, *other;
	u64 highest = 0;

	for (candidate = set->datagram; candidate < set->datagram + WAYS; candidate++) {
		u64 count = 0, rank;

		for (other = set->datagram; other < set->datagram + WAYS; other++)
			count += other->customer == candidate->customer;
		rank = count << 32 | (u32)(set->serial - candidate->serial);
		if (!candidate->waiting && rank > highest) {
			highest = rank;
			victim = candidate;
		}
	}
	return victim;
}

/* The datagram, a new one, or NULL. One that is over and has fragments waiting is left to the sweep. */
static struct datagram *find(const struct nat64_datagrams *datagrams, struct nat64_datagram_set *set,
			     const struct datagram_key *key, const struct nat64_arrival *arrival, bool *evicted)
{
	const u32 now = arrival->now;
	struct datagram *first = set->datagram, *room = NULL;
	u32 way;

	for (way = 0; way < WAYS; way++) {
		if (!over(&first[way], now) && !memcmp(&first[way].key, key, sizeof(*key)))
			return &first[way];
		if (over(&first[way], now) && !first[way].waiting)
			room = &first[way];
	}
	if (!room) {
		room = nat64_datagram_choose_victim(set);
		*evicted = room;
	}
	if (room) {
		memset(room, 0, sizeof(*room));
		room->used = 1;
		room->key = *key;
		room->end = now + arrival->lifetime;
		room->customer = nat64_datagram_customer(datagrams, key);
		room->serial = set->serial++;
	}
	return room;
}

enum cover { NEW, SEEN_BEFORE, OVERLAP };

/* Adds [from, to) to the ranges. OVERLAP: part of it was seen before, or there are too many gaps. Ranges that touch become one. */
static enum cover cover(struct datagram *datagram, u32 from, u32 to)
{
	u32 i, touched = datagram->ranges;

	for (i = 0; i < datagram->ranges; i++) {
		if (from >= datagram->range[i].from && to <= datagram->range[i].to)
			return SEEN_BEFORE;
		if (from < datagram->range[i].to && datagram->range[i].from < to)
			return OVERLAP;
		if (datagram->range[i].to == from || datagram->range[i].from == to)
			touched = i;
	}
	if (touched == datagram->ranges) {
		if (datagram->ranges == NAT64_DATAGRAM_RANGES)
			return OVERLAP;
		datagram->range[datagram->ranges++] = (struct datagram_range){ from, to };
		return NEW;
	}
	if (datagram->range[touched].to == from)
		datagram->range[touched].to = to;
	else
		datagram->range[touched].from = from;
	/* It may have closed the gap to another. */
	for (i = 0; i < datagram->ranges; i++) {
		struct datagram_range *other = &datagram->range[i], *grown = &datagram->range[touched];

		if (i == touched || (other->from != grown->to && other->to != grown->from))
			continue;
		grown->from = other->from < grown->from ? other->from : grown->from;
		grown->to = other->to > grown->to ? other->to : grown->to;
		*other = datagram->range[--datagram->ranges];
		break;
	}
	return NEW;
}

/* The last fragment says how long the datagram is: nothing may be behind it. 0: something is. */
static int measure(struct datagram *datagram, u32 to, int last)
{
	u32 i;

	if (datagram->total)
		return to <= datagram->total && (!last || to == datagram->total);
	for (i = 0; last && i < datagram->ranges; i++)
		if (datagram->range[i].to > to)
			return 0;
	if (last)
		datagram->total = to;
	return 1;
}

static int is_icmp(const struct nat64_flow *flow)
{
	return flow->outer.protocol == (flow->family == 4 ? 1 : 58);
}

static u8 upper_of(const struct nat64_flow *flow)
{
	const u8 type = flow->outer.type;

	if (!is_icmp(flow))
		return flow->outer.upper;
	return (flow->family == 4 ? type == 8 || type == 0 : type == 128 || type == 129) ? NAT64_ECHO : NAT64_OTHER;
}

static enum nat64_verdict see(struct nat64_datagrams *datagrams, const struct nat64_datagram_set *set,
			      struct datagram *datagram, struct nat64_flow *flow, const struct nat64_arrival *arrival,
			      struct nat64_waiting *waiting)
{
	struct nat64_half *half = &flow->outer;
	const u32 from = half->fragment_offset, to = from + half->payload;
	enum cover covered;

	if (datagram->bad)
		return NAT64_FRAGMENT_OVERLAP;
	covered = cover(datagram, from, to);
	if (covered == SEEN_BEFORE) /* a copy: as good as the other (RFC 8200 4.5) */
		return NAT64_FRAGMENT_OVERLAP;
	if (covered == OVERLAP || !measure(datagram, to, !(half->flags & NAT64_F_MORE))) {
		datagram->bad = 1;
		let_go(datagram, waiting);
		return NAT64_FRAGMENT_OVERLAP;
	}
	if (!from) {
		datagram->first = 1;
		datagram->upper = upper_of(flow);
		datagram->udp_zero = !!(half->flags & NAT64_F_UDP_ZERO);
		datagram->source_port = half->source_port;
		datagram->destination_port = half->destination_port;
	}
	if (!datagram->first || (datagram->upper == NAT64_ECHO && !datagram->total))
		return hold(datagrams, set, datagram, arrival) ? NAT64_FRAGMENT_LIMIT : NAT64_FRAGMENT_HELD;
	half->upper = datagram->upper;
	if (datagram->udp_zero)
		half->flags |= NAT64_F_UDP_ZERO;
	half->source_port = datagram->source_port;
	half->destination_port = datagram->destination_port;
	half->total = datagram->upper == NAT64_ECHO ? datagram->total : 0;
	if (datagram->waiting) { /* those will be seen again */
		let_go(datagram, waiting);
		datagram->ranges = 1;
		datagram->range[0] = (struct datagram_range){ from, to };
	} else if (datagram->total && datagram->ranges == 1 && !datagram->range[0].from &&
		   datagram->range[0].to == datagram->total) {
		datagram->used = 0;
	}
	return NAT64_OK;
}

enum nat64_verdict nat64_datagram_see(struct nat64_datagrams *datagrams, struct nat64_flow *flow,
				      const struct nat64_arrival *arrival, struct nat64_waiting *waiting)
{
	enum nat64_verdict verdict = NAT64_FRAGMENT_LIMIT;
	struct datagram *datagram;
	struct nat64_datagram_set *set;
	struct datagram_key key;

	BUILD_BUG_ON(sizeof(key) % 8);
	*waiting = (struct nat64_waiting){ 0 };
	key_of(flow, &key);
	set = &datagrams->set[hsiphash(&key, sizeof(key), &datagrams->secret) & (datagrams->sets - 1)];
	spin_lock_bh(&set->lock);
	datagram = find(datagrams, set, &key, arrival, &waiting->evicted);
	if (datagram)
		verdict = see(datagrams, set, datagram, flow, arrival, waiting);
	spin_unlock_bh(&set->lock);
	return verdict;
}

void nat64_datagrams_sweep(struct nat64_datagrams *datagrams, u32 now, struct nat64_waiting *waiting)
{
	u32 index = READ_ONCE(datagrams->sweep), left, way;

	waiting->next = 0;
	if (!READ_ONCE(datagrams->octets))
		return;
	/* Each call returns one datagram, so a large table must not be searched from its start every time. */
	for (left = datagrams->sets; left && !waiting->next; left--) {
		struct nat64_datagram_set *set = &datagrams->set[index++ & (datagrams->sets - 1)];

		spin_lock_bh(&set->lock);
		for (way = 0; way < WAYS && !waiting->next; way++)
			if (over(&set->datagram[way], now))
				let_go(&set->datagram[way], waiting);
		spin_unlock_bh(&set->lock);
	}
	WRITE_ONCE(datagrams->sweep, index);
}
