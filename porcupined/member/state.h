/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the files of a member share. Unless stated otherwise, it belongs to the member's thread. */
#ifndef PORCUPINED_MEMBER_STATE_H
#define PORCUPINED_MEMBER_STATE_H

#include <errno.h>
#include <event2/event.h>
#include <pthread.h>
#include <sys/queue.h>

#include "porcupined/member/files.h"
#include "porcupined/member/member.h"
#include "porcupined/shard/shard.h"
#include "porcupined/store/command.h"
#include "porcupined/transport/link.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/post.h"

#define CONTAINER_OF(at, type, field) ((type *)(void *)((char *)(at)-offsetof(type, field)))

#define TICK_MS 500
#define PEER_SILENT_MS 2500 /* after which a peer counts as down */
#define HANDSHAKE_MS 10000
#define COPY_TIMEOUT_MS 60000
#define COMMIT_HISTORY 6 /* ticks by which a node may lag and still count as current */

enum { ROOT, MAIL, GROUPS };
#define GROUP_ID(which) ((uint64_t)(which) + 1)

/* Work on a thread of its own. The member halts only after all of it is done. */
struct member_task {
	struct member *member;
	void (*run)(struct member_task *task);  /* on that thread */
	void (*done)(struct member_task *task); /* on the member's thread; frees the task */
	pthread_t thread;
	struct keel_post post;
};

struct member_request {
	struct keel_post post;
	struct member *member;
	struct shard_request request;
	unsigned group;
	struct keel_buffer command;
	struct store_command_call call; /* of a barrier or a root command, only done() and arg */
	uint64_t started;
	/* While the store applies it, or what precedes it. */
	STAILQ_ENTRY(member_request) link;
	size_t bytes;
	bool applied, changes_directory;
	int error;
};

struct member_group {
	struct member *member;
	unsigned which;
	struct shard *shard;  /* NULL once stopped */
	uint64_t fetch_from;  /* the leader whose state is to be copied, until that starts */
	uint64_t fetch_time;  /* of the next attempt, at the earliest */
	uint64_t stuck_index; /* the boundary at which the log could not continue without a copy */
	char fetch_error[PEER_ERROR_SIZE];
};

enum { STATUS_FULL = 1, STATUS_FAILED = 2, STATUS_JOINING = 4 };

struct member_peer {
	struct member *member;
	uint64_t id; /* 0: unused */
	struct peer_link *link;
	bool dialed; /* by this node */
	uint64_t linked_time, heard_time;
	bool dialing;
	uint64_t dial_time;
	char address[PEER_ADDRESS_SIZE]; /* as last announced by the peer, or "" */
	unsigned status;
	uint64_t applied;
	/* The peer copies the state at this index, and needs the entries after it. */
	uint64_t copy_index, copy_deadline;
};

/* The commands that the store is applying, in log order. The store's commit thread uses it too. */
struct member_applier {
	pthread_mutex_t lock; /* protects the fields up to 'paused' */
	STAILQ_HEAD(, member_request) queue;
	size_t count, bytes;
	int error; /* of the store; it applies nothing after it */
	bool paused;
	_Atomic uint64_t lease_end, directory_version;
	uint64_t skip;             /* the store has passed its indexes up to this one */
	uint64_t checkpoint_bytes; /* applied since the last checkpoint */
	uint64_t reported_version; /* to directory_changed() */
	struct keel_post wake;     /* has the thread look at 'paused' and 'error' */
	atomic_bool waking;
};

struct member_journal {
	struct journal_disk *disk;
	struct journal *journal;
	pthread_t thread;
	bool started;
	sem_t wake;
	bool writing;
	atomic_bool ending;
	int result;
	struct keel_post written;
};

struct member {
	struct mail_cluster cluster;
	struct store_proposer proposer;
	struct member_options options;
	struct store *store;
	struct mail *mail;
	uint64_t id;
	struct event_base *base;
	struct keel_post_box *box;
	struct event *timer, *listener;
	int listen_fd;
	int cancel; /* an eventfd that ends the waits of all tasks */
	pthread_t thread;
	bool started;
	uint64_t now, tick_time;

	pthread_mutex_t lock; /* for other threads to read the next four; only the member's thread changes them */
	bool closed;          /* the box takes no more requests */
	struct cluster_map map;
	struct peer_credentials credentials;
	SSL_CTX *tls;

	_Atomic int writable;
	atomic_bool leads;
	_Atomic unsigned version; /* of store commands, that all nodes apply */

	struct member_journal journal;
	struct member_group groups[GROUPS];
	struct member_applier applier;
	struct member_peer peers[CLUSTER_NODES_MAX];
	LIST_HEAD(, member_lock) locks;
	LIST_HEAD(, member_query) queries;
	uint64_t lock_number, query_number;
	unsigned tasks;
	LIST_HEAD(, connection_task) accepted;
	_Atomic unsigned root_waiters; /* requests of operators in the root group */
	bool root_busy;                /* with a request of the member's own */
	bool checkpointing;
	uint64_t commits[COMMIT_HISTORY]; /* of the mail shard at the last ticks, oldest first */
	uint64_t serving_time;            /* when the node last had a leader and a majority */
	uint64_t renewal_time;
	enum cluster_state logged_state;
	bool full, removed, stopping, restarting;
	uint64_t failed_time;
	char error[REPLICA_ERROR_SIZE]; /* the local error that stopped the replicas */
};

