/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares a domain's DNS with the needs of its mail. No I/O: the check reads a table of answers, and enters the queries
 * that the table lacks. The caller answers those and repeats the check, until it enters none or the time is up.
 *
 * The table is an object. A key is "TYPE name", and its value one of:
 *   null      the check needs this answer
 *   false     there is no answer, or none yet
 *   an array  the records, as resolver_records() formats them; empty if there are none
 * The type ZONE_NAME has one record unless the name does not exist at all (RFC 8020).
 *
 * The node answers further types itself. Their arrays have one text at most:
 *   ZONE_TLS       the fault of the certificate that this node presents under the name
 *   ZONE_DANE      the record that the name's TLSA records lack for that certificate; "" if the handshake fails
 *   ZONE_DANE_RSA  the same for a client that accepts only RSA, if this node has such a certificate
 *   ZONE_ACME      ZONE_RENEWED or ZONE_ABANDONED, if the name has a certificate by ACME or is to get one
 *   ZONE_POLICY    why the address, which stands for the name, does not serve the site's MTA-STS policy
 */
#ifndef PORCUPINED_ADMIN_DOMAIN_ZONE_ZONE_H
#define PORCUPINED_ADMIN_DOMAIN_ZONE_ZONE_H

#include <jansson.h>

#include "porcupined/filter/dkim/ring.h"
#include "porcupined/node/site/site.h"

#define ZONE_NAME "NAME"
#define ZONE_TLS "TLS"
#define ZONE_DANE "DANE"
#define ZONE_DANE_RSA "DANE-RSA"
#define ZONE_ACME "ACME"
#define ZONE_POLICY "POLICY"
#define ZONE_RENEWED "renewed"
#define ZONE_ABANDONED "abandoned"
#define ZONE_TLSA_PREFIX "_25._tcp."
#define ZONE_DOMAIN_MAX 253

/* Whether the table has a query for the caller to answer. */
bool zone_has_queries(json_t *answers);
/* Whether DNS can express the name without escapes. */
bool zone_name_is_valid(const char *name);
/* Whether the name is the domain or below it. Both are in lower case. */
bool zone_name_is_within(const char *name, const char *domain);
/* Whether other sites cannot reach the address. */
bool zone_address_is_private(const char *address);

/* Names are lower-case A-labels. Addresses are texts of inet_ntop(). */
struct zone_facts {
	char domain[256];
	char hostname[256];  /* of this node */
	char smarthost[256]; /* through which the domain's mail leaves, or "" */
	struct site site;
	json_t *own_addresses; /* of this machine's interfaces */
	json_t *own_sources;   /* the source addresses of this machine's default routes */
	json_t *route_sources; /* those that the domain's route prescribes */
	json_t *issuer;        /* see acme_issuer() */
	struct dkim_ring ring;
	bool ring_unknown;
	char resolver_fault[512]; /* of this node's resolver, or "" */
	bool resolver_fails;      /* for all domains */
};

/* Returns the answer of "domain.check", or NULL if out of memory. */
json_t *zone_check(const struct zone_facts *facts, json_t *answers);

#endif
