// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/merge.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "jvm-broker/broker/directory.h"
#include "jvm-broker/broker/maven.h"
#include "jvm-broker/broker/metadata.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"

#define VALIDATOR_MARK 'L'   /* those of fetch.c and directory.c begin with other letters */
#define LIST_MAX (16u << 20) /* bytes from one repository */

struct merge {
	struct cache_name record;   /* of the result so far */
	struct keel_buffer content; /* the first list, unchanged */
	struct metadata metadata;   /* all lists, once there is a second */
};

bool merge_is_possible(const struct upstream *u, const char *name)
{
	size_t allowed = 0;

	/* Without a route, a public repository could add a higher version to a private library. */
	if (!maven_is_list(name) || !routes_cover(u->routes, u->routes_n, name))
		return false;
	for (size_t i = 0; i < u->n; i++)
		allowed += routes_allow(u->routes, u->routes_n, name, i);
	return allowed > 1;
}

bool merge_is_needed(const struct upstream *u, const char *name, struct merge_plan *plan)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer states = { 0 };
	uint8_t digest[DIGEST_SHA256_LEN];

	if (!merge_is_possible(u, name))
		return false;
	*plan = (struct merge_plan){ .is_settled = true, .validator = { VALIDATOR_MARK } };
	for (size_t i = 0; i < u->n; i++) {
		char validator[CACHE_VALIDATOR_MOST] = "";
		KEEL_AUTO_CLOSE int fd = -1;
		struct stat st;

		if (!routes_allow(u->routes, u->routes_n, name, i))
			continue;
		if (u->sources[i].remote) {
			plan->remote++;
			continue;
		}
		fd = directory_open(u->sources[i].location, u->roots, name, &st);
		if (fd == -ENOENT)
			continue;
		plan->local++;
		if (fd >= 0)
			directory_validator(&st, validator);
		if (!*validator || keel_buffer_printf(&states, "%zu %s\n", i, validator))
			plan->is_settled = false;
	}
	digest_sha256(states.data, states.len, digest);
	keel_hex_encode(digest, sizeof(digest), plan->validator + 1);
	return plan->remote + plan->local > 1;
}

bool merge_has_made(const struct cache_name *record)
{
	return record->validator[0] == VALIDATOR_MARK;
}

int merge_check(const struct merge_plan *plan, const struct cache_name *record, bool fresh)
{
	if (plan->remote && !fresh)
		return -ESTALE;
	if (record->source == UPSTREAM_NO_SOURCE && !plan->local)
		return -ENOENT;
	return plan->is_settled && !strcmp(plan->validator, record->validator) ? 0 : -ESTALE;
}

static void merge_exit(struct merge *merge)
{
	keel_buffer_free(&merge->content);
	metadata_exit(&merge->metadata);
}

/* Moves a download's content into a buffer, which leaves its file empty. */
static int download_take(const struct upstream_download *d, struct keel_buffer *out)
{
	const off_t size = lseek(d->fd, 0, SEEK_END);
	int ret;

	if (size < 0)
		return -errno;
	if (size > LIST_MAX)
		return -EFBIG;
	ret = keel_buffer_reserve(out, (size_t)size + 1);
	if (!ret)
		ret = keel_disk_pread(d->fd, out->data, (size_t)size, 0);
	if (ret)
		return ret;
	out->len = (size_t)size;
	return ftruncate(d->fd, 0) || lseek(d->fd, 0, SEEK_SET) ? -errno : 0;
}

static int merge_parse(struct merge *merge, const struct keel_buffer *list, const char *label, const char *name,
		       struct keel_buffer *error)
{
	const char *cause;
	const int ret = metadata_add(&merge->metadata, list->data, list->len, &cause);

	if (ret != -EBADMSG)
		return ret;
	keel_buffer_printf(error, "%s/%s: cannot merge it: %s", label, name, cause);
	return -EPROTO;
}

static int merge_add(struct merge *merge, const struct upstream *u, uint32_t source, struct upstream_download *d,
		     struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const uint32_t earlier = merge->record.source;
	int ret;

	*d->record = (struct cache_name){ .source = UPSTREAM_NO_SOURCE };
	ret = upstream_get_from(u, source, d, error);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	ret = download_take(d, earlier == UPSTREAM_NO_SOURCE ? &merge->content : &list);
	if (ret == -EFBIG)
		keel_buffer_printf(error, "%s/%s: larger than %u MiB", u->sources[source].label, d->name,
				   LIST_MAX >> 20);
	if (ret)
		return ret;
	merge->record.modified = MAX(merge->record.modified, d->record->modified);
	if (earlier == UPSTREAM_NO_SOURCE) {
		merge->record.source = source;
		return 0;
	}
	merge->record.source = UPSTREAM_MERGED;
	if (earlier != UPSTREAM_MERGED)
		ret = merge_parse(merge, &merge->content, u->sources[earlier].label, d->name, error);
	if (ret)
		return ret;
	return merge_parse(merge, &list, u->sources[source].label, d->name, error);
}

/* Any failure fails the whole: from a part of the list, a client would silently choose another version. */
int merge_get(const struct upstream *u, const struct merge_plan *plan, struct upstream_download *d,
	      struct keel_buffer *error)
{
	KEEL_CLEANUP(merge_exit) struct merge merge = { .record.source = UPSTREAM_NO_SOURCE };
	int ret = 0;

	for (uint32_t i = 0; i < u->n && !ret; i++)
		if (routes_allow(u->routes, u->routes_n, d->name, i))
			ret = merge_add(&merge, u, i, d, error);
	if (ret)
		return ret;
	if (merge.record.source == UPSTREAM_NO_SOURCE)
		return -ENOENT;
	if (merge.record.source == UPSTREAM_MERGED) {
		keel_buffer_clear(&merge.content);
		ret = metadata_write(&merge.metadata, &merge.content);
		if (ret)
			return ret;
	}
	*d->record = merge.record;
	memcpy(d->record->validator, plan->validator, sizeof(plan->validator));
	return keel_disk_write(d->fd, merge.content.data, merge.content.len);
}
