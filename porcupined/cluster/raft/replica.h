/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A replica: the local member of one Raft group. It drives cowsql raft through raft_step() and has no clock, socket or
 * thread. The caller supplies time and messages, commits the journal, and implements the state machine.
 * Documentation/design/cluster.md describes the contract, and rule.h the rules that correct the library.
 *
 * All replicas of a journal run on the journal's thread. 'now' is monotonic time in milliseconds. Functions that return
 * int return 0 or -errno. A local error stops the replica: from then on they return -ESHUTDOWN, and replica_error()
 * gives the cause.
 */
#ifndef PORCUPINED_CLUSTER_RAFT_REPLICA_H
#define PORCUPINED_CLUSTER_RAFT_REPLICA_H

#include "porcupined/cluster/journal/journal.h"
#include "porcupined/cluster/raft/message.h"

#define REPLICA_ERROR_SIZE 200
/* Submissions are refused while this many bytes wait for a journal commit, or this many entries wait to be applied. */
#define REPLICA_BACKLOG_MAX (64u << 20)
#define REPLICA_UNAPPLIED_MAX 16384

struct replica;

/* The state machine and the transport. A callback must copy what it keeps, and may call only replica_status(). */
struct replica_ops {
	/*
	 * Applies the committed entry that follows the last one applied. Barriers and configurations arrive too, and
	 * only advance the machine's index. Returns 0, -EAGAIN to be called again by a later replica function, or an
	 * error that stops the replica. The result need not be durable before replica_compact().
	 */
	int (*apply)(void *context, uint64_t index, const struct replica_entry *entry);
	/*
	 * Starts copying the state from replica 'leader'. The caller must end every copy with replica_fetch_end();
	 * there is one at a time.
	 */
	void (*fetch)(void *context, uint64_t leader);
	/*
	 * Atomically and durably replaces the state with the fetched copy of 'index'. After a crash it may be called
	 * by replica_start(). Returns like apply().
	 */
	int (*install)(void *context, uint64_t index);
	/* Messages may be lost, delayed, reordered or duplicated. */
	void (*send)(void *context, const struct replica_message *message);
};

struct replica_options {
	struct journal *journal;
	uint64_t group;
	const struct replica_ops *ops;
	void *context;
	/* The last index that the machine's state includes; 0 for a machine that has no state yet. */
	uint64_t applied;
	uint32_t seed;         /* randomizes election timeouts; must differ between replicas */
	unsigned heartbeat_ms; /* 0 selects 50 */
	unsigned election_ms;  /* 0 selects 300 */
};

struct replica_command {
	const void *data;
	uint32_t len;
};

/*
 * Identifies a submitted entry. It is committed if apply() sees this index with this term, and lost if it sees another
 * term. If install() skips the index, the outcome is unknown.
 */
struct replica_position {
	uint64_t index;
	uint64_t term;
};

enum replica_role { REPLICA_FOLLOWER, REPLICA_CANDIDATE, REPLICA_LEADER };

struct replica_status {
	uint64_t id;
	enum replica_role role; /* a deposed leader may not know yet: reads need a majority's word */
	uint64_t term;
	uint64_t leader; /* a hint; 0 if unknown */
	bool invited;    /* the former leader told this replica to stand in this term */
	uint64_t snapshot_index;
	uint64_t applied;
	uint64_t commit;
	uint64_t last_index;
	struct replica_configuration configuration; /* the latest; committed if its index is at most 'commit' */
	uint64_t match[REPLICA_MEMBERS_MAX];        /* on a leader: the last index known durable on each member */
};

enum replica_change { REPLICA_ADD_STANDBY, REPLICA_PROMOTE, REPLICA_REMOVE };

/* ---- Lifecycle ---- */

/*
 * Adds replica 'id' of a group to the journal. Returns 0, -EEXIST, -EINVAL or the journal's error.
 *
 * The founders of a group pass the same 'founders' and have the same state, which counts as applied up to
 * REPLICA_BOOTSTRAP_INDEX and must be durable. A replica that joins later passes NULL and starts without state.
 */
int replica_create(struct journal *journal, uint64_t group, uint64_t id, const struct replica_configuration *founders);
/* The same for founders whose state counts as applied up to a later index. */
int replica_found(struct journal *journal, uint64_t group, uint64_t id, const struct replica_configuration *founders,
		  uint64_t index);
/*
 * Starts the replica from the journal; callbacks may run before it returns. On failure 'error' gives the cause.
 * -EAGAIN: the journal must first commit the group's changes, such as its creation.
 */
int replica_start(struct replica **replica, const struct replica_options *options, uint64_t now,
		  char error[REPLICA_ERROR_SIZE]);
/* Frees the replica and leaves its group in the journal. Accepts NULL. */
void replica_stop(struct replica *replica);
/* The cause of the local error that stopped the replica, or NULL. */
const char *replica_error(const struct replica *replica);
void replica_status(struct replica *replica, struct replica_status *status);

/* ---- Events ---- */

