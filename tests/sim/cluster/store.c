// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The counting store. It keeps no mail: its state is a position in the ledger of its group, which the first replica to
 * apply a command extends and every other must agree with.
 */
#include "tests/sim/cluster/world.h"

#define LEASE_MS 250
#define APPLIES_MAX 1024 /* that wait on a node */
#define JOURNAL_BYTES (UINT64_C(256) << 20)

enum { OUTCOME_STORED = 1, OUTCOME_REFUSED = 2 };

struct store_command {
	uint64_t request;
	uint64_t bucket;
};

struct store_split_command {
	struct store_command head;
	struct world_split split;
};

uint64_t store_length(const struct world *world, uint64_t group)
{
	return world->groups[group].ledger.len / sizeof(struct world_entry);
}

static const struct world_entry *entry_at(const struct world_replica *replica, uint64_t position)
{
	return (const struct world_entry *)replica->node->world->groups[replica->group].ledger.data + position;
}

uint64_t store_progress(const struct world_replica *replica, uint64_t position)
{
	return position ? entry_at(replica, position - 1)->index : 0;
}

uint16_t store_last(const struct world_replica *replica)
{
	return replica->position ? entry_at(replica, replica->position - 1)->last
				 : replica->node->world->groups[replica->group].last;
}

uint64_t store_bytes(const struct world_replica *replica)
{
	const struct world *world = replica->node->world;

	if (!replica->open)
		return 0;
	return (world->accounts[store_last(replica) + 1] - world->accounts[world->groups[replica->group].first]) *
	       world->settings.account_bytes;
}

size_t store_command_padding(const struct world *world, const void *command, size_t len)
{
	return len == sizeof(struct store_command) ? world->settings.mail_bytes - len : 0;
}

/* ---- Requests ---- */

static void outcome_add(struct world *world, uint64_t request, unsigned outcome)
{
	uint8_t *known = &world->outcomes.data[request];

	if (*known && (*known | outcome) != OUTCOME_REFUSED)
		world_violate(world, "request %" PRIu64 " is stored %s", request,
			      *known == outcome ? "twice" : "although it was refused");
	*known |= outcome;
}

static void request_finish(struct world_node *node, uint64_t error, void *arg)
{
	struct world_request *request = arg;

	if (error != NEVER && request->done)
		request->done(node, request, -(int)error);
	free(request);
}

/* The request ends once the node has applied the commands before it. */
static void request_end(struct world_replica *replica, struct world_request *request, int error, unsigned cost)
{
	if (request) {
		replica->waiting--;
		if (request->request.len && (error == -EAGAIN || error == -EREMOTE))
			outcome_add(replica->node->world, request->number, OUTCOME_REFUSED);
		if (!error && request->started + LEASE_MS > replica->lease_end)
			replica->lease_end = request->started + LEASE_MS;
	}
	if (request || cost)
		node_enqueue(replica->node, &replica->node->applies,
			     (struct world_job){ cost, 0, request ? request_finish : NULL, (uint64_t)-error, request });
}

static void request_submit(struct world_replica *replica, const struct world_request *pattern, void *command,
			   size_t len)
{
	struct world_request *request = world_calloc(1, sizeof(*request) + len);
	struct world *world = replica->node->world;

	*request = *pattern;
	request->started = replica->node->now;
	request->request = (struct shard_request){ request->command, len, request->started + CALL_TIMEOUT_MS };
	request->request.read = !len;
	request->seen_group = world->writes[request->bucket].group;
	request->seen_position = world->writes[request->bucket].position;
	if (len) {
		request->number = ((struct store_command *)command)->request = world->outcomes.len;
		world_append(&world->outcomes, "", 1);
		memcpy(request->command, command, len);
	}
	replica->waiting++;
	replica->dirty = true;
	shard_submit(replica->shard, &request->request);
}

void store_write(struct world_replica *replica, const struct world_request *pattern)
{
	request_submit(replica, pattern, &(struct store_command){ .bucket = pattern->bucket },
		       sizeof(struct store_command));
}

void store_read(struct world_replica *replica, const struct world_request *pattern)
{
	request_submit(replica, pattern, NULL, 0);
}

/* The daemon has one proposal pending at a time. Repeating it with every tick tests that repeats do no harm. */
void store_split(struct world_replica *replica, const struct cluster_shard *placement)
{
	struct store_split_command command;

	if (store_last(replica) < placement->split_at)
		return;
	memset(&command, 0, sizeof(command));
	command.head.bucket = command.split.at = placement->split_at;
	command.split.group = placement->split_group;
	command.split.parent = placement->group;
	command.split.founders.count = placement->count;
	for (unsigned i = 0; i < placement->count; i++) {
		command.split.founders.members[i].id = placement->replicas[i].id;
		command.split.founders.members[i].voter = true;
	}
	request_submit(replica, &(struct world_request){ 0 }, &command, sizeof(command));
}

