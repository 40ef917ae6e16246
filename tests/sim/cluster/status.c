// SPDX-License-Identifier: GPL-2.0-or-later
/* Reports and status frames, as in porcupined/cluster/member/peer/report.c and status.c. */
#include "tests/sim/cluster/world.h"
#include "tools/lib/keel/cursor.h"

#define INTERVAL_ROOT_MS 1000
#define INTERVAL_RELAXED_MS 2000
#define INTERVAL_OTHER_MS 30000
#define PING_AFTER_MS 700
#define PEER_SILENT_MS 2000
#define LINK_DEAD_MS 4500
#define MAP_PAUSE_MS 1000
#define RELEASE_MS 150
#define STATUS_PREFIX_SIZE 25 /* in the daemon's frame, before the report */
#define VERDICT_SIZE 70       /* about; from a member of the root group to other nodes */
#define DISK_BYTES (UINT64_C(1) << 40)

enum { STATUS_PING = 1, STATUS_RELAXED = 2 };

bool status_peer_is_up(const struct world_node *node, unsigned number)
{
	const struct world_peer *peer = &node->peers[number];

	return number == node->number ||
	       (peer->linked && (!peer->expect_time || peer->expect_time + PEER_SILENT_MS > node->now));
}

static const struct cluster_report *report_of(const struct world_node *node, unsigned number)
{
	return number == node->number ? &node->report : &node->peers[number].report;
}

const struct cluster_row *status_row(const struct world_node *node, uint64_t group, uint64_t replica)
{
	const struct cluster_row *row =
		cluster_report_find(report_of(node, world_node(node->world, replica)->number), group);

	return row && row->replica == replica ? row : NULL;
}

const struct cluster_sighting *status_view(struct world_node *node)
{
	for (unsigned i = 0; i < node->map->map.node_count; i++) {
		const unsigned number = world_node(node->world, node->map->map.nodes[i].id)->number;
		const struct world_peer *peer = &node->peers[number];

		node->world->sightings[i] =
			(struct cluster_sighting){ .up = status_peer_is_up(node, number),
						   .silent_ms = peer->listed ? node->now - peer->heard_time : 0,
						   .report = report_of(node, number) };
	}
	return node->world->sightings;
}

/* ---- The own report ---- */

static uint32_t average_add(uint32_t average, uint64_t sample)
{
	return (uint32_t)((UINT64_C(3) * average + sample + (sample > average ? 3 : 0)) / 4);
}

static uint64_t replica_newest(const struct world_replica *replica)
{
	const struct cluster_shard *placement = group_placement(replica->node->map, replica->group);
	uint64_t newest = 0;

	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct cluster_row *row = status_row(replica->node, replica->group, placement->replicas[i].id);

		if (row && row->replica != replica->id && row->applied > newest)
			newest = row->applied;
	}
	return newest;
}

void status_measure(struct world_node *node)
{
	const uint64_t elapsed_ms = node->now > node->load_time ? node->now - node->load_time : 1;
	uint64_t delay_us = node->apply_count ? node->apply_us / node->apply_count : 0;

	if (node->commit_count)
		delay_us += node->commit_us / node->commit_count;
	node->report.delay_us = average_add(node->report.delay_us, delay_us);
	node->report.busy = average_add(node->report.busy, (node->cpu_us - node->cpu_measured) / elapsed_ms);
	node->report.free_bytes = DISK_BYTES;
	node->commit_us = node->commit_count = node->apply_us = node->apply_count = 0;
	node->cpu_measured = node->cpu_us;
	node->load_time = node->now;
	for (unsigned i = 0; i < node->count; i++) {
		struct world_replica *replica = node->replicas[i];

		replica->rate = average_add(replica->rate, replica->commands * UINT64_C(1000) / elapsed_ms);
		replica->commands = 0;
		memmove(replica->newest, replica->newest + 1, sizeof(replica->newest) - sizeof(*replica->newest));
		replica->newest[APPLIED_HISTORY - 1] = replica_newest(replica);
	}
}

static unsigned progress_flags(struct world_replica *replica)
{
	struct replica_status status;

	shard_status(replica->shard, &status);
	if (!status.applied || status.applied < status.snapshot_index ||
	    (status.leader && replica->stuck_index == shard_boundary(replica->shard)))
		return CLUSTER_ROW_EMPTY;
	if (!status.leader)
		return 0;
	replica->caught_up = replica->caught_up || status.applied >= replica_newest(replica);
	return replica->caught_up && status.applied >= replica->newest[0] ? 0 : CLUSTER_ROW_BEHIND;
}

