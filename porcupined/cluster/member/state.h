/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that the files of a member share. Unless stated otherwise, it belongs to the member's thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_STATE_H
#define PORCUPINED_CLUSTER_MEMBER_STATE_H

#include <errno.h>
#include <event2/event.h>

#include "porcupined/cluster/member/files.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/member/peer/tally.h"
#include "porcupined/cluster/member/recovery/recovery.h"
#include "porcupined/cluster/member/rejoin/rejoin.h"
#include "porcupined/cluster/member/replica/group.h"
#include "porcupined/cluster/placement/backoff.h"
#include "porcupined/cluster/placement/contact.h"
#include "porcupined/cluster/placement/disk.h"
#include "porcupined/cluster/placement/outcomes.h"
#include "porcupined/cluster/transport/link.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/post.h"
#include "tools/lib/keel/share.h"
#include "tools/lib/keel/thread.h"
#include "tools/lib/keel/workqueue.h"

#define TICK_MS 100
#define SLOW_TICK_MS 500
#define STATUS_SHARED_MS 500   /* between statuses to a peer that shares a group */
#define STATUS_RELAXED_MS 2000 /* if this node only follows in those groups, and all are idle */
#define PEER_SILENT_MS 2000    /* after which a peer that owes a frame counts as down */
#define HANDSHAKE_MS 10000
#define COPY_TIMEOUT_MS 60000

/* Work on a thread of its own. The member halts only after all of it is done. */
struct member_task {
	struct member *member;
	void (*run)(struct member_task *task);  /* on that thread */
	void (*done)(struct member_task *task); /* on the member's thread; frees the task */
	pthread_t thread;
	struct keel_post post;
};

struct member_peer {
	struct member *member;
	uint64_t id;
	struct peer_link *link;
	bool dialed;    /* by this node */
	bool unproven;  /* the last link ended in silence, and no frame has come on a new one */
	bool unflushed; /* in the member's list of that name */
	LIST_ENTRY(member_peer) flush_link;
	uint64_t linked_time, heard_time;
	uint64_t expect_time;                /* since when it owes a frame, or 0 */
	uint64_t silence_time, relapse_time; /* when a link last ended in silence; when it was not the first */
	uint64_t missed_time;                /* since when its heartbeats have been missing on this link, or 0 */
	struct cluster_contact contact;
	unsigned search_turn; /* selects the nodes that are next asked to relay */
	uint64_t status_time, map_time;
	uint64_t report_time; /* of its last status */
	unsigned status_interval;
	bool relaxing;   /* this node's last status has announced the relaxed interval */
	bool relaxed;    /* the peer's has */
	bool status_due; /* at the end of this round */
	bool dialing;
	uint64_t dial_time;
	char address[PEER_ADDRESS_SIZE]; /* to dial next, or "" for the map's */
	struct member_peer_search search;
	struct member_peer_evidence evidence;
	struct member_peer_tally tally;
	struct member_peer_scrub scrub;
	struct cluster_report report;
	bool has_verdict; /* it is a member of the root group, and has sent its own */
	struct cluster_health verdict;
	unsigned replicas; /* these two are from its options, or 0 if it has not announced them */
	uint64_t settings_digest;
	unsigned version; /* that it supports, by its last status; 0 for a release before 0.4.0 */
};

/* What other threads know of the nodes: arrays parallel to the map's. The reports have no rows. */
struct member_loads {
	struct cluster_sighting *sightings;
	struct cluster_report *reports;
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
	uint64_t started_us;
	size_t bytes;                          /* of the running commit */
	_Atomic uint64_t began_time, end_time; /* of its I/O; 0 until the journal's thread gets there */
	struct keel_post written;
};

/* The commands on their way to the member's thread. Under the member's lock. */
struct member_gather {
	STAILQ_HEAD(, member_request) queue;
	unsigned messages;
	unsigned peak, last_peak; /* of 'flying', while this queue and the last one with messages were collected */
	size_t bytes;
	_Atomic unsigned flying; /* messages that this node has proposed and not yet applied */
	struct keel_post release;
	atomic_bool posted;
	struct event *timer;
	int timer_fd;
};

