// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/admin/replicas.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "porcupined/admin/transfer/backup.h"
#include "porcupined/cluster/admin/recover.h"
#include "porcupined/cluster/member/recovery/discard.h"
#include "porcupined/cluster/member/recovery/unrestored.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "porcupined/admin/verb.h"

int replicas_each(struct member *member, int (*each)(struct mail_replica *replica, void *arg), void *arg)
{
	int ret = 0;

	for (unsigned bucket = 0, last; !ret && bucket < STORE_BUCKETS; bucket = last + 1) {
		struct mail_replica *replica = member_replica_get(member, (uint16_t)bucket);
		struct mail_route route;

		if (replica) {
			last = store_range(replica->store).last;
			ret = each(replica, arg);
			member_replica_put(member, replica);
		} else {
			member_route(member, (uint16_t)bucket, &route);
			last = route.last;
		}
		if (last < bucket) /* it has just split */
			last = bucket;
	}
	return ret;
}

/* ---- status ---- */

struct status_sum {
	struct store_status *status;
	unsigned count;
};

static int status_add(struct mail_replica *replica, void *arg)
{
	struct status_sum *sum = arg;
	struct store_status one, *all = sum->status;
	const int ret = store_get_status(replica->store, &one);

	if (ret)
		return ret;
	if (!sum->count++) {
		*all = one;
		return 0;
	}
	all->next_lsn += one.next_lsn - 1;
	all->synced_lsn += one.synced_lsn;
	all->indexed_lsn += one.indexed_lsn;
	all->segments += one.segments;
	all->octets += one.octets;
	all->live_octets += one.live_octets;
	all->quarantined += one.quarantined;
	all->missing_segments += one.missing_segments;
	all->accounts += one.accounts;
	all->messages += one.messages;
	all->open_octets_read += one.open_octets_read;
	if (one.writable && all->writable != -EROFS)
		all->writable = one.writable;
	return 0;
}

int replicas_status(struct member *member, struct store_status *status, unsigned *count)
{
	struct status_sum sum = { status, 0 };
	int ret;

	*status = (struct store_status){ .next_lsn = 1 };
	ret = replicas_each(member, status_add, &sum);
	*count = sum.count;
	return ret;
}

/* ---- progress ---- */

static int bytes_add(struct mail_replica *replica, void *total)
{
	*(uint64_t *)total += store_bytes(replica->store);
	return 0;
}

void replicas_progress_init(struct replicas_progress *progress, const struct admin *admin)
{
	*progress = (struct replicas_progress){ .admin = admin };
	replicas_each(admin->node->member, bytes_add, &progress->total);
}

static int progress_report(uint64_t done, uint64_t total, void *arg)
{
	const struct replicas_progress *progress = arg;
	const struct admin *admin = progress->admin;
	const uint64_t all = progress->done + (done < progress->current ? done : progress->current);

	return admin->progress && admin->progress(all, all > progress->total ? all : progress->total, admin->arg);
}

struct admin replicas_progress_next(struct replicas_progress *progress, struct mail_replica *replica)
{
	struct admin admin = *progress->admin;

	progress->done += progress->current;
	progress->current = store_bytes(replica->store);
	admin.store = replica->store;
	admin.progress = progress_report;
	admin.arg = progress;
	return admin;
}

bool replicas_cancelled(const struct replicas_progress *progress)
{
	return progress_report(progress->current, 0, (void *)progress);
}

/* ---- verbs ---- */

struct compaction {
	struct replicas_progress progress;
	json_t *request;
	struct keel_buffer *error;
	json_int_t freed;
	int first_error;
};

/* One busy or damaged replica does not keep the others from giving space back. */
static int compact_one(struct mail_replica *replica, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct compaction *compaction = arg;
	const struct admin admin = replicas_progress_next(&compaction->progress, replica);
	json_t *result = NULL;
	const int ret = admin_find("compact")->run(&admin, compaction->request, &result, &error);

	compaction->freed += json_integer_value(json_object_get(result, "freed"));
	json_decref(result);
	if (ret && !compaction->first_error) {
		compaction->first_error = ret;
		keel_buffer_puts(compaction->error, ret == -EBUSY ? "cannot compact while a backup or a copy is running"
								  : keel_buffer_text(&error));
	}
	return ret == -ECANCELED;
}

