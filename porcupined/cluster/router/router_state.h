/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the router's files share. Unless stated otherwise, it belongs to the host's thread. */
#ifndef PORCUPINED_CLUSTER_ROUTER_ROUTER_STATE_H
#define PORCUPINED_CLUSTER_ROUTER_ROUTER_STATE_H

#include <errno.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "porcupined/mail/backend.h"
#include "porcupined/store/local/mirror_keywords.h"
#include "porcupined/mail/wire/request.h"
#include "porcupined/cluster/router/router.h"
#include "porcupined/cluster/router/router_admission.h"
#include "porcupined/mail/spool.h"
#include "porcupined/store/local/facts.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define ROUTER_TICK_MS 500
#define ROUTER_CHAINS 4096

/* A hash table of the objects that messages name, by a node and a number. */
struct router_entry {
	LIST_ENTRY(router_entry) link;
	uint64_t node, id;
};

struct router_table {
	LIST_HEAD(, router_entry) chains[ROUTER_CHAINS];
};

/*
 * All calls for a bucket go to one replica, its target, so that a read sees the result of an earlier call, and a reply
 * follows its notifications. After the target has changed, the binding settles: a barrier, then the watches move.
 */
struct router_binding {
	/* Under the router's lock. Other threads only bind an unbound bucket, and add holds at the head. */
	const struct mail_replica *replica; /* the local target; holds no reference */
	uint64_t node;                      /* the remote target, or 0 */
	uint32_t generation;                /* of the target; 0: unbound */
	bool settled;
	LIST_HEAD(, router_hold) holds;

	bool suspect;    /* the target has failed a call */
	bool syncing;    /* a barrier has started since the binding was last unsettled */
	unsigned busy;   /* calls that settle the binding */
	int error;       /* of one of them */
	uint64_t pinned; /* until then the target stays, although the route prefers another */
	uint64_t outage; /* for a shard's first bucket: since when no replica is reachable, or 0 */
	LIST_HEAD(, router_call) waiting;
};

struct router {
	struct mail mail;
	struct mail core; /* passes a call to its bucket's target, and nothing else */
	struct mail_host *host;
	struct keel_worker_pool *callers; /* runs work that makes blocking calls */
	struct keel_worker_pool *workers; /* runs work that waits only for a local replica; created on demand */
	struct spool_area spools;
	struct maildrops *maildrops;
	struct event tick;

	pthread_mutex_t lock;
	atomic_bool stopped, halted; /* set under the lock */
	struct router_binding bindings[STORE_BUCKETS];
	bool held[STORE_BUCKETS]; /* may have holds; a scan of the bindings themselves would touch 256 KiB */
	struct router_admission admission;

	bool draining;     /* refuses the calls of other nodes */
	bool stepped_back; /* see mail_router_step_back() */
	uint64_t last_id;
	size_t active;  /* calls and jobs at local replicas that end on the host's thread */
	size_t stalled; /* threads that have been blocked for long */
	LIST_HEAD(, router_call) calls;
	LIST_HEAD(, router_peer) peers;
	TAILQ_HEAD(, router_served) served;
	struct router_table peer_table, call_table, hold_table, served_table;
};

static inline struct router *router_of(struct mail *mail)
{
	return KEEL_CONTAINER_OF(mail, struct router, mail);
}

/* Aborts on any thread but the host's, while that runs. */
#define router_check_thread(router) keel_owner_check(&(router)->host->owner)

/* ---- router.c ---- */

void router_table_add(struct router_table *table, struct router_entry *entry, uint64_t node, uint64_t id);
struct router_entry *router_table_find(const struct router_table *table, uint64_t node, uint64_t id);
/* Idempotent; a zeroed entry is in no table. */
void router_table_remove(struct router_entry *entry);
void router_timer_set(struct event *timer, uint64_t ms);
/* Returns NULL if the threads cannot be created. */
struct keel_worker_pool *router_workers(struct router *router);
/* Starts a request at a local replica, and returns as start() of a backend. Any thread. */
int router_replica_start(struct mail_replica *replica, struct mail_call *call);
enum mail_peer router_await(struct router *router, uint64_t node);
bool router_replica_serves(struct router *router, const struct mail_replica *replica, uint16_t bucket);
/* Runs a function that makes blocking calls: at once if the call blocks, else on a worker. Any thread. */
int router_run_blocking(struct mail_call *call, int (*run)(struct mail_call *call));

/* ---- router_call.c ---- */

struct router_call;

