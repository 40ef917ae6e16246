// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/releases.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>

#include "jvm-broker/broker/metrics.h"
#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define LOCKS 16

struct releases {
	struct cache *cache;
	uint64_t size_max;
	pthread_mutex_t locks[LOCKS]; /* by key: across a reload, two orders can download the same release */
};

/* The report of an object: one line for each of these fields. Readers ignore further lines. */
struct description {
	struct keel_buffer text;
	const char *path, *repository, *validator;
	uint8_t sha256[DIGEST_SHA256_LEN];
	uint16_t checksums;
	uint64_t modified; /* 0.5.0 wrote no such line */
};

struct listing {
	const char *prefix;
	struct keel_buffer *paths;
};

static void releases_publish_size(struct releases *releases)
{
	uint64_t count, size;

	cache_count(releases->cache, &count, &size);
	keel_gauge_set(&broker_metric.releases_size, (int64_t)size);
}

static void description_exit(struct description *description)
{
	keel_buffer_free(&description->text);
}

static int description_read(const struct cached *object, struct description *out)
{
	const int ret = cached_report(object, &out->text);
	const char *sha256, *checksums;
	char *rest;

	if (ret)
		return ret;
	if (!keel_buffer_text(&out->text))
		return -ENOMEM;
	rest = (char *)out->text.data;
	out->path = strsep(&rest, "\n");
	out->repository = strsep(&rest, "\n");
	out->validator = strsep(&rest, "\n");
	sha256 = strsep(&rest, "\n");
	checksums = strsep(&rest, "\n");
	if (!rest || strlen(sha256) != 2 * sizeof(out->sha256))
		return -EBADMSG;
	out->checksums = (uint16_t)strtoul(checksums, NULL, 10);
	out->modified = strtoull(rest, NULL, 10);
	return keel_hex_decode(sha256, sizeof(out->sha256), out->sha256) ? -EBADMSG : 0;
}

static void description_write(const struct upstream *upstream, const char *path, const struct cache_name *record,
			      struct keel_buffer *out)
{
	char sha256[2 * DIGEST_SHA256_LEN + 1];

	keel_hex_encode(record->input, DIGEST_SHA256_LEN, sha256);
	keel_buffer_printf(out, "%s\n%s\n%.*s\n%s\n%u\n%llu\n", path, upstream->sources[record->source].label,
			   (int)strcspn(record->validator, "\n"), record->validator, sha256, record->checksums,
			   (unsigned long long)record->modified);
}

int releases_find(struct releases *releases, const struct upstream *upstream, const char *path, struct release *out)
{
	KEEL_CLEANUP(description_exit) struct description description = { 0 };
	uint8_t key[DIGEST_SHA256_LEN];
	int ret;

	*out = (struct release){ .content.fd = -1 };
	digest_sha256(path, strlen(path), key);
	ret = cache_peek(releases->cache, key, &out->content);
	if (!ret)
		ret = description_read(&out->content, &description);
	if (ret) {
		release_close(out);
		return ret;
	}
	out->record.source = upstream_find_source(upstream, description.repository, path);
	out->record.checksums = description.checksums;
	out->record.modified = description.modified;
	memcpy(out->record.input, description.sha256, DIGEST_SHA256_LEN);
	snprintf(out->record.validator, sizeof(out->record.validator), "%s", description.validator);
	return 0;
}

void release_close(struct release *release)
{
	cached_close(&release->content);
}

bool release_is_intact(const struct release *release)
{
	uint8_t digest[DIGEST_SHA256_LEN];

	if (digest_sha256_file(release->content.fd, release->content.size, digest))
		return false;
	return !memcmp(digest, release->record.input, sizeof(digest));
}

/* It does not depend on the list of repositories. No other name begins with a slash. */
const char *release_record_name(const char *path, char name[PATH_MOST + 2])
{
	snprintf(name, PATH_MOST + 2, "/%s", path);
	return name;
}

static int release_check_first(struct releases *releases, const struct upstream *upstream, const char *path,
			       const struct cache_name *record, uint64_t *kept_size)
{
	KEEL_CLEANUP(release_close) struct release first;
	const int ret = releases_find(releases, upstream, path, &first);

	*kept_size = first.content.size;
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return memcmp(first.record.input, record->input, DIGEST_SHA256_LEN) != 0 ? -EEXIST : 0;
}

static bool releases_have_capacity(struct releases *releases, const char *path, size_t len)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	uint64_t count, size;

	cache_count(releases->cache, &count, &size);
	if (size + len <= releases->size_max)
		return true;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "keeping only the digest of a release; raise cache.releases_size",
			 "path", path, NULL);
	return false;
}

