// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Splits. The command's note is the parent's group, the first bucket of the new shard, and the ids of its founders, as
 * 64-bit integers. Every founder gets the same state from its own store, so the new group needs no copy.
 */
#include <dirent.h>
#include <inttypes.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/store/snapshot.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/number.h"

struct split_note {
	uint64_t parent, at;
	struct replica_configuration founders;
	uint64_t own; /* this node's id among them, or 0 */
};

static void split_proposed(void *arg, int error)
{
	struct member_store *store = arg;

	store->splitting = false;
	store->refs--;
}

void member_split_propose(struct member_group *group, const struct cluster_shard *placement)
{
	uint64_t note[2 + CLUSTER_REPLICAS_MAX] = { htole64(group->id), htole64(placement->split_at) };
	struct member_store *store = group->store;
	struct keel_buffer command = { 0 };

	member_check_thread(group->member);
	if (!store || store->splitting || store_range(store->replica.store).last < placement->split_at)
		return;
	for (unsigned i = 0; i < placement->count; i++)
		note[2 + i] = htole64(placement->replicas[i].id);
	if (store_command_encode_split(store->replica.store, placement->split_at, placement->split_group, note,
				       (2 + placement->count) * sizeof(*note), &command) ||
	    keel_buffer_putc(&command, PROPOSAL_SPLIT)) {
		keel_buffer_free(&command);
		return;
	}
	store->splitting = true;
	store->refs++;
	member_submit(group->member, store, &command,
		      &(struct store_command_call){ .done = split_proposed, .arg = store });
}

static int note_read(const struct member *member, uint64_t group, struct split_note *note)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	struct keel_cursor in;
	char name[64];
	int err;

	snprintf(name, sizeof(name), MEMBER_SHARDS "/%016" PRIx64 ".new/" STORE_SPLIT_FILE, group);
	err = member_file_read(member->options.path, name, &data);
	if (err)
		return err;
	keel_cursor_init(&in, data.data, data.len);
	*note = (struct split_note){ .parent = keel_cursor_le64(&in) };
	note->at = keel_cursor_le64(&in);
	while (keel_cursor_left(&in) >= sizeof(uint64_t) && note->founders.count < REPLICA_MEMBERS_MAX) {
		const uint64_t id = keel_cursor_le64(&in);

		note->founders.members[note->founders.count++] = (struct replica_member){ id, true };
		if (cluster_replica_node(id) == member->id)
			note->own = id;
	}
	return keel_cursor_ok(&in) && !keel_cursor_left(&in) && note->founders.count ? 0 : -EBADMSG;
}

/* Until then the parent may apply the command again, and replace the directory. */
static bool parent_has_split(const struct member *member, const struct split_note *note)
{
	const struct member_group *parent = member_group_find(member, note->parent);

	return !parent || (parent->store && parent->store->last < note->at);
}

static int split_adopt(struct member *member, uint64_t id)
{
	const struct member_group *group = member_group_find(member, id);
	struct member_paths paths;
	struct split_note note;
	const int err = note_read(member, id, &note);

	member_paths_init(&paths, member->options.path, id);
	/* A group that is not running yet may be about to take the directory. */
	if (group && !group->shard)
		return 0;
	if (err || !parent_has_split(member, &note))
		return err == -ENOENT ? 0 : err;
	if (group || !note.own || !member_replica_is_listed(member, id, note.own))
		return store_snapshot_discard(paths.split);
	keel_log(KEEL_LOG_INFO, "cluster: shard split", "group", KEEL_N(note.parent), "new", KEEL_N(id), "bucket",
		 KEEL_N(note.at), NULL);
	return member_group_create(member, id, note.own, &note.founders);
}

void member_splits_adopt(struct member *member, bool starting)
{
	DIR *directory = opendir(member->store_config.split_path);
	int err = directory ? 0 : -errno;

	member_check_thread(member);
	member->splits_due = false;
	for (const struct dirent *entry; directory && !err && (entry = readdir(directory));) {
		const char *suffix = entry->d_name;
		uint64_t id = 0;

		keel_number_read(&suffix, KEEL_HEX, UINT64_MAX, &id);
		if (!strcmp(suffix, ".new") && id > CLUSTER_FIRST_GROUP)
			err = split_adopt(member, id);
		else if (starting && !strcmp(suffix, ".tmp"))
			err = member_directory_remove(member->store_config.split_path, entry->d_name);
	}
	if (directory)
		closedir(directory);
	if (err)
		member_fail(member, "cannot complete a split in %s: %s", member->store_config.split_path,
			    strerror(-err));
}