static int replicas_compact(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	struct compaction compaction = { .request = request, .error = error };

	replicas_progress_init(&compaction.progress, admin);
	replicas_each(admin->node->member, compact_one, &compaction);
	if (!compaction.first_error)
		*result = json_pack("{s:I}", "freed", compaction.freed);
	return compaction.first_error;
}

static int replicas_restore(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	keel_buffer_printf(error,
			   "cannot restore into %s: the node is a member of a cluster; --account or --all adds "
			   "what is missing; or restore into an empty directory, start a node there and run %s",
			   admin->node->member_options->path, remedy_command("cluster init", NULL).text);
	return -EPERM;
}

struct local_walk {
	int (*each)(struct store *store, void *arg);
	void *arg;
};

static int replica_visit(struct mail_replica *replica, void *arg)
{
	const struct local_walk *walk = arg;

	return walk->each(replica->store, walk->arg);
}

int replicas_each_store(struct member *member, int (*each)(struct store *store, void *arg), void *arg)
{
	return replicas_each(member, replica_visit, &(struct local_walk){ .each = each, .arg = arg });
}

struct member_shards {
	struct backup_source source;
	struct member *member;
};

static int shards_each_local(struct backup_source *source, int (*each)(struct store *store, void *arg), void *arg)
{
	return replicas_each_store(KEEL_CONTAINER_OF(source, struct member_shards, source)->member, each, arg);
}

/* An export leaves space for the new mail of the local stores. */
static int replicas_export(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	struct member_shards shards = { .source.each_local = shards_each_local, .member = admin->node->member };
	struct admin all = *admin;

	all.shards = &shards.source;
	return outage_verb_run(admin_find("export"), &all, request, result, error);
}

static bool cluster_was_recovered(struct backup_source *source)
{
	return member_has_recovery(KEEL_CONTAINER_OF(source, struct member_shards, source)->member);
}

static bool shard_was_discarded(struct backup_source *source, uint16_t bucket)
{
	return member_bucket_was_discarded(KEEL_CONTAINER_OF(source, struct member_shards, source)->member, bucket);
}

static int lost_record(struct backup_source *source, const struct backup_job *job, struct keel_buffer *error)
{
	return member_unrestored_end(KEEL_CONTAINER_OF(source, struct member_shards, source)->member,
				     member_backup_mark(job->time, job->size), error);
}

static int replicas_restore_accounts(const struct admin *admin, json_t *request, json_t **result,
				     struct keel_buffer *error)
{
	struct member_shards shards = {
		.source = { .was_recovered = cluster_was_recovered,
			    .was_discarded = shard_was_discarded,
			    .lost_record = lost_record },
		.member = admin->node->member,
	};
	struct admin all = *admin;

	all.shards = &shards.source;
	return outage_verb_run(admin_find("restore.accounts"), &all, request, result, error);
}

int replicas_verb_run(const struct admin_verb *verb, const struct admin *admin, json_t *request, json_t **result,
		      struct keel_buffer *error)
{
	static const struct admin_verb verbs[] = {
		{ "scrub", replicas_scrub },     { "compact", replicas_compact },
		{ "backup", replicas_backup },   { "export", replicas_export },
		{ "restore", replicas_restore }, { "restore.accounts", replicas_restore_accounts },
	};

	/* It would first copy the whole store to this small machine. */
	if (member_is_tiebreaker(admin->node->member) && !strcmp(verb->name, "backup"))
		return admin_say(error, -EINVAL,
				 "cannot back up here: a tiebreaker has no mail; run the command on a server");
	for (size_t i = 0; i < KEEL_COUNT(verbs); i++)
		if (!strcmp(verbs[i].name, verb->name))
			return verbs[i].run(admin, request, result, error);
	return outage_verb_run(verb, admin, request, result, error);
}
