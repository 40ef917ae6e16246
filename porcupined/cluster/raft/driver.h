/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A replica in memory; private to porcupined/cluster/raft/. */
#ifndef PORCUPINED_CLUSTER_RAFT_DRIVER_H
#define PORCUPINED_CLUSTER_RAFT_DRIVER_H

#include <errno.h>

#include "porcupined/cluster/raft/replica.h"
#include "porcupined/cluster/raft/rule.h"
#include "tools/lib/keel/assert.h"

/* The log up to 'index' is durable once the journal reaches 'ticket'. */
struct replica_mark {
	uint64_t ticket;
	uint64_t index;
};

struct replica_contact {
	uint64_t id;
	uint64_t time;   /* of the last message from it */
	unsigned window; /* the most entries that should be in flight to it; 0 is any number */
};

struct replica {
	struct raft raft;
	struct journal *journal;
	struct journal_group *log;
	const struct journal_state *state; /* of 'log' */
	const struct replica_ops *ops;
	void *context;
	uint64_t now;

	uint64_t commit; /* never falls, unlike the library's */
	uint64_t applied;
	uint64_t stored;              /* the log is durable up to here */
	struct replica_mark marks[2]; /* of the batch in flight and the waiting one, oldest first */
	unsigned mark_count;
	bool apply_unfinished;

	uint64_t state_ticket;              /* covers the latest term, vote and received snapshot */
	struct keel_buffer held;            /* messages that wait for their state_ticket */
	const struct raft_message *request; /* during a step: the message being received */

	uint64_t elected_time; /* when this replica last became the leader, or resumed as one */
	uint64_t leader_time;  /* of the last message from a leader */
	uint64_t answer_time;  /* of the last message to a leader */
	uint64_t vote_time;    /* of the last change of the term or the vote */
	unsigned reluctance_ms, vote_ms;
	bool suspended;
	struct replica_contact contacts[REPLICA_MEMBERS_MAX];

	struct replica_position rival; /* see replica_rival_note() */
	uint64_t rival_deadline;

	bool fetching;
	struct replica_message fetch_cause; /* the leader's snapshot message */
	uint64_t install_ticket;            /* covers the received snapshot */

	uint64_t transferee;
	uint64_t transfer_deadline;
	uint64_t invited_term; /* for which a leader has last told this replica to stand */

	struct keel_buffer scratch; /* entry data for one callback */
	char error[REPLICA_ERROR_SIZE];
};

/* step.c */

/* Stops the replica. Returns -ESHUTDOWN. */
int replica_fail(struct replica *replica, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Starts every public operation that has a time. Returns 0 or -ESHUTDOWN. */
int replica_enter(struct replica *replica, uint64_t now);
/* Runs one step of the library and carries out its update, except RAFT_UPDATE_SNAPSHOT. 'update' may be NULL. */
int replica_step(struct replica *replica, struct raft_event *event, struct raft_update *update);
/* Ends every public operation: reports durable entries, commits configurations and applies entries. */
int replica_advance(struct replica *replica);
/* Records a state; later messages wait until it is durable. */
int replica_state_save(struct replica *replica, const struct journal_state *state);
/* Tells the library that its latest configuration is committed. */
int replica_configuration_commit(struct replica *replica);
int replica_entry_submit(struct replica *replica, enum raft_entry_type type, void *data, size_t len);

/* log.c */

/* Appends the entry's data to replica->scratch; entry->data is not set. */
int replica_log_read(struct replica *replica, uint64_t index, struct replica_entry *entry);
/* The configuration that is in effect at an index from the snapshot's on. */
int replica_log_configuration(struct replica *replica, uint64_t index, struct replica_configuration *configuration);
int replica_log_append(struct replica *replica, uint64_t index, const struct raft_entry *entries, unsigned count);
/* Brings replica->stored up to date with the journal's commits. */
void replica_log_collect(struct replica *replica);

/* rival.c */

/* Whether that request for a vote is to be dropped, because a better candidate is known. */
bool replica_rival_excels(const struct replica *replica, const struct replica_message *request);

/* send.c */

int replica_send(struct replica *replica, struct raft_message *message);
/* Sends the held messages whose state has become durable. */
void replica_send_held(struct replica *replica);
/* Before the library learns that a follower's log ends at that index. */
void replica_window_adjust(struct replica *replica, uint64_t id, uint64_t last_index);
void replica_contact_record(struct replica *replica, uint64_t id);
/* Whether a message has come from that member within the election timeout. */
bool replica_contact_is_recent(const struct replica *replica, uint64_t id);

/* receive.c */

/* Whether a message is valid and addressed to this replica. */
bool replica_accepts(const struct replica *replica, const struct replica_message *message);
/* Gives the library one message. 'update' may be NULL. */
int replica_deliver(struct replica *replica, uint64_t from, struct raft_message *message, struct raft_update *update);

/* snapshot.c */

/* The library takes over metadata->configuration in the step that receives it. */
int replica_snapshot_export(struct replica *replica, const struct replica_snapshot *snapshot,
			    struct raft_snapshot_metadata *metadata);
int replica_snapshot_receive(struct replica *replica, const struct replica_message *message);

/* request.c */

/* Continues or ends a leadership transfer. */
int replica_transfer_advance(struct replica *replica);

#endif