/* All are optional, and run on the thread that started the call or on the host's. */
struct router_call_ops {
	/* Performs a try at call->replica, in place of the replica's backend. */
	int (*local)(struct router_call *call);
	/* Takes the result of a successful try, and may take call->replica. -EREMOTE repeats the call. */
	int (*accept)(struct router_call *call);
	/* The call has ended. The outer call ends next. */
	void (*done)(struct router_call *call, int error);
	/* Sets the request for a try, which is at call->replica or else at another node. */
	void (*prepare)(struct router_call *call);
};

enum router_call_state { CALL_DUE, CALL_WAITING, CALL_LOCAL, CALL_REMOTE };

/* One call at one bucket, with all its tries. */
struct router_call {
	union mail_request request; /* with the mode of the current try */
	struct router *router;
	struct mail_call *outer; /* may be NULL; gets the results unless there is an arg */
	const struct router_call_ops *ops;
	void *arg;
	bool unordered; /* need not wait for the binding to settle */
	bool unclaimed; /* the other node has kept an object, which is released unless accept() clears this */

	/* The current try. */
	struct mail_replica *replica; /* a reference */
	struct router_entry entry;    /* the other node, and the try's id */
	uint32_t generation;
	struct router_message *message; /* until the request has left completely */
	struct keel_buffer reply;

	enum router_call_state state;
	bool posted, stalled;
	bool recheck;  /* the next try follows a barrier */
	int error;     /* ends a call that is due */
	bool trailing; /* the call is done, and request is now a barrier that orders it before later calls */
	unsigned tries, refusals;
	uint64_t started, search_end;
	uint64_t sent_time; /* of the current try at another node */
	size_t lengths[2];  /* of the buffers to which a try appends */
	struct keel_buffer rows;
	struct keel_post post;
	struct event timer;
	LIST_ENTRY(router_call) link, waiting;
};

/* Both are thread-safe and return NULL if out of memory. The first copies outer's request; the second has a zeroed one. */
struct router_call *router_call_wrap(struct router *router, struct mail_call *outer, const struct router_call_ops *ops);
struct router_call *router_call_new(struct router *router, enum mail_op op, uint16_t bucket,
				    const struct router_call_ops *ops, void *arg);
/* Starts a call with an outer call, on that one's thread. Returns as start() of a backend. */
int router_call_start(struct router_call *call);
/* Starts a call later, on the host's thread. Any thread. Returns 0, or -ECANCELED with the call freed and no done(). */
int router_call_post(struct router_call *call);
/* The same on the host's thread, which has not halted. */
void router_call_queue(struct router_call *call);
/* Ends a try that local() has started, on the thread of request.call.box. */
void router_call_returned(struct router_call *call, int error);
/* The wait for a binding is over; error is that of its settling. */
void router_call_wake(struct router_call *call, int error);
/* Ends a try on the host's thread, and then ends or repeats the call. */
void router_call_tried(struct router_call *call, int error);
void router_calls_halt(struct router *router);

/* ---- router_request.c ---- */

static inline bool router_call_changes(const struct router_call *call)
{
	return call->request.call.op == MAIL_OP_SUBMIT;
}

/* Whether the call has a barrier of its own, or neither reads the replica's state nor promises notifications. */
bool router_request_is_unordered(const union mail_request *request);
/* Whether all buckets of a command are in the shard, as far as the map knows. */
bool router_call_fits(const struct router_call *call);
/* Removes what an earlier try has appended to the request's buffers. */
void router_call_rewind(struct router_call *call);

/* ---- router_remote.c ---- */

/* Returns MAIL_STARTED or an error. */
int router_try_remote(struct router_call *call, uint64_t node);
/* Returns error if the try has had no effect, else -ETIMEDOUT. */
int router_try_abandon(struct router_call *call, int error, bool connected);
/* Takes the reply's memory. Returns false if it is malformed. */
bool router_call_reply(struct router *router, uint64_t node, uint64_t id, struct keel_buffer *reply);
void router_calls_disconnect(struct router *router, uint64_t node);

/* ---- router_binding.c ---- */

/* Whether a try may start at the local replica now. Sets call->generation. Any thread. */
bool router_binding_admit(struct router_call *call, const struct mail_replica *replica);
bool router_binding_is_current(struct router *router, uint16_t bucket, uint32_t generation);
/* Follows the host's advice. Returns a reference if the target is local; else fills route. */
struct mail_replica *router_binding_update(struct router *router, uint16_t bucket, struct mail_route *route);
/* Starts a new generation, although the target may stay the same. */
void router_binding_reset(struct router *router, uint16_t bucket);
/* Requires another barrier at the same target. */
void router_binding_unsettle(struct router *router, uint16_t bucket);
void router_binding_settle(struct router *router, uint16_t bucket);
/* One of the calls that are counted in busy has ended. */
void router_binding_continue(struct router *router, uint16_t bucket, int error);
struct router_hold *router_binding_holds(struct router *router, uint16_t bucket);
void router_bindings_review(struct router *router);
void router_bindings_disconnect(struct router *router, uint64_t node);

