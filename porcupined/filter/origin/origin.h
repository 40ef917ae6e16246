/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who has sent a received message, by SPF, DKIM and DMARC together. No I/O: like zone_check(), origin_evaluate() is
 * repeated until the table of answers lacks none. See Documentation/design/verification.md.
 */
#ifndef PORCUPINED_FILTER_ORIGIN_ORIGIN_H
#define PORCUPINED_FILTER_ORIGIN_ORIGIN_H

#include <netinet/in.h>

#include "porcupined/filter/dkim/claim.h"
#include "porcupined/filter/origin/dmarc.h"
#include "porcupined/filter/origin/spf.h"
#include "tools/lib/keel/networks.h"

#define ORIGIN_AUTHORS_MAX 4

/* A domain in From. */
struct origin_author {
	char domain[256];
	bool is_local; /* for the caller to set before origin_judge() */
	struct dmarc_verdict verdict;
};

/* Domains are lower-case A-labels, or "" if they are invalid. */
struct origin {
	char address[INET6_ADDRSTRLEN]; /* of the client; "" if a gateway has not named it */
	char helo[256];
	char local[256], domain[256]; /* of the sender; the HELO name stands for the null sender */
	bool is_null;
	struct origin_author authors[ORIGIN_AUTHORS_MAX];
	unsigned author_count;
	bool is_unclear; /* From may have further domains */
	struct spf_verdict spf;
	struct dkim_claims claims; /* with their bodies checked before origin_evaluate() */
};

/* By rising severity. */
enum origin_fate {
	ORIGIN_ACCEPT,
	ORIGIN_UNKNOWN, /* it depends on an answer that DNS has not given */
	ORIGIN_QUARANTINE,
	ORIGIN_REJECT,
};

/* By SPF or DKIM, for any domain. */
enum origin_proof {
	ORIGIN_PROOF_NONE,
	ORIGIN_PROOF_UNKNOWN, /* it depends on an answer that DNS has not given */
	ORIGIN_PROOF_FOUND,
};

/* ---- origin_author.c and origin_header.c ---- */

/* Sets the authors. */
void origin_authors_read(struct origin *origin, const void *header, size_t n);
/* The client is a gateway. Replaces its address and name with those that it has received the message from. */
void origin_gateways_skip(struct origin *origin, const void *header, size_t n, const struct keel_networks *gateways);
/* Sets the sender, which is unquoted, after the client. */
void origin_sender_set(struct origin *origin, const char *sender);

/* ---- origin.c ---- */

/* Returns 0 or -ENOMEM. */
int origin_evaluate(struct origin *origin, json_t *answers);
/* Sets *why to a static text. */
enum origin_fate origin_judge(const struct origin *origin, const char **why);
/* Whether SPF or DKIM has proven that domain, or one below it. */
bool origin_is_from(const struct origin *origin, const char *domain);
enum origin_proof origin_proof(const struct origin *origin);
/* Appends the results in the syntax of RFC 8601 2.2, each after the separator. */
void origin_results_write(const struct origin *origin, const char *separator, struct keel_buffer *out);

#endif
