/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's blocking HTTP client. It requires TLS 1.2 or later, verifies certificates, and follows no redirect. */
#ifndef PORCUPINED_HTTP_HTTP_H
#define PORCUPINED_HTTP_HTTP_H

#include <curl/curl.h>

#include "tools/lib/keel/buffer.h"

/* Only url, timeout_ms and is_cancelled are required. */
struct http_request {
	const char *url;
	const char *schemes; /* that the URL may have, separated by commas; by default "https" */
	const char *headers[2];
	const char *body; /* makes the request a POST */
	size_t body_len;
	bool is_head;
	bool is_direct;      /* ignores the proxies of the environment */
	size_t response_max; /* bytes; 0 discards the response's body */
	uint64_t timeout_ms, connect_timeout_ms;
	bool (*is_cancelled)(void *arg);          /* runs at least once a second */
	bool (*configure)(CURL *easy, void *arg); /* sets further options; returns false if out of memory */
	void *arg;
};

/* Starts as zero, and keeps its connections between requests. For one thread at a time. */
struct http_session {
	CURL *easy;

	/* Of the last request. */
	bool has_connected;      /* otherwise the server cannot have seen the request */
	long status;             /* 0 without a response */
	struct keel_buffer body; /* has failed if it exceeds response_max */
	char error[CURL_ERROR_SIZE];
};

/* Returns CURLE_OK for a whole response with any status, and otherwise sets session->error. */
CURLcode http_session_request(struct http_session *session, const struct http_request *request);
/* A header field of the response, valid until the next call with this session; or NULL. */
const char *http_session_header(struct http_session *session, const char *name);
void http_session_exit(struct http_session *session);

#endif