/* Whether the node's disk and thread make progress. */
struct member_progress {
	struct cluster_disk disk;
	struct cluster_outcomes outcomes;
	struct cluster_disk_sample sample; /* that is being collected */
	uint64_t resumed_time;             /* when the thread last ran again after a long pause */
	_Atomic uint64_t tick_time;
	atomic_bool stalled;
	unsigned announced; /* the flags that all peers have been sent */
	bool map_saving;
	uint64_t map_saved; /* the index of the map that a task has made durable, or 0 */
	/* Under the member's lock. */
	bool ready;
	char summary[CLUSTER_SUMMARY_SIZE];
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): there is one, and its fields are grouped by their lock */
struct member {
	struct mail_host host;
	struct member_options options;
	struct store_config store_config;
	uint64_t store_base; /* the map's, which never changes */
	struct keel_worker_pool *workers;
	struct mail *router;
	uint64_t id;
	struct event_base *base;
	struct keel_post_box *box;
	struct event *timer, *listener;
	int listen_fd;
	int cancel; /* an eventfd that ends the waits of all tasks */
	pthread_t thread;
	bool started;
	uint64_t now, tick_time, slow_time;

	pthread_mutex_t lock; /* for other threads to read the next seven; only the member's thread changes them */
	bool closed;          /* the box takes no more requests */
	struct cluster_map map;
	struct member_loads loads;
	struct member_group **groups; /* by rising id */
	unsigned group_count;
	struct peer_credentials credentials;
	SSL_CTX *tls;
	uint32_t random; /* any thread, under the lock */

	_Atomic int writable;
	_Atomic bool forked;                    /* see member_fork_find() */
	_Atomic unsigned version;               /* the active one; see mail/value/version.h */
	_Atomic uint64_t apply_us, apply_count; /* of the commands that stores applied since the last slow tick */
	_Atomic uint64_t copy_clocks[2];        /* pace the bytes that copies receive and send */
	_Atomic uint64_t directory_count;       /* changes of the directory that local stores have applied */