static struct cluster_row row_build(struct world_replica *replica)
{
	const struct world_node *node = replica->node;
	const struct cluster_shard *placement = group_listing(node->map, replica->group);
	const struct cluster_replica *listed = placement ? cluster_shard_find_node(placement, node->id) : NULL;
	struct cluster_row row = { .group = replica->group,
				   .replica = replica->id,
				   .last = replica->open ? replica->last : CLUSTER_BUCKETS - 1,
				   .rate = replica->rate };

	if (replica->shard)
		shard_row_fill(replica->shard, placement, &row);
	row.flags |= replica->shard ? progress_flags(replica) : CLUSTER_ROW_EMPTY;
	row.bytes = row.flags & CLUSTER_ROW_EMPTY ? replica->fetched : store_bytes(replica);
	if (listed && listed->state == CLUSTER_REPLICA_LEAVING && replica->quiet_time &&
	    node->now >= replica->quiet_time + RELEASE_MS)
		row.flags |= CLUSTER_ROW_RELEASED;
	return row;
}

/* Returns whether the change is urgent. */
static bool report_update(struct world_node *node)
{
	struct cluster_report *report = &node->report;
	struct cluster_row *rows = world_calloc(node->count, sizeof(*rows));
	bool changed = node->count != report->count || node->map->map.index != report->map_index;

	for (unsigned i = 0; i < node->count; i++) {
		const struct cluster_row *old = changed ? NULL : &report->rows[i], *row = &rows[i];

		rows[i] = row_build(node->replicas[i]);
		changed = !old || row->group != old->group || row->replica != old->replica ||
			  row->flags != old->flags || row->last != old->last || row->members != old->members ||
			  row->voters != old->voters;
	}
	free(report->rows);
	report->rows = rows;
	report->count = node->count;
	report->map_index = node->map->map.index;
	return changed;
}

/* ---- Frames ---- */

static bool node_is_root(const struct world_node *observer, unsigned number)
{
	return cluster_shard_find_node(&observer->map->map.root, observer->world->nodes[number].id) != NULL;
}

static void shard_mark_peers(struct world_node *node, const struct cluster_shard *shard, unsigned interval)
{
	for (unsigned i = 0; i < shard->count; i++)
		node->peers[world_node(node->world, shard->replicas[i].id)->number].interval = interval;
}

void status_plan(struct world_node *node)
{
	const struct world_map *version = node->map;
	const bool root = node_is_root(node, node->number);
	unsigned at = 0;

	/* Numbers rise with ids. */
	for (unsigned n = 0; n < node->world->node_count; n++) {
		struct world_peer *peer = &node->peers[n];
		const bool listed = at < version->map.node_count &&
				    version->map.nodes[at].id == node->world->nodes[n].id;

		at += listed;
		if (!peer->listed)
			peer->heard_time = node->now;
		peer->listed = listed && n != node->number;
		peer->linked &= peer->listed;
		peer->interval = root ? INTERVAL_ROOT_MS : INTERVAL_OTHER_MS;
	}
	shard_mark_peers(node, &version->map.root, root ? STATUS_SHARED_MS : INTERVAL_ROOT_MS);
	for (unsigned i = version->starts[node->number]; i < version->starts[node->number + 1]; i++)
		shard_mark_peers(node, &version->map.shards[version->shards[i]], STATUS_SHARED_MS);
}

void status_assume(struct world_node *node)
{
	status_plan(node);
	for (unsigned n = 0; n < node->world->node_count; n++) {
		struct world_peer *peer = &node->peers[n];

		peer->linked = peer->listed;
		peer->status_time = node->now - random_range(&node->world->random, 0, peer->interval);
	}
}

struct row_filter {
	const struct world_map *map;
	uint64_t node;
};

static bool row_is_shared(const struct cluster_row *row, void *arg)
{
	const struct row_filter *filter = arg;
	const struct cluster_shard *placement = group_placement(filter->map, row->group);

	return placement && cluster_shard_find_node(placement, filter->node);
}

/* The ids of the idle groups that the two nodes share, up to NEVER. Returns whether this one only follows in idle ones. */
static bool idle_groups_encode(const struct world_node *node, struct row_filter *filter, struct keel_buffer *body)
{
	const size_t start = body->len;
	bool follows = true;

	for (unsigned i = 0; i < node->count; i++) {
		const struct world_replica *replica = node->replicas[i];

		if (!row_is_shared(&(struct cluster_row){ .group = replica->group }, filter))
			continue;
		if (replica->idle.agreed)
			keel_buffer_le64(body, replica->group);
		follows &= replica->idle.agreed && replica->idle.leader != replica->id;
	}
	follows &= body->len > start;
	keel_buffer_le64(body, NEVER);
	return follows;
}

