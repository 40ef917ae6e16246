/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A replica's store in a forced recovery, where it continues a history whose end is lost. */
#ifndef PORCUPINED_STORE_REPLICA_REFOUND_H
#define PORCUPINED_STORE_REPLICA_REFOUND_H

#include "porcupined/store/store.h"

/* The identity, which all shards of a cluster share. */
struct store_id store_uuid(const struct store *store);
/* Creates a closed, empty store with that identity. The directory may exist, without a store. [blocks] */
int store_create(const char *path, const struct store_id *uuid);
/*
 * Keeps the closed replica from reusing numbers of the lost history: every mailbox gets a new UIDVALIDITY, and LSNs
 * continue far ahead. This is no command, so other replicas must start from a copy. It can be repeated. [blocks]
 */
int store_refound(const char *path, struct keel_buffer *error);

#endif