	struct cluster_backoff backoff;
	struct member_gather gather;
	struct member_journal journal;
	struct member_progress progress;
	struct member_peer **peers; /* by rising id */
	unsigned peer_count;
	LIST_HEAD(, member_peer) unflushed; /* whose links got frames in this round */
	struct keel_buffer listed;          /* of unsigned: the positions of the map's shards that list this node */
	struct cluster_sighting *sightings; /* parallel to the map's nodes; see member_view() */
	struct cluster_report report;       /* this node's */
	struct cluster_health health;
	struct cluster_node_health *node_health; /* parallel to the map's nodes; scratch */
	LIST_HEAD(, member_lock) locks;
	LIST_HEAD(, member_query) queries;
	uint64_t lock_number, query_number;
	unsigned tasks, answering;
	struct keel_share_pool accepted; /* connections that are being set up, or carry a copy */
	unsigned accept_tasks;
	_Atomic unsigned root_waiters; /* requests of operators in the root group */
	bool root_busy;                /* with a request of the member's own */
	bool map_changed;              /* the table of peers has not followed yet */
	bool routes_changed;           /* the router does not know yet */
	bool leading;                  /* the root group, at the last member_redundancy_review() */
	bool plan_due, splits_due;
	bool statuses_due;              /* a peer has status_due */
	unsigned suspended_count;       /* of the groups */
	uint64_t split_time, join_time; /* when the map last gained a shard, and a node */
	uint64_t newcomer;              /* the least id among the nodes of that series of joins */
	bool preparing;                 /* a task prepares a split */
	uint64_t plan_time, update_time;
	uint64_t change_time;     /* at which it last followed a new map */
	uint64_t spread_index[2]; /* the map's index at the last two slow ticks, oldest first */
	uint64_t directory_reported;
	uint64_t cpu_us, load_time;
	uint64_t commit_us, commit_count; /* of the journal, since the last slow tick */
	uint64_t renewal_time;
	struct {
		bool due;             /* the map has a CA that the credentials may lack */
		bool unsaved, saving; /* the credentials' files */
	} authority;
	struct member_recovery recovery;
	struct member_rejoin rejoin;
	struct member_tally tally;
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

/* group.c */
struct member_group *member_group_find(const struct member *member, uint64_t id);
/* The same, but NULL unless it is running. */
struct member_group *member_group_running(const struct member *member, uint64_t id);
/* For a shard that is being split off, that of its parent. NULL if the map is too old to know the group. */
const struct cluster_shard *member_placement(const struct member *member, uint64_t group);
/* The same, but NULL until the split has ended. */
const struct cluster_shard *member_group_placement(const struct member_group *group);
/* Also true if the map is too old to know the group or the replica. */
bool member_replica_is_listed(const struct member *member, uint64_t group, uint64_t replica);
/* Adds a replica to the journal; 'founders' as for replica_create(). Returns 0 or -errno. */
int member_group_create(struct member *member, uint64_t id, uint64_t replica,
			const struct replica_configuration *founders);
/* Before the thread runs: opens the stores of the journal's groups. */
int member_groups_load(struct member *member, struct keel_buffer *error);
int member_group_start(struct member_group *group, struct keel_buffer *error);
/* Takes a group's next step towards running, or towards removal if the map no longer lists it. */
void member_group_advance(struct member_group *group);
/* Creates the replicas that the map lists, and has the leaders follow their placements. */
void member_groups_follow(struct member *member);
void member_groups_stop(struct member *member);

/* store.c. The first three block, and may run on any thread. */
/* Completes a received copy or a split first. 'index' is that of the group's snapshot in the journal. */
int member_store_open(struct member_group *group, uint64_t index, struct member_store **store,
		      struct keel_buffer *error);
void member_store_free(struct member_store **store);
int member_store_erase(const struct member *member, uint64_t group);
/* What is added to the indexes of that group to give those of its store. */
uint64_t member_store_base(const struct member *member, uint64_t group);
bool member_store_exists(const struct member *member, uint64_t group);
/* Gives the store its mail backend. Returns 0 or -ENOMEM. */
int member_store_attach(struct member_store *store);
/* Decides which stores serve, from member->report. */
void member_stores_review(struct member *member);

/* lead.c */
/* Paces the replica's elections and, on a leader, follows the placement. */
void member_group_lead(struct member_group *group);
/* Ends the time for which the peer's heartbeats have been missing. */
void member_leader_heard(struct member_peer *peer);
/* Whether this node's disk is slow, and the group's other replicas have a majority without it. */
bool member_group_steps_back(struct member_group *group);

/* idle.c */
/* Restarts the replica's timer, if it is stopped, and has the group's other nodes do the same. */
void member_group_wake(struct member_group *group);
/* Lets the replica become idle, or wakes it. */
void member_idle_review(struct member_group *group, const struct replica_status *status);
/* These wake the groups that need it: for a late status, before a message, and before a new report. */
void member_idle_tick(struct member *member);
void member_idle_receive(struct member_group *group, const struct replica_message *message);
void member_idle_compare(struct member_peer *peer, const struct cluster_report *next);
/* For any message from that replica. */
void member_idle_hear(struct member_group *group, uint64_t replica);
/* Follows shard_poll(). Returns the time by which the group needs another, besides its shard's deadline. */
uint64_t member_idle_polled(struct member_group *group);
/* Appends the ids of the idle groups shared with the peer. Returns whether this node only follows in idle ones. */
bool member_idle_encode(const struct member_peer *peer, struct keel_buffer *out);
/* Sets CLUSTER_ROW_IDLE for those ids. */
void member_idle_decode(struct cluster_report *report, struct keel_cursor *groups);

/* progress.c */
void member_progress_tick(struct member *member);
/* Records the commit that has just ended. */
void member_progress_commit(struct member *member);
/* As member_map_save(), but a task waits for a slow disk: -EAGAIN means that the map must be offered again. */
int member_map_persist(struct member *member, const struct cluster_map *map);

/* outcomes.c */
void member_outcomes_tick(struct member *member);

/* relay.c */
/* A frame that is being appended to a link. */
struct member_frame {
	struct keel_buffer *out;
	size_t start;
	bool relayed;
};
/* The peer through which frames for this one go, or NULL if they take its own link. */
struct member_peer *member_peer_relay(struct member_peer *peer);
/* Returns false if the frame must be dropped. Otherwise the caller appends it to frame->out, and ends it. */
bool member_frame_begin(struct member_frame *frame, struct member_peer *peer, struct member_peer *relay);
void member_frame_end(struct member_frame *frame);
/* Returns false for a malformed frame. */
bool member_relay_receive(struct member_peer *relay, const struct peer_frame *frame);
/* Notes that something waits for the peer's answer. Returns false if that is overdue. */
bool member_peer_await(struct member_peer *peer);
/* Pings the peer, or looks for a relay, if that is due. */
void member_contact_tick(struct member_peer *peer);

/* host.c */
void member_host_init(struct member *member);

/* split.c */
/* Prepares the split that the map asks for, and speeds up the first election of a new shard. */
void member_split_tick(struct member_group *group);
bool member_split_is_prepared(const struct member_group *group);
/* Whether any local replica holds up its shard's split for lack of disk space. */
bool member_splits_lack_space(const struct member *member);
/* On the leader: proposes that split, once the replicas have prepared it. */
void member_split_propose(struct member_group *group, const struct cluster_shard *placement);
/* Makes groups of the stores that splits have created. At the start it also removes unfinished ones. */
void member_splits_adopt(struct member *member, bool starting);

/* task.c. The first three are for other threads, and return false after member_halt(). */
bool member_post(struct member *member, struct keel_post *post);
/* The same, and waits until the post's handler has ended the completion. */
bool member_post_wait(struct member *member, struct keel_post *post, struct keel_completion *completion);
/* Runs a function on the member's thread and waits for it. */
bool member_call(struct member *member, void (*function)(struct member *member, void *arg), void *arg);
/* Returns false, without a callback, if the member is stopping or has no thread to spare. */
bool member_task_start(struct member *member, struct member_task *task, const char *thread_name);
/*
 * Any thread. 'store' selects the shard; NULL is the root group. done() gets the result of the machine, or an error of
 * the shard. Takes over the command, if there is one.
 */
void member_submit(struct member *member, struct member_store *store, struct keel_buffer *command,
		   const struct store_command_call *call);
/* The same for a command that stores a message. */
void member_submit_message(struct member_store *store, struct keel_buffer *command,
			   const struct store_command_call *call);
/* The same for a barrier that needs no log entry, once all nodes know the read index. */
void member_read(struct member_store *store, const struct store_command_call *call);
/* Reports a request's result and frees it. */
void member_request_end(struct member_request *request, int error);

/* Initializes the completion, and returns a call whose done() ends it. */
struct store_command_call member_completion_call(struct keel_completion *completion);

/* gather.c */
int member_gather_start(struct member *member);
/* Any thread. As member_post(), but in the order of all commands, and after a delay if many messages are in flight. */
bool member_gather_add(struct member *member, struct member_request *request);
/* Passes on what is left, once the member takes no more. */
void member_gather_stop(struct member *member);

/* journal.c */
int member_journal_start(struct member *member);
/* Starts a commit if there are changes and none is running. */
void member_journal_flush(struct member *member);
void member_journal_stop(struct member *member);

/* checkpoint.c */
void member_checkpoints_start(struct member *member);

/* applier.c: a shard's machine. */
void member_applier_init(struct member_store *store);
int member_mail_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *request);
void member_mail_end(void *group, struct shard_request *request, int error);
/* Any other thread: waits until the store has applied every command that it has been given. Returns 0 or -errno. */
int member_applier_drain(struct member_store *store);

