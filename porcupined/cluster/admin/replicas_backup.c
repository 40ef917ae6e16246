// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A backup of all shards from one member. The shards are saved one after another, so a message could slip from an outbox
 * that is saved later to a mailbox that was saved earlier. The backup therefore first waits for the hand-overs so far.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/cluster/admin/replicas.h"
#include "porcupined/cluster/member/recovery/removed.h"
#include "porcupined/cluster/member/recovery/unrestored.h"
#include "porcupined/node/node.h"
#include "porcupined/store/backup/snapshot.h"
#include "porcupined/admin/transfer/backup.h"
#include "porcupined/admin/verb.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define SCRATCH "cluster/backup" /* in the store's directory: another node's replica, while it is saved */
#define SETTLE_MS 20000
#define ATTEMPT_PAUSE_US 200000

struct shards {
	struct backup_source source;
	struct replicas_progress progress;
	struct node *node;
	char scratch[PATH_MAX];
	struct mail_replica *replica; /* or */
	struct store *copy;
	bool stale[STORE_BUCKETS]; /* the bucket's shard had no majority */
	unsigned saved, saved_stale, unsettled;
};

/* The replica of a bucket that is used. */
struct choice {
	uint64_t node;
	struct replica_reply reply;
	bool current; /* it has passed a barrier */
};

