/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The compiled active scripts of accounts, by revision. Thread-safe. */
#ifndef PORCUPINED_FRONT_DELIVERY_SCRIPT_CACHE_H
#define PORCUPINED_FRONT_DELIVERY_SCRIPT_CACHE_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "porcupined/filter/sieve/sieve.h"
#include "porcupined/mail/mail.h"
#include "porcupined/mail/script/preset.h"

#define SCRIPT_CACHE_BYTES (64u << 20)

struct script_cache;

struct cached_script {
	struct store_id account;
	uint64_t revision;
	struct sieve_script *script;              /* NULL: it does not compile */
	struct sieve_error error;                 /* then */
	struct keel_buffer presets[PRESET_KINDS]; /* as stored */
	struct keel_buffer senders;               /* the index of a sender list, in an entry without a script */

	atomic_uint references;
	size_t memory;
	TAILQ_ENTRY(cached_script) link;
	char name[];
};

/* Returns 0 or -ENOMEM. */
int script_cache_new(size_t bytes, struct script_cache **out);
void script_cache_free(struct script_cache **cache);

/* Returns a reference, or NULL. */
struct cached_script *script_cache_get(struct script_cache *cache, const struct store_id *account, uint64_t revision);
/*
 * Compiles the value of an account's active script (the name, a NUL and the source), and replaces its other revision.
 * Takes over the PRESET_KINDS buffers of presets, which may be NULL. Returns a reference, or NULL if out of memory.
 */
struct cached_script *script_cache_add(struct script_cache *cache, const struct store_id *account, uint64_t revision,
				       const char *value, size_t len, struct keel_buffer *presets);
/* Gives the account's cached script another revision. Returns a reference, or NULL. */
struct cached_script *script_cache_renew(struct script_cache *cache, const struct store_id *account, uint64_t revision);
/* Get and add the index of an account's sender list, which is cached apart. The second takes over the buffer. */
struct cached_script *script_cache_get_senders(struct script_cache *cache, const struct store_id *account,
					       uint64_t revision);
struct cached_script *script_cache_add_senders(struct script_cache *cache, const struct store_id *account,
					       uint64_t revision, struct keel_buffer *index);
void cached_script_put(struct cached_script **script);

/* A set of hashes, in which a new one may displace an old one. */
void script_cache_mark(struct script_cache *cache, uint64_t mark);
bool script_cache_is_marked(struct script_cache *cache, uint64_t mark);

#endif