/* ---- router_hold.c ---- */

/* A watch, a lock or a cached account: state at the bucket's target, which moves when the target changes. */
struct router_hold {
	struct router *router;
	enum mail_op op;
	atomic_uint references; /* of the owner, of the binding, and of each call or question under way */
	struct store_account account;
	LIST_ENTRY(router_hold) link;
	struct keel_post post;
	bool linked;
	bool closed, restoring;

	uint32_t generation;          /* of the binding at the attachment; 0: detached */
	struct mail_replica *replica; /* a reference, while attached there through local */
	struct router_entry entry;    /* while attached at another node */
	union {
		struct mail_watch watch;
		struct mail_lock lock;
		struct store_account account; /* as it is being fetched */
	} local;

	pthread_mutex_t lock;    /* for the rest; taken after the router's, if at all */
	int account_error;       /* a cached account: the answer, or -EAGAIN */
	uint64_t asked;          /* a cached account: when it was last asked for */
	uint16_t home;           /* a cached account: the bucket in the answer */
	bool questioned, wanted; /* a cached account: asked for once, and twice */
	struct router_watch *watch;
};

/* Any thread. The hold has one reference. Returns NULL if out of memory. */
struct router_hold *router_hold_new(struct router *router, enum mail_op op, const struct store_account *account);
/* Adds the hold to its binding. The caller holds the router's lock. */
void router_hold_link(struct router_hold *hold);
void router_hold_put(struct router_hold *hold);
/* Gives up the owner's reference. Any thread. */
void router_hold_close(struct router_hold *hold);
/* For accept(): attaches the hold where the try took place. Returns 0, or else undoes the try. */
int router_hold_attach(struct router_hold *hold, struct router_call *call);
void router_hold_detach(struct router_hold *hold);
/* A call for the hold, which keeps a reference until its done() puts that. */
struct router_call *router_hold_call(struct router_hold *hold, enum mail_op op, const struct router_call_ops *ops);
/* Attaches a detached lock or account again, in the background. */
void router_hold_restore(struct router_hold *hold);
void router_hold_lost(struct router *router, uint64_t node, uint64_t id);
void router_holds_tick(struct router *router);
void router_holds_halt(struct router *router);
int router_lock_start(struct router *router, struct mail_lock *request);
void router_unlock(struct mail *mail, struct mail_lock *request);

/* ---- router_account.c ---- */

int router_account_start(struct router *router, struct mail_account *request);
/* The call that fills a cached account, or NULL if none is due. */
struct router_call *router_account_call(struct router_hold *hold);

/* ---- router_watch.c ---- */

enum router_step { ROUTER_STEP_NONE, ROUTER_STEP_FIND, ROUTER_STEP_SUBSCRIBE, ROUTER_STEP_LIST };

struct router_watch {
	const struct store_account *owner; /* as in the request, and only compared; under the router's lock */

	/* Under the hold's lock. */
	struct mail_watch *request; /* NULL after mail_unwatch() */
	struct store_id mailbox;
	struct mail_position position; /* that the notifications have reached */
	struct mail_position listed;   /* that the last call has reached */
	bool has_digests;              /* see struct mail_changes */
	struct mirror_keywords keywords;
	bool is_calling; /* events wait in the backlog */
	struct keel_buffer backlog;
	bool is_inexact;               /* see router_old_watch_admits() */
	struct keel_buffer known_lsns; /* uint64_t, rising */

	/* These belong to the call that starts or moves the watch. */
	struct router_call *call;
	struct mail_changes *changes; /* the owner's, or own_changes */
	struct mail_changes own_changes;
	struct keel_buffer names, sets;
	bool is_starting, is_gone;
	enum router_step step; /* at a node of the previous release */
	uint32_t step_generation;
	unsigned step_tries;
};

/* Between nodes, these take the numbers after STORE_MAILBOX_GONE: a replica sends no STORE_VANISHED. */
enum { ROUTER_EVENT_NAMES = STORE_MAILBOX_GONE + 1, ROUTER_EVENT_SETS };

struct router_event {
	enum store_event event;
	struct store_message message;
};

static inline struct router_event router_event_of(enum store_event event, const struct store_message *message)
{
	struct router_event e = { .event = event };

	if (message)
		e.message = *message;
	return e;
}