/* ---- The shard's callbacks ---- */

static void ledger_extend(struct world_replica *replica, uint64_t index, const struct store_split_command *command,
			  bool fits)
{
	struct world *world = replica->node->world;
	struct world_entry entry = { index, command->head.request, store_last(replica) };

	if (fits)
		outcome_add(world, entry.request, OUTCOME_STORED);
	if (fits && command->split.group) {
		world_trace(world, "group %" PRIu64 " splits off group %" PRIu64, replica->group, command->split.group);
		world->counters.splits++;
		world->groups[command->split.group].first = command->split.at;
		world->groups[command->split.group].last = entry.last;
		entry.last = command->split.at - 1;
	} else if (fits) {
		if (world->writes[command->head.bucket].group > replica->group)
			world_violate(world, "group %" PRIu64 " stores mail of a bucket that it lost", replica->group);
		world->writes[command->head.bucket].group = replica->group;
		world->writes[command->head.bucket].position = replica->position + 1;
	}
	world_append(&world->groups[replica->group].ledger, &entry, sizeof(entry));
}

static int store_apply(void *context, uint64_t index, const void *data, size_t len, struct shard_request *own)
{
	struct world_request *request = (struct world_request *)own;
	struct world_replica *replica = context;
	struct world_node *node = replica->node;
	struct store_split_command command = { 0 };
	bool fits;

	if (index <= store_progress(replica, replica->position)) {
		request_end(replica, request, -ETIMEDOUT, 0);
		return 0;
	}
	if (node->applies.items.len - node->applies.head >= APPLIES_MAX * sizeof(struct world_job)) {
		node->throttled = true;
		return -EAGAIN;
	}
	memcpy(&command, data, len);
	fits = command.head.bucket >= node->world->groups[replica->group].first &&
	       command.head.bucket <= store_last(replica);
	if (replica->position == store_length(node->world, replica->group)) {
		ledger_extend(replica, index, &command, fits);
	} else if (entry_at(replica, replica->position)->index != index ||
		   entry_at(replica, replica->position)->request != command.head.request) {
		world_violate(node->world, "group %" PRIu64 " diverges at index %" PRIu64 " on node %" PRIu64,
			      replica->group, index, node->id);
	}
	replica->position++;
	replica->commands++;
	replica->unsynced += node->world->settings.mail_bytes;
	if (fits && command.split.group) {
		world_append(&node->splits, &command.split, sizeof(command.split));
		replica->synced = replica->position;
		node->tick_time = 0;
	}
	request_end(replica, request, fits ? 0 : -EREMOTE, node->world->settings.apply_us);
	return 0;
}

/* Groups are numbered in the order of their creation, so a bucket only moves to higher ones. */
static int read_check(const struct world_replica *replica, const struct world_request *request)
{
	if (request->bucket > store_last(replica))
		return -EREMOTE;
	if (request->seen_group > replica->group ||
	    (request->seen_group == replica->group && request->seen_position > replica->position))
		world_violate(replica->node->world, "a read of group %" PRIu64 " on node %" PRIu64 " misses a mail",
			      replica->group, replica->node->id);
	replica->node->world->counters.reads++;
	return 0;
}

static void store_end(void *context, struct shard_request *own, int error)
{
	struct world_request *request = (struct world_request *)own;

	request_end(context, request, error ? error : read_check(context, request), 0);
}

/* As in the daemon, the store is replaced while the replica is closed. */
static int store_install(void *context, uint64_t index)
{
	((struct world_replica *)context)->reopening = true;
	return -EAGAIN;
}

const struct shard_ops store_ops = { store_apply,   store_end,      copy_request,
				     store_install, link_send_raft, link_send_forward };

void store_checkpoint(struct world_replica *replica, bool keep)
{
	struct world_node *node = replica->node;
	const struct cluster_shard *placement = group_listing(node->map, replica->group);
	struct shard_checkpoint checkpoint = { .index = shard_boundary(replica->shard) };

	if (replica->reopening)
		return;
	checkpoint.progress = replica->open ? store_progress(replica, replica->position) : node->map->map.index;
	checkpoint.keep_index = checkpoint.index;
	/* Entries without bodies are smaller, and so is their share of the journal. */
	checkpoint.keep_bytes = JOURNAL_BYTES / node->world->settings.mail_bytes * (sizeof(struct store_command) + 26);
	for (unsigned i = 0; keep && placement && i < placement->count; i++) {
		const struct cluster_row *row = status_row(node, replica->group, placement->replicas[i].id);

		if (placement->replicas[i].state != CLUSTER_REPLICA_LEAVING &&
		    (!row || row->applied < checkpoint.keep_index))
			checkpoint.keep_index = row ? row->applied : 0;
	}
	replica->synced = replica->position;
	replica->unsynced = 0;
	replica->dirty = true;
	node->world->counters.syncs++;
	shard_checkpoint(replica->shard, &checkpoint);
}
