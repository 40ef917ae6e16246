/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table's objects and their locks. Only the table's own files (kmod/nat64_table.mk) include this.
 *
 * Locks, outermost first:
 *	binding lock	chosen by IPv6 host and port: all that makes or ends mappings and sessions of it
 *	shard lock	chosen by the CPU: its leases
 *	subscriber lock	chosen by the subscriber: its blocks and counts
 *	pool lock	which blocks are taken
 *	hash locks	removal from a chain
 * Packets of existing sessions take none: they find the session under RCU and change its life word by compare-and-exchange. Whoever changes it to CLOSED
 * owns the session's end.
 */
#ifndef OSNC_NAT64_STATE_H
#define OSNC_NAT64_STATE_H

#include "kmod/nat64/core/window.h"
#include "kmod/nat64/hash.h"
#include "kmod/nat64/table.h"

/* What a packet from IPv6 is found by; a packet from IPv4 by pool address and port with remote and remote_port. */
struct nat64_key6 {
	struct nat64_in6 host;
	__be32 remote;
	__be16 port;
	__be16 remote_port;
} __aligned(8);

/* Two cache lines: one that packets read, one that they may write. */
struct nat64_session {
	struct nat64_link by6;
	struct nat64_link by4;
	struct nat64_key6 key;
	__be32 pool;
	__be16 pool_port;
	u8 l4;
	u8 hairpin : 1;   /* remote is a pool address */
	u8 tracked : 1;   /* nat64_table_claim() */
	u8 offloaded : 1; /* nat64_table_note_offload() */
	struct nat64_bib *bib;
	u64 id;

	/* From the low end: when it ends (32 bits, seconds), state (3), NAT64_LIFE_* (5), generation (8), window (16). */
	atomic64_t life ____cacheline_aligned;
	void *alg; /* cold state of an application gateway, NULL: none */
	u64 way;   /* for nat64_map.way */
	/* Sessions of one mapping with one remote address are a ring; one of them is in the hash peers (address-dependent filtering). */
	struct nat64_link peer;
	struct nat64_session *ring_next, *ring_previous;
	union {
		struct { /* the sessions of its BIB entry, under the binding lock */
			struct nat64_session *sibling_next, **sibling_link;
		};
		struct rcu_head rcu; /* once it has ended */
	};
};

/* A mapping that was made for one connection from one peer, which is not there yet: a session with the peer's port 0 stands for it. */
enum nat64_expectation {
	NAT64_EXPECTED_NOT,
	NAT64_EXPECTED_WAITING, /* only that peer may open a session */
	NAT64_EXPECTED_TAKEN,   /* it did: nobody else */
};

/* (X', x) <-> (T, t). */
struct nat64_bib {
	struct nat64_link by6;
	struct nat64_link by4;
	struct nat64_in6 host;
	__be32 pool;
	__be16 port;
	__be16 pool_port;
	u8 l4;
	u8 fixed : 1;   /* by hand: lives without sessions */
	u8 reused : 1;  /* its port skipped the hold-down */
	u8 counted : 1; /* in its subscriber's hosts */
	u8 dying;       /* its block has gone: no new sessions */
	u8 expected;    /* enum nat64_expectation */
	u32 sessions;
	struct nat64_subscriber *subscriber;
	u64 id;
	union {
		struct { /* under the binding lock */
			struct nat64_session *first_session;
			struct nat64_block *block; /* that has its port; NULL for a static entry */
		};
		struct rcu_head rcu; /* once it has ended */
	};
};

struct nat64_block {
	struct nat64_block *next; /* of the subscriber */
	struct nat64_pool_place place;
	u32 mark;
	u16 first;
	u8 dying;          /* in no pool any more */
	u8 halvings : 2;   /* of its pool entry */
	u8 foreign : 1;    /* the fail-over peer assigns its ports */
	u8 has_static : 1; /* a whole address that has, or had, static BIB entries */
	u64 id;
	struct nat64_ports ports;
};

/* The last scan for ports of closed connections. */
struct nat64_reclaim_state {
	u32 time, mark;
	u32 position : 30; /* in the list of blocks, where the next scan starts */
	u32 result : 2;    /* enum nat64_reuse */
};

