/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the hand-over backend share. Unless stated otherwise, it belongs to the backend's thread. */
#ifndef PORCUPINED_CLUSTER_HANDOVER_STATE_H
#define PORCUPINED_CLUSTER_HANDOVER_STATE_H

#include <event2/event.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#include "porcupined/cluster/handover/handover.h"
#include "porcupined/cluster/handover/schedule.h"
#include "porcupined/mail/backend.h"
#include "porcupined/store/txn/handover.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/thread.h"

/* A pass over a shard's references, in search of those that no message has. */
struct release_pass {
	bool running;
	uint16_t bucket; /* with lsn, the last entry that it has seen */
	uint64_t lsn;
	uint64_t visible; /* the store's LSN at its start; 0 calls for another pass */
	uint64_t due;
	unsigned pending; /* releases */
};

struct stuck_list {
	struct keel_buffer rows; /* struct handover_stuck */
	uint64_t count;          /* of hand-overs, also beyond HANDOVER_STUCK_MAX rows */
};

/* The work for one shard that this node leads. */
struct leader {
	struct leader *next;
	struct handover *handover;
	struct mail_replica *replica; /* NULL: retired, and waiting for its calls */
	unsigned users;               /* the list of leaders, and each pending call */

	struct store_account outbox;
	struct store_watch watch;
	atomic_bool arrived; /* set by the watch */
	uint64_t scanned;    /* the store's LSN at the last look at the outbox */
	uint64_t loaded;     /* LSN of the last entry that is in the schedule */
	struct handover_schedule schedule;
	struct keel_buffer sent;       /* struct store_message: entries to expunge */
	struct keel_buffer confirming; /* those of the pending command */
	struct mail_submit confirm;
	bool confirm_pending;
	TAILQ_HEAD(, deferred) deferred;
	uint64_t defer_time; /* before it, no hand-over is deferred, because that was refused */

	struct release_pass pass;

	uint64_t counted; /* the store's LSN for the following */
	struct store_usage waiting, holds, references;
	uint64_t oldest; /* date of the outbox's first entry, or 0 */
};

struct handover {
	struct mail mail;
	struct mail_backend backend;
	struct mail_host *host;
	struct mail *router;
	uint64_t batch_size; /* bytes of bodies from which on a batch takes no further one */

	pthread_t thread;
	struct keel_owner owner;
	struct event_base *base;
	struct keel_post_box *box;
	struct event *tick;
	pthread_mutex_t lock; /* orders posts and the stop */
	bool stopping;        /* under the lock */
	bool stopped;
	unsigned users; /* the owner, and each object that may have a call pending; the last one ends the thread */
	struct keel_post wake_post, stop_post, end_post;
	atomic_bool woken; /* wake_post is on its way */
	struct keel_completion stop_done;

	/* While there is one shard: the queue's account, for a node that had no replica at its start. */
	struct mail_account find;
	bool finding;
	atomic_bool queue_known; /* from then on any thread may read the account */
	struct store_account queue;

	struct keel_buffer stuck; /* struct handover_stuck; under the lock */

	unsigned poll_first_us; /* after which most hand-overs have lately been done; 0 at first */
	struct leader *leaders;
	LIST_HEAD(, accept) accepts; /* those that this thread has taken over */
};

/* handover.c, on any thread. Returns false after mail_stop(). */
bool handover_post(struct handover *handover, struct keel_post *post);
void handover_put(struct handover *handover);
/* A call to the router that ends on this backend's thread. */
struct mail_call handover_call(struct handover *handover, void (*done)(struct mail_call *call));
/* Gives a call to the router the mode and the remaining time of the caller's. */
void handover_call_follow(struct mail_call *call, const struct mail_call *outer, void (*done)(struct mail_call *call));

/* accept.c, on the caller's thread: start() for a command that delivers a body. */
int accept_start(struct handover *handover, struct mail_submit *request);
/* Ends the calls that wait for a timer. */
void accepts_stop(struct handover *handover);

/* fragment.c, on the caller's thread: start() for reads, and their end. */
int fragment_open(struct handover *handover, struct mail_read *request);
int fragment_next(struct mail_read *request);
void fragment_close(struct mail *mail, struct mail_read *request);

/* leader.c: follows the host's list of led shards, and does their periodic work. */
void leaders_tick(struct handover *handover);
/* The function of wake_post. */
void leaders_wake(struct keel_post *post);
void leaders_stop(struct handover *handover);
void leader_put(struct leader *leader);
/* Has outbox_run() called after the other work of the thread. Any thread. */
void leader_wake(struct leader *leader);

/* outbox.c: loads new entries, starts the batches that are due, and expunges the entries that have been sent. */
void outbox_run(struct leader *leader);

/* deferred.c: the hand-overs that their destination has agreed to take out of order. */
/* Takes the items of one message. Returns 0 or -ENOMEM. */
int deferred_add(struct leader *leader, const struct handover_item *items, size_t n);
void deferred_run(struct leader *leader);
/* Frees those that have no call pending, and closes their readers; the others are freed when it ends. */
void deferred_drop(struct leader *leader);
void deferred_report(const struct leader *leader, struct stuck_list *list);

/* stuck.c */
/* Counts and logs a failed attempt that began at 'started'. */
void trouble_note(struct handover_trouble *trouble, const struct leader *leader, uint16_t bucket, int error,
		  uint64_t started);
/* Adds the items, if the trouble has lasted. */
void stuck_add(struct stuck_list *list, const struct leader *leader, const struct handover_trouble *trouble,
	       const struct handover_item *items, size_t n);
void stuck_publish(struct handover *handover);

/* release.c: continues or starts a pass. */
void release_run(struct leader *leader);

#endif
