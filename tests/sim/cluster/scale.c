// SPDX-License-Identifier: GPL-2.0-or-later
/* Simulates a balanced cluster under load, and prints its figures as JSON. tests/bench/cluster-scale runs it. */
#include "tests/sim/cluster/model.h"
#include "tests/sim/cluster/world.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/option.h"

#define SAMPLE_US (250 * MS)

struct scale_options {
	uint64_t nodes, accounts, account_bytes, mail_bytes, rate, sessions, skew, slowness;
	uint64_t warmup, seconds, dead, death, replace_after, seed;
	uint64_t network_us, disk_us, frame_us, sync_us, apply_us, session_us;
	bool trace;
};

#define AT(field) offsetof(struct scale_options, field)

/* clang-format off */
static const struct keel_option rows[] = {
	{"nodes", 0, KEEL_OPTION_NUMBER, AT(nodes), "N", "1 to 1024 (8)"},
	{"accounts", 0, KEEL_OPTION_NUMBER, AT(accounts), "N", "for each node (10000)"},
	{"account-bytes", 0, KEEL_OPTION_NUMBER, AT(account_bytes), "N", "stored for each account (100000)"},
	{"mail-bytes", 0, KEEL_OPTION_NUMBER, AT(mail_bytes), "N", "of a delivery's command (5000)"},
	{"rate", 0, KEEL_OPTION_NUMBER, AT(rate), "N", "mails a second, in all"},
	{"sessions", 0, KEEL_OPTION_NUMBER, AT(sessions), "N", "on each node, which send without a pause"},
	{"skew", 0, KEEL_OPTION_NUMBER, AT(skew), "PERCENT", "of the mail goes to the first shard"},
	{"slowness", 0, KEEL_OPTION_NUMBER, AT(slowness), "N", "multiplies the last node's CPU times (1)"},
	{"warmup", 0, KEEL_OPTION_NUMBER, AT(warmup), "SECONDS", "of load before the measurement (1)"},
	{"seconds", 0, KEEL_OPTION_NUMBER, AT(seconds), "SECONDS", "of measurement (10)"},
	{"dead", 0, KEEL_OPTION_NUMBER, AT(dead), "N", "random nodes lose power for good"},
	{"death", 0, KEEL_OPTION_NUMBER, AT(death), "SECONDS", "into the measurement (1)"},
	{"replace-after", 0, KEEL_OPTION_NUMBER, AT(replace_after), "SECONDS", "cluster.replace_after (5)"},
	{"network-us", 0, KEEL_OPTION_NUMBER, AT(network_us), "N", "mean time of a packet (100)"},
	{"disk-us", 0, KEEL_OPTION_NUMBER, AT(disk_us), "N", "mean time of a sync (1000)"},
	{"frame-us", 0, KEEL_OPTION_NUMBER, AT(frame_us), "N", "CPU time to send or to receive a frame"},
	{"sync-us", 0, KEEL_OPTION_NUMBER, AT(sync_us), "N", "CPU time of a sync"},
	{"apply-us", 0, KEEL_OPTION_NUMBER, AT(apply_us), "N", "CPU time to store a mail on one replica"},
	{"session-us", 0, KEEL_OPTION_NUMBER, AT(session_us), "N", "CPU time to receive a mail by SMTP"},
	{"seed", 0, KEEL_OPTION_NUMBER, AT(seed), "N", "of all chance (1)"},
	{"trace", 0, KEEL_OPTION_FLAG, AT(trace), NULL, "print every election and change of the map"},
};
/* clang-format on */

static const struct keel_options table = {
	.program = "cluster-scale-sim",
	.synopsis = "",
	.summary = "Simulates a balanced cluster under load, and prints its figures as JSON.",
	.rows = rows,
	.n = KEEL_COUNT(rows),
};

/* For each dead node, the times of the decision to replace it and of the end of its repair; 0: not yet. */
static struct {
	uint64_t decided, restored;
} repairs[CLUSTER_NODES_MAX];

static unsigned shard_count_alive(const struct world *world, const struct cluster_shard *shard)
{
	unsigned alive = 0;

	for (unsigned i = 0; i < shard->count; i++)
		alive += shard->replicas[i].state == CLUSTER_REPLICA_READY &&
			 !world_node(world, shard->replicas[i].id)->gone;
	return alive;
}

