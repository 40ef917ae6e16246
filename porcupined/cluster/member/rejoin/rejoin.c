// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The files of a rejoin, its start and its end. The usual journal is absent for as long as a replica is missing from the
 * new one, so that no start creates that replica again without its votes.
 */
#include <inttypes.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/disk.h"

#define REJOIN_DIRECTORY MEMBER_DIRECTORY "/" MEMBER_REJOIN
#define REJOIN_WHY "why"
#define REPORTED_MS 3600000 /* for which the status mentions a rejoin that has ended */

static const char *journal_path(char path[PATH_MAX], const struct member *member, bool rejoining)
{
	return member_path(path, member->options.path, MEMBER_DIRECTORY,
			   rejoining ? MEMBER_JOURNAL_NEW : MEMBER_JOURNAL);
}

/* The journals that were set aside are numbered from 1. */
static const char *remains_path(char path[PATH_MAX], const struct member *member, unsigned number)
{
	char name[16];

	snprintf(name, sizeof(name), "%u", number);
	return member_path(path, member->options.path, REJOIN_DIRECTORY, name);
}

static int names_sync(const struct member *member, const char *directory)
{
	char path[PATH_MAX];

	return keel_disk_sync_directory(AT_FDCWD, member_path(path, member->options.path, directory, ""));
}

static int journal_set_aside(const struct member *member, const char *why)
{
	char from[PATH_MAX], to[PATH_MAX];
	unsigned number = 1;
	int err;

	if (mkdir(member_path(to, member->options.path, REJOIN_DIRECTORY, ""), 0700) && errno != EEXIST)
		return -errno;
	err = member_file_write(member->options.path, REJOIN_DIRECTORY, REJOIN_WHY, why, strlen(why));
	if (!err)
		err = names_sync(member, MEMBER_DIRECTORY);
	if (err)
		return err;
	while (!access(remains_path(to, member, number), F_OK))
		number++;
	if (rename(journal_path(from, member, member->rejoin.active), to))
		return -errno;
	err = names_sync(member, REJOIN_DIRECTORY);
	return err ? err : names_sync(member, MEMBER_DIRECTORY);
}

int member_journal_disown(struct member *member, const char *format, ...)
{
	char why[REPLICA_ERROR_SIZE];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(why, sizeof(why), format, arguments);
	va_end(arguments);
	keel_log(KEEL_LOG_ERROR, "cluster: the journal is damaged or outdated; this node rejoins its groups", "why",
		 why, NULL);
	return journal_set_aside(member, why);
}

void member_journal_lost(struct member *member, const char *why)
{
	int err;

	member_check_thread(member);
	if (member->error[0] || member->removed)
		return;
	err = member_journal_disown(member, "%s", why);
	if (err)
		member_fail(member, "cannot set the journal aside: %s", strerror(-err));
	else
		member_fail(member, "%s", why);
}

/* ---- Loading ---- */

static int remains_load(struct member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct member_rejoin *rejoin = &member->rejoin;
	char path[PATH_MAX];
	int err = 0;

	if (member_file_read(member->options.path, MEMBER_REJOIN "/" REJOIN_WHY, &why) || !why.len)
		snprintf(rejoin->why, sizeof(rejoin->why), "the journal is missing");
	else
		snprintf(rejoin->why, sizeof(rejoin->why), "%s", keel_buffer_text(&why));
	for (unsigned number = 1; !err; number++) {
		struct journal_disk *disk;

		err = journal_directory_open(&disk, remains_path(path, member, number));
		if (err)
			return err == -ENOENT ? 0 : err;
		err = keel_buffer_append(&rejoin->disks, (const void *)&disk, sizeof(struct journal_disk *));
		if (err)
			journal_directory_close(disk);
		else
			err = remains_add(&rejoin->remains, disk);
	}
	return err;
}

static void remains_unload(struct member_rejoin *rejoin)
{
	struct journal_disk **disks = (struct journal_disk **)rejoin->disks.data;

	remains_free(&rejoin->remains);
	for (size_t i = 0; i < rejoin->disks.len / sizeof(struct journal_disk *); i++)
		journal_directory_close(disks[i]);
	keel_buffer_free(&rejoin->disks);
}