#define NAT64_BUSY_BIBS 256         /* a subscriber becomes busy with more BIB entries than this */
#define NAT64_FAIRNESS_COUNTERS 232 /* in each row of the sketch; struct nat64_busy then fits 4 KiB */

/* What only a busy subscriber needs. All but sessions is under its lock. */
struct nat64_busy {
	struct nat64_credits sessions;
	s32 hosts[2][NAT64_FAIRNESS_COUNTERS]; /* fairness.c */
	struct {
		u32 time, mark;
		u8 protocols; /* 1 << enum nat64_l4 */
	} full;               /* only the first blocks of the list can have a free port for these, during this second */
	u32 second, mappings; /* made under the lock in that second */
	u32 leases;
};

struct nat64_subscriber {
	struct nat64_subscriber *next;
	struct nat64_in6 prefix;
	atomic_t sessions; /* nat64_subscriber_sessions() */
	u32 bibs;          /* references: BIB entries, leases and their ports */
	struct nat64_block *block;
	struct nat64_busy *busy; /* set once, with release */
	struct nat64_reclaim_state reclaim;
};

/* A port of a mapping by hand: no block gives it out. */
struct nat64_reserved {
	struct nat64_reserved *next;
	u32 address; /* host order */
	u16 port;
	u8 l4;
};

/* A SYN from IPv4 that waits. */
struct nat64_held {
	void *packet; /* NULL: free */
	__be32 pool, remote;
	__be16 pool_port, remote_port;
	u32 end;
};

#define NAT64_LEASE_SLOTS 8

/* The state of one CPU. */
struct nat64_shard {
	spinlock_t lock ____cacheline_aligned;
	atomic64_t ids;
	struct nat64_lease *lease[NAT64_LEASE_SLOTS]; /* changed under the lock */
};

#define NAT64_HOST_COUNTERS 1024
#define NAT64_HELD_MAX 64
#define NAT64_HELD_FILTER 1024
#define NAT64_BINDING_LOCKS 1024
#define NAT64_SUBSCRIBER_BUCKETS 4096
#define NAT64_SUBSCRIBER_LOCKS 4096

struct nat64_table {
	/* read by every packet */
	struct nat64_hash by6, by4;
	hsiphash_key_t keys[NAT64_L4_COUNT];
	struct nat64_pool *pool; /* READ_ONCE; changed under pool_lock, with release */
	/* read when something is made or ends */
	struct nat64_hash peers, bib6, bib4;
	spinlock_t *binding_locks;
	struct nat64_subscriber **subscribers;
	spinlock_t *subscriber_locks;
	hsiphash_key_t key;
	struct nat64_shape shape;
	const struct nat64_owner *calls;
	void *owner;
	struct nat64_share *share;
	u32 listening;
	u32 forwards; /* static BIB entries with the address 0 */
	u8 leases_paused;
	u8 held_filter[NAT64_HELD_FILTER]; /* held SYNs by hash; written under held_lock */

	/* written then, by one CPU each */
	struct nat64_shard shard[NAT64_SHARDS];
	struct nat64_credits session_credits, bib_credits;

	/* written once for a batch of sessions */
	atomic_t sessions ____cacheline_aligned;
	atomic_t bibs;

	/* written for a block or a subscriber, or more rarely */
	atomic_t fixed ____cacheline_aligned;
	atomic_t subscriber_count, blocks, held_count;
	atomic_t attached; /* sessions with state of a gateway */
	atomic64_t block_ids;
	spinlock_t pool_lock; /* the pool's blocks, ids of blocks, reserved */
	u8 moving;            /* another pool is coming: no new blocks */
	struct nat64_reserved *reserved;
	atomic_t host_counts[2][NAT64_HOST_COUNTERS]; /* host.c */
	spinlock_t held_lock;
	struct nat64_held held[NAT64_HELD_MAX];
	u8 complete; /* nat64_table_complete() */
	u8 gc_pass;
	u32 gc_session, gc_subscriber;
	u32 gc_session_rest, gc_subscriber_rest; /* 256ths of a bucket that are due */
};

/* ---- counts and IDs --------------------------------------------------------------------------- */

static inline struct nat64_tally nat64_table_sessions(struct nat64_table *table)
{
	return (struct nat64_tally){ &table->sessions, &table->session_credits };
}

