/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recent answers of DNS, so that mail from a known domain needs no request to the core. Any thread; no I/O. */
#ifndef PORCUPINED_FRONT_INBOUND_VERIFICATION_DNS_CACHE_H
#define PORCUPINED_FRONT_INBOUND_VERIFICATION_DNS_CACHE_H

#include <jansson.h>
#include <pthread.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

#define DNS_CACHE_BYTES (4u << 20)
#define DNS_CACHE_TTL_MAX 300 /* seconds; a flush of the site's resolver takes effect after this */

/* The owner initializes the lock, and zeroes the rest. */
struct dns_cache {
	pthread_mutex_t lock;
	json_t *young, *old; /* when the young generation has half of the bytes, it replaces the old one */
	size_t young_bytes;
};

/* Copies the records, or does nothing if out of memory. ttl is in seconds. */
void dns_cache_add(struct dns_cache *cache, const char *key, const struct keel_buffer *records, uint32_t ttl,
		   uint64_t now_ms);
/* Appends the records. Returns false if they are unknown or expired, or if out of memory. */
bool dns_cache_find(struct dns_cache *cache, const char *key, uint64_t now_ms, struct keel_buffer *records);

#endif
