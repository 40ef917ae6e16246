// SPDX-License-Identifier: GPL-2.0-or-later
/* A node's process: the rounds of its member, one CPU for all its work, and its journal. */
#include "tests/sim/cluster/world.h"

#define BEAT_MS (ELECTION_MS / 6)
/* The member, the appliers and the sessions take turns on the CPU, for this long each. */
#define SLICE_US 2000

static void round_run(struct world *world, struct world_event *event);

static void round_schedule(struct world_node *node, uint64_t time)
{
	time = time > node->cpu_free ? time : node->cpu_free;
	if (!node->journal || time >= node->round_time)
		return;
	node->round_time = time;
	world_schedule(node->world, time, (struct world_event){ .run = round_run, .node = node });
}

void node_wake(struct world_node *node)
{
	round_schedule(node, node->world->now);
}

/* ---- Work on other threads ---- */

void node_enqueue(struct world_node *node, struct world_queue *queue, struct world_job job)
{
	job.queued = node->world->now;
	world_append(&queue->items, &job, sizeof(job));
}

static bool queue_pop(struct world_queue *queue, struct world_job *job)
{
	if (queue->head == queue->items.len)
		return false;
	memcpy(job, queue->items.data + queue->head, sizeof(*job));
	queue->head += sizeof(*job);
	if (2 * queue->head >= queue->items.len) {
		keel_buffer_drop(&queue->items, queue->head);
		queue->head = 0;
	}
	return true;
}

static void queue_run(struct world_node *node, struct world_queue *queue)
{
	const uint64_t end = node->cost + SLICE_US / node->slowness;
	struct world_job job;

	while (node->cost < end && queue_pop(queue, &job)) {
		node->cost += job.cost;
		if (queue == &node->applies && job.cost) {
			node->apply_us += node->world->now + node->cost * node->slowness - job.queued;
			node->apply_count++;
		}
		if (job.run)
			job.run(node, job.value, job.arg);
	}
}

static void queue_discard(struct world_node *node, struct world_queue *queue)
{
	struct world_job job;

	while (queue_pop(queue, &job))
		if (job.run)
			job.run(node, NEVER, job.arg);
	keel_buffer_free(&queue->items);
}

/* ---- The journal ---- */

static uint64_t disk_delay(struct world *world)
{
	return random_range(&world->random, 1, world->settings.disk_us);
}

static void commit_end(struct world *world, struct world_event *event)
{
	struct world_node *node = event->node;

	if (event->value && !node->disk.failed)
		world_violate(world, "node %" PRIu64 " cannot commit: %s", node->id, strerror((int)event->value));
	journal_commit_end(node->journal, -(int)event->value);
	if (event->value) {
		node_restart(node, random_permille(&world->random, 500), 200 * MS);
		return;
	}
	node->committing = false;
	node->commit_us += world->now - node->commit_start;
	node->commit_count++;
	for (unsigned i = 0; i < node->count; i++)
		node->replicas[i]->dirty |= node->replicas[i]->journaling;
	node_wake(node);
}

static void commit_write(struct world *world, struct world_event *event)
{
	const int err = journal_commit_write(event->node->journal);

	world->counters.syncs++;
	world_schedule(world, world->now + disk_delay(world),
		       (struct world_event){ .run = commit_end, .node = event->node, .value = (uint64_t)-err });
}

/* ---- Rounds ---- */

static void node_tick(struct world_node *node)
{
	node->tick_time = node->now - node->now % TICK_MS + TICK_MS;
	if (node->map_changed)
		status_plan(node);
	if (node->now >= node->slow_time) {
		node->slow_time = node->now + SLOW_TICK_MS - TICK_MS / 2;
		node->spread_index[0] = node->spread_index[1];
		node->spread_index[1] = node->map->map.index;
		node->plan_due = true;
		status_measure(node);
	}
	groups_follow(node);
	status_tick(node);
	groups_review(node);
	mail_tick(node);
	root_tick(node);
	node->map_changed = false;
}

static void replica_round(struct world_replica *replica)
{
	struct world_node *node = replica->node;
	uint64_t idle_deadline;

	replica->dirty = false;
	if (shard_poll(replica->shard, node->now))
		world_violate(node->world, "group %" PRIu64 " stops on node %" PRIu64 ": %s", replica->group, node->id,
			      shard_error(replica->shard));
	idle_deadline = idle_polled(replica);
	replica->deadline = shard_deadline(replica->shard);
	if (replica->leads && replica->deadline > node->now && replica->deadline != NEVER)
		replica->deadline += (BEAT_MS - replica->deadline % BEAT_MS) % BEAT_MS;
	if (idle_deadline < replica->deadline)
		replica->deadline = idle_deadline;
	replica->journaling = journal_ticket(node->journal) > journal_durable(node->journal);
	if (replica->fetch_from)
		copy_start(replica);
	if (replica->reopening)
		node->tick_time = 0;
}

