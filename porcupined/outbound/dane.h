/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The look-ups of DANE for SMTP (RFC 7672 2.2): first a domain's MX records, then the TLSA records of each host. */
#ifndef PORCUPINED_OUTBOUND_DANE_H
#define PORCUPINED_OUTBOUND_DANE_H

#include <openssl/ssl.h>

#include "porcupined/outbound/dnssec.h"

enum dane_result {
	DANE_NONE,         /* no demand; after dane_domain_find(): the hosts may be tried */
	DANE_ENCRYPT,      /* TLSA records exist, but none is usable: TLS is required, with any certificate */
	DANE_AUTHENTICATE, /* the certificate must match a TLSA record */
	DANE_DEFER,        /* the domain or host must not be used now; see why */
};

struct dane {
	/* Set by the caller; the rest starts as zero. */
	struct dnssec *dnssec;
	const char *domain; /* borrowed */
	unsigned port;
	/* Runs once after each look-up, perhaps before its call returns. It may free the structure. */
	void (*done)(struct dane *dane, enum dane_result result);

	struct dnssec_query *query;
	struct ub_result *exchanges; /* NULL unless the MX answer is secure */
	struct ub_result *tlsa;
	size_t probe; /* of dane_absence_confirm(): two for each host, A and AAAA */
	char host[256];
	char base[256]; /* the TLSA base domain */
	char why[256];
};

void dane_domain_find(struct dane *dane);
/* In place of dane_domain_find(). DANE_NONE unless the domain is signed and may have a host with an address. */
void dane_absence_confirm(struct dane *dane);
void dane_host_find(struct dane *dane, const char *host);
/* After DANE_AUTHENTICATE: a session whose handshake fails unless a record matches. NULL if out of memory. */
SSL *dane_session_new(const struct dane *dane, SSL_CTX *context);
/* Cancels a look-up in flight. */
void dane_exit(struct dane *dane);

#endif