static void status_send(struct world_node *node, unsigned to, bool ping)
{
	struct row_filter filter = { node->map, node->world->nodes[to].id };
	struct keel_buffer *body = &node->world->scratch;
	const bool to_root = node_is_root(node, to), verdict = !to_root && node_is_root(node, node->number);

	keel_buffer_clear(body);
	keel_buffer_putc(body, ping ? STATUS_PING : 0);
	node->peers[to].relaxing = idle_groups_encode(node, &filter, body);
	if (node->peers[to].relaxing)
		body->data[0] |= STATUS_RELAXED;
	cluster_report_encode(&node->report, to_root ? NULL : row_is_shared, &filter, body);
	link_send(node, to, LINK_STATUS, body->data, body->len,
		  PEER_HEADER_SIZE + STATUS_PREFIX_SIZE + (verdict ? VERDICT_SIZE : 0) + body->len - 1 -
			  sizeof(uint64_t));
	node->peers[to].status_time = node->now;
	node->peers[to].status_due = false;
}

void status_flush(struct world_node *node)
{
	for (unsigned n = 0; node->statuses_due && n < node->world->node_count; n++)
		if (node->peers[n].status_due)
			status_send(node, n, false);
	node->statuses_due = false;
}

static void peer_tick(struct world_node *node, unsigned number, bool urgent)
{
	struct world_peer *peer = &node->peers[number];
	const bool root = node_is_root(node, node->number) || node_is_root(node, number);
	const unsigned relaxed = root ? INTERVAL_ROOT_MS : INTERVAL_RELAXED_MS;
	const unsigned regular = peer->interval == INTERVAL_OTHER_MS ? 0 : peer->interval;
	const unsigned usual = peer->relaxed ? relaxed : regular, own = peer->relaxing ? relaxed : peer->interval;
	const bool overdue = peer->expect_time && node->now >= peer->expect_time + PING_AFTER_MS &&
			     node->now >= peer->heard_time + usual + TICK_MS;
	const unsigned interval = overdue || !peer->linked ? STATUS_SHARED_MS : own;

	if (peer->relaxed && !peer->expect_time && node->now + STATUS_SHARED_MS >= peer->heard_time + relaxed)
		peer->expect_time = node->now;
	if (peer->linked && peer->expect_time && peer->expect_time + LINK_DEAD_MS < node->now)
		peer->linked = false;
	if (node->now / interval == peer->status_time / interval &&
	    !(urgent && peer->linked && (peer->interval == STATUS_SHARED_MS || node_is_root(node, number))))
		return;
	status_send(node, number, overdue || !peer->linked);
	if (!peer->expect_time && !peer->relaxed)
		peer->expect_time = node->now;
}

void status_tick(struct world_node *node)
{
	const bool urgent = report_update(node);

	node->plan_due |= urgent;
	for (unsigned n = 0; n < node->world->node_count; n++)
		if (node->peers[n].listed)
			peer_tick(node, n, urgent);
}

void status_receive(struct world_node *node, unsigned from, const uint8_t *data, size_t len)
{
	const struct cluster_map *map = &node->map->map;
	struct world_peer *peer = &node->peers[from];
	struct cluster_report report = { 0 };
	struct keel_cursor in, idle;

	keel_cursor_init(&in, data + 1, len - 1);
	idle = in;
	while (keel_cursor_le64(&in) != NEVER)
		;
	len = keel_cursor_left(&in);
	if (!cluster_report_decode(&report, keel_cursor_take(&in, len), len))
		world_violate(node->world, "a report does not decode");
	for (uint64_t group; (group = keel_cursor_le64(&idle)) != NEVER;) {
		const struct cluster_row *row = cluster_report_find(&report, group);

		if (row)
			report.rows[row - report.rows].flags |= CLUSTER_ROW_IDLE;
	}
	idle_compare(node, &peer->report, &report);
	cluster_report_free(&peer->report);
	peer->report = report;
	peer->report_time = node->now;
	if (peer->report.map_index < node->spread_index[0] &&
	    (!peer->map_time || node->now >= peer->map_time + MAP_PAUSE_MS)) {
		peer->map_time = node->now;
		node->world->counters.whole_maps++;
		link_send(node, from, LINK_MAP, &map->index, sizeof(map->index), PEER_HEADER_SIZE + node->map->size);
	}
	peer->relaxed = data[0] & STATUS_RELAXED;
	if (data[0] & STATUS_PING)
		status_send(node, from, false);
	node->plan_due = true;
}
