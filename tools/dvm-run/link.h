/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection to a broker: the site file, blocking HTTP requests, and signed documents. */
#ifndef DVM_RUN_LINK_H
#define DVM_RUN_LINK_H

#include <curl/curl.h>
#include <openssl/x509.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

/* Immutable; threads share it. */
struct site {
	char *url; /* without a trailing slash */
	json_t *file;
	X509 *certificate;
	struct curl_slist *headers;
};

/* For one thread */
struct link {
	const struct site *site;
	int cancel; /* a request is aborted when this descriptor is readable; -1 = none */
	CURLM *multi;
};

struct link_request {
	const char *path;   /* escaped, with its query */
	const json_t *body; /* NULL: GET */
	long seconds;       /* limit; 0 = only on inactivity */
	int fd;             /* if positive, receives the body of a 200 response */
	uint64_t size_max;  /* of that body */

	long status;                 /* 0: no response */
	struct keel_buffer response; /* unless the status is 2xx, printable text that gives the cause */
};

/* Returns 0, or -errno with error. The caller runs site_exit in either case. */
int site_init(struct site *site, const char *url, const char *path, struct keel_buffer *error);
void site_exit(struct site *site);
/* The document, if the site has signed it for this group and it has this type; else NULL. */
json_t *site_unseal(const struct site *site, const struct keel_buffer *sealed, const char *type);

/* True for a 2xx response. */
bool link_run(struct link *link, struct link_request *request);
void link_exit(struct link *link);
const char *link_request_cause(struct link_request *request);
void link_request_exit(struct link_request *request);

#endif
