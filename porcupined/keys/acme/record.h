/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored records: see Documentation/abi/certificates.md. Calls with mail block, and return 0 or -errno. */
#ifndef PORCUPINED_KEYS_ACME_RECORD_H
#define PORCUPINED_KEYS_ACME_RECORD_H

#include <jansson.h>

#include "porcupined/keys/acme/view.h"
#include "porcupined/mail/mail.h"

#define ACME_CALL_TIMEOUT_MS 10000
#define ACME_LEASE_RENEW_MS 2000

/* The right to order. It is taken over when its holder stops renewing it, so no two clocks need to agree. */
struct acme_lease {
	uint64_t id; /* random */
	bool held;
	uint64_t seen_lsn, seen_time; /* of another holder's last renewal, by mail_now() */
};

/* *out is an object of all records by key, or NULL if known is still current. */
int acme_records_fetch(struct mail *mail, const json_t *known, json_t **out);
/*
 * Stores an object of records by key, all or none; one that is null is removed. With a lease, this renews it too, and
 * fails with -EBUSY if it is lost.
 */
int acme_records_store(struct mail *mail, struct acme_lease *lease, json_t *records);
/* The same for one. NULL removes it. */
int acme_record_store(struct mail *mail, struct acme_lease *lease, const char *key, json_t *record);

void acme_lease_init(struct acme_lease *lease);
/* Also renews it. -EBUSY: it has another holder. */
int acme_lease_take(struct mail *mail, struct acme_lease *lease);
void acme_lease_release(struct mail *mail, struct acme_lease *lease);

#endif