/* root.c: the root group's machine. */
int member_root_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *request);
void member_root_end(void *group, struct shard_request *request, int error);
/* Replaces the map, durably, if this one is newer. The caller frees *map either way. Returns 0 or -errno. */
int member_map_adopt(struct member *member, struct cluster_map *map);
/* These return false for a malformed frame. */
bool member_map_receive(struct member *member, const struct peer_frame *frame);
bool member_change_receive(struct member *member, const struct peer_frame *frame);
void member_root_tick(struct member *member);
/* Any other thread: member_sees_all(), or true after member_halt(). */
bool member_is_root(struct member *member);
/* On a task's thread: submits the command of a node outside the root group. */
void member_root_answer(struct member *member, const void *question, size_t len, struct keel_buffer *answer);
/* Any other thread: fills 'nodes' with the other members of the root group that are up, and returns how many. */
unsigned member_root_nodes(struct member *member, uint64_t nodes[CLUSTER_REPLICAS_MAX]);
/* Any other thread. Returns an enum cluster_result or -errno. NULL is a barrier. */
int member_root_submit(struct member *member, const struct cluster_command *command);
/* Any thread. Returns 0 or -ENOMEM. */
int member_map_copy(struct member *member, struct cluster_map *map);
void member_describe_self(const struct member_options *options, struct cluster_node *node);