void member_journal_unload(struct member *member)
{
	journal_close(keel_take(member->journal.journal));
	journal_directory_close(keel_take(member->journal.disk));
	remains_unload(&member->rejoin);
}

static int journal_try(struct member *member, char why[JOURNAL_ERROR_SIZE])
{
	const uint64_t quarter = member->options.journal_size / 4;
	struct journal_options options = { .segment_bytes = quarter < JOURNAL_SEGMENT_DEFAULT ? (uint32_t)quarter : 0 };
	char path[PATH_MAX];
	int err = 0;

	member->rejoin.active = !member_file_exists(member->options.path, MEMBER_DIRECTORY, MEMBER_JOURNAL);
	journal_path(path, member, member->rejoin.active);
	if (member->rejoin.active) {
		if (RAND_bytes((unsigned char *)&options.create_id, sizeof(options.create_id)) != 1)
			err = -EIO;
		else if (mkdir(path, 0700) && errno != EEXIST)
			err = -errno;
		else
			err = names_sync(member, MEMBER_DIRECTORY);
		options.create_id |= 1;
	}
	if (!err)
		err = journal_directory_open(&options.disk, path);
	if (err) {
		snprintf(why, JOURNAL_ERROR_SIZE, "%s",
			 err == -EBUSY ? "already in use by another process" : strerror(-err));
		return err;
	}
	member->journal.disk = options.disk;
	return journal_open(&member->journal.journal, &options, why);
}

/* A crash has interrupted the restoring of these. */
static int groups_prune(struct journal *journal)
{
	struct journal_group *next = shard_journal_next(journal, NULL);
	int err = 0;

	while (next && !err) {
		const uint64_t id = journal_group_id(next);

		next = shard_journal_next(journal, next);
		if (!shard_restore_is_complete(journal, id))
			err = shard_remove(journal, id);
	}
	return err;
}

int member_journal_load(struct member *member, struct keel_buffer *error)
{
	char path[PATH_MAX], why[JOURNAL_ERROR_SIZE];
	int err = journal_try(member, why);

	if (member->journal.disk && (err == -EBADMSG || err == -ENOENT)) {
		member_journal_unload(member);
		err = member_journal_disown(member, "%s", why);
		if (!err)
			err = journal_try(member, why);
	}
	if (err) {
		keel_buffer_printf(error, "cannot open %s: %s", journal_path(path, member, member->rejoin.active), why);
		return err;
	}
	member_path(path, member->options.path, REJOIN_DIRECTORY, "");
	err = member->rejoin.active ? remains_load(member) : keel_disk_remove(path);
	if (!err && member->rejoin.active)
		err = groups_prune(member->journal.journal);
	if (err)
		keel_buffer_printf(error, "cannot use or remove %s: %s", path, strerror(-err));
	return err;
}

static int shard_load(struct member *member, const struct cluster_shard *shard)
{
	const struct cluster_replica *listed = cluster_shard_find_node(shard, member->id);

	if (member_group_find(member, shard->group))
		return 0;
	if (shard->group == CLUSTER_ROOT_GROUP ? !listed : !member_store_exists(member, shard->group))
		return 0;
	/* The map lists no replica with the node's bare id but a founder's, so a store without one is erased. */
	return member_group_create(member, shard->group, listed ? listed->id : member->id, NULL);
}

int member_rejoin_load(struct member *member)
{
	int err = 0;

	if (!member->rejoin.active)
		return 0;
	for (const struct remains_group *left = member->rejoin.remains.groups; left && !err; left = left->next)
		if (left->state.replica && !member_group_find(member, left->id))
			err = member_group_create(member, left->id, left->state.replica, NULL);
	if (!err)
		err = shard_load(member, &member->map.root);
	for (unsigned i = 0; !err && i < member->map.shard_count; i++)
		err = shard_load(member, &member->map.shards[i]);
	return err;
}

/* ---- Running ---- */

