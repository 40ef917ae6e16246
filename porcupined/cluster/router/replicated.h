/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The backend of a cluster's member. The node's store is a full replica, which sends its own commits through the
 * cluster's log. This backend adds what reads and locks need beyond the local backend.
 */
#ifndef PORCUPINED_CLUSTER_ROUTER_REPLICATED_H
#define PORCUPINED_CLUSTER_ROUTER_REPLICATED_H

#include "porcupined/mail/mail.h"

struct store;

/* For this long after the start of a successful barrier, a replica confirms accounts and addresses without another. */
#define MAIL_LEASE_MS 250

/* Runs once, on any thread, possibly before the function that it was passed to returns. */
typedef void (*mail_cluster_done_fn)(void *arg, int error);

/* The cluster as the backend sees it. Every function is thread-safe and returns at once. */
struct mail_cluster {
	/* Ends when the store has applied every command that was done, on any node, before this call. */
	void (*barrier)(struct mail_cluster *cluster, mail_cluster_done_fn done, void *arg);
	/* Ends with -EBUSY if another reachable node holds the account's POP3 lock. */
	void (*lock)(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done,
		     void *arg);
	/* 0 without a lease; else a number that rises whenever the store has applied a change of the directory. */
	uint64_t (*directory_version)(struct mail_cluster *cluster);
	/* 0, or -ENOSPC if no majority has room for new mail. */
	int (*writable)(struct mail_cluster *cluster);
};

/* As mail_local_new(). The cluster is borrowed, and must end its pending requests before the workers are freed. */
int mail_replicated_new(struct store *store, struct keel_worker_pool *workers, struct mail_cluster *cluster,
			struct mail **out);
/* Whether a directory command can invalidate an answer that another node gives under its lease. */
bool mail_edits_revoke(const struct mail_edit *edits, size_t n);
/* Waits until the leases that began before the call have ended. [blocks] */
void mail_leases_wait(void);
/* Whether a session on this node holds, or is taking, the account's POP3 lock. */
bool mail_replicated_holds(struct mail *mail, const struct store_id *account);

#endif