static bool shard_is_lost(const struct world *world, const struct cluster_shard *shard)
{
	return 2 * shard_count_alive(world, shard) <= world->settings.policy.replicas;
}

static void repairs_observe(struct world *world)
{
	const struct world_map *version = world->latest;

	for (unsigned n = 0; n < world->node_count; n++) {
		bool whole = true;

		if (!version->map.nodes[n].replaced || repairs[n].restored)
			continue;
		if (!repairs[n].decided)
			repairs[n].decided = world->now;
		for (unsigned i = version->starts[n]; i < version->starts[n + 1]; i++) {
			const struct cluster_shard *shard = &version->map.shards[version->shards[i]];

			whole &= shard_is_lost(world, shard) ||
				 shard_count_alive(world, shard) >= world->settings.policy.replicas;
		}
		repairs[n].restored = whole ? world->now : 0;
	}
}

/* Prints nothing unless all dead nodes are repaired. */
static void repairs_print(const struct world *world, uint64_t start)
{
	uint64_t longest = 0, decided = 0;
	unsigned lost = 0;

	for (unsigned n = 0; n < world->node_count; n++) {
		if (!world->nodes[n].gone)
			continue;
		if (!repairs[n].restored)
			return;
		if (repairs[n].restored - repairs[n].decided >= longest) {
			longest = repairs[n].restored - repairs[n].decided;
			decided = repairs[n].decided;
		}
	}
	for (unsigned i = 0; i < world->latest->map.shard_count; i++)
		lost += shard_is_lost(world, &world->latest->map.shards[i]);
	if (decided)
		printf("\n\"decided_seconds\": %.3f, \"repair_seconds\": %.3f, \"lost_shards\": %u,",
		       (double)(decided - start) / SECOND, (double)longest / SECOND, lost);
}

static struct world *cluster_build(const struct scale_options *o)
{
	const struct world_settings settings = { .policy = { 3, 8, 4, o->replace_after * 1000 },
						 .node_limit = o->nodes,
						 .copy_rate = 64u << 20,
						 .account_bytes = o->account_bytes,
						 .mail_bytes = o->mail_bytes,
						 .rate = o->rate,
						 .sessions = o->sessions,
						 .skew = o->skew * 10,
						 .network_us = o->network_us,
						 .disk_us = o->disk_us,
						 .frame_us = o->frame_us,
						 .sync_us = o->sync_us,
						 .apply_us = o->apply_us,
						 .session_us = o->session_us };
	struct world *world = world_alloc(&settings, o->seed);
	struct model *model = model_alloc(1, 0);

	world->tracing = o->trace;
	world->on_map = repairs_observe;
	world_populate(world, o->nodes * o->accounts);
	model->random = o->seed;
	for (unsigned i = 0; i < CLUSTER_BUCKETS; i++)
		model->bytes[i] = (world->accounts[i + 1] - world->accounts[i]) * o->account_bytes;
	/* The cluster grows by a fifth at a time. */
	do {
		for (unsigned n = model->node_count / 5 + 1; n && model->node_count < o->nodes; n--)
			model_join(model, "");
		model_settle(model, 5000);
	} while (model->node_count < o->nodes);
	world_found(world, &model->map);
	world->settings.skew_buckets = model->map.shards[0].last + 1u;
	world->nodes[o->nodes - 1].slowness = o->slowness;
	model_free(model);
	return world;
}

static void nodes_kill(struct world *world, uint64_t count)
{
	while (count) {
		struct world_node *node = &world->nodes[random_range(&world->random, 0, world->node_count - 1)];

		if (node->gone)
			continue;
		node->gone = true;
		node_crash(node, true);
		count--;
	}
}

/* The mails that the slowest live replica of their shard has still to store. */
static uint64_t backlog_count(const struct world *world)
{
	const struct cluster_map *map = &world->latest->map;
	uint64_t sum = 0;

	for (const struct cluster_shard *shard = map->shards; shard < map->shards + map->shard_count; shard++) {
		uint64_t least = store_length(world, shard->group);

		for (unsigned i = 0; i < shard->count; i++) {
			const struct world_replica *replica =
				group_find(world_node(world, shard->replicas[i].id), shard->group);

			if (replica && replica->open && shard->replicas[i].state == CLUSTER_REPLICA_READY &&
			    replica->position < least)
				least = replica->position;
		}
		sum += store_length(world, shard->group) - least;
	}
	return sum;
}

