// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/recovery/history.h"

#include <sys/param.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/shard/salvage.h"

#define PEERS_PAUSE_MS 100
#define JUMP_SIZE 16

/* ---- the group's side ---- */

struct history_search {
	const struct member_history_key *key;
	struct member_history *history;
	uint64_t survived;                    /* a recovery that has compared this replica itself, or 0 */
	struct cluster_origin origin;         /* the recovery that has left it out */
	unsigned origin_count;                /* of such recoveries */
	uint64_t nodes[CLUSTER_REPLICAS_MAX]; /* of the replicas that have not answered */
	unsigned count;
};

/* A replica that has missed a split also has the mail of other groups, so its buckets decide. */
static bool origin_note(const struct cluster_origin *origin, void *arg)
{
	struct history_search *search = arg;
	const struct member_history_key *key = search->key;

	if (origin->index <= key->replica >> 32 || origin->index == search->survived)
		return false;
	if (origin->group == CLUSTER_ROOT_GROUP || origin->last < key->first || origin->first > key->last)
		return false;
	search->origin = *origin;
	search->origin_count++;
	return false;
}

static void search_init(struct member *member, void *arg)
{
	struct history_search *search = arg;
	const struct member_history_key *key = search->key;
	const struct cluster_shard *placement = member_placement(member, key->group);

	if (cluster_replica_node(key->replica) == member->id)
		search->survived = member->recovery.survived_index;
	cluster_origins_each(&member->map, origin_note, search);
	search->history->recovery = search->origin.index;
	if (search->origin_count == 1 && search->origin.group == key->group)
		search->history->point = member_point_find(&member->map, &search->origin, key->replica);
	for (unsigned i = 0; placement && !search->origin_count && i < placement->count; i++)
		search->nodes[search->count++] = cluster_replica_node(placement->replicas[i].id);
}

static void replicas_ask(struct member *member, struct history_search *search)
{
	for (unsigned i = search->count; i--;) {
		if (!member_jumps_fetch(member, search->nodes[i], search->key->group, &search->history->jumps))
			continue;
		search->nodes[i] = search->nodes[--search->count];
		search->history->has_witness = true;
	}
}

int member_history_get(struct member *member, const struct member_history_key *key, unsigned wait_ms,
		       struct member_history *history)
{
	struct history_search search = { .key = key, .history = history };
	const uint64_t deadline = member_clock() + wait_ms;

	if (!member_call(member, search_init, &search))
		return -ECANCELED;
	replicas_ask(member, &search);
	while (search.count && member_clock() < deadline && !copy_pause(member, NULL, PEERS_PAUSE_MS))
		replicas_ask(member, &search);
	if (history->jumps.failed)
		return -ENOMEM;
	/* A member that stops gets no answers, which must not pass for a log without forks. */
	return copy_pause(member, NULL, 0);
}

void member_history_exit(struct member_history *history)
{
	keel_buffer_free(&history->jumps);
}

/* ---- the replica's side ---- */

uint64_t member_history_find_fork(const struct member *member, uint64_t group, const struct member_history *history)
{
	uint64_t first = 0;

	member_check_thread(member);
	for (size_t at = 0; at + JUMP_SIZE <= history->jumps.len; at += JUMP_SIZE) {
		const uint64_t index =
			shard_fork_find(member->journal.journal, group, history->jumps.data + at, JUMP_SIZE);

		if (index && (!first || index < first))
			first = index;
	}
	return first;
}

bool member_history_lacks(const struct member *member, uint64_t group, const struct member_history *history,
			  uint64_t progress)
{
	const struct journal *journal = member->journal.journal;
	const struct journal_group *log = journal_group_find(journal, group);
	const struct member_point *point = &history->point;
	const uint64_t base = member_store_base(member, group);
	struct member_point_log own;
	uint64_t snapshot_index;

	member_check_thread(member);
	keel_assert(history->recovery);
	if (!log)
		return true;
	snapshot_index = journal_group_state(log)->snapshot_index;
	/* A tiebreaker has no store that would tell what the dropped entries were. */
	if (member->tiebreaker)
		progress = base + snapshot_index;
	else
		progress = MAX(progress, shard_progress(journal, group));
	own = (struct member_point_log){
		.last_term = journal_entry_term(log, journal_group_state(log)->last),
		.point_term = journal_entry_term(log, point->index),
		.has_applied = progress > base + point->index,
		.has_command = shard_log_has_command(journal, group, MAX(point->index, snapshot_index)),
	};
	return member_point_lacks(point, &own);
}

/* ---- between nodes ---- */

void member_history_key_encode(const struct member_history_key *key, struct keel_buffer *out)
{
	keel_buffer_le64(out, key->group);
	keel_buffer_le64(out, key->replica);
	keel_buffer_le16(out, key->first);
	keel_buffer_le16(out, key->last);
}

bool member_history_key_decode(struct member_history_key *key, struct keel_cursor *in)
{
	key->group = keel_cursor_le64(in);
	key->replica = keel_cursor_le64(in);
	key->first = keel_cursor_le16(in);
	key->last = keel_cursor_le16(in);
	return keel_cursor_ok(in);
}

void member_history_encode(const struct member_history *history, struct keel_buffer *out)
{
	keel_buffer_le64(out, history->recovery);
	member_point_encode(&history->point, out);
	if (history->jumps.len)
		keel_buffer_append(out, history->jumps.data, history->jumps.len);
}

bool member_history_decode(struct member_history *history, struct keel_cursor *in)
{
	size_t len;

	history->recovery = keel_cursor_le64(in);
	history->point = member_point_decode(in);
	if (!keel_cursor_ok(in))
		return false;
	len = keel_cursor_left(in);
	return !len || !keel_buffer_append(&history->jumps, keel_cursor_take(in, len), len);
}