static inline struct nat64_tally nat64_table_bibs(struct nat64_table *table)
{
	return (struct nat64_tally){ &table->bibs, &table->bib_credits };
}

static inline struct nat64_tally nat64_subscriber_sessions(struct nat64_subscriber *subscriber)
{
	struct nat64_busy *busy = READ_ONCE(subscriber->busy);

	return (struct nat64_tally){ &subscriber->sessions, busy ? &busy->sessions : NULL };
}

/* IDs are unique within a table: each shard has one remainder of this divisor, and blocks have remainder 0. */
#define NAT64_ID_STRIDE (NAT64_SHARDS + 1)

static inline u64 nat64_table_new_id(struct nat64_table *table)
{
	const u32 shard = nat64_shard_index();

	return atomic64_inc_return(&table->shard[shard].ids) * NAT64_ID_STRIDE + shard + 1;
}

/* Rises with time. */
static inline u64 nat64_table_new_block_id(struct nat64_table *table)
{
	return atomic64_inc_return(&table->block_ids) * NAT64_ID_STRIDE;
}

/* ---- life words ------------------------------------------------------------------------------- */

/* Fail-over. A packet writes a life word without these, so the packet path needs no code for them. */
#define NAT64_LIFE_REPLICA (1ULL << 39)     /* imported, and no packet since */
#define NAT64_LIFE_EXPORTED (1ULL << 38)    /* reported to the peer, and no packet since */
#define NAT64_LIFE_UNCONFIRMED (1ULL << 37) /* a replica that the current bulk transfer has not contained yet */

/* The flags of struct nat64_window. */
#define NAT64_LIFE_DOUBTED (1ULL << 36)
#define NAT64_LIFE_WINDOW_KNOWN (1ULL << 35)

static inline u64 nat64_life(u32 end, u8 state, u8 generation)
{
	BUILD_BUG_ON(NAT64_STATE_COUNT > 8);
	return end | (u64)state << 32 | (u64)generation << 40;
}

static inline u32 nat64_life_end(u64 life)
{
	return (u32)life;
}

static inline u8 nat64_life_state(u64 life)
{
	return life >> 32 & 7;
}

static inline u8 nat64_life_generation(u64 life)
{
	return life >> 40;
}

static inline struct nat64_window nat64_life_window(u64 life)
{
	return (struct nat64_window){
		.position = life >> 48,
		.known = !!(life & NAT64_LIFE_WINDOW_KNOWN),
		.doubted = !!(life & NAT64_LIFE_DOUBTED),
	};
}

static inline u64 nat64_life_of_window(const struct nat64_window *window)
{
	return (u64)window->position << 48 | window->known * NAT64_LIFE_WINDOW_KNOWN |
	       window->doubted * NAT64_LIFE_DOUBTED;
}

static inline u64 nat64_life_closed(u64 life)
{
	return (life & NAT64_LIFE_REPLICA) |
	       nat64_life(nat64_life_end(life), NAT64_STATE_CLOSED, nat64_life_generation(life));
}

static inline int nat64_life_over(u64 life, u32 now)
{
	return nat64_life_state(life) == NAT64_STATE_CLOSED || (s32)(nat64_life_end(life) - now) <= 0;
}

/* ---- table.c: finding ------------------------------------------------------------------------- */

u32 nat64_hash6(const struct nat64_table *table, enum nat64_l4 l4, const struct nat64_key6 *key);
u32 nat64_hash4(const struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port, __be32 remote,
		__be16 remote_port);
/* Not CLOSED, but perhaps over. */
struct nat64_session *nat64_find6(struct nat64_table *table, enum nat64_l4 l4, const struct nat64_key6 *key);
void nat64_describe_session(const struct nat64_session *session, u32 now, struct nat64_event *event);
void nat64_describe_bib(const struct nat64_bib *bib, struct nat64_event *event);

static inline int nat64_listened(const struct nat64_table *table, enum nat64_event_type type)
{
	return READ_ONCE(table->listening) >> type & 1;
}

/* ---- bib.c: mappings -------------------------------------------------------------------------- */

int nat64_bib_module_init(void);
void nat64_bib_module_exit(void);

