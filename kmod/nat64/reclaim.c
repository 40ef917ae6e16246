// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reclaims the ports of closed TCP connections for a subscriber that has run out of ports. Only whole BIB entries end,
 * so mappings stay endpoint-independent, and the ports stay in the subscriber's blocks, so the log stays correct.
 */
#include "kmod/nat64/host.h"
#include "kmod/nat64/quota.h"
#include "kmod/nat64/state.h"

#define NAT64_RECLAIM_PORTS 8192 /* examined for one SYN, at most */
#define NAT64_RECLAIM_STEPS 16   /* along the list of blocks that cost as much as one port */

struct nat64_reclaim_scan {
	struct nat64_table *table;
	const struct nat64_visit *visit;
	struct nat64_subscriber *subscriber;
	bool dry_run;
	u32 position; /* of the next block in the subscriber's list */
	u32 wraps;    /* times that the position has returned to the head of the list */
};

struct nat64_reclaim_range {
	u32 address;
	u16 first, count;
};

static enum nat64_reuse nat64_reclaim_session_state(const struct nat64_session *session,
						    const struct nat64_visit *visit)
{
	const u64 life = atomic64_read(&session->life);
	const s32 left = nat64_life_end(life) - visit->now;

	/* The fail-over peer carries a replica's packets and decides about its end. */
	if (life & NAT64_LIFE_REPLICA)
		return NAT64_REUSE_NO;
	/* The FIN or RST may have been forged, and the connection may be alive and idle. */
	if (life & NAT64_LIFE_DOUBTED)
		return NAT64_REUSE_NO;
	return nat64_session_reuse(nat64_life_state(life), left > 0 ? left : 0, &visit->policy->lifetimes);
}

/* Requires the binding lock. A BIB entry is as reusable as the least reusable of its sessions. */
static enum nat64_reuse nat64_reclaim_bib_state(const struct nat64_bib *bib, const struct nat64_visit *visit)
{
	enum nat64_reuse least = NAT64_REUSE_NOW;
	const struct nat64_session *session;

	if (bib->fixed || bib->expected)
		return NAT64_REUSE_NO;
	for (session = bib->first_session; session && least != NAT64_REUSE_NO; session = session->sibling_next) {
		const enum nat64_reuse reuse = nat64_reclaim_session_state(session, visit);

		if (reuse < least)
			least = reuse;
	}
	return least;
}

/* Requires the binding lock. The BIB entry ends with its last session. */
static void nat64_reclaim_bib(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_visit *visit)
{
	struct nat64_session *session, *next;

	for (session = bib->first_session; session; session = next) {
		const u64 life = atomic64_read(&session->life);

		next = session->sibling_next;
		/* Packets take no lock, so a SYN may reopen the session until the exchange succeeds. */
		if (nat64_reclaim_session_state(session, visit) != NAT64_REUSE_NOW)
			return;
		if ((u64)atomic64_cmpxchg(&session->life, life, nat64_life_closed(life)) != life)
			return;
		nat64_session_end_locked(table, session, visit->policy, visit->now);
	}
}

static enum nat64_reuse nat64_reclaim_port(const struct nat64_reclaim_scan *scan, __be32 address, __be16 port)
{
	struct nat64_table *table = scan->table;
	struct nat64_bib *bib = nat64_bib_find4(table, NAT64_L4_TCP, address, port);
	enum nat64_reuse reuse = NAT64_REUSE_NO;
	spinlock_t *lock;

	if (!bib || bib->subscriber != scan->subscriber)
		return NAT64_REUSE_NO;
	lock = nat64_binding_lock(table, nat64_bib_hash6(table, NAT64_L4_TCP, &bib->host, bib->port));
	spin_lock_bh(lock);
	/* The entry may have ended before the lock was taken. */
	if (nat64_bib_find4(table, NAT64_L4_TCP, address, port) == bib)
		reuse = nat64_reclaim_bib_state(bib, scan->visit);
	if (reuse == NAT64_REUSE_NOW && !scan->dry_run)
		nat64_reclaim_bib(table, bib, scan->visit);
	spin_unlock_bh(lock);
	return reuse;
}

