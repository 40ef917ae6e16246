/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds a new connection back from its HTTP server until a preamble, such as a PROXY header, has been read. */
#ifndef KEEL_HTTP_PREAMBLE_H
#define KEEL_HTTP_PREAMBLE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bufferevent;
struct event;

enum keel_http_preamble_result { KEEL_HTTP_PREAMBLE_DONE, KEEL_HTTP_PREAMBLE_PARTIAL, KEEL_HTTP_PREAMBLE_INVALID };

/* When done, sets *size, which is 0 if the data is no preamble, and replaces *client if the preamble names one. */
typedef enum keel_http_preamble_result keel_http_preamble_parse_fn(const uint8_t *data, size_t len, size_t *size,
								   struct in6_addr *client);

struct keel_http_preamble {
	/* Set by the caller, who zeroes the rest. */
	struct bufferevent *stream;
	keel_http_preamble_parse_fn *parse;
	/* The stream is then readable again, unless it has failed. The callee may free the preamble. */
	void (*done)(struct keel_http_preamble *preamble, bool failed);
	struct in6_addr client;

	struct event *event;
	unsigned retries;
};

/* Before the stream's first read. Returns false if out of memory. */
bool keel_http_preamble_start(struct keel_http_preamble *preamble);
/* Idempotent; done() does not run. */
void keel_http_preamble_cancel(struct keel_http_preamble *preamble);

#endif