u32 nat64_bib_hash6(const struct nat64_table *table, enum nat64_l4 l4, const struct nat64_in6 *host, __be16 port);
/* The binding lock of a nat64_bib_hash6(). */
spinlock_t *nat64_binding_lock(struct nat64_table *table, u32 value);
/* Waits for the sessions and BIB entries that are being created or removed. */
void nat64_binding_barrier(struct nat64_table *table);

/* value: nat64_bib_hash6(). */
struct nat64_bib *nat64_bib_find6(struct nat64_table *table, enum nat64_l4 l4, const struct nat64_in6 *host,
				  __be16 port, u32 value);
struct nat64_bib *nat64_bib_find4(struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port);

/* The entry that a packet from IPv4 reaches: that of its address and port, or a port forward. */
struct nat64_bib *nat64_bib_find_inbound(struct nat64_table *table, enum nat64_l4 l4, __be32 pool, __be16 pool_port);

/* What a packet without a session asks for; from6: key.host and key.port are set, else pool and pool_port. */
struct nat64_request {
	u8 l4;
	u8 from6;
	struct nat64_key6 key;
	__be32 pool;
	__be16 pool_port;
};

/* Fills aimed, the visit with which a port for request is chosen. Returns NAT64_OK or NAT64_NO_ROUTE. */
enum nat64_verdict nat64_bib_aim(struct nat64_table *table, const struct nat64_visit *visit,
				 const struct nat64_request *request, struct nat64_visit *aimed);
/* With the binding lock held: sets request's address and port to those that it has through bib. */
enum nat64_verdict nat64_bib_resolve(struct nat64_table *table, const struct nat64_visit *visit,
				     struct nat64_request *request, const struct nat64_bib *bib);
/* With the binding lock held: a mapping for request's host and port, or NULL and why. */
struct nat64_bib *nat64_bib_make(struct nat64_table *table, const struct nat64_visit *visit,
				 const struct nat64_request *request, enum nat64_verdict *verdict);
/* With the binding lock held: the BIB entry of the peer's session. Returns as nat64_table_import(). */
int nat64_bib_import(struct nat64_table *table, const struct nat64_event *record, u32 now, struct nat64_bib **out);
/* With the binding lock held and no session left. */
void nat64_bib_end(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_policy *policy, u32 now);
/* No new sessions for this mapping. */
void nat64_bib_condemn(struct nat64_table *table, struct nat64_bib *bib);
/* Frees without ado: the table is going. */
void nat64_bib_free(struct nat64_bib *bib);

/* With the binding lock held: ends a dynamic entry, unless another CPU has claimed one of its sessions and will. */
void nat64_bib_evict(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_policy *policy, u32 now);

/*
 * nat64_table_fix() without the reservation of the port. A port forward displaces a dynamic entry of its IPv6 endpoint;
 * -EAGAIN: another CPU is still ending that entry.
 */
int nat64_bib_fix(struct nat64_table *table, const struct nat64_fixed *fixed, const struct nat64_policy *policy,
		  u32 now);
/* Ends it. -EAGAIN: it has sessions; it gets no more, end them and try again. */
int nat64_bib_unfix(struct nat64_table *table, const struct nat64_fixed *fixed, const struct nat64_policy *policy,
		    u32 now);

/* ---- binding.c: sessions ---------------------------------------------------------------------- */

int nat64_binding_module_init(void);
void nat64_binding_module_exit(void);

/* Decides (nat64_session_open()), makes what is needed and fills request's other half. */
enum nat64_verdict nat64_binding_open(struct nat64_table *table, const struct nat64_visit *visit,
				      struct nat64_request *request);
/* With the binding lock held: what the packet asks for; bib: the mapping, or NULL. step is filled for NAT64_OPEN_CREATE. */
enum nat64_open nat64_binding_weigh(struct nat64_table *table, const struct nat64_visit *visit,
				    const struct nat64_request *request, const struct nat64_bib *bib,
				    struct nat64_step *step);
/* With the binding lock held: creates a replica on bib. */
enum nat64_verdict nat64_session_import(struct nat64_table *table, const struct nat64_visit *visit,
					struct nat64_request *request, struct nat64_bib *bib,
					const struct nat64_step *step);
/* Changes the life word to CLOSED unless somebody else did: 1: the end is the caller's. */
int nat64_session_claim(struct nat64_session *session);
/* Ends a session that the caller claimed, and its mapping with the last one. */
void nat64_session_end(struct nat64_table *table, struct nat64_session *session, const struct nat64_policy *policy,
		       u32 now);
