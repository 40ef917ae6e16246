/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A member's part in the root group, and its credentials. Unless stated otherwise, they belong to its thread. */
#ifndef PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_MEMBERSHIP_H
#define PORCUPINED_CLUSTER_MEMBER_MEMBERSHIP_MEMBERSHIP_H

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/member/replica/group.h"
#include "porcupined/cluster/transport/credentials.h"

struct member_root {
	_Atomic unsigned waiters; /* requests of operators */
	bool busy;                /* with a request of the member's own */
	bool leading;             /* at the last member_redundancy_review() */
	bool plan_due;
	uint64_t plan_time, update_time;
};

struct member_authority {
	/* Other threads may read these two under the member's lock. */
	struct peer_credentials credentials;
	SSL_CTX *tls;
	uint64_t renewal_time;
	bool due;             /* the map has a CA that the credentials may lack */
	bool unsaved, saving; /* the credentials' files */
};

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
/* For the leader's own commands: one that fails every time would take the place of all plans. */
bool member_command_would_apply(const struct member *member, const struct cluster_command *command);
/* Fills a command that stores the number of replicas in the map. Returns false if none is due. */
bool member_redundancy_record(const struct member *member, struct cluster_command *command);

#endif
