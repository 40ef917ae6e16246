/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs that work on stores, for a member of a cluster: it holds replicas of some shards, and asks for the others. */
#ifndef PORCUPINED_CLUSTER_ADMIN_REPLICAS_H
#define PORCUPINED_CLUSTER_ADMIN_REPLICAS_H

#include "porcupined/admin/admin.h"
#include "porcupined/cluster/member/member.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/replica/split.h"

/* ---- replicas.c ---- */

/* Runs any verb on a member. admin->store is NULL. */
int replicas_verb_run(const struct admin_verb *verb, const struct admin *admin, json_t *request, json_t **result,
		      struct keel_buffer *error);
/* The sums over the local replicas, and the worst of their states. */
int replicas_status(struct member *member, struct store_status *status, unsigned *count);
/* Calls each() for the local replicas until it returns nonzero, which is returned. */
int replicas_each(struct member *member, int (*each)(struct mail_replica *replica, void *arg), void *arg);
int replicas_each_store(struct member *member, int (*each)(struct store *store, void *arg), void *arg);

/* One progress for a verb that runs on every local replica in turn. */
struct replicas_progress {
	const struct admin *admin;
	uint64_t done, total; /* bytes of the finished replicas, and of all */
	uint64_t current;     /* bytes of the one that is being worked on */
};

void replicas_progress_init(struct replicas_progress *progress, const struct admin *admin);
/* Returns the context for the verb's run on the next replica. */
struct admin replicas_progress_next(struct replicas_progress *progress, struct mail_replica *replica);
/* True once the client or the node has given the verb up. */
bool replicas_cancelled(const struct replicas_progress *progress);

/* ---- replicas_query.c ---- */

/* The numbers are sent to other nodes. No step takes more than a few seconds, or a barrier's timeout. */
enum replica_step {
	REPLICA_STATE,   /* value: the index of the last command applied */
	REPLICA_SYNC,    /* the same after a barrier */
	REPLICA_SETTLE,  /* waits for the hand-overs up to the LSN value, or 0 for all so far */
	REPLICA_DIGEST,  /* after a barrier, the result of the digest command with the token value */
	REPLICA_VERIFY,  /* checks the segments from the id value on; -EBADMSG: one is damaged */
	REPLICA_REPLACE, /* gives up the replica if it is of the group value */
	REPLICA_STEPS
};

struct replica_reply {
	int error; /* -EINPROGRESS: ask again with value; -EREMOTE: no such replica; -ENOTCONN: no answer */
	uint64_t value;
	uint64_t group;
	struct store_range range;
	uint8_t digest[STORE_DIGEST_SIZE];
	char name[CLUSTER_NAME_SIZE]; /* of the node */
};

#define REPLICA_LOCAL 0 /* in place of a node's id */

/* Performs a step at that node's replica of the bucket. Returns reply->error. */
int replica_ask(struct node *node, uint64_t peer, enum replica_step step, uint16_t bucket, uint64_t value,
		struct replica_reply *reply);
/* The same, again and again while it is in progress; -ECANCELED if the verb is given up meanwhile. */
int replica_await(const struct replicas_progress *progress, uint64_t peer, enum replica_step step, uint16_t bucket,
		  uint64_t value, struct replica_reply *reply);
/* Answers another node's replica_ask(). Returns false for any other question. */
bool replica_answer(struct node *node, const char *question, struct keel_buffer *answer);

/* ---- replicas_scrub.c and replicas_backup.c ---- */

int replicas_scrub(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
/*
 * The part of that verb which compares a replica with the others. With 'replaces', it has this replica replaced if it
 * differs from the majority. Returns a result like the verb's, or NULL.
 */
json_t *replicas_compare(const struct admin *admin, struct mail_replica *replica, bool replaces);
int replicas_backup(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);

#endif
