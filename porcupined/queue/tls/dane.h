/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The look-ups of DANE for SMTP (RFC 7672 2.2) for a host that signed MX records name. */
#ifndef PORCUPINED_QUEUE_TLS_DANE_H
#define PORCUPINED_QUEUE_TLS_DANE_H

#include "porcupined/node/dns/dns_lookup.h"

enum dane_result {
	DANE_NONE,         /* no demand */
	DANE_ENCRYPT,      /* TLSA records exist, but none is usable: TLS is required, with any certificate */
	DANE_AUTHENTICATE, /* the certificate must match a TLSA record */
	DANE_DEFER,        /* the host must not be used now; see why */
};

struct dane {
	/* Set by the caller; the rest starts as zero. */
	struct dns_lookups *lookups;
	const char *domain; /* borrowed */
	unsigned port;
	/* Runs once after each look-up, perhaps before its call returns. It may free the structure. */
	void (*done)(struct dane *dane, enum dane_result result);

	struct dns_lookup *lookup;
	struct keel_buffer tlsa; /* the response */
	char host[256];
	char base[256]; /* the TLSA base domain */
	char why[256];
};

void dane_host_find(struct dane *dane, const char *host);
/* After DANE_AUTHENTICATE: appends the usable records, each as a slice of mail/codec.h. */
void dane_records_append(const struct dane *dane, struct keel_buffer *out);
/* Cancels a look-up in flight. */
void dane_exit(struct dane *dane);

#endif