/* To be called at replica_deadline(), after each journal commit, and when the machine is ready after -EAGAIN. */
int replica_poll(struct replica *replica, uint64_t now);
/* Any other call may change the deadline. UINT64_MAX for a stopped replica. */
uint64_t replica_deadline(const struct replica *replica);
/* Frees memory that is kept only for reuse. Not from a callback. */
void replica_trim(struct replica *replica);
/* Returns -EBADMSG, and changes nothing, for a message that is invalid or meant for another replica. */
int replica_receive(struct replica *replica, const struct replica_message *message, uint64_t now);
/*
 * Delays this replica's elections, which is always safe. 'reluctance_ms' is added to every election timeout, and
 * 'vote_ms' to one that a vote has started, for disks that need that long to record the votes.
 */
void replica_pace(struct replica *replica, unsigned reluctance_ms, unsigned vote_ms);
/* Lets the election timer expire at the next replica_poll(). */
void replica_campaign(struct replica *replica);
/* Moves to that term, with its vote used up, unless it knows a leader. No vote request of it may be in flight. */
void replica_skip_terms(struct replica *replica, uint64_t term, uint64_t now);
/* The caller has not run for 'pause_ms' before 'now'. Peers on the same machine may not have either, so they get that time again. */
void replica_resume(struct replica *replica, uint64_t pause_ms, uint64_t now);
/* Stops heartbeats and the election timer, which is always safe. A follower wakes with 'silent_ms' on its timer. */
void replica_suspend(struct replica *replica);
void replica_wake(struct replica *replica, unsigned silent_ms, uint64_t now);

/* ---- Requests to the leader. -EPERM: this replica is not the leader. -EAGAIN: try again later. ---- */

/* Appends commands at consecutive indexes from position->index. -EMSGSIZE: a limit is exceeded. */
int replica_submit(struct replica *replica, const struct replica_command *commands, unsigned count, uint64_t now,
		   struct replica_position *position);
/* Appends a barrier. Once it is applied, the machine reflects every command that was committed before this call. */
int replica_barrier(struct replica *replica, uint64_t now, struct replica_position *position);
/*
 * Changes one member. -EAGAIN: an earlier change or the leader's first entry is not committed, or the standby has not
 * caught up. -EEXIST, -ENOENT, -EALREADY: the member is present, absent or a voter. -E2BIG: the group is full.
 * -EINVAL: 'id' is 0 or the leader, which must transfer leadership before it can be removed.
 */
int replica_change(struct replica *replica, enum replica_change change, uint64_t id, uint64_t now,
		   struct replica_position *position);
/*
 * Starts transferring leadership to a voter; -EINVAL for any other id, and -EAGAIN for one that has been silent for an
 * election timeout. Other requests return -EAGAIN until the transfer succeeds or is abandoned after a few election
 * timeouts. It needs neither this replica's journal nor its machine.
 */
int replica_transfer(struct replica *replica, uint64_t id, uint64_t now);
/* The end of this replica's log if it can be elected, or else zeros. */
struct replica_position replica_rival_offer(struct replica *replica);
/*
 * Takes another replica's offer, after a start. Until it hears a leader, but for a limited time, this replica neither
 * stands nor votes for a log that ends earlier. Returns false if it knows a log that is as good.
 */
bool replica_rival_note(struct replica *replica, const struct replica_position *last, uint64_t now);
/* Starts that time anew, unless it has ended. */
void replica_rival_await(struct replica *replica, uint64_t now);

/* ---- Reads ---- */

/*
 * The commit index of a leader that has committed an entry of its term; else 0. It covers every commit before some
 * moment only if a majority of the voters has no later term after that moment.
 */
uint64_t replica_read_index(const struct replica *replica);
/* Reports a committed entry. A follower that has it applies its log up to there. */
int replica_commit_learn(struct replica *replica, const struct replica_position *position, uint64_t now);

/* ---- Snapshots ---- */

/* Returns false if the state holds no valid snapshot. */
bool replica_snapshot_load(const struct journal_state *state, struct replica_snapshot *snapshot);
int replica_snapshot_store(struct journal_state *state, const struct replica_snapshot *snapshot);

/*
 * Lets the journal drop the entries up to 'index', except the last 'trailing' of them. The machine's state must be
 * durable at least up to 'index'. -EINVAL: 'index' is not applied. -EALREADY: it is not above the previous one.
 */
int replica_compact(struct replica *replica, uint64_t index, unsigned trailing);
/*
 * On the leader: describes the machine's current state in a message for replica 'to'. The message travels with a copy
 * of exactly that state. Errors as for other requests to the leader.
 */
int replica_offer(struct replica *replica, uint64_t to, struct replica_message *offer);
/*
 * Ends the copy that fetch() started, with the leader's offer once the copy is durable, or with NULL if it failed.
 * Returns 0 if install() will follow; the copy must then survive until it has, even across a crash. Returns -ESTALE if
 * the copy is not needed, -EBADMSG for an invalid offer.
 */
int replica_fetch_end(struct replica *replica, const struct replica_message *offer, uint64_t now);
/* Between fetch() and replica_fetch_end(): the position of the leader's snapshot, which is committed. */
struct replica_position replica_backfill_end(const struct replica *replica);
/*
 * In that time: appends entries up to that position, as if the leader had sent them. They must come from a log that has
 * the position. -ESTALE: the replica no longer follows that leader. -EAGAIN: its journal is busy. -EBADMSG: the entries
 * are invalid, or go beyond the position.
 */
int replica_backfill(struct replica *replica, const struct replica_append *append, uint64_t now);

#endif