static inline struct member *member_of(struct mail_cluster *cluster)
{
	return CONTAINER_OF(cluster, struct member, cluster);
}

/* member.c */
uint64_t member_clock(void);
/* Stops the replicas, at the end of the current round. */
void member_fail(struct member *member, const char *format, ...) __attribute__((format(printf, 2, 3)));
void member_restart(struct member *member);
int member_group_start(struct member *member, unsigned which, struct keel_buffer *error);
/* NULL if the id is unknown or the group has stopped. */
struct shard *member_shard(struct member *member, uint64_t id);

/* task.c. The first two are for other threads, and return false after member_halt(). */
bool member_post(struct member *member, struct keel_post *post);
/* Runs a function on the member's thread and waits for it. */
bool member_call(struct member *member, void (*function)(struct member *member, void *arg), void *arg);
/* Returns false, without a callback, if the member is stopping or has no thread to spare. */
bool member_task_start(struct member *member, struct member_task *task);
/* Any thread. done() gets the result of the machine, or an error of the shard. Takes over the command, if there is one. */
void member_submit(struct member *member, unsigned group, struct keel_buffer *command,
		   const struct store_command_call *call);
/* Reports a request's result and frees it. */
void member_request_end(struct member_request *request, int error);

struct member_waiter {
	sem_t ended;
	int error;
};

/* A call whose done() wakes member_waiter_wait(), which returns its error. */
struct store_command_call member_waiter_init(struct member_waiter *waiter);
int member_waiter_wait(struct member_waiter *waiter);

/* journal.c */
int member_journal_start(struct member *member);
/* Starts a commit if there are changes and none is running. */
void member_journal_flush(struct member *member);
void member_journal_stop(struct member *member);
void member_checkpoint(struct member *member);

/* applier.c: the mail shard's machine. */
void member_applier_init(struct member *member);
int member_mail_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *request);
void member_mail_end(void *group, struct shard_request *request, int error);
/* Any other thread: waits until the store has applied every command that it has been given. Returns 0 or -errno. */
int member_applier_drain(struct member *member);

/* root.c: the root group's machine. */
int member_root_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *request);
void member_root_end(void *group, struct shard_request *request, int error);
/* Replaces the map, durably, if this one is newer. The caller frees *map either way. Returns 0 or -errno. */
int member_map_adopt(struct member *member, struct cluster_map *map);
void member_root_tick(struct member *member);
/* Any other thread. Returns an enum cluster_result or -errno. NULL is a barrier. */
int member_root_submit(struct member *member, const struct cluster_command *command);
/* Any thread. Returns 0 or -ENOMEM. */
int member_map_copy(struct member *member, struct cluster_map *map);
void member_describe_self(const struct member_options *options, struct cluster_node *node);

/* peers.c */
struct member_peer *member_peer_find(struct member *member, uint64_t id);
bool member_peer_is_up(const struct member_peer *peer);
/* Brings the table of peers in line with the map. */
void member_peers_update(struct member *member);
void member_peer_attach(struct member_peer *peer, struct peer_stream *stream, bool dialed);
void member_peer_send(struct member_peer *peer, enum peer_type type, const void *body, size_t len);
void member_peers_tick(struct member *member);
void member_peers_flush(struct member *member);
void member_peers_close(struct member *member);
void member_send_raft(void *group, const struct replica_message *message);
void member_send_forward(void *group, const struct shard_message *message);
void member_log_refusal(const char *address, const char *why);

/* connect.c */
int member_listen(struct member *member, struct keel_buffer *error);
void member_dial(struct member_peer *peer);
/* For tasks: connects to a node of the map, and checks that it is that node. */
int member_connect(struct member *member, struct peer_stream *stream, uint64_t id, const char *address,
		   enum peer_service service);
const char *member_peer_address(const struct member_peer *peer);

/* copy.c */
void member_fetch(void *group, uint64_t leader);
int member_install(void *group, uint64_t index);
/* Starts the copies that member_fetch() has noted. */
void member_fetch_start(struct member_group *group);
int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer);

/* join.c */
int member_join_serve(struct member *member, struct peer_stream *stream);

/* remove.c: turns a result of member_root_submit() into 0, or -errno with a message. */
int member_root_explain(int result, const char *operation, struct keel_buffer *error);

/* lock.c */
void member_lock_ask(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done,
		     void *arg);
/* Returns false for a malformed frame. */
bool member_lock_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Stops waiting for peers that are down. */
void member_locks_review(struct member *member);

/* query.c */
/* Returns false for a malformed frame. */
bool member_query_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Ends the queries that have no answer left to wait for. */
void member_queries_review(struct member *member);

/* status.c */
void member_status_tick(struct member *member);
unsigned member_status_flags(struct member *member, uint64_t *applied);
void member_view(struct member *member, struct cluster_view *view);

/* open.c */
/* Whether cluster.listen is set and can be bound. */
int member_listen_check(const struct member_options *options, struct keel_buffer *error);
/* Issues and stores a new certificate if it is due, and makes the TLS context. */
int member_credentials_refresh(struct member *member, struct keel_buffer *error);

#endif
