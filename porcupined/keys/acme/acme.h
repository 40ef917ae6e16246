/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Certificates by ACME: see Documentation/design/jobs.md. For the main thread, unless stated. */
#ifndef PORCUPINED_KEYS_ACME_ACME_H
#define PORCUPINED_KEYS_ACME_ACME_H

#include "porcupined/node/node.h"
#include "porcupined/node/scheduler.h"

struct acme;

/* Has the challenges answered on that listening socket, which stays the caller's; or on none for -1. Returns 0 or -errno. */
typedef int acme_listener_fn(struct node *node, int fd);

/*
 * Sets node->acme and binds acme.listen, before privileges are dropped. A port in use is no error. 0 or -ENOMEM.
 * is_served: the web server has that address, and answers the challenges.
 */
int acme_alloc(struct node *node, bool is_served, acme_listener_fn *listener_set);
/* After scheduler_stop(). */
void acme_free(struct node *node);
/* With the node's services. hosts_list() appends the host names of a cluster, and may block. Returns 0 or -errno. */
int acme_start(struct node *node, void (*hosts_list)(struct node *node, json_t *hosts));
/* The settings, the domains or the records may have changed. */
void acme_notify(struct node *node);

/* The thumbprint of the account's key, with which challenges are answered. Returns false while ACME is disabled. */
bool acme_thumbprint_append(struct acme *acme, struct keel_buffer *out);
/* Returns an array of lines for the operator. Any thread; never waits. */
json_t *acme_problems(struct acme *acme);
/*
 * Of the certificates that are about to expire or have expired, the first: a new object with "name" and "not_after".
 * NULL if there is none. Any thread; never waits.
 */
json_t *acme_expiring(struct acme *acme);
/* Whether the site stores keys, also while ACME is disabled. Any thread; never waits. */
bool acme_has_keys(struct acme *acme);

/* ABANDONED: the name's certificate is served until it expires, and not renewed. */
enum acme_use { ACME_USE_NONE, ACME_USE_RENEWED, ACME_USE_ABANDONED };

/* Any thread; never waits. */
enum acme_use acme_name_use(struct acme *acme, const char *name);
/*
 * The authority as CAA records name it: a new object with "identities" and "account", each if known; NULL while ACME is
 * disabled. Any thread; never waits.
 */
json_t *acme_issuer(struct acme *acme);

extern const struct job_type acme_copy_job, acme_order_job;

#endif
