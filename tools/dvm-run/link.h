/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connections to a site's brokers: the site file, HTTP requests, and signed documents. */
#ifndef DVM_RUN_LINK_H
#define DVM_RUN_LINK_H

#include <curl/curl.h>
#include <openssl/x509.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

#define SITE_BROKERS_MAX 8

/* Immutable; threads share it. */
struct site {
	char *urls[SITE_BROKERS_MAX]; /* without a trailing slash */
	size_t n;
	json_t *file;
	X509 *certificate;
	struct curl_slist *headers;
};

/* For one thread */
struct link {
	const struct site *site;
	int cancel;        /* a request is aborted when this descriptor is readable; -1 = none */
	size_t broker;     /* of link_run */
	long idle_seconds; /* limit on inactivity; 0 = ten minutes */
	bool disk_full;    /* the last download failed for lack of space on this host */
	CURLM *multi;
};

struct link_request {
	const char *path;   /* escaped, with its query */
	const json_t *body; /* NULL: GET */
	long seconds;       /* limit; 0 = only on inactivity */
	uint64_t size_max;  /* of a body that goes to fd */
	int fd;             /* if positive, receives the body of a 200 response */

	int write_error;             /* -errno, if the body could not be stored */
	struct transfer *transfer;   /* while it is in flight */
	long status;                 /* 0: no response */
	struct keel_buffer response; /* unless the status is 2xx, printable text that gives the cause */
};

/* urls is NULL-terminated. Returns 0, or -errno with error. The caller runs site_exit in either case. */
int site_init(struct site *site, const char *const *urls, const char *path, struct keel_buffer *error);
void site_exit(struct site *site);
/* The document, if the site has signed it for this group and it has this type; else NULL. */
json_t *site_unseal(const struct site *site, const struct keel_buffer *sealed, const char *type);

/* Several requests may be in flight. Each ends in link_wait, or with link_request_exit, which comes before link_exit. */
void link_start(struct link *link, size_t broker, struct link_request *request);
/* Returns when a request has ended, or after at most this time. False if the link is cancelled. */
bool link_wait(struct link *link, int milliseconds);
bool link_request_succeeded(const struct link_request *request);
/* Starts the request and waits for it. True for a 2xx response. */
bool link_run(struct link *link, struct link_request *request);
const char *link_url(const struct link *link);
void link_exit(struct link *link);
const char *link_request_cause(struct link_request *request);
void link_request_exit(struct link_request *request);

#endif