/* peers.c */
struct member_peer *member_peer_find(struct member *member, uint64_t id);
/* The first counts only the peer's own link, the second also a relay. */
bool member_peer_is_linked(const struct member_peer *peer);
bool member_peer_is_up(const struct member_peer *peer);
/* Whether the peer accepts new links, but they carry no frame or go silent again. */
bool member_peer_keeps_failing(const struct member_peer *peer);
/* Brings the table of peers in line with the map. Returns 0 or -ENOMEM. */
int member_peers_update(struct member *member);
/* Notes that the peer should send a frame soon; otherwise it is asked for one, and then counts as down. */
void member_peer_expect(struct member_peer *peer);
void member_peer_attach(struct member_peer *peer, struct peer_stream *stream, bool dialed);
void member_peer_send(struct member_peer *peer, enum peer_type type, const void *body, size_t len);
/* The same through 'relay', or on the peer's own link if that is NULL. */
void member_peer_send_through(struct member_peer *peer, struct member_peer *relay, enum peer_type type,
			      const void *body, size_t len);
/* Returns false for a malformed frame. */
bool member_frame_receive(struct member_peer *peer, const struct peer_frame *frame);
void member_peers_tick(struct member *member);
void member_peers_flush(struct member *member);
void member_peers_close(struct member *member);
void member_peers_free(struct member *member);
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

/* copy.c, fetch.c */
void member_fetch(void *group, uint64_t leader);
int member_install(void *group, uint64_t index);
/* Starts the copies that member_fetch() has noted. */
void member_fetch_start(struct member_group *group);
/* For a running replica: removes the files of an interrupted copy. */
void member_fetch_tidy(struct member_group *group);
int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer);

/* clock.c */
/* Any other thread: the median of the clocks of this node and the root group's reachable nodes, in Unix seconds. */
uint64_t member_time(struct member *member);
/* Returns false if the question of a PEER_QUERY is another one. */
bool member_time_answer(const char *question, struct keel_buffer *answer);

/* join.c */
int member_join_serve(struct member *member, struct peer_stream *stream);

