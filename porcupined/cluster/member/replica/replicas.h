/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state that a member's replicas share. Unless stated otherwise, it belongs to the member's thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_REPLICAS_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_REPLICAS_H

#include <semaphore.h>

#include "porcupined/cluster/member/replica/group.h"
#include "porcupined/cluster/placement/backoff.h"
#include "porcupined/cluster/placement/disk.h"
#include "porcupined/cluster/placement/health.h"
#include "porcupined/cluster/placement/outcomes.h"
#include "tools/lib/keel/cursor.h"

struct member_replicas {
	/* Other threads may read these two under the member's lock. */
	struct member_group **groups; /* by rising id */
	unsigned count;
	unsigned suspended; /* of the groups */
	struct cluster_backoff backoff;
	bool splits_due;
	bool preparing; /* a task prepares a split */
};

struct member_locks {
	LIST_HEAD(, member_lock) waiting;
	uint64_t number;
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
/* Asserts the invariants of the table and its groups. */
void member_groups_check(const struct member *member);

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
uint64_t member_journal_bytes(const struct member *member);

/* applier.c: a shard's machine. */
void member_applier_init(struct member_store *store);
int member_mail_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *request);
void member_mail_end(void *group, struct shard_request *request, int error);
/* Any other thread: waits until the store has applied every command that it has been given. Returns 0 or -errno. */
int member_applier_drain(struct member_store *store);

/* lock.c */
void member_lock_ask(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done,
		     void *arg);
/* Returns false for a malformed frame. */
bool member_lock_receive(struct member_peer *peer, const struct peer_frame *frame);
/* Stops waiting for peers that are down. */
void member_locks_review(struct member *member);

#endif
