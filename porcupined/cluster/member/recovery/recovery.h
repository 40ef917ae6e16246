/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member's part in forced recovery. See Documentation/design/recovery.md. */
#ifndef PORCUPINED_CLUSTER_MEMBER_RECOVERY_RECOVERY_H
#define PORCUPINED_CLUSTER_MEMBER_RECOVERY_RECOVERY_H

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/member/replica/group.h"
#include "porcupined/cluster/placement/recovery.h"

#define LOST_AFTER_MS 5000 /* of silence, before which a recovery abandons no node */

/* No key of a trace begins with a control character. */
#define QUESTION_INVENTORY "\1inventory"
#define QUESTION_ACCOUNTS "\1accounts"
#define QUESTION_RECOVER "\1recover"
#define QUESTION_LOCATE "\1locate"

struct member_peer;

/* Keeps a node that may have been abandoned during its absence from leading. */
struct member_fence {
	uint64_t start_time, tick_time;
	bool probed;    /* every peer has had its chance to object */
	bool checked;   /* and to show that the journal has lost entries; the node may send Raft results */
	bool confirmed; /* the node may send Raft requests */
};

/* The first byte of a removed node's question. */
enum departure_question { DEPARTURE_HISTORY = 1, DEPARTURE_REPORT };

/* Of a removed node; under the member's lock. */
struct member_departure {
	bool has_started;
	char advice[CLUSTER_SUMMARY_SIZE];  /* for the status, or "" */
	char finding[CLUSTER_SUMMARY_SIZE]; /* for the list of problems, or "" */
};

struct member_recovery {
	struct member_fence fence;
	struct member_departure departure;
	uint64_t revoked_index;   /* the watches of recoveries up to this map have ended */
	uint64_t announced_index; /* of the last map that all peers were sent */
	uint64_t survived_index;  /* of the last recovery in which this process is known to have taken part */
};

/* fence.c */
void member_fence_tick(struct member *member);
/* Whether the message may leave. */
bool member_fence_passes(const struct member *member, const struct replica_message *message);
void member_fence_receive(struct member_peer *peer, const struct replica_message *message);
/* A peer has reported that this node was removed. */
void member_fence_removed(struct member *member);

/* departure.c */
/* Starts the comparison of a removed node with the site. */
void member_departure_tick(struct member *member);
/* Writes the summary of a removed node's status. */
void member_departure_describe(struct member *member, char *text, size_t size);

/* unrestored.c, on a task's thread: answers one question of that removed node. Returns as the stream's functions do. */
int member_departure_serve(struct member *member, struct peer_stream *stream, uint64_t node);

/* refound.c */
/* Whether the map lists a replica on this node that a recovery has made, and that the node does not have yet. */
bool member_refound_is_due(const struct member *member, uint64_t group, struct cluster_origin *origin);
/* Starts making that replica from a closed group. Returns false if none is due. */
bool member_refound_start(struct member_group *group);
/* Prepares that replica of a group that the node lacks. Returns false if none is due. */
bool member_refound_provide(struct member *member, uint64_t group);
/* Notes whether the map that the node has just adopted is that of a recovery which it has survived. */
void member_refound_note(struct member *member);
/* Ends the sessions that have a mailbox of a recovered shard open. */
void member_refound_tick(struct member *member);

/* salvage.c: the files of a recovered shard. */
struct member_salvage {
	struct member_group *group; /* closed */
	struct cluster_map map;
	struct cluster_origin origin;
	uint64_t index; /* before: the group's snapshot in the journal; after: what the store counts as applied */
	struct keel_buffer error;
};

/* Blocks; runs on a task's thread. It can be repeated after a crash. Returns 0, or -errno with a message. */
int member_salvage_run(struct member_salvage *salvage);
/* Blocks too. Applies the rest of a stopped group's log to its store, durably. Returns 0 or -errno. */
int member_log_apply(const struct member_store *store, uint64_t snapshot_index);

/* inventory.c. All three are for other threads. */
/* Returns 0, -ENOMEM or -ECANCELED. */
int member_inventory_take(struct member *member, struct cluster_inventory *inventory);
/* Appends the addresses of the accounts in those buckets, from that node's stores. Returns 0 or -errno. */
int member_accounts_fetch(struct member *member, uint64_t node, uint16_t first, uint16_t last, json_t *accounts);
/* Returns false if the question of a PEER_QUERY is none of those above. */
bool member_recovery_answer(struct member *member, const char *question, struct keel_buffer *answer);

/* recover.c: answers QUESTION_RECOVER. */
void member_recover_answer(struct member *member, bool discard, struct keel_buffer *answer);

#endif