static void nodes_print(const struct world *world)
{
	printf("\"nodes\": [");
	for (const struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		uint64_t bytes = 0;
		unsigned replicas = 0, leaders = 0;

		for (unsigned i = 0; i < node->count; i++) {
			bytes += store_bytes(node->replicas[i]);
			replicas += node->replicas[i]->open;
			leaders += node->replicas[i]->leads;
		}
		printf("%s\n{\"dead\": %d, \"root\": %d, \"replicas\": %u, \"leaders\": %u, \"stored_bytes\": %" PRIu64
		       ", \"sent_bytes\": %" PRIu64 ", \"cpu_us\": %" PRIu64 "}",
		       node->number ? "," : "", node->gone, group_find(node, CLUSTER_ROOT_GROUP) != NULL, replicas,
		       leaders, bytes, node->sent_bytes, node->cpu_us);
	}
	printf("]");
}

static void counters_reset(struct world *world)
{
	world->counters = (struct world_counters){ 0 };
	world->latency_us = 0;
	for (struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		node->cpu_measured -= node->cpu_us;
		node->cpu_us = node->sent_bytes = 0;
	}
}

static void cluster_measure(struct world *world, const struct scale_options *o)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer samples = { 0 };
	uint64_t backlog, start;

	world_run(world, 2 * SECOND); /* for the first elections */
	mail_start(world);
	world_run(world, o->warmup * SECOND);
	counters_reset(world);
	backlog = backlog_count(world);
	start = world->now;
	for (uint64_t time = 0; time < o->seconds * SECOND; time += SAMPLE_US) {
		const uint64_t before = world->counters.mails;

		if (time == o->death * SECOND)
			nodes_kill(world, o->dead);
		world_run(world, SAMPLE_US);
		keel_buffer_printf(&samples, "%s%" PRIu64, time ? ", " : "",
				   (world->counters.mails - before) * SECOND / SAMPLE_US);
	}
	printf("{\"seconds\": %" PRIu64 ", \"shards\": %u, \"latency_us\": %" PRIu64 ", \"backlog_growth\": %" PRId64
	       ",\n",
	       o->seconds, world->latest->map.shard_count, world->latency_us,
	       (int64_t)(backlog_count(world) - backlog));
#define X(name) printf("\"" #name "\": %" PRIu64 ", ", world->counters.name);
	WORLD_COUNTERS(X)
#undef X
	repairs_print(world, start);
	printf("\n\"sample_seconds\": %.3f, \"rates\": [%s],\n", (double)SAMPLE_US / SECOND,
	       keel_buffer_text(&samples));
	nodes_print(world);
	printf("}\n");
}

int main(int argc, char **argv)
{
	struct scale_options o = { .nodes = 8,
				   .accounts = 10000,
				   .account_bytes = 100000,
				   .mail_bytes = 5000,
				   .slowness = 1,
				   .warmup = 1,
				   .seconds = 10,
				   .death = 1,
				   .replace_after = 5,
				   .seed = 1,
				   .network_us = 100,
				   .disk_us = 1000 };
	struct world *world;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };
	const int first = keel_options_parse(&table, argc, argv, &o, &message);
	bool passed;

	if (first == -ECANCELED)
		return fputs(keel_buffer_text(&message), stdout) < 0;
	if (first != argc) {
		fprintf(stderr, "cluster-scale-sim: %s\n",
			first < 0 ? keel_buffer_text(&message) : "takes only options");
		return 2;
	}
	if (!o.nodes || o.nodes > CLUSTER_NODES_MAX || o.dead >= o.nodes || o.skew > 100 || !o.slowness ||
	    o.slowness > 1000 || !o.seconds || !o.disk_us || o.accounts < CLUSTER_BUCKETS || o.accounts > 1000000 ||
	    o.mail_bytes < 100 || (o.sessions && !o.session_us)) {
		fprintf(stderr,
			"cluster-scale-sim: needs 1 to 1024 nodes, fewer dead ones, 4096 to 1000000 accounts, mails of at least 100 bytes, a skew up to 100, a slowness up to 1000, times above 0, and --session-us with --sessions\n");
		return 2;
	}
	world = cluster_build(&o);
	cluster_measure(world, &o);
	passed = world_ok(world);
	if (!passed)
		fprintf(stderr, "cluster-scale-sim: %s\n", world->violation);
	world_free(world);
	return !passed;
}
