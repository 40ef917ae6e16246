/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Three routers with real stores and threads, around a fake member: a shard's log is an array, and a link is a post box.
 * The test decides which replicas serve, which lag, and which links work.
 */
#ifndef TESTS_UNIT_CLUSTER_ROUTER_SITE_H
#define TESTS_UNIT_CLUSTER_ROUTER_SITE_H

#include "porcupined/cluster/router/router.h"
#include "porcupined/mail/mail.h"

#define SITE_NODES 3
#define SITE_WORKERS 2
#define SITE_SPLIT 2048 /* the first bucket of shard 1 */

/* Every node has a replica of shard 0, which has all buckets. Those of the mask serve; bit i is node i. */
void site_start(unsigned serving, unsigned timeout_ms);
/* Also checks that every reference to a replica was put. */
void site_stop(void);
struct mail *site_mail(unsigned node);
struct keel_worker_pool *site_workers(unsigned node);

/* Returns after every router has reviewed the change. */
void site_serve(unsigned shard, unsigned serving);
/* Creates shard 1, with no replica serving. The routes show it only after site_serve(1, ...). */
void site_split(void);
/* A replica that lags applies commands only for its own requests and barriers. */
void site_lag(unsigned node, bool lags);
/* Gives every replica a lease for good, so the directory must not change any more. */
void site_lease(void);
/* Node 0 too then sends only the requests that the previous release knows. */
void site_upgrade_begin(void);
/* A muted link loses the messages from one node to the other; site_cut() must follow. */
void site_mute(unsigned from, unsigned to);
/* The other nodes' routes omit the node, whose links stay. */
void site_avoid(unsigned node, enum mail_peer state);
void site_cut(unsigned a, unsigned b);
void site_connect(unsigned a, unsigned b);
/* The node's nth request from now, counted from 1, waits on its link until site_unpark(). */
void site_park(unsigned node, unsigned nth);
bool site_has_parked(unsigned node);
void site_unpark(unsigned node);
/* Waits until no router has a call running at a replica. */
void site_drain(void);
/* Returns when the node may stop. */
void site_retire(unsigned node);

/* Since the start: the requests that the node has sent, and the size of the largest message of any node. */
unsigned site_requests(unsigned node);
size_t site_message_max(void);

#endif
