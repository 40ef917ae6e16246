/* SPDX-License-Identifier: GPL-2.0-or-later */
/* HTTP and HTTPS downloads with libcurl. Calls block; any number of threads may share one fetcher. */
#ifndef JVM_BROKER_BROKER_FETCH_H
#define JVM_BROKER_BROKER_FETCH_H

#include <stdatomic.h>

#include "jvm-broker/broker/cache.h"
#include "jvm-broker/broker/settings.h"

#define FETCH_BATCH_MAX DIGEST_KINDS
#define FETCH_NOT_MODIFIED 1

struct fetch_request {
	const char *url;
	uint64_t size_max;
	struct keel_buffer *buffer;           /* receives the body */
	int fd;                               /* receives the body if buffer is NULL */
	char validator[CACHE_VALIDATOR_MOST]; /* in: that of the cached copy, or ""; out: that of the body */

	/* 0, FETCH_NOT_MODIFIED, -ENOENT, -EFBIG, -EBUSY (throttled), -ETIMEDOUT, -EHOSTUNREACH, -EPROTO or -errno */
	int result;
	unsigned status;      /* of the final HTTP response; 0 = none */
	unsigned retry_after; /* seconds; 0 = not given */
	uint64_t modified;    /* Last-Modified of the body, in seconds since 1970; 0 = not given */
	char cause[256];      /* of a failure; it contains no credentials */
};

struct fetcher;

/* Returns 0, or -errno with error. */
int fetcher_alloc(const struct broker_settings *settings, struct fetcher **out, struct keel_buffer *error);
void fetcher_free(struct fetcher **fetcher);
/* Runs up to FETCH_BATCH_MAX requests concurrently. Setting *cancel aborts them within a second. */
void fetcher_run(struct fetcher *fetcher, struct fetch_request *requests, size_t n, const atomic_bool *cancel);

bool fetch_url_is_valid(const char *url);
/* Appends a URL without its user name and password (RFC 3986 3.2.1), even if it is malformed. */
void fetch_url_redact(const char *url, struct keel_buffer *out);

#endif
