/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node's membership of a cluster: the thread that runs its replicas of the root group and the mail shard, its
 * connections to the other nodes, and its files in the store's subdirectory "cluster".
 * See Documentation/design/cluster.md.
 *
 * Functions that return int return 0, or -errno with a message in 'error'.
 */
#ifndef PORCUPINED_MEMBER_MEMBER_H
#define PORCUPINED_MEMBER_MEMBER_H

#include <jansson.h>

#include "porcupined/cluster/health.h"
#include "porcupined/mail/replicated.h"
#include "porcupined/store/store.h"

struct member;

struct member_options {
	const char *path;   /* of the store */
	const char *listen; /* "" if the node cannot be a member */
	char name[CLUSTER_NAME_SIZE];
	char host[CLUSTER_NAME_SIZE];
	char address[CLUSTER_ADDRESS_SIZE];
	unsigned timeout_ms; /* of a request */
	unsigned election_ms;
	unsigned retry_ms; /* from a local error until restart() */
	uint64_t journal_size;
	uint64_t reserve;

	/* Both run on the member's thread. */
	void (*restart)(void *arg, bool failed); /* the store and the member must be closed and opened again */
	void (*directory_changed)(void *arg);
	/* Appends the answer to a peer's member_query(). Runs on a thread of its own, and may block. */
	void (*answer)(void *arg, const char *question, struct keel_buffer *answer);
	void *arg;
};

/* ---- Lifecycle: open, start, halt, close the store, free ---- */

/*
 * Opens the store, after completing a received copy or a forced recovery. *member is NULL for a lone node. The options
 * are copied, with their strings.
 */
int member_open(const struct member_options *options, const struct store_config *config, struct member **member,
		struct store **store, struct keel_buffer *error);
struct mail_cluster *member_cluster(struct member *member);
/* 'mail' is the replicated backend on member_cluster(). */
int member_start(struct member *member, struct mail *mail, struct keel_buffer *error);
/* Stops the thread. Requests end, but for those that the store is applying; later ones are refused. Accepts NULL. */
void member_halt(struct member *member);
void member_free(struct member **member);

/* ---- Operations on a running member. They block, on any thread but the member's. ---- */

/* Returns false after member_halt(). 'nodes' may be NULL; else it receives one JSON object per node. */
bool member_health(struct member *member, struct cluster_health *health, json_t *nodes);
#define MEMBER_TOKEN_SIZE 72
int member_token_create(struct member *member, uint64_t expires, char token[MEMBER_TOKEN_SIZE],
			struct keel_buffer *error);
int member_remove(struct member *member, const char *name, struct keel_buffer *error);
/* Makes the next member_open() found a new cluster from this replica. */
int member_recover(struct member *member, struct keel_buffer *error);

struct member_answers {
	unsigned n;
	struct {
		char name[CLUSTER_NAME_SIZE];
		struct keel_buffer text; /* empty if the node did not answer */
	} of[CLUSTER_NODES_MAX];
};

/* Asks every other node; needs no majority. 'answers' starts zeroed. Returns 0, or -ECANCELED after member_halt(). */
int member_query(struct member *member, const char *question, struct member_answers *answers);
void member_answers_free(struct member_answers *answers);

/* ---- Becoming a member: stage the files, stop serving, commit, open the store again ---- */

int member_stage_init(const struct member_options *options, struct store *store, struct keel_buffer *error);
int member_stage_join(const struct member_options *options, const char *address, const char *token,
		      struct keel_buffer *error);
int member_stage_commit(const char *path, struct keel_buffer *error);

#endif