int releases_keep(struct releases *releases, const struct upstream *upstream, const char *path,
		  const struct cache_name *record, const uint8_t *data, size_t len, struct digest_memo *memo)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer description = { 0 };
	KEEL_CLEANUP(cached_close) struct cached object = { .fd = -1 };
	uint8_t key[DIGEST_SHA256_LEN];
	uint64_t kept_size;
	int ret;

	assert(upstream_is_remote(upstream, record->source));
	description_write(upstream, path, record, &description);
	if (description.failed)
		return description.failed;
	digest_sha256(path, strlen(path), key);
	pthread_mutex_lock(&releases->locks[key[0] % LOCKS]);
	ret = release_check_first(releases, upstream, path, record, &kept_size);
	if (!ret && !kept_size && !releases_have_capacity(releases, path, len))
		ret = cache_keep(releases->cache, key, data, 0, keel_buffer_text(&description), &object);
	else if (!ret)
		ret = cache_keep_with_memo(releases->cache, key, data, len, memo, keel_buffer_text(&description),
					   &object);
	pthread_mutex_unlock(&releases->locks[key[0] % LOCKS]);
	releases_publish_size(releases);
	return ret;
}

static int listing_add(void *arg, const struct cached *object)
{
	KEEL_CLEANUP(description_exit) struct description description = { 0 };
	const struct listing *listing = arg;
	const size_t len = strlen(listing->prefix);
	const int ret = description_read(object, &description);

	/* A request for a damaged release reports it. */
	if (ret)
		return ret == -EBADMSG ? 0 : ret;
	if (strncmp(description.path, listing->prefix, len) != 0)
		return 0;
	if (len && description.path[len] && description.path[len] != '/')
		return 0;
	return keel_buffer_append(listing->paths, description.path, strlen(description.path) + 1);
}

int releases_list(struct releases *releases, const char *prefix, uint64_t since, struct keel_buffer *paths)
{
	struct listing listing = { .prefix = prefix, .paths = paths };

	return cache_visit(releases->cache, since, listing_add, &listing);
}

static int release_drop(struct releases *releases, const char *path, uint64_t *count)
{
	uint8_t key[DIGEST_SHA256_LEN];
	int ret;

	digest_sha256(path, strlen(path), key);
	pthread_mutex_lock(&releases->locks[key[0] % LOCKS]);
	ret = cache_remove(releases->cache, key);
	pthread_mutex_unlock(&releases->locks[key[0] % LOCKS]);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	keel_log(KEEL_LOG_NOTICE, "dropped a release", "path", path, NULL);
	releases_publish_size(releases);
	++*count;
	return 0;
}

int releases_drop(struct releases *releases, const char *prefix, uint64_t *count)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer paths = { 0 };
	int ret;

	*count = 0;
	/* A damaged release is in no listing. */
	ret = release_drop(releases, prefix, count);
	if (ret || *count)
		return ret;
	ret = releases_list(releases, prefix, 0, &paths);
	for (size_t at = 0; !ret && at < paths.len; at += strlen((const char *)paths.data + at) + 1)
		ret = release_drop(releases, (const char *)paths.data + at, count);
	return ret;
}

uint64_t releases_flush(struct releases *releases)
{
	const uint64_t count = cache_flush(releases->cache);

	releases_publish_size(releases);
	return count;
}

void release_report_change(const char *path, const char *change)
{
	keel_count(&broker_metric.release_changes);
	keel_log(KEEL_LOG_WARNING, "upstream has changed a release; to follow it, run dvmctl broker drop", "path", path,
		 "change", change, NULL);
}

struct cache *releases_cache(struct releases *releases)
{
	return releases->cache;
}

int releases_alloc(const struct broker_settings *settings, struct releases **out, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/releases", settings->cache_path);
	struct releases *releases = calloc(1, sizeof(*releases));
	int ret;

	if (!releases)
		return -ENOMEM;
	releases->size_max = settings->releases_size;
	for (size_t i = 0; i < LOCKS; i++)
		pthread_mutex_init(&releases->locks[i], NULL);
	ret = cache_open(path, UINT64_MAX, &releases->cache, error);
	if (!ret)
		ret = keel_disk_sync_directory(AT_FDCWD, path);
	if (!ret)
		ret = keel_disk_sync_directory(AT_FDCWD, settings->cache_path);
	if (ret)
		releases_free(&releases);
	else
		releases_publish_size(releases);
	*out = releases;
	return ret;
}

void releases_free(struct releases **releases)
{
	if (!*releases)
		return;
	for (size_t i = 0; i < LOCKS; i++)
		pthread_mutex_destroy(&(*releases)->locks[i]);
	cache_free(&(*releases)->cache);
	free(keel_take(*releases));
}
