/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A revocation may name the digest of a rewritten JAR. In attest mode the broker serves that JAR's original instead, which
 * the revocation would miss.
 */
#ifndef JVM_BROKER_BROKER_CENTRAL_ORIGINALS_H
#define JVM_BROKER_BROKER_CENTRAL_ORIGINALS_H

#include "jvm-broker/broker/cache.h"
#include "jvm-broker/broker/central/state.h"

/* Revokes the original of each revoked JAR in the cache, unless that was withdrawn. Returns 0, or -errno with error. */
int originals_revoke(struct state *state, struct cache *cache, struct keel_buffer *error);

#endif