/* Copies the ports of the next block that serves the packet's mark. Returns false at the end of the list. */
static bool nat64_reclaim_next_range(struct nat64_reclaim_scan *scan, spinlock_t *lock,
				     struct nat64_reclaim_range *range)
{
	const struct nat64_block *block;
	u32 position = 0;

	spin_lock_bh(lock);
	for (block = scan->subscriber->block; block; block = block->next, position++)
		if (position >= scan->position && nat64_block_serves(block, scan->visit->mark))
			break;
	if (block)
		*range = (struct nat64_reclaim_range){ block->place.address, block->first, block->ports.count };
	spin_unlock_bh(lock);
	scan->position = block ? position + 1 : 0;
	return block;
}

/* Continues where the last scan stopped, which favours the oldest connections, up to a block with a reusable port. */
static enum nat64_reuse nat64_reclaim_blocks(struct nat64_reclaim_scan *scan, spinlock_t *lock)
{
	const u32 start = scan->position;
	enum nat64_reuse best = NAT64_REUSE_NO;
	struct nat64_reclaim_range range;
	u32 examined = 0, i;

	while (best != NAT64_REUSE_NOW) {
		if (scan->wraps > 1 || (scan->wraps && scan->position >= start))
			break;
		/* Closed connections may lie further on, where the scan for the retransmitted SYN continues. */
		if (examined >= NAT64_RECLAIM_PORTS)
			return NAT64_REUSE_SOON;
		if (!nat64_reclaim_next_range(scan, lock, &range)) {
			scan->wraps++;
			continue;
		}
		for (i = 0; i < range.count; i++) {
			const enum nat64_reuse reuse =
				nat64_reclaim_port(scan, cpu_to_be32(range.address), cpu_to_be16(range.first + i));

			if (reuse > best)
				best = reuse;
		}
		examined += range.count + scan->position / NAT64_RECLAIM_STEPS;
	}
	return best;
}

static enum nat64_reuse nat64_reclaim_subscriber(struct nat64_reclaim_scan *scan)
{
	struct nat64_subscriber *subscriber = scan->subscriber;
	spinlock_t *lock = nat64_subscriber_lock(scan->table, nat64_subscriber_bucket(scan->table, subscriber));
	struct nat64_reclaim_state state;

	spin_lock_bh(lock);
	state = subscriber->reclaim;
	spin_unlock_bh(lock);
	/* Ports become reusable only when the clock ticks, so a flood of SYNs pays for one vain scan per second. */
	if (state.time == scan->visit->now && state.result != NAT64_REUSE_NOW)
		return state.mark == scan->visit->mark ? (enum nat64_reuse)state.result : NAT64_REUSE_SOON;
	scan->position = state.position;
	state.result = nat64_reclaim_blocks(scan, lock);
	if (scan->dry_run)
		return (enum nat64_reuse)state.result;
	state.position = scan->position;
	state.time = scan->visit->now;
	state.mark = scan->visit->mark;
	spin_lock_bh(lock);
	subscriber->reclaim = state;
	spin_unlock_bh(lock);
	return (enum nat64_reuse)state.result;
}

enum nat64_reuse nat64_reclaim(struct nat64_table *table, const struct nat64_visit *visit,
			       const struct nat64_request *request, enum nat64_verdict refusal, bool dry_run)
{
	struct nat64_visit aimed;
	struct nat64_reclaim_scan scan = { .table = table, .visit = &aimed, .dry_run = dry_run };
	enum nat64_reuse reuse;

	if (nat64_table_is_per_host(table) ||
	    !nat64_quota_reuses_ports(visit->policy, (enum nat64_l4)request->l4, refusal))
		return NAT64_REUSE_NO;
	if (nat64_bib_aim(table, visit, request, &aimed) != NAT64_OK)
		return NAT64_REUSE_NO;
	scan.subscriber = nat64_subscriber_get(table, &request->key.host);
	if (!scan.subscriber)
		return NAT64_REUSE_NO;
	reuse = nat64_reclaim_subscriber(&scan);
	nat64_subscriber_refuse(table, scan.subscriber);
	return reuse;
}
