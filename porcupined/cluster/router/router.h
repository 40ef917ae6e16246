/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The backend of a cluster's member. It passes each call to a replica of the shard that has the call's bucket: one on
 * this node if there is one, else one on another node, whose router performs the call there.
 */
#ifndef PORCUPINED_CLUSTER_ROUTER_ROUTER_H
#define PORCUPINED_CLUSTER_ROUTER_ROUTER_H

#include "porcupined/cluster/router/replicated.h"
#include "tools/lib/keel/thread.h"

#define MAIL_ROUTE_NODES_MAX 9

/* A replica on this node. Its store stays open for as long as a reference is held. */
/* Why the job "compare" is to compare a replica with the shard's others. */
enum mail_doubt {
	MAIL_DOUBT_ANY = 1,   /* any of them may differ */
	MAIL_DOUBT_INDEX = 2, /* this one's index was damaged, so commands may have been applied to wrong rows */
	MAIL_DOUBT_FOUND = 4, /* they differed at the last comparison */
};

struct mail_replica {
	uint64_t group;
	struct store *store;     /* store_range() has its buckets */
	struct mail *mail;       /* mail_replicated_new() on that store */
	_Atomic unsigned doubts; /* enum mail_doubt */
};

/* A hint from the map, which may be out of date. */
struct mail_route {
	uint64_t group;
	uint16_t first, last;
	unsigned count;
	uint64_t nodes[MAIL_ROUTE_NODES_MAX]; /* the other nodes with a replica that are up, best first */
};

enum mail_peer {
	MAIL_PEER_WORKING,
	MAIL_PEER_SLOW,   /* its disk holds up the calls that it has taken */
	MAIL_PEER_SILENT, /* its answer is overdue */
};

/* The member as the router sees it. Unless stated otherwise, every function is thread-safe and returns at once. */
struct mail_host {
	struct keel_post_box *box; /* to the host's thread; see post() */
	struct event_base *base;   /* of that thread, and for that thread only */
	struct keel_owner owner;   /* claimed by that thread while it runs */
	unsigned timeout_ms;       /* for which a call may look for a replica */
	unsigned election_ms;      /* the unit of the waits for a node that may be deaf; 0: none is suspected */
	/* The router counts the outcomes of this node's calls that depend on other nodes; the host resets the counts. */
	_Atomic uint64_t completed, failed;

	/* Returns false once the host has halted; posts that were accepted still run. */
	bool (*post)(struct mail_host *host, struct keel_post *post);
	/* A reference to the local replica that has the bucket and should serve it, or NULL. */
	struct mail_replica *(*replica_get)(struct mail_host *host, uint16_t bucket);
	void (*replica_put)(struct mail_host *host, struct mail_replica *replica);
	void (*route)(struct mail_host *host, uint16_t bucket, struct mail_route *route);
	/* Fills firsts with up to n shards that this node leads, each named by its first bucket. Returns how many it leads. */
	size_t (*led)(struct mail_host *host, uint16_t *firsts, size_t n);
	/* The bucket that is to hold a body for an account of bucket home, or -ENOSPC. */
	int (*holder)(struct mail_host *host, uint16_t home, uint64_t size);
	/* Whether the shard of the bucket takes a body of that size. */
	bool (*has_room)(struct mail_host *host, uint16_t bucket, uint64_t size);
	/* 0, -EROFS, or -ENOSPC if no shard that this node knows of takes new mail. */
	int (*writable)(struct mail_host *host);
	unsigned (*version)(struct mail_host *host); /* the active one; see mail/feature.h */
	bool (*has_node)(struct mail_host *host, const char *name);
	/*
	 * On the host's thread. Messages to a node arrive in order and without loss, until mail_router_disconnect().
	 * Returns 0; or, with nothing sent, -ENOTCONN, or -EAGAIN while more than 8 MiB wait on the link.
	 */
	int (*send)(struct mail_host *host, uint64_t node, const void *data, size_t len);
	/* Optional; on the host's thread. Tells the host that something depends on the node, so that it is watched. */
	enum mail_peer (*await)(struct mail_host *host, uint64_t node);
};

struct mail_router_options {
	struct keel_worker_pool *workers;
	const char *spool_path;                           /* directory for unnamed files */
	uint64_t message_size, body_memory, total_memory; /* as in struct store_config */
};

/* Returns 0 or -ENOMEM. The host's thread is not running yet. */
int mail_router_new(struct mail_host *host, const struct mail_router_options *options, struct mail **out);

/* ---- Events, on the host's thread ---- */

/* Returns false for a malformed message, which closes the link. */
bool mail_router_receive(struct mail *router, uint64_t node, const void *data, size_t len);
/* The link has closed. The other node's router gets the same event before any message of the next link. */
void mail_router_disconnect(struct mail *router, uint64_t node);
/*
 * The map or a route has changed, or a local replica has split, or has started or stopped serving. Watches and locks, also those
 * of other nodes, must leave a replica that replica_get() no longer returns for their bucket.
 */
void mail_router_review(struct mail *router);
/*
 * Whether this node leaves calls to others because of its disk. A session that waits for that disk may never end, so
 * meanwhile the node keeps no POP3 lock at other nodes.
 */
void mail_router_step_back(struct mail *router, bool stepped_back);
/* Those buckets have lost changes and have new UIDVALIDITYs: their watches end, as if the mailboxes were gone. */
void mail_router_revoke(struct mail *router, uint16_t first, uint16_t last);
/*
 * The node is about to stop: from now on the calls of other nodes are refused, and go to other replicas. Returns true once
 * no command's reply is outstanding, so that stopping leaves no outcome unknown.
 */
bool mail_router_drain(struct mail *router);
/*
 * The thread is about to end, and the replicas refuse requests: ends all calls on the thread, for which it may run the
 * base, and frees all events. Also required, from any thread, if the host's thread has never run.
 */
void mail_router_halt(struct mail *router);

#endif
