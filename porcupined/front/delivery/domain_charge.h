/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts outside recipients against the sending limit of a domain. Thread-safe. See Documentation/design/persons.md. */
#ifndef PORCUPINED_FRONT_DELIVERY_DOMAIN_CHARGE_H
#define PORCUPINED_FRONT_DELIVERY_DOMAIN_CHARGE_H

#include "porcupined/node/node.h"
#include "porcupined/node/rules.h"

/* With a bucket of their own, strangers who write to an alias, a forward or a list cannot stop the domain's accounts. */
enum domain_source { DOMAIN_SUBMITTED, DOMAIN_FORWARDED };

struct domain_refusal {
	char domain[256];
	uint64_t limit;
	const char *period; /* "hour" or "day" */
};

/*
 * Charges the domain of the address. Returns false with *refusal if it has no room. Appends to *charges, also then, what
 * domain_refund() takes back.
 */
bool domain_charge(const struct rules *rules, const char *address, enum domain_source source, uint64_t recipients,
		   struct keel_buffer *charges, struct domain_refusal *refusal);
void domain_refund(struct keel_buffer *charges);
/* Charges mail of a script or a list, or nothing if it returns false. */
bool domain_admit_forwarded(const struct rules *rules, const char *address, uint64_t recipients);

#endif