/* The same with the binding lock held. */
void nat64_session_end_locked(struct nat64_table *table, struct nat64_session *session,
			      const struct nat64_policy *policy, u32 now);
/*
 * With the binding lock held: a session from ends->host and port, with ends->remote and port 0, that no packet made. bib: the mapping, or NULL: one is
 * made, and given back. 0 or -ENOSPC.
 */
int nat64_binding_expect(struct nat64_table *table, const struct nat64_visit *visit, const struct nat64_ends *ends,
			 u32 lifetime, struct nat64_bib **bib);
/* Frees without ado. */
void nat64_session_free(struct nat64_session *session);

/* ---- forward.c -------------------------------------------------------------------------------- */

struct nat64_bib *nat64_forward_find(struct nat64_table *table, enum nat64_l4 l4, __be16 port);
/* nat64_bib_resolve()'s address for a port forward. Returns NAT64_OK or NAT64_NO_ROUTE. */
enum nat64_verdict nat64_forward_resolve(struct nat64_table *table, const struct nat64_visit *visit,
					 struct nat64_request *request);
/* nat64_table_fix() for a port forward. */
int nat64_forward_add(struct nat64_table *table, const struct nat64_policy *policy, const struct nat64_fixed *fixed,
		      u32 now);

/* ---- foresee.c -------------------------------------------------------------------------------- */

/* What nat64_binding_open() would say of a packet that has no living session, and fill in of request. */
enum nat64_verdict nat64_foresee_open(struct nat64_table *table, const struct nat64_visit *visit,
				      struct nat64_request *request, struct nat64_foresight *foresight);
/* The cheap part of that for a packet from IPv6: see nat64_table_peek_64(). */
enum nat64_verdict nat64_foresee_source(struct nat64_table *table, const struct nat64_visit *visit,
					struct nat64_request *request, struct nat64_map *map);

/* ---- reclaim.c -------------------------------------------------------------------------------- */

/*
 * With no lock held, after a request from IPv6 was refused: ends BIB entries of its subscriber whose connections are all
 * closed, unless this is a dry run. NAT64_REUSE_NOW: there were some, so the request is worth repeating.
 */
enum nat64_reuse nat64_reclaim(struct nat64_table *table, const struct nat64_visit *visit,
			       const struct nat64_request *request, enum nat64_verdict refusal, bool dry_run);

/* ---- fairness.c; with the subscriber's lock held ---------------------------------------------- */

/* Whether the host may have another port of its subscriber. */
bool nat64_fairness_allows(struct nat64_table *table, struct nat64_subscriber *subscriber,
			   const struct nat64_visit *visit, const struct nat64_in6 *host, enum nat64_l4 l4);
/* Whether ports are so plentiful that no host can reach its share with those that all CPUs may have leased. */
bool nat64_fairness_is_slack(struct nat64_table *table, const struct nat64_subscriber *subscriber,
			     const struct nat64_visit *visit);
/* Needs no lock. Whether the hosts of a busy subscriber are counted, and the key under which an entry is. */
bool nat64_fairness_applies(const struct nat64_table *table, const struct nat64_policy *policy);
u32 nat64_fairness_key(const struct nat64_table *table, const struct nat64_in6 *host, enum nat64_l4 l4);
void nat64_fairness_count(struct nat64_busy *busy, u32 key, int change);
/* Counts a dynamic BIB entry for its host, before it is in the hashes; and removes it from that count. */
void nat64_fairness_add(const struct nat64_table *table, const struct nat64_policy *policy, struct nat64_bib *bib);
void nat64_fairness_remove(const struct nat64_table *table, const struct nat64_bib *bib);

/* ---- replica.c -------------------------------------------------------------------------------- */

/* Reports the session's state and lifetime to the peer, with these NAT64_SYNC_* flags. */
void nat64_replica_export(struct nat64_table *table, const struct nat64_session *session, u32 now, u8 flags);
/* The same if the session has had a packet since its last refresh. */
void nat64_replica_refresh(struct nat64_table *table, struct nat64_session *session, u32 now);
/* Gives the subscriber the record's block, *out, and takes a session's port. Returns as nat64_table_import(). */
int nat64_replica_take_port(struct nat64_table *table, struct nat64_subscriber *subscriber,
			    const struct nat64_event *record, u32 now, struct nat64_block **out);

