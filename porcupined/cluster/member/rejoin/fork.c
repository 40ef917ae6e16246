// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * If a majority of a group loses entries while the rest is down, the group continues without them: its log forks. No
 * protocol can prevent that, but the replica that returns has the only copy of acknowledged mail, and must keep it.
 * The same holds for a node that a forced recovery has abandoned, but has kept as a member for its other shards.
 */
#include <dirent.h>
#include <inttypes.h>
#include <sys/param.h>

#include "porcupined/cluster/member/copy/copy.h"
#include "porcupined/cluster/member/state.h"

#define PEERS_WAIT_MS 3000 /* after a start, the map that drops a replica can arrive before the links to its peers */
#define PEERS_PAUSE_MS 100

struct fork_search {
	struct member_group *group;
	uint64_t nodes[REPLICA_MEMBERS_MAX]; /* the other replicas' nodes that have not answered */
	unsigned count;
	struct keel_buffer answer;
	uint64_t index; /* the first at which the logs differ, or 0 */
	uint64_t snapshot_index;
	uint64_t progress; /* the journal has dropped the commands that a store below this lacks */
	bool is_abandoned; /* by a forced recovery, which leaves no log to compare with */
};

static void search_init(struct member *member, void *arg)
{
	struct fork_search *search = arg;
	const struct cluster_shard *placement = member_placement(member, search->group->id);

	search->snapshot_index = shard_snapshot_index(member->journal.journal, search->group->id);
	search->progress = shard_progress(member->journal.journal, search->group->id);
	search->is_abandoned = search->snapshot_index && member_refound_has_missed(search->group);
	for (unsigned i = 0; placement && i < placement->count && search->count < KEEL_COUNT(search->nodes); i++) {
		const uint64_t node = cluster_replica_node(placement->replicas[i].id);

		if (node != member->id)
			search->nodes[search->count++] = node;
	}
}

static void answer_compare(struct member *member, void *arg)
{
	struct fork_search *search = arg;
	const uint64_t index = shard_fork_find(member->journal.journal, search->group->id, search->answer.data + 1,
					       search->answer.len - 1);

	if (index && (!search->index || index < search->index))
		search->index = index;
}

static void peers_ask(struct fork_search *search)
{
	struct member *member = search->group->member;
	char question[64];

	snprintf(question, sizeof(question), QUESTION_JUMPS " %" PRIu64, search->group->id);
	for (unsigned i = search->count; i--;) {
		keel_buffer_clear(&search->answer);
		if (member_query_node(member, search->nodes[i], question, &search->answer) || !search->answer.len)
			continue;
		search->nodes[i] = search->nodes[--search->count];
		if (search->answer.data[0] == ANSWER_MARK)
			member_call(member, answer_compare, search);
	}
	keel_buffer_free(&search->answer);
}

/* A member that stops makes no comparison, so that is an error. */
static int fork_find(struct fork_search *search, unsigned wait_ms)
{
	struct member *member = search->group->member;
	const uint64_t deadline = member_clock() + wait_ms;

	if (!member_call(member, search_init, search))
		return -ECANCELED;
	if (!search->snapshot_index || search->is_abandoned)
		return 0;
	peers_ask(search);
	while (search->count && member_clock() < deadline && !copy_pause(member, NULL, PEERS_PAUSE_MS))
		peers_ask(search);
	return copy_pause(member, NULL, 0);
}

static int progress_check(uint64_t done, uint64_t total, void *member)
{
	return copy_pause(member, NULL, 0) != 0;
}

static int store_save(struct member_store *store, const struct fork_search *search)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct member *member = store->member;
	char path[PATH_MAX], name[64];
	uint64_t progress;
	int err = store_command_applied(store->replica.store, &progress);

	if (err)
		return err;
	if (!search->is_abandoned && progress < store->base + search->index)
		return 0;
	/* A store that came of a split has its parent's progress until its own first command. */
	progress -= MIN(progress, store->base);
	snprintf(name, sizeof(name), MEMBER_FORKED "%" PRIu64 "-%" PRIu64, store->group->id, progress);
	member_path(path, member->options.path, name, "");
	err = member->options.save(store->replica.store, path, progress_check, member, &error);
	if (err) {
		keel_log(KEEL_LOG_ERROR, "cluster: cannot save a replica that may have mail which its shard lacks",
			 "path", path, "error", error.len ? keel_buffer_text(&error) : strerror(-err), NULL);
		return err;
	}
	keel_log(KEEL_LOG_ERROR, "cluster: saved a replica that may have mail which its shard lacks", "path", path,
		 NULL);
	member->rejoin.forked = true;
	return 0;
}

int member_fork_save(struct member_group *group, struct member_store *open)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct fork_search search = { .group = group };
	struct member_store *store;
	int err = fork_find(&search, open ? 0 : PEERS_WAIT_MS);

	if (err || (!search.index && !search.is_abandoned))
		return err;
	if (open)
		return store_save(open, &search);
	/* An earlier run may have erased a part of the store, after this check. */
	if (!member_store_exists(group->member, group->id))
		return 0;
	err = member_store_open(group, search.snapshot_index, &store, &error);
	if (err == -EBADMSG || err == -ENODATA || err == -ENOENT)
		return 0;
	/* The newest mail may be in the journal alone. */
	if (!err && search.is_abandoned && store->applier.skip >= search.progress)
		err = member_log_apply(store, search.snapshot_index);
	if (!err)
		err = store_save(store, &search);
	member_store_free(&store);
	return err;
}

bool member_fork_find(struct member *member, struct keel_buffer *path)
{
	const char *top = member->options.path;
	DIR *directory = opendir(top);
	bool found = false;

	if (!directory)
		return false;
	for (const struct dirent *entry; !found && (entry = readdir(directory));) {
		found = !strncmp(entry->d_name, MEMBER_FORKED, strlen(MEMBER_FORKED)) &&
			member_file_exists(top, entry->d_name, "BACKUP");
		if (found)
			keel_buffer_printf(path, "%s/%s", top, entry->d_name);
	}
	closedir(directory);
	member->rejoin.forked = found;
	return found;
}
