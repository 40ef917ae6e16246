/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A replica's store in a forced recovery, where it continues a history whose end is lost. */
#ifndef PORCUPINED_STORE_REPLICA_REFOUND_H
#define PORCUPINED_STORE_REPLICA_REFOUND_H

#include "porcupined/store/store.h"

enum store_refound_mode {
	STORE_REFOUND_RENEW, /* every mailbox gets a new UIDVALIDITY */
	STORE_REFOUND_RAISE, /* UIDs and MODSEQs continue far ahead; for a history that is complete unless rolled back */
};

/* The identity, which all shards of a cluster share. */
struct store_id store_uuid(const struct store *store);
/* Creates a closed, empty store with that identity. The directory may exist, without a store. [blocks] */
int store_create(const char *path, const struct store_id *uuid);
/*
 * Keeps the closed replica from reusing numbers of the lost history. In either mode, LSNs continue far ahead.
 * This is no command, so other replicas must start from a copy. It can be repeated. [blocks]
 */
int store_refound(const char *path, enum store_refound_mode mode, struct keel_buffer *error);

#endif
