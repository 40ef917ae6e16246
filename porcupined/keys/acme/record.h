/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored records: see Documentation/abi/certificates.md. Calls with mail block, and return 0 or -errno. */
#ifndef PORCUPINED_KEYS_ACME_RECORD_H
#define PORCUPINED_KEYS_ACME_RECORD_H

#include <jansson.h>

#include "porcupined/keys/acme/view.h"
#include "porcupined/mail/lease.h"

#define ACME_CALL_TIMEOUT_MS 10000
#define ACME_LEASE_RENEW_MS 2000

/* The right to order. */
extern const struct lease_type acme_lease;

/* *out is an object of all records by key, or NULL if known is still current. */
int acme_records_fetch(struct mail *mail, const json_t *known, json_t **out);
/*
 * Stores an object of records by key, all or none; one that is null is removed. With a lease, this renews it too, and
 * fails with -EBUSY if it is lost.
 */
int acme_records_store(struct mail *mail, struct lease *lease, json_t *records);
/* The same for one. NULL removes it. */
int acme_record_store(struct mail *mail, struct lease *lease, const char *key, json_t *record);

/* Also renews it. -EBUSY: it has another holder. */
int acme_lease_take(struct lease *lease);

#endif
