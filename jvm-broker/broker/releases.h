/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first bytes of each remote Maven release that was served. They are objects of a second cache, which evicts nothing:
 * the key is the SHA-256 of the path, and the report describes the release. Any thread may call anything.
 */
#ifndef JVM_BROKER_BROKER_RELEASES_H
#define JVM_BROKER_BROKER_RELEASES_H

#include "jvm-broker/broker/cache.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/upstream.h"

struct releases;

struct release {
	struct cached content;    /* empty if cache.releases_size was reached */
	struct cache_name record; /* its source is UPSTREAM_NO_SOURCE if the settings now exclude that repository */
};

/* Functions that return int return 0 or -errno. */
int releases_alloc(const struct broker_settings *settings, struct releases **out, struct keel_buffer *error);
void releases_free(struct releases **releases);
struct cache *releases_cache(struct releases *releases);

/* -ENOENT: the release is not kept. -EBADMSG: its description is damaged. After 0, call release_close(). */
int releases_find(struct releases *releases, const struct upstream *upstream, const char *path, struct release *out);
void release_close(struct release *release);
/* Reads the content, and compares it with the recorded digest. */
bool release_is_intact(const struct release *release);
/* Writes and returns the name of the main cache's record of what was built from a kept release. */
const char *release_record_name(const char *path, char name[PATH_MOST + 2]);
/* Keeps a download durably. -EEXIST: the release has other first bytes. */
int releases_keep(struct releases *releases, const struct upstream *upstream, const char *path,
		  const struct cache_name *record, const uint8_t *data, size_t len, struct digest_memo *memo);
/* Appends the paths at or below prefix ("" for all) that were requested since that time, each with its NUL. */
int releases_list(struct releases *releases, const char *prefix, uint64_t since, struct keel_buffer *paths);
/* Forgets the releases at or below prefix, and counts them. */
int releases_drop(struct releases *releases, const char *prefix, uint64_t *count);
/* Forgets all releases, and returns their number. */
uint64_t releases_flush(struct releases *releases);
/* Logs and counts that upstream has "replaced" or "removed" a release. */
void release_report_change(const char *path, const char *change);

#endif
