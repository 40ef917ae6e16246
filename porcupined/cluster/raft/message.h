/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Raft messages and group configurations, independent of the Raft library. */
#ifndef PORCUPINED_CLUSTER_RAFT_MESSAGE_H
#define PORCUPINED_CLUSTER_RAFT_MESSAGE_H

#include "tools/lib/keel/buffer.h"

#define REPLICA_MEMBERS_MAX 9
/* Bytes of one command, and of all entries in one message. */
#define REPLICA_COMMAND_MAX (1u << 20)
/* Entries in one message, and in one submission. */
#define REPLICA_BATCH_MAX 256
/* Bound of terms and indexes; far from overflow. */
#define REPLICA_NUMBER_MAX (UINT64_C(1) << 61)
/*
 * A group starts from a snapshot at this index. With index 1 the library would send an empty replica heartbeats for
 * ever, and never the snapshot.
 */
#define REPLICA_BOOTSTRAP_INDEX 2

/* A member's id is not 0 and is never used again in its group. A member that is not a voter is a standby. */
struct replica_member {
	uint64_t id;
	bool voter;
};

struct replica_configuration {
	uint64_t index; /* of the entry that holds it */
	unsigned count;
	struct replica_member members[REPLICA_MEMBERS_MAX];
};

/* The values are stored in the journal and sent to peers. */
enum replica_entry_type {
	REPLICA_ENTRY_COMMAND = 1,
	REPLICA_ENTRY_BARRIER = 2, /* has no data */
	REPLICA_ENTRY_CONFIGURATION = 3,
};

struct replica_entry {
	uint64_t term;
	const void *data;
	uint32_t len;
	enum replica_entry_type type;
};

/* The values are sent to peers. */
enum replica_message_type {
	REPLICA_APPEND = 1,
	REPLICA_APPEND_RESULT = 2,
	REPLICA_VOTE = 3,
	REPLICA_VOTE_RESULT = 4,
	REPLICA_SNAPSHOT = 5,
	REPLICA_TIMEOUT_NOW = 6,
};

struct replica_append {
	uint64_t previous_index;
	uint64_t previous_term;
	uint64_t commit;
	const struct replica_entry *entries;
	unsigned count;
};

/* Describes a snapshot. The state itself is copied outside Raft. */
struct replica_snapshot {
	uint64_t index;
	uint64_t term;
	struct replica_configuration configuration;
};

struct replica_message {
	enum replica_message_type type;
	uint64_t group;
	uint64_t from;
	uint64_t to;
	uint64_t term;
	union {
		struct replica_append append;
		struct {
			uint64_t rejected; /* the previous_index that did not match, or 0 */
			uint64_t last_index;
		} append_result;
		struct {
			uint64_t last_index;
			uint64_t last_term;
			bool pre_vote;
			bool disrupt_leader;
		} vote;
		struct {
			bool granted;
			bool pre_vote;
		} vote_result;
		struct replica_snapshot snapshot;
		struct {
			uint64_t last_index;
			uint64_t last_term;
		} timeout_now;
	};
};

/* Whether a correct replica could have sent the message, judged by the message alone. */
bool replica_message_valid(const struct replica_message *message);

/* The member with this id, or NULL. */
const struct replica_member *replica_configuration_find(const struct replica_configuration *configuration, uint64_t id);
unsigned replica_configuration_voters(const struct replica_configuration *configuration);
/* Whether the ids are distinct and not 0, and at least one member is a voter. */
bool replica_configuration_valid(const struct replica_configuration *configuration);
/* Appends the data of a configuration entry, which does not include the index. Returns 0 or out->failed. */
int replica_configuration_encode(const struct replica_configuration *configuration, struct keel_buffer *out);
/* Returns false unless 'data' is exactly the encoding of a valid configuration. Sets the index to 0. */
bool replica_configuration_decode(struct replica_configuration *configuration, const void *data, size_t len);

#define REPLICA_ADDRESS_SIZE 17
/* The library requires a distinct address for each member: its id in hexadecimal. Returns 'address'. */
const char *replica_address_format(char address[REPLICA_ADDRESS_SIZE], uint64_t id);

#endif
