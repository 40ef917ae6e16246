/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records from other replicas. donor.c answers the requests, and donor_fetch.c sends them. */
#ifndef PORCUPINED_STORE_REPLICA_DONOR_H
#define PORCUPINED_STORE_REPLICA_DONOR_H

#include "porcupined/store/log/record.h"
#include "porcupined/store/upkeep/repair.h"
#include "tools/lib/keel/cursor.h"

#define DONOR_ROWS_MAX 4096u

/*
 * Both return 0, -ENOENT if no peer has an intact copy, -EAGAIN if a peer that may have one did not answer, or -ENOMEM.
 * 'peers' may be NULL.
 */

/* Replaces 'out' with the payload that has the record's length and checksum. */
int donor_payload_fetch(struct store_peers *peers, const struct record *record, struct keel_buffer *out);
/* Replaces 'out' with one to 'count' rows, whose LSNs are consecutive from 'first' on. */
int donor_rows_fetch(struct store_peers *peers, uint64_t first, uint64_t count, struct keel_buffer *out);

/* A row is a record's header with the salt 0 and, unless it is a body, its payload. Returns false for anything else. */
bool donor_row_next(struct keel_cursor *rows, struct record *record, const uint8_t **payload);

#endif
