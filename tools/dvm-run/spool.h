/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Audit records on their way to the broker. They wait in files of one request each, so they outlive the process; any
 * later dvm-run with the same cache delivers them. One thread appends and another sends.
 */
#ifndef DVM_RUN_SPOOL_H
#define DVM_RUN_SPOOL_H

#include <pthread.h>
#include <stdatomic.h>

#include "tools/dvm-run/link.h"

struct spool {
	char *directory;
	pthread_mutex_t mutex;
	int fd; /* the file being written, which is locked; -1 = none */
	size_t size, records;
	bool failing;
	atomic_bool refused; /* a broker could not store records, which has been reported */
};

void spool_init(struct spool *spool, const char *cache);
void spool_exit(struct spool *spool);
/* A record that cannot be stored is dropped, with one warning. */
void spool_append(struct spool *spool, const json_t *record);
/* Sends the waiting files, oldest first, until one fails; false then. seconds limits each request. */
bool spool_send(struct spool *spool, struct link *link, long seconds);

#endif