/* authority.c. Functions that return int return 0 or -errno. */
/* Any thread: gives the CA's certificate and key, in empty credentials. */
int member_authority_get(struct member *member, struct peer_credentials *authority);
/* Switches to the map's CA, if it is not in use yet. */
int member_authority_follow(struct member *member);
/* Starts to write the files after that. */
void member_authority_tick(struct member *member);
/* After each change of the map. */
void member_authority_review(struct member *member, const struct cluster_map *before);
/* For tasks: like peer_stream_identify(), but accepts a node of the map with a certificate of any CA. */
int member_peer_identify(struct member *member, struct peer_stream *stream, uint64_t *id,
			 uint8_t key[PEER_DIGEST_SIZE]);

/* token.c */
void member_token_id(const struct cluster_token *token, char id[MEMBER_TOKEN_ID_SIZE]);

/* remove.c: turns a result of member_root_submit() into 0, or -errno with a message. */
int member_root_explain(int result, const char *operation, struct keel_buffer *error);
const char *member_root_cause(int result);

/* redundancy.c */
/* Sets the number of replicas in options.policy. */
void member_redundancy_review(struct member *member);
/* Fills a command that stores this number in the map. Returns false if none is due. */
bool member_redundancy_record(const struct member *member, struct cluster_command *command);

/* lock.c */
void member_lock_ask(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done,
		     void *arg);
/* Returns false for a malformed frame. */
bool member_lock_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Stops waiting for peers that are down. */
void member_locks_review(struct member *member);

/* query.c */
/* Any other thread. 'type' is that of the question's frame. Returns 0, -ECANCELED, or -ENOTCONN if it was not sent. */
int member_ask(struct member *member, uint64_t node, enum peer_type type, const void *question, size_t len,
	       struct keel_buffer *answer);
/* Returns false for a malformed frame. */
bool member_query_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Ends the queries that have no answer left to wait for. */
void member_queries_review(struct member *member);
/* Stops waiting for the peer's answers to the queries so far. */
void member_queries_forget(struct member_peer *peer);

/* report.c */
/* Measures the node's load, and the rates and lag of its replicas. */
void member_load_measure(struct member *member);
/* Rebuilds member->report. Returns whether a replica has changed its role or state. */
bool member_report_update(struct member *member);

/* status.c */
/* Sets how often each peer gets this node's status. */
void member_status_plan(struct member *member);
/* Sends the statuses that are due; with 'urgent', to every peer that follows this node's replicas. */
void member_status_tick(struct member *member, bool urgent);
/* Sends those that status_due asks for. */
void member_status_flush(struct member *member);
/* 'relay' as for member_peer_send_through(). */
void member_status_send(struct member_peer *peer, struct member_peer *relay, bool ping);
/* The longest time between the statuses of a peer that shares a group. */
unsigned member_status_period(const struct member_peer *peer);
bool member_peer_shares_group(const struct member_peer *peer);
/* Returns false for a malformed frame. */
bool member_status_receive(struct member_peer *peer, const struct peer_frame *frame);

/* view.c */
/* Valid until the next frame or change of the map. */
struct cluster_view member_view(struct member *member);
/* Sizes the arrays that are parallel to the nodes of 'map', and swaps it with the member's. Returns 0 or -ENOMEM. */
int member_view_switch(struct member *member, struct cluster_map *map);
void member_view_free(struct member *member);
/* The nth of the map's shards that list this node, or NULL after the last. */
const struct cluster_shard *member_listed_shard(const struct member *member, unsigned n);
/* Whether every node reports all its replicas to this one. */
bool member_sees_all(const struct member *member);
void member_loads_publish(struct member *member);
/* Brings member->health and the metrics up to date. */
void member_health_publish(struct member *member);
/* Adds this node's own trouble to the verdict on the cluster. */
void member_health_localize(struct member *member, struct cluster_health *health);

/* describe.c */
void member_describe_answer(struct member *member, struct keel_buffer *answer);

/* open.c */
/* Whether cluster.listen is set and can be bound. */
int member_listen_check(const struct member_options *options, struct keel_buffer *error);
/* Issues and stores a new certificate if it is due, and makes the TLS context. */
int member_credentials_refresh(struct member *member, struct keel_buffer *error);

#endif