static int node_compare(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/*
 * Takes the first replica that passes a barrier, else the one that has applied most. The order is always the same,
 * because only the same replica has the files of the previous backup.
 */
static int replica_choose_once(struct shards *shards, uint16_t bucket, struct choice *choice)
{
	uint64_t nodes[MAIL_ROUTE_NODES_MAX + 1] = { REPLICA_LOCAL };
	struct replica_reply reply;
	struct mail_route route;
	int ret = -ENOTCONN;

	member_route(shards->node->member, bucket, &route);
	memcpy(nodes + 1, route.nodes, route.count * sizeof(*nodes));
	qsort(nodes + 1, route.count, sizeof(*nodes), node_compare);
	for (unsigned i = 0; !shards->stale[bucket] && i <= route.count; i++) {
		if (!replica_ask(shards->node, nodes[i], REPLICA_SYNC, bucket, 0, &reply)) {
			*choice = (struct choice){ nodes[i], reply, true };
			return 0;
		}
	}
	for (unsigned i = 0; i <= route.count; i++) {
		if (replica_ask(shards->node, nodes[i], REPLICA_STATE, bucket, 0, &reply) ||
		    (!ret && reply.value <= choice->reply.value))
			continue;
		*choice = (struct choice){ nodes[i], reply, false };
		ret = 0;
	}
	return ret;
}

/* During a split or a move the map names no replica for a moment, or one that has just lost the bucket. */
static int replica_choose(struct shards *shards, uint16_t bucket, struct choice *choice, struct keel_buffer *error)
{
	const uint64_t deadline = mail_now() + shards->node->member_options->timeout_ms;
	struct mail_route route;
	int ret;

	while (((ret = replica_choose_once(shards, bucket, choice)) || !choice->current) && !shards->stale[bucket] &&
	       mail_now() < deadline && !replicas_cancelled(&shards->progress))
		usleep(ATTEMPT_PAUSE_US);
	if (replicas_cancelled(&shards->progress)) {
		keel_buffer_puts(error, "cancelled");
		return -ECANCELED;
	}
	for (unsigned i = bucket; !ret && !choice->current && i <= choice->reply.range.last; i++)
		shards->stale[i] = true;
	if (!ret)
		return 0;
	member_route(shards->node->member, bucket, &route);
	keel_buffer_printf(error, "cannot back up shard %" PRIu64 ": no node with a replica of it answers",
			   route.group);
	return ret;
}

static int shards_settle(struct shards *shards, struct keel_buffer *error)
{
	uint64_t waited = 0;
	struct choice choice;

	for (unsigned bucket = 0; bucket < STORE_BUCKETS; bucket = choice.reply.range.last + 1u) {
		struct replica_reply reply = { 0 };
		int ret = replica_choose(shards, (uint16_t)bucket, &choice, error);

		if (ret)
			return ret;
		if (!choice.current || store_range_is_whole(choice.reply.range))
			continue;
		do {
			const uint64_t began = mail_now();

			ret = replica_ask(shards->node, choice.node, REPLICA_SETTLE, (uint16_t)bucket, reply.value,
					  &reply);
			waited += ret ? mail_now() - began : 0;
		} while (ret == -EINPROGRESS && waited < SETTLE_MS && !replicas_cancelled(&shards->progress));
		shards->unsettled += ret != 0;
	}
	return 0;
}

static int copy_open(struct shards *shards, const struct choice *choice, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct store_config config;
	int ret = member_snapshot_fetch(shards->node->member, choice->node, choice->reply.group, shards->scratch,
					shards->progress.admin->backup_reserve, &why);

	store_config_defaults(&config);
	config.create = config.background_compaction = false;
	config.partial = true;
	config.reserve = UINT64_MAX / 2; /* no spare segment */
	if (!ret)
		ret = store_open(shards->scratch, &config, &why, &shards->copy);
	if (ret)
		keel_buffer_printf(error, "cannot fetch shard %" PRIu64 " from %s: %s", choice->reply.group,
				   choice->reply.name, why.len ? keel_buffer_text(&why) : strerror(-ret));
	if (ret == -ENOSPC)
		keel_buffer_puts(error, "; the shard passes through store.path, beside the space for new mail: "
					"add disk space there, or run the backup on another node");
	return ret;
}

static void shard_put(struct backup_source *source)
{
	struct shards *shards = KEEL_CONTAINER_OF(source, struct shards, source);

	if (shards->replica)
		member_replica_put(shards->node->member, keel_take(shards->replica));
	store_close(&shards->copy);
	store_snapshot_discard(shards->scratch);
}

static int shard_open(struct shards *shards, uint16_t bucket, struct store **store, struct keel_buffer *error)
{
	struct choice choice;
	int ret = replica_choose(shards, bucket, &choice, error);

	if (ret)
		return ret;
	if (choice.node != REPLICA_LOCAL)
		ret = copy_open(shards, &choice, error);
	else
		shards->replica = member_replica_get(shards->node->member, bucket);
	*store = shards->replica ? shards->replica->store : shards->copy;
	if (*store && store_range_has(store_range(*store), bucket)) {
		shards->saved++;
		shards->saved_stale += !choice.current;
		return 0;
	}
	if (!ret)
		keel_buffer_printf(error, "shard %" PRIu64 " has moved during the backup; repeat the command",
				   choice.reply.group);
	shard_put(&shards->source);
	return -EAGAIN;
}

static int shard_get(struct backup_source *source, uint16_t bucket, struct store **store, struct keel_buffer *error)
{
	struct shards *shards = KEEL_CONTAINER_OF(source, struct shards, source);
	int ret = 0;

	/* A backup that replaces the earlier one begins a second time. */
	if (!bucket) {
		shards->saved = shards->saved_stale = shards->unsettled = 0;
		ret = shards_settle(shards, error);
	}
	if (!ret)
		ret = shard_open(shards, bucket, store, error);
	/* The replica has gone since it was chosen; another one is chosen now. */
	for (unsigned attempt = 0; ret == -EAGAIN && attempt < 2; attempt++) {
		keel_buffer_clear(error);
		ret = shard_open(shards, bucket, store, error);
	}
	return ret;
}

static int shards_each_local(struct backup_source *source, int (*each)(struct store *store, void *arg), void *arg)
{
	const struct shards *shards = KEEL_CONTAINER_OF(source, struct shards, source);

	return replicas_each_store(shards->node->member, each, arg);
}

static void result_complete(const struct shards *shards, json_t *result)
{
	json_t *notes = json_array();

	if (shards->saved_stale)
		json_array_append_new(
			notes, json_sprintf("%u of %u shards have no majority; their latest changes may be missing",
					    shards->saved_stale, shards->saved));
	if (shards->unsettled)
		json_array_append_new(notes,
				      json_sprintf("%u shards have mail that waits for another shard; if it arrived "
						   "during the backup, it may be missing",
						   shards->unsettled));
	json_object_set_new(result, "shards", json_integer(shards->saved));
	json_object_set_new(result, "stale_shards", json_integer(shards->saved_stale));
	json_object_set_new(result, "notes", notes);
}

static int cluster_backup(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	struct shards shards = { .source = { .get = shard_get, .put = shard_put, .each_local = shards_each_local },
				 .progress.admin = admin,
				 .node = admin->node };
	struct admin all = *admin;
	struct member_outage outage;
	int ret;

	if (member_outage_find(admin->node->member, NULL, &outage))
		memcpy(shards.stale, outage.buckets, sizeof(shards.stale));
	snprintf(shards.scratch, sizeof(shards.scratch), "%s/" SCRATCH, admin->node->member_options->path);
	all.shards = &shards.source;
	ret = admin_find("backup")->run(&all, request, result, error);
	if (!ret)
		result_complete(&shards, *result);
	if (outage.shards && !ret)
		json_array_append_new(json_object_get(*result, "notes"), json_string(outage.cause));
	else if (outage.shards)
		keel_buffer_printf(error, "; %s", outage.cause);
	return ret;
}

static void removed_result_complete(const struct member_removed *removed, json_t *result)
{
	json_t *notes = json_pack("[s]", "this node was removed, so the backup has only its own shards; to return mail "
					 "that the cluster has lost, run porcupinectl restore DIR --lost on a member");

	if (removed->incomplete)
		json_array_append_new(notes, json_sprintf("%u replicas are damaged or were being replaced, and their "
							  "mail may be missing; keep this node's store",
							  removed->incomplete));
	json_object_set_new(result, "shards", json_integer((json_int_t)removed->count));
	json_object_set_new(result, "stale_shards", json_integer((json_int_t)removed->count));
	json_object_set_new(result, "notes", notes);
}

static int removed_record(struct member_removed *removed, const json_t *result, struct keel_buffer *error)
{
	const uint64_t mark = member_backup_mark((uint64_t)json_integer_value(json_object_get(result, "time")),
						 (uint64_t)json_integer_value(json_object_get(result, "bytes")));

	return member_removed_record(removed, json_string_value(json_object_get(result, "path")), mark, error);
}

static int removed_backup(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	KEEL_CLEANUP(member_removed_exit) struct member_removed removed = { 0 };
	struct backup_source source;
	struct admin own = *admin;
	int ret;

	/* The timer would pass this node's outdated part of the mail on as the site's newest backup. */
	if (json_object_get(request, "every"))
		return admin_say(error, -EINVAL,
				 "cannot run a scheduled backup: this node was removed from its cluster; schedule the "
				 "backup on a member");
	ret = member_removed_init(&removed, admin->node->member);
	if (ret)
		return admin_say(error, ret, "cannot read the replicas of this removed node: %s", strerror(-ret));
	ret = member_removed_complete(&removed, error);
	if (ret)
		return ret;
	if (!removed.count && removed.incomplete)
		return admin_say(error, -EIO, "cannot back up: no replica of this removed node opens; keep its store");
	if (!removed.count)
		return admin_say(error, -EINVAL,
				 "cannot back up: this node was removed, and has no replica of a shard");
	source = (struct backup_source){ .stores = removed.stores, .store_count = removed.count };
	own.shards = &source;
	ret = admin_find("backup")->run(&own, request, result, error);
	if (ret)
		return ret;
	removed_result_complete(&removed, *result);
	ret = removed_record(&removed, *result, error);
	if (ret)
		json_decref(keel_take(*result));
	return ret;
}

int replicas_backup(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	static _Atomic unsigned runs;
	int ret;

	if (runs++)
		ret = admin_say(error, -EBUSY, "another backup is running on this node");
	else if (member_is_removed(admin->node->member))
		ret = removed_backup(admin, request, result, error);
	else
		ret = cluster_backup(admin, request, result, error);
	runs--;
	return ret;
}