/* ---- port.c ----------------------------------------------------------------------------------- */

/* Gives a new BIB entry its subscriber, with a reference, and its address and port. */
enum nat64_verdict nat64_port_assign(struct nat64_table *table, struct nat64_bib *bib, const struct nat64_visit *visit);
/* What nat64_port_assign() would return for key, if this many of its subscriber's sessions end first. */
enum nat64_verdict nat64_port_foresee(struct nat64_table *table, const struct nat64_key6 *key,
				      const struct nat64_visit *visit, enum nat64_l4 l4, u32 ending);
/* Releases a dynamic BIB entry's port and its reference to the subscriber. */
void nat64_port_release(struct nat64_table *table, const struct nat64_bib *bib, const struct nat64_policy *policy,
			u32 now);
/* With the subscriber's lock held: takes a port of any block that it has. Returns its index in *of, or -1. */
int nat64_port_take_owned(struct nat64_table *table, struct nat64_subscriber *subscriber,
			  const struct nat64_visit *visit, enum nat64_l4 l4, struct nat64_block **of);
/* Whether a port forward, the router itself or another NAT uses the port with this index. */
bool nat64_port_unavailable(struct nat64_table *table, const struct nat64_visit *visit, enum nat64_l4 l4,
			    const struct nat64_block *block, u16 index);

static inline void nat64_bib_set_port(struct nat64_bib *bib, struct nat64_block *block, u16 index)
{
	bib->block = block;
	bib->pool = cpu_to_be32(block->place.address);
	bib->pool_port = cpu_to_be16(block->first + index);
}

/* ---- lease.c; without a subscriber's lock ----------------------------------------------------- */

#define NAT64_LEASE_PORTS 32

/* Does what nat64_port_assign() does, from this CPU's lease for the subscriber. False if there is none to use. */
bool nat64_lease_take(struct nat64_table *table, const struct nat64_in6 *prefix, u32 bucket, struct nat64_bib *bib,
		      const struct nat64_visit *visit);
/* Starts a lease on this CPU for further entries like bib, if its slot is free. */
void nat64_lease_start(struct nat64_table *table, u32 bucket, const struct nat64_bib *bib, u32 mark);
/* Ends the leases of the subscriber with this prefix, or all with NULL. Their ports are free again. */
void nat64_lease_recall(struct nat64_table *table, const struct nat64_in6 *prefix);
/* No lease exists between these two calls. One caller at a time. */
void nat64_lease_pause(struct nat64_table *table);
void nat64_lease_resume(struct nat64_table *table);

/* ---- subscriber.c ----------------------------------------------------------------------------- */

/* Finds or makes it and counts one mapping in. NULL: no memory. */
struct nat64_subscriber *nat64_subscriber_get(struct nat64_table *table, const struct nat64_in6 *host);
/* Counts one mapping out. */
void nat64_subscriber_put(struct nat64_table *table, struct nat64_subscriber *subscriber);
/* The same of a mapping that came to nothing. Who has nothing else is freed at once: forged sources must not pile up until the next sweep. */
void nat64_subscriber_refuse(struct nat64_table *table, struct nat64_subscriber *subscriber);
/* The bucket of a host's subscriber; fills prefix. */
u32 nat64_subscriber_place(const struct nat64_table *table, const struct nat64_in6 *host, struct nat64_in6 *prefix);
/* With the bucket's lock held: the subscriber or NULL; nat64_subscriber_get(); nat64_subscriber_refuse(). */
struct nat64_subscriber *nat64_subscriber_find(const struct nat64_table *table, u32 bucket,
					       const struct nat64_in6 *prefix);
struct nat64_subscriber *nat64_subscriber_get_locked(struct nat64_table *table, u32 bucket,
						     const struct nat64_in6 *prefix);
void nat64_subscriber_refuse_locked(struct nat64_table *table, u32 bucket, struct nat64_subscriber *subscriber);
/* With the subscriber's lock held: assigns it another block of the packet's mark, or returns NULL and why. */
struct nat64_block *nat64_subscriber_add_block(struct nat64_table *table, struct nat64_subscriber *subscriber,
					       const struct nat64_visit *visit, enum nat64_verdict *verdict);
