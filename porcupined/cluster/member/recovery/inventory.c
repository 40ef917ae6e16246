// SPDX-License-Identifier: GPL-2.0-or-later
/* What a node tells the one that plans a forced recovery: its replicas, and their accounts. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/replica/refound.h"
#include "tools/lib/keel/number.h"

#define ACCOUNTS_PER_ANSWER 2000
#define ACCOUNTS_END "." /* the last line of an answer; every address has an @ */

_Static_assert(ACCOUNTS_PER_ANSWER *STORE_ADDRESS_MAX < REPLICA_COMMAND_MAX, "the accounts fit an answer");
_Static_assert(REPLICA_MEMBERS_MAX <= CLUSTER_REPLICAS_MAX, "all voters fit a holding");

/* ---- replicas ---- */

/* A command that is still to be applied may be a split. */
static bool store_is_changing(struct member_store *store, const struct replica_status *status)
{
	bool applying;

	pthread_mutex_lock(&store->applier.lock);
	applying = store->applier.count > 0;
	pthread_mutex_unlock(&store->applier.lock);
	return applying || status->applied < status->commit || store->last != store_range(store->replica.store).last;
}

static void holding_fill(struct cluster_holding *holding, struct member_group *group)
{
	const struct journal_group *log = journal_group_find(group->member->journal.journal, group->id);
	const struct journal_state *state = journal_group_state(log);
	struct replica_status status;
	struct journal_entry entry;

	if (!group->shard || group->reopening) {
		holding->flags = CLUSTER_HOLDING_BUSY;
		return;
	}
	/* A tiebreaker counts for a majority, but no shard can continue from it. */
	if (!state->snapshot_index || group->tiebreaker)
		return;
	shard_status(group->shard, &status);
	/* The journal adopts a first copy before its store is open. Without buckets it would look like a split. */
	if (group->id != CLUSTER_ROOT_GROUP && !group->store) {
		holding->flags = CLUSTER_HOLDING_BUSY;
		return;
	}
	holding->flags = CLUSTER_HOLDING_STATE | (group->damaged ? CLUSTER_HOLDING_DAMAGED : 0);
	holding->last_index = state->last;
	holding->last_term = journal_entry_peek(log, state->last, &entry) ? entry.term : state->snapshot_term;
	for (unsigned i = 0; i < status.configuration.count; i++)
		if (status.configuration.members[i].voter)
			holding->voters[holding->voter_count++] = status.configuration.members[i].id;
	if (!group->store)
		return;
	holding->first = store_range(group->store->replica.store).first;
	holding->last = group->store->last;
	if (store_is_changing(group->store, &status))
		holding->flags |= CLUSTER_HOLDING_BUSY;
}

static void holding_add(struct member *member, struct cluster_inventory *inventory, const struct cluster_shard *shard,
			uint64_t id)
{
	const struct cluster_replica *listed = cluster_shard_find_node(shard, member->id);
	struct cluster_holding *holding = &inventory->holdings[inventory->holding_count];
	struct member_group *group = member_group_find(member, id);
	struct cluster_origin origin;

	if (!listed)
		return;
	*holding = (struct cluster_holding){ .group = id, .replica = listed->id };
	if (member_refound_is_due(member, id, &origin))
		holding->flags = CLUSTER_HOLDING_BUSY;
	else if (group && group->replica == listed->id && group->phase != GROUP_BROKEN &&
		 group->phase != GROUP_REJOINING)
		holding_fill(holding, group);
	else
		return;
	inventory->holding_count++;
	if (group && group->store)
		memcpy(inventory->uuid, store_uuid(group->store->replica.store).octet, sizeof(inventory->uuid));
}

static void inventory_fill(struct member *member, void *arg)
{
	const struct cluster_map *map = &member->map;
	struct cluster_inventory *inventory = arg;

	inventory->peers = calloc(member->peers.count + 1, sizeof(*inventory->peers));
	inventory->holdings = calloc(2 * map->shard_count + 1, sizeof(*inventory->holdings));
	if (!inventory->peers || !inventory->holdings)
		return;
	inventory->map_index = map->index;
	inventory->full = member->full;
	inventory->failed = member->error[0] != '\0';
	for (unsigned i = 0; i < member->peers.count; i++)
		if (member_peer_is_up(member->peers.all[i]))
			inventory->peers[inventory->peer_count++] = member->peers.all[i]->id;
	holding_add(member, inventory, &map->root, CLUSTER_ROOT_GROUP);
	for (unsigned i = 0; i < map->shard_count; i++) {
		holding_add(member, inventory, &map->shards[i], map->shards[i].group);
		if (map->shards[i].split_group)
			holding_add(member, inventory, &map->shards[i], map->shards[i].split_group);
	}
}

