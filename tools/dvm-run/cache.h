/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dvm-run's cache of one site. Any number of processes share it. Nothing in it is used before it is checked. */
#ifndef DVM_RUN_CACHE_H
#define DVM_RUN_CACHE_H

#include "tools/dvm-run/link.h"
#include "tools/dvm-run/prune.h"

struct cache {
	const struct site *site;
	char *path;
	struct prune_locks locks;
};

/* directory NULL: the user's default. Returns 0, or -errno with error. */
int cache_init(struct cache *cache, const struct site *site, const char *directory, struct keel_buffer *error);
void cache_exit(struct cache *cache);

/* A stored signed document; NULL if it is missing or, with a warning, altered. */
json_t *cache_document_load(const struct cache *cache, const char *name, const char *type);
/* A failure is only a warning. */
void cache_document_store(const struct cache *cache, const char *name, const struct keel_buffer *sealed);
/* The state with the newest policy, or NULL. Its "revoked" has the revocations of all states seen: revocation.h. */
json_t *cache_state_load(const struct cache *cache);
/* Merges a state from the broker into the cache. Returns the result as above; NULL for a bad signature. */
json_t *cache_state_update(const struct cache *cache, const struct keel_buffer *sealed);

/* Protects the files of a launch document from pruning, until the next call or cache_exit. */
void cache_lock_launch(struct cache *cache, const json_t *launch);
/*
 * Each checks a part of a launch document and returns its path, to free(). Missing or altered files are downloaded,
 * unless link is NULL. On failure the result is NULL, with error.
 */
char *cache_jdk(const struct cache *cache, struct link *link, const json_t *jdk, struct keel_buffer *error);
char *cache_jars(const struct cache *cache, struct link *link, const json_t *files, struct keel_buffer *error);
char *cache_archive(const struct cache *cache, struct link *link, const json_t *archive, struct keel_buffer *error);
/* Whether a directory outside the cache has exactly the files of the launch document's JDK. */
bool cache_jdk_is_at(const struct cache *cache, const json_t *jdk, const char *directory);

#endif
