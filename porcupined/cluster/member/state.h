/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member: its thread, the map, and the state of each part. Unless stated otherwise, all belong to that thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_STATE_H
#define PORCUPINED_CLUSTER_MEMBER_STATE_H

#include <errno.h>
#include <event2/event.h>

#include "porcupined/cluster/member/copy/copy.h"
#include "porcupined/cluster/member/files.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/member/membership/membership.h"
#include "porcupined/cluster/member/peer/peer.h"
#include "porcupined/cluster/member/recovery/recovery.h"
#include "porcupined/cluster/member/rejoin/rejoin.h"
#include "porcupined/cluster/member/replica/absence.h"
#include "porcupined/cluster/member/replica/replicas.h"
#include "porcupined/cluster/member/task.h"
#include "porcupined/cluster/member/view.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/post.h"
#include "tools/lib/keel/workqueue.h"

#define TICK_MS 100
#define SLOW_TICK_MS 500

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): there is one, and its fields are grouped by their owner */
struct member {
	struct mail_host host;
	struct member_options options;
	struct store_config store_config;
	uint64_t store_base; /* the map's, which never changes */
	struct keel_worker_pool *workers;
	struct mail *router;
	uint64_t id;
	bool tiebreaker; /* never changes, so any thread may read it */
	struct event_base *base;
	struct keel_post_box *box;
	struct event *timer;
	int cancel; /* an eventfd that ends the waits of all tasks */
	pthread_t thread;
	bool started;
	uint64_t now, tick_time, slow_time;
	unsigned tasks;

	pthread_mutex_t lock; /* for other threads to read the next two; only the member's thread changes them */
	bool closed;          /* the box takes no more requests */
	struct cluster_map map;
	uint32_t random; /* any thread, under the lock */

	/* membership/ */
	struct member_root root;
	struct member_authority authority;
	/* peer/ */
	struct member_peers peers;
	struct member_listener listener;
	struct member_queries queries;
	struct member_search search;
	struct member_tally tally;
	struct member_meter meter;
	struct cluster_report report; /* this node's */
	/* replica/ */
	struct member_replicas replicas;
	struct member_gather gather;
	struct member_journal journal;
	struct member_progress progress;
	struct member_locks locks;
	struct member_absence absence;
	/* The other parts. */
	struct member_copies copies;
	struct member_rejoin rejoin;
	struct member_recovery recovery;
	struct member_view view;

	_Atomic unsigned version;         /* the active one; see mail/value/version.h */
	_Atomic uint64_t directory_count; /* changes of the directory that local stores have applied */
	uint64_t directory_reported;
	uint64_t change_time; /* at which it last followed a new map */
	bool routes_changed;  /* the router does not know yet */
	bool full, removed, stopping, restarting;
	uint64_t drain_end; /* not 0: the thread ends by then */
	uint64_t failed_time;
	char error[REPLICA_ERROR_SIZE]; /* the local error that stopped the replicas */
};

/* Aborts on any thread but the member's, while that runs. Before and after, the thread that opens and halts stands in. */
#define member_check_thread(member) keel_owner_check(&(member)->host.owner)

/* Unlike CLOCK_MONOTONIC it runs on during a suspension, which a lease must not outlast. */
static inline uint64_t member_clock_us(void)
{
	return keel_clock_us(CLOCK_BOOTTIME);
}

static inline uint64_t member_clock(void)
{
	return keel_clock_ms(CLOCK_BOOTTIME);
}

/* member.c */
/* Stops the replicas, at the end of the current round. */
void member_fail(struct member *member, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* host.c */
void member_host_init(struct member *member);

/* describe.c */
void member_describe_answer(struct member *member, struct keel_buffer *answer);

/* open.c */
/* Whether cluster.listen is set and can be bound. */
int member_listen_check(const struct member_options *options, struct keel_buffer *error);
/* Issues and stores a new certificate if it is due, and makes the TLS context. */
int member_credentials_refresh(struct member *member, struct keel_buffer *error);

#endif