bool member_rejoin_covers(const struct member *member, uint64_t replica)
{
	const struct member_rejoin *rejoin = &member->rejoin;

	return rejoin->active && (!rejoin->horizon || replica >> 32 <= rejoin->horizon);
}

bool member_rejoin_is_calm(const struct member *member)
{
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->phase != GROUP_RUNNING)
			return false;
	return true;
}

static bool map_is_current(const struct member *member)
{
	for (unsigned i = 0; i < member->peers.count; i++)
		if (member->peers.all[i]->report.map_index > member->map.index)
			return false;
	return member->recovery.fence.probed && member->recovery.fence.confirmed;
}

/* The node may have voted in the new group of a split, too. */
static bool shard_is_restored(const struct member *member, const struct cluster_shard *shard)
{
	const struct cluster_replica *listed = cluster_shard_find_node(shard, member->id);

	if (!listed || listed->state == CLUSTER_REPLICA_LEAVING)
		return true;
	return member_group_find(member, shard->group) && !shard->split_group;
}

static bool rejoin_is_complete(const struct member *member)
{
	const struct journal *journal = member->journal.journal;

	if (!map_is_current(member) || !shard_is_restored(member, &member->map.root))
		return false;
	for (unsigned i = 0; member_listed_shard(member, i); i++)
		if (!shard_is_restored(member, member_listed_shard(member, i)))
			return false;
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->phase == GROUP_REJOINING ||
		    !journal_group_find(journal, member->replicas.groups[i]->id))
			return false;
	return !member->rejoin.tasks;
}

static void rejoin_end(struct member *member)
{
	char from[PATH_MAX], to[PATH_MAX];
	int err = rename(journal_path(from, member, true), journal_path(to, member, false)) ? -errno : 0;

	if (!err) {
		member->rejoin.active = false;
		err = names_sync(member, MEMBER_DIRECTORY);
	}
	if (err) {
		member_fail(member, "cannot rename %s: %s", from, strerror(-err));
		return;
	}
	member->rejoin.end_time = member->now;
	remains_unload(&member->rejoin);
	/* If this fails, the next start tries again. */
	keel_disk_remove(member_path(from, member->options.path, REJOIN_DIRECTORY, ""));
	for (unsigned i = 0; i < member->replicas.count; i++)
		member->replicas.groups[i]->doubts |= MAIL_DOUBT_ANY;
	keel_log(KEEL_LOG_NOTICE, "cluster: this node has rejoined all its groups", "why", member->rejoin.why, NULL);
}

static bool peer_can_help(const struct member_peer *peer)
{
	if (!member_peer_is_up(peer) || peer->report.flags & CLUSTER_NODE_IMPAIRED)
		return false;
	for (unsigned i = 0; i < peer->report.count; i++)
		if (peer->report.rows[i].flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND | CLUSTER_ROW_DAMAGED))
			return false;
	return true;
}

static bool peers_can_help(const struct member *member)
{
	for (unsigned i = 0; i < member->peers.count; i++)
		if (member_peer_shares_group(member->peers.all[i]) && !peer_can_help(member->peers.all[i]))
			return false;
	return true;
}

void member_rejoin_tick(struct member *member)
{
	member_check_thread(member);
	if (*member->rejoin.due && peers_can_help(member))
		member_journal_lost(member, member->rejoin.due);
	if (!member->rejoin.active)
		return;
	if (!member->rejoin.horizon && map_is_current(member))
		member->rejoin.horizon = member->map.index;
	if (rejoin_is_complete(member))
		rejoin_end(member);
}

void member_rejoin_describe(const struct member *member, char *text, size_t size)
{
	const struct member_rejoin *rejoin = &member->rejoin;

	if (rejoin->active)
		snprintf(text, size, "; this node is rejoining (%s)%s%s", rejoin->why, *rejoin->wait ? ": " : "",
			 rejoin->wait);
	else if (*rejoin->due)
		snprintf(text, size, "; this node will rejoin when its peers are ready (%s)", rejoin->due);
	else if (rejoin->end_time && member->now < rejoin->end_time + REPORTED_MS)
		snprintf(text, size, "; this node has rejoined (%s)", rejoin->why);
}
