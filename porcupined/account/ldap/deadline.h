/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A thread that shuts sockets down when their time is up. libldap's own timeouts cover neither a TLS handshake nor a
 * partly received record, and cannot be cut short when the node stops.
 */
#ifndef PORCUPINED_ACCOUNT_LDAP_DEADLINE_H
#define PORCUPINED_ACCOUNT_LDAP_DEADLINE_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct deadline {
	struct deadline *next;
	uint64_t due; /* monotonic ms */
	int fd;
	bool expired;
};

struct deadline_watch {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	pthread_t thread;
	struct deadline *first;
	bool started, stopped;
};

void deadline_watch_init(struct deadline_watch *watch);
/* Idempotent. Returns 0 or -errno. */
int deadline_watch_start(struct deadline_watch *watch);
/* Idempotent. Expires all deadlines, also later ones. */
void deadline_watch_stop(struct deadline_watch *watch);
void deadline_watch_exit(struct deadline_watch *watch);

/* Any thread. fd must stay open until deadline_end(), which returns whether it has been shut down. */
void deadline_begin(struct deadline_watch *watch, struct deadline *deadline, int fd, uint64_t ms);
bool deadline_end(struct deadline_watch *watch, struct deadline *deadline);

#endif
