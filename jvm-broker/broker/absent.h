/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Negative cache: names that no upstream repository had. It has a fixed size, so clients cannot make it grow. */
#ifndef JVM_BROKER_BROKER_ABSENT_H
#define JVM_BROKER_BROKER_ABSENT_H

#include <pthread.h>
#include <stdbool.h>

#include "jvm-broker/broker/digest.h"

#define ABSENT_SLOTS 8192

struct absent {
	pthread_mutex_t lock;
	struct absent_slot {
		uint8_t key[DIGEST_SHA256_LEN];
		uint64_t since; /* seconds since 1970; 0 = unused */
	} slots[ABSENT_SLOTS];
};

void absent_init(struct absent *table);
void absent_exit(struct absent *table);
/* Any thread may call these. */
void absent_set(struct absent *table, const char *name, bool absent);
bool absent_contains(struct absent *table, const char *name, uint64_t max_age_seconds);
void absent_clear(struct absent *table);

#endif