/* Returns the node's time of the next round. */
static uint64_t member_round(struct world_node *node)
{
	uint64_t deadline = NEVER;

	while (node->cost < SLICE_US / node->slowness && link_receive(node))
		;
	if (node->now >= node->tick_time)
		node_tick(node);
	for (unsigned i = 0; i < node->count; i++) {
		struct world_replica *replica = node->replicas[i];

		if (replica->shard && (replica->dirty || node->now >= replica->deadline))
			replica_round(replica);
		if (replica->shard && replica->deadline < deadline)
			deadline = replica->deadline;
	}
	status_flush(node);
	return deadline < node->tick_time ? deadline : node->tick_time;
}

static bool node_has_work(const struct world_node *node)
{
	for (unsigned i = 0; i < node->count; i++)
		if (node->replicas[i]->dirty && node->replicas[i]->shard)
			return true;
	return node->inbox.items.len || node->applies.items.len || node->sessions.items.len || node->outgoing.len;
}

static void round_run(struct world *world, struct world_event *event)
{
	struct world_node *node = event->node;
	uint64_t deadline, time;

	if (event->time != node->round_time)
		return;
	node->round_time = NEVER;
	queue_run(node, &node->applies);
	queue_run(node, &node->sessions);
	for (unsigned i = 0; node->throttled && i < node->count; i++)
		node->replicas[i]->dirty = true;
	node->throttled = false;
	time = node->cost;
	node->cost = 0;
	deadline = member_round(node);
	if (!node->committing && journal_commit_begin(node->journal)) {
		node->committing = true;
		node->cost += world->settings.sync_us;
		node->commit_start = world->now + (time + node->cost) * node->slowness;
		world_schedule(world, node->commit_start + disk_delay(world),
			       (struct world_event){ .run = commit_write, .node = node });
	}
	time = (time + node->cost) * node->slowness;
	node->cost = 0;
	node->cpu_us += time;
	node->cpu_free = world->now + (time ? time : 1);
	link_flush(node, node->cpu_free);
	round_schedule(node, node_has_work(node) || deadline <= node->now ? 0 : deadline * MS - node->clock_offset);
}

/* ---- Lifecycle ---- */

void node_boot(struct world_node *node)
{
	struct world *world = node->world;
	const struct journal_options options = { .disk = &node->disk.disk,
						 .create_id = node->formatted ? 0 : random_next(&world->random) | 1,
						 .segment_bytes = world->settings.segment_bytes };
	char error[JOURNAL_ERROR_SIZE];

	if (node->journal || node->gone)
		return;
	world_trace(world, "node %" PRIu64 " starts", node->id);
	if (journal_open(&node->journal, &options, error)) {
		if (node->disk.failed)
			node_restart(node, true, 100 * MS);
		else
			world_violate(world, "node %" PRIu64 " cannot open its journal: %s", node->id, error);
		return;
	}
	node->formatted = node->map_changed = true;
	node->now = node->load_time = (world->now + node->clock_offset) / MS;
	node->round_time = NEVER;
	node->tick_time = node->slow_time = node->poll_time = 0;
	node->spread_index[0] = node->spread_index[1] = node->map->map.index;
	groups_load(node);
	node_wake(node);
}

void node_crash(struct world_node *node, bool power)
{
	world_trace(node->world, "node %" PRIu64 " %s", node->id, power ? "loses power" : "is killed");
	groups_crash(node);
	queue_discard(node, &node->applies);
	queue_discard(node, &node->sessions);
	mail_crash(node);
	link_reset(node);
	/* After a kill the kernel closes the connections. */
	for (unsigned n = 0; !power && n < node->world->node_count; n++)
		node->world->nodes[n].peers[node->number].linked = false;
	cluster_report_free(&node->report);
	journal_close(node->journal);
	node->journal = NULL;
	node->boot++;
	node->committing = node->root_busy = node->disk.failed = false;
	if (power)
		sim_disk_cut_power(&node->disk);
}

static void boot_run(struct world *world, struct world_event *event)
{
	node_boot(event->node);
}

void node_restart(struct world_node *node, bool power, uint64_t downtime)
{
	node_crash(node, power);
	node->world->counters.crashes++;
	world_schedule(node->world, node->world->now + downtime, (struct world_event){ .run = boot_run, .node = node });
}
