/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The DKIM keys of one domain: their stored form, their life cycle and their DNS records. Functions return 0 or -errno. */
#ifndef PORCUPINED_FILTER_DKIM_RING_H
#define PORCUPINED_FILTER_DKIM_RING_H

#include "porcupined/filter/dkim/dkim.h"

/* A ring is the property DKIM_PROPERTY DOMAIN of the queue's account. DKIM_PROPERTY alone changes with every ring. */
#define DKIM_PROPERTY "dkim/"
#define DKIM_REFRESH_MS 1000 /* how often a member looks for such a change */

#define DKIM_RING_KEYS 16
#define DKIM_RETIRED_SECONDS (14 * 86400) /* for which a record stays published: other servers queue mail for days */

/* The numbers are stored. */
enum dkim_state { DKIM_PENDING, DKIM_ACTIVE, DKIM_RETIRED, DKIM_STATES };

struct dkim_key {
	char selector[DKIM_SELECTOR_MAX];
	enum dkim_algorithm algorithm;
	enum dkim_state state;
	uint64_t since; /* Unix seconds: in that state */
	uint16_t bits;
	uint16_t public_len, secret_len;
	uint8_t public_key[600]; /* as in the record's p= tag */
	uint8_t secret[2600];    /* PKCS #8 DER; a retired key has none */
};

/* For each algorithm, at most one key is active and one pending. A zeroed one is empty. */
struct dkim_ring {
	size_t n;
	struct dkim_key keys[DKIM_RING_KEYS]; /* oldest first */
};

/* ---- key.c ---- */

/* Both make a pending key. */
int dkim_key_generate(struct dkim_key *key, enum dkim_algorithm algorithm, uint64_t now);
/* On -EINVAL, *why gives the cause. */
int dkim_key_import(struct dkim_key *key, const char *selector, const char *pem, size_t n, uint64_t now,
		    const char **why);
/* The caller frees signer->key. Errors: -EKEYREJECTED. */
int dkim_key_load(const struct dkim_key *key, struct dkim_signer *signer);
/* Appends the text of the key's TXT record; zone: as quoted strings of at most 255 octets (RFC 1035 3.3, 5.1). */
int dkim_key_record(const struct dkim_key *key, bool zone, struct keel_buffer *out);
/* Whether verifiers would accept the key's signatures with that record, whose strings are joined. */
bool dkim_key_matches(const struct dkim_key *key, const char *record);

/* Its record is no longer needed. */
static inline bool dkim_key_is_expired(const struct dkim_key *key, uint64_t now)
{
	return key->state == DKIM_RETIRED && now >= key->since + DKIM_RETIRED_SECONDS;
}

/* ---- ring.c ---- */

/* Errors: -EBADMSG. */
int dkim_ring_decode(struct dkim_ring *ring, const void *data, size_t n);
int dkim_ring_encode(const struct dkim_ring *ring, struct keel_buffer *out);
/* Overwrites the secrets. */
void dkim_ring_wipe(struct dkim_ring *ring);
/* Both return NULL if there is none. */
struct dkim_key *dkim_ring_find(struct dkim_ring *ring, enum dkim_algorithm algorithm, enum dkim_state state);
struct dkim_key *dkim_ring_named(struct dkim_ring *ring, const char *selector);
/* Adds a pending key. It replaces another pending one, expired ones and, in a full ring, the oldest retired one. */
void dkim_ring_add(struct dkim_ring *ring, const struct dkim_key *key);
/* Also retires the key that was active. */
void dkim_ring_activate(struct dkim_ring *ring, struct dkim_key *key, uint64_t now);
/* A pending key has signed nothing, and is removed. */
void dkim_ring_retire(struct dkim_ring *ring, struct dkim_key *key, uint64_t now);

#endif