int router_watch_start(struct router *router, struct mail_watch *request);
void router_unwatch(struct mail *mail, struct mail_watch *request);
void router_watch_free(struct router_watch *watch);
bool router_watch_must_move(const struct router_hold *hold);
/* Attaches a detached watch again, and then calls router_binding_continue(). Returns false if out of memory. */
bool router_watch_move(struct router_hold *hold);
/* Returns false for malformed events. */
bool router_watch_receive(struct router *router, uint64_t node, uint64_t id, struct codec *events);
/* Takes the keywords from the reply to a subscription. */
void router_watch_names_take(struct router_hold *hold);
/* Returns the locked watch of that owner, or NULL. Any thread. */
struct router_hold *router_watch_get(struct router *router, const struct store_account *owner);
void router_watch_put(struct router_hold *hold);

/* ---- router_watch_old.c ---- */

/* Whether the next try is a further step at the same node. */
bool router_old_watch_continues(const struct router_call *call);
void router_old_watch_prepare(struct router_call *call);
/* Returns 0 once the hold is attached and the changes are set, or else as accept(). */
int router_old_watch_accept(struct router_call *call);
/* The caller of these two holds the hold's lock. The first follows each listing. */
void router_old_watch_remember(struct router_watch *watch);
bool router_old_watch_admits(struct router_watch *watch, const struct router_event *e);

/* ---- router_list.c ---- */

int router_watch_list(struct router *router, struct mail_list *request);
int router_watch_keyword(struct router *router, struct mail_submit *request);

/* ---- router_read.c, router_stream.c ---- */

int router_read_open(struct router *router, struct mail_read *request);
int router_read_next(struct mail_read *request);
void router_read_close(struct mail *mail, struct mail_read *request);

/* An open message at a local replica, between its parts. A zeroed one is closed. */
struct router_stream {
	struct mail_replica *replica; /* a reference */
	struct mail_read read;        /* data and len are the bytes that no part has taken yet */
	uint64_t offset;
};

/* Performs MAIL_OP_PART at stream->replica. The envelope is valid until the stream is closed. [blocks] */
int router_stream_read(struct router_stream *stream, struct mail_part *part);
/* The same without a wait, for one small message in memory. Returns false if router_stream_read() is due. */
bool router_stream_try(struct router_stream *stream, struct mail_part *part);
void router_stream_close(struct router *router, struct router_stream *stream);

/* ---- router_resolve.c, router_directory.c ---- */

int router_resolve_start(struct router *router, struct mail_resolve *request);
/* For router_run_blocking(). */
int router_directory_list(struct mail_call *call);
int router_directory_edit(struct mail_call *call);
int router_sync_all(struct mail_call *call);

/* ---- router_link.c ---- */

enum router_message_type {
	ROUTER_REQUEST = 1,
	ROUTER_REPLY,
	ROUTER_REQUEST_MORE,
	ROUTER_REPLY_MORE,
	ROUTER_RELEASE,
	ROUTER_EVENTS,
	ROUTER_LOST,
	ROUTER_ACKNOWLEDGE,
};

#define ROUTER_PART_SIZE (128u << 10)
#define ROUTER_HEAD_MAX (1u << 30)

/*
 * Queues a message and takes head's memory; head and body may be NULL. Only requests and replies may exceed a part. *handle, if
 * given, names the message until it has left. A failure to send leads to mail_router_disconnect(), later. Returns 0
 * or -ENOMEM.
 */
int router_send(struct router *router, uint64_t node, enum router_message_type type, uint64_t id,
		struct keel_buffer *head, const struct mail_body *body, struct router_message **handle);
void router_message_cancel(struct router_message *message);
/* The bytes that wait for the node. */
size_t router_link_backlog(struct router *router, uint64_t node);
/* A call has waited for the node since that time. Pings the node if that is long, and it has replied to nothing else. */
void router_link_await(struct router *router, uint64_t node, uint64_t since, uint64_t now);
/* Whether the node has left a ping unanswered. */
bool router_link_is_deaf(struct router *router, uint64_t node, uint64_t now);
bool router_links_are_idle(struct router *router);
void router_links_halt(struct router *router);

/* ---- router_serve.c ---- */

/* Takes head's memory and the body, which may be NULL. Returns false if the request is malformed. */
bool router_serve(struct router *router, uint64_t node, uint64_t id, struct keel_buffer *head, struct spool *body,
		  uint64_t body_size);
void router_serve_release(struct router *router, uint64_t node, uint64_t id);
/* Releases all that the node has here; 0 stands for all nodes. */
void router_serve_disconnect(struct router *router, uint64_t node);
/* Whether a command of another node is running. */
bool router_serve_is_busy(struct router *router);
void router_serve_review(struct router *router);
void router_serve_tick(struct router *router);

#endif