/* With the subscriber's lock held: its address among those of a mark, or 0 if it has none yet. */
u32 nat64_subscriber_address(const struct nat64_subscriber *subscriber, u32 mark);
/* With the subscriber's lock held: its blocks of the packet's mark, in blocks of full size, up to max_blocks. */
u32 nat64_subscriber_count_blocks(const struct nat64_subscriber *subscriber, const struct nat64_visit *visit);
/* With the subscriber's lock held: gives it the block that contains this port. Returns as nat64_table_import(). */
int nat64_subscriber_claim(struct nat64_table *table, struct nat64_subscriber *subscriber, u32 address, u16 port,
			   u32 now, struct nat64_block **out);
bool nat64_subscriber_covers(const struct nat64_table *table, const struct nat64_subscriber *subscriber,
			     const struct nat64_in6 *host);
u32 nat64_subscriber_bucket(const struct nat64_table *table, const struct nat64_subscriber *subscriber);

/* Over the subscribers of a bucket, and their blocks. */
static inline spinlock_t *nat64_subscriber_lock(struct nat64_table *table, u32 bucket)
{
	return &table->subscriber_locks[bucket & (NAT64_SUBSCRIBER_LOCKS - 1)];
}

/* address, port: in host order. */
static inline int nat64_block_has(const struct nat64_block *block, u32 address, u16 port)
{
	/* An echo identifier can be 0. */
	if (block->ports.count == NAT64_BLOCK_WHOLE)
		return block->place.address == address;
	return block->place.address == address && port >= block->first && port - block->first < block->ports.count;
}

/* Whether new BIB entries with this mark may use the block. */
static inline bool nat64_block_serves(const struct nat64_block *block, u32 mark)
{
	return block->mark == mark && !block->dying && !block->foreign;
}

/* The one that has this port, or NULL. With its lock held. */
static inline struct nat64_block *nat64_subscriber_block(struct nat64_subscriber *subscriber, u32 address, u16 port)
{
	struct nat64_block *block;

	for (block = subscriber->block; block; block = block->next)
		if (nat64_block_has(block, address, port))
			return block;
	return NULL;
}

/* Withholds the port from new mappings of its block. Returns 0, or -1 if the block knows it as taken. */
int nat64_block_reserve(struct nat64_block *block, const struct nat64_reserved *reserved);
/* Keeps a port for a mapping by hand, out of all blocks: 0, -EEXIST (somebody has it), -ENOMEM. */
int nat64_subscriber_reserve(struct nat64_table *table, enum nat64_l4 l4, __be32 address, __be16 port);
void nat64_subscriber_unreserve(struct nat64_table *table, const struct nat64_policy *policy, enum nat64_l4 l4,
				__be32 address, __be16 port, u32 now);
/* 1: the port's block is in no pool any more. */
int nat64_subscriber_lost(struct nat64_table *table, struct nat64_subscriber *subscriber, __be32 address, __be16 port);
/* Frees blocks of this bucket on which nothing is, and subscribers without any. */
void nat64_subscriber_sweep(struct nat64_table *table, u32 bucket, const struct nat64_policy *policy, u32 now);
/* Frees dying blocks, on which nothing is any more. */
void nat64_subscriber_drop_dying(struct nat64_table *table, u32 bucket);
/* 1: event is the block of this bucket with the highest id below this one (0: of all). */
int nat64_subscriber_block_below(struct nat64_table *table, u32 bucket, u64 id, struct nat64_event *event);

/* ---- held.c: SYNs that wait -------------------------------------------------------------------- */

/* Keeps the SYN until end: 0, -EEXIST (one like it waits), -ENOSPC. */
int nat64_held_add(struct nat64_table *table, const struct nat64_request *request, u32 end, void *packet);
/* A SYN from IPv6 goes to (remote, remote_port) from this mapping: 1 if one from there was waiting for it; it is given back. */
int nat64_held_match(struct nat64_table *table, __be32 pool, __be16 pool_port, __be32 remote, __be16 remote_port);
void nat64_held_sweep(struct nat64_table *table, u32 now);
void nat64_held_free_all(struct nat64_table *table);

#endif
