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

static int store_save(struct member_store *store, const struct fork_search *search, struct keel_buffer *error)
{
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
	err = member->options.save(store->replica.store, &member->store_config, path, progress_check, member, error);
	if (err)
		return err;
	keel_log(KEEL_LOG_ERROR, "cluster: saved a replica that may have mail which its shard lacks", "path", path,
		 NULL);
	member->rejoin.forked = true;
	return 0;
}

/* No retry saves that mail, so the files stay until the operator gives it up. */
static int damage_explain(const struct member_group *group, const char *damage, struct keel_buffer *error)
{
	struct member_paths paths;

	member_paths_init(&paths, group->member->options.path, group->id);
	keel_buffer_clear(error);
	keel_buffer_printf(error, "%s; to give up that mail, delete %s/STORE", damage, paths.store);
	return -ENODATA;
}

static int closed_store_save(const struct fork_search *search, struct keel_buffer *error)
{
	KEEL_CLEANUP(member_store_free) struct member_store *store = NULL;
	struct member_group *group = search->group;
	bool lacks_commands;
	int err;

	/* An earlier run may have erased a part of the store, after this check. */
	if (!member_store_exists(group->member, group->id))
		return 0;
	err = member_store_open(group, search->snapshot_index, &store, error);
	if (err == -EBADMSG || err == -ENODATA || err == -ENOENT) {
		keel_log(KEEL_LOG_ERROR, "cluster: cannot open a replica that may have mail which its shard lacks",
			 "group", KEEL_N(group->id), "error", error->len ? keel_buffer_text(error) : strerror(-err),
			 NULL);
		return search->is_abandoned ? damage_explain(group, "the replica is damaged", error) : 0;
	}
	if (err)
		return err;
	if (!search->is_abandoned)
		return store_save(store, search, error);
	/* The newest mail may be in the journal alone, but commands do not apply across a gap. */
	lacks_commands = store->applier.skip < search->progress;
	if (!lacks_commands)
		err = member_log_apply(store, search->snapshot_index);
	if (!err)
		err = store_save(store, search, error);
	if (!err && lacks_commands)
		return damage_explain(group, "the replica is older than its journal", error);
	return err;
}

struct save_result {
	struct member_group *group;
	const char *error; /* "" after a success */
};

static void result_record(struct member *member, void *arg)
{
	const struct save_result *result = arg;

	snprintf(result->group->save_error, sizeof(result->group->save_error), "%s", result->error);
	if (*result->error)
		member->rejoin.forked = true;
}

int member_fork_save(struct member_group *group, struct member_store *open)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct fork_search search = { .group = group };
	struct save_result result = { .group = group, .error = "" };
	int err = fork_find(&search, open ? 0 : PEERS_WAIT_MS);

	if (!err && (search.index || search.is_abandoned))
		err = open ? store_save(open, &search, &error) : closed_store_save(&search, &error);
	if (err == -ECANCELED)
		return err;
	if (err) {
		result.error = error.len ? keel_buffer_text(&error) : strerror(-err);
		keel_log(KEEL_LOG_ERROR, "cluster: cannot save a replica that may have mail which its shard lacks",
			 "group", KEEL_N(group->id), "error", result.error, NULL);
	}
	member_call(group->member, result_record, &result);
	return err;
}

static void failure_describe(struct member *member, void *problem)
{
	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_group *group = member->replicas.groups[i];

		if (!group->save_error[0])
			continue;
		keel_buffer_printf(problem,
				   "do not empty this node's store: cannot save mail that shard %" PRIu64
				   " may lack: %s",
				   group->id, group->save_error);
		return;
	}
}

static void backup_describe(const char *top, struct keel_buffer *problem)
{
	DIR *directory = opendir(top);

	if (!directory)
		return;
	for (const struct dirent *entry; !problem->len && (entry = readdir(directory));) {
		if (strncmp(entry->d_name, MEMBER_FORKED, strlen(MEMBER_FORKED)) != 0 ||
		    !member_file_exists(top, entry->d_name, "BACKUP"))
			continue;
		keel_buffer_printf(problem,
				   "a shard may have lost mail: run porcupinectl restore %s/%s --lost; "
				   "if that leaves nothing out, delete that directory",
				   top, entry->d_name);
	}
	closedir(directory);
}

bool member_fork_find(struct member *member, struct keel_buffer *problem)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer backup = { 0 };

	member_call(member, failure_describe, problem);
	/* Both are named, because deleting a restored backup can free the space that the next one needs. */
	backup_describe(member->options.path, &backup);
	if (backup.len)
		keel_buffer_printf(problem, "%s%s", problem->len ? "; " : "", keel_buffer_text(&backup));
	member->rejoin.forked = problem->len > 0;
	return problem->len > 0;
}
