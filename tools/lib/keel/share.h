/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fair shares of a limited resource, such as connections or requests, and a least transfer rate. A client is what
 * keel_networks_client() makes of an address. Pure apart from one allocation for each client; for one thread.
 */
#ifndef KEEL_SHARE_H
#define KEEL_SHARE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#define KEEL_SHARE_BUCKETS 1024
#define KEEL_SHARE_CLASSES 10

/* One unit, embedded in its holder. Zeroed, it holds nothing. */
struct keel_share {
	struct keel_share_client *client;
	TAILQ_ENTRY(keel_share) link, order;
	uint8_t class; /* 0 when granted; the holder may change it while the share is not preemptible */
	bool preemptible;
};

/* Zeroed, it is empty and unlimited. The limits may change at any time. */
struct keel_share_pool {
	size_t total_max, client_max; /* 0 = no limit */
	uint64_t seed; /* random, so that clients cannot choose their bucket; set while the pool is empty */

	size_t total;
	struct keel_share_class {
		TAILQ_HEAD(, keel_share) preemptible; /* oldest first */
		size_t count;
	} classes[KEEL_SHARE_CLASSES];
	LIST_HEAD(, keel_share_client) buckets[KEEL_SHARE_BUCKETS];
};

enum keel_share_verdict {
	KEEL_SHARE_GRANTED,
	KEEL_SHARE_EXCEEDED, /* the client has client_max */
	KEEL_SHARE_FULL,     /* the pool has total_max, or memory is exhausted */
};

/* The address is in the form of networks.h. An exempt client, such as a proxy, is not limited by client_max. */
enum keel_share_verdict keel_share_get(struct keel_share_pool *pool, struct keel_share *share,
				       const struct in6_addr *address, bool exempt);
/* Does nothing if the share holds nothing. */
void keel_share_put(struct keel_share_pool *pool, struct keel_share *share);
/* Whether the holder may be ended for the sake of another client. A new share is not preemptible. */
void keel_share_set_preemptible(struct keel_share *share, bool preemptible);
/*
 * After KEEL_SHARE_FULL: the share whose holder should be ended, or NULL. It has been preemptible longest, among those
 * of the client that holds most. That client keeps at least as many as this one then has, so the two never take turns.
 * address NULL stands for a client that holds nothing.
 */
struct keel_share *keel_share_find_victim(const struct keel_share_pool *pool, const struct in6_addr *address);
/*
 * A victim in constant time, also where all clients hold equally many: among the few shares of a class that have been
 * preemptible longest, the oldest of the client that holds most. NULL if none is preemptible.
 */
struct keel_share *keel_share_find_oldest(const struct keel_share_pool *pool, unsigned class);
/* The shares of the client with that address; the other shares of a share's client. */
size_t keel_share_count(const struct keel_share_pool *pool, const struct in6_addr *address);
size_t keel_share_count_siblings(const struct keel_share *share);

/*
 * A transfer starts with grace_ms of credit, and every 'bytes_per_second' bytes add a second. The credit never exceeds
 * grace_ms, so a fast start does not pay for a long stall.
 */
struct keel_rate_limit {
	uint64_t bytes_per_second; /* 0 = no limit */
	uint64_t grace_ms;
};

/* Zeroed, it is between transfers. */
struct keel_rate {
	uint64_t deadline_us;
	uint64_t bytes;
};

/* Call it regularly while the peer has bytes to send or to read. bytes counts all so far. True if the peer is too slow. */
bool keel_rate_check(struct keel_rate *rate, const struct keel_rate_limit *limit, uint64_t bytes, uint64_t now_ms);
/* The transfer has ended, or the peer waits for the server. */
void keel_rate_reset(struct keel_rate *rate);

#endif