int member_inventory_take(struct member *member, struct cluster_inventory *inventory)
{
	*inventory = (struct cluster_inventory){ 0 };
	if (!member_call(member, inventory_fill, inventory))
		return -ECANCELED;
	return inventory->map_index ? 0 : -ENOMEM;
}

/* ---- accounts ---- */

enum { ASKED_FIRST, ASKED_LAST, ASKED_SKIP, ASKED_NUMBERS };

struct account_page {
	struct store_range range;
	uint64_t skip;
	unsigned count;
	struct member_store *store;
	struct keel_buffer *lines;
};

/* Unlike member_replica_get(), this also finds a store that does not serve, such as that of a standby. */
static void page_store_get(struct member *member, void *arg)
{
	struct account_page *page = arg;

	for (unsigned i = 0; !page->store && i < member->replicas.count; i++) {
		struct member_store *store = member->replicas.groups[i]->shard ? member->replicas.groups[i]->store
									       : NULL;

		if (store && store_range_has(store_range(store->replica.store), page->range.first))
			page->store = store;
	}
	if (page->store)
		page->store->refs++;
}

static int page_add(const struct store_account *account, void *arg)
{
	struct account_page *page = arg;

	if (!store_range_has(page->range, account->bucket) || !strcmp(account->address, QUEUE_ADDRESS))
		return 0;
	if (kept_account_is_name(account->address))
		return 0;
	if (page->skip) {
		page->skip--;
		return 0;
	}
	keel_buffer_printf(page->lines, "%s\n", account->address);
	return ++page->count == ACCOUNTS_PER_ANSWER;
}

static void accounts_answer(struct member *member, const char *numbers, struct keel_buffer *answer)
{
	struct account_page page = { .lines = answer };
	uint64_t asked[ASKED_NUMBERS];
	int ret;

	for (unsigned i = 0; i < ASKED_NUMBERS; i++)
		if (*numbers++ != ' ' || keel_number_read(&numbers, KEEL_DECIMAL, UINT32_MAX, &asked[i]))
			return;
	page.range = (struct store_range){ (uint16_t)asked[ASKED_FIRST], (uint16_t)asked[ASKED_LAST] };
	page.skip = asked[ASKED_SKIP];
	member_call(member, page_store_get, &page);
	if (!page.store)
		return;
	ret = store_barrier(page.store->replica.store);
	if (!ret)
		ret = store_each_account(page.store->replica.store, page_add, &page);
	if (!ret)
		keel_buffer_puts(answer, ACCOUNTS_END "\n");
	member_replica_put(member, &page.store->replica);
}

int member_accounts_fetch(struct member *member, uint64_t node, uint16_t first, uint16_t last, json_t *accounts)
{
	for (unsigned count = 0;;) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer answer = { 0 };
		const unsigned before = count;
		char question[64];

		snprintf(question, sizeof(question), QUESTION_ACCOUNTS " %u %u %u", first, last, count);
		if (node == member->id)
			member_recovery_answer(member, question, &answer);
		else
			member_query_node(member, node, question, &answer);
		for (const char *line = keel_buffer_text(&answer), *end; (end = strchr(line, '\n')); line = end + 1) {
			if (!strcmp(line, ACCOUNTS_END "\n"))
				return 0;
			if (json_array_append_new(accounts, json_stringn(line, (size_t)(end - line))))
				return -ENOMEM;
			count++;
		}
		if (count == before)
			return -EAGAIN;
	}
}

/* ---- questions ---- */

static bool question_has(const char *question, const char *prefix, const char **rest)
{
	if (strncmp(question, prefix, strlen(prefix)) != 0)
		return false;
	*rest = question + strlen(prefix);
	return true;
}

bool member_recovery_answer(struct member *member, const char *question, struct keel_buffer *answer)
{
	KEEL_CLEANUP(cluster_inventory_free) struct cluster_inventory inventory = { 0 };
	const char *rest;

	if (question_has(question, QUESTION_ACCOUNTS, &rest))
		accounts_answer(member, rest, answer);
	else if (question_has(question, QUESTION_RECOVER, &rest))
		member_recover_answer(member, !strcmp(rest, " discard"), answer);
	else if (question_has(question, QUESTION_LOCATE, &rest))
		member_locate_answer(member, rest, answer);
	else if (strcmp(question, QUESTION_INVENTORY) != 0)
		return member_rejoin_answer(member, question, answer);
	else if (!member_inventory_take(member, &inventory))
		cluster_inventory_encode(&inventory, answer);
	return true;
}
