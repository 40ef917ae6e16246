// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * SMTP sessions and the router. A mail has one recipient and makes two calls in the recipient's shard: the look-up,
 * which needs a barrier unless the replica has a lease, and the delivery. Each node also polls one shard.
 */
#include <math.h>

#include "tests/sim/cluster/world.h"

#define RETRY_US (20 * MS)
#define POLL_MS 700 /* the DKIM keys' stamp every second, and two look-ups of the postmaster every 5 s */

/* The sizes of the router's frames, headers included. A delivery adds the mail. */
#define RESOLVE_CALL_SIZE 121
#define RESOLVE_REPLY_SIZE 100
#define DELIVER_CALL_SIZE 100
#define DELIVER_REPLY_SIZE 54

enum call_phase { CALL_FREE, CALL_RESOLVE, CALL_DELIVER, CALL_POLL };

struct call {
	enum call_phase phase;
	uint16_t bucket;
	bool remote;
	unsigned peer, attempts;
	uint64_t name; /* of the present attempt: unique, with the slot in the low bits */
	uint64_t started, deadline;
};

#define SLOT_BITS 20

struct call_frame {
	uint64_t name;
	enum call_phase phase;
	uint16_t bucket;
	bool reply;
	int error;
};

static struct call *call_find(struct world_node *node, uint64_t name)
{
	const size_t slot = name % (1u << SLOT_BITS);
	struct call *call = slot < node->calls.len / sizeof(*call) ? (struct call *)node->calls.data + slot : NULL;

	return call && call->phase != CALL_FREE && call->name == name ? call : NULL;
}

static void call_rename(struct world_node *node, struct call *call)
{
	call->remote = false;
	call->name = ++node->world->sequence << SLOT_BITS | (uint64_t)(call - (struct call *)node->calls.data);
}

/* ---- The node that has the replica ---- */

static struct world_replica *replica_choose(const struct world_node *node, uint16_t bucket)
{
	const struct world_group *groups = node->world->groups;
	struct world_replica *found = NULL;

	for (unsigned i = 0; i < node->count; i++) {
		struct world_replica *replica = node->replicas[i];

		if (replica->serving && groups[replica->group].first <= bucket && bucket <= replica->last &&
		    bucket <= store_last(replica))
			found = replica;
	}
	return found;
}

static void call_continue(struct world_node *node, uint64_t name, int error);

static void call_answer(struct world_node *node, const struct world_request *request, int error)
{
	const struct call_frame frame = { .name = request->call, .reply = true, .error = error };

	if (request->origin == node->number)
		call_continue(node, request->call, error);
	else
		link_send(node, request->origin, LINK_MAIL, &frame, sizeof(frame),
			  request->request.len ? DELIVER_REPLY_SIZE : RESOLVE_REPLY_SIZE);
}

static void call_perform(struct world_node *node, struct world_replica *replica, unsigned origin,
			 const struct call_frame *frame)
{
	const struct world_request request = {
		.done = call_answer, .call = frame->name, .origin = origin, .bucket = frame->bucket
	};

	if (!replica)
		call_answer(node, &request, -EREMOTE);
	else if (frame->phase == CALL_DELIVER)
		store_write(replica, &request);
	else if (node->now < replica->lease_end)
		call_answer(node, &request, 0);
	else
		store_read(replica, &request);
}

void mail_receive(struct world_node *node, unsigned from, const void *data)
{
	struct call_frame frame;

	memcpy(&frame, data, sizeof(frame));
	if (frame.reply)
		call_continue(node, frame.name, frame.error);
	else
		call_perform(node, replica_choose(node, frame.bucket), from, &frame);
}

/* ---- The node that has the session ---- */

static void call_attempt(struct world_node *node, struct call *call);

static void retry_job(struct world_node *node, uint64_t name, void *arg)
{
	struct call *call = name == NEVER ? NULL : call_find(node, name);

	if (call)
		call_attempt(node, call);
}

static void retry_run(struct world *world, struct world_event *event)
{
	node_enqueue(event->node, &event->node->sessions,
		     (struct world_job){ .run = retry_job, .value = event->value });
	node_wake(event->node);
}

static void call_retry(struct world_node *node, struct call *call)
{
	call_rename(node, call);
	world_schedule(node->world, node->world->now + RETRY_US,
		       (struct world_event){ .run = retry_run, .node = node, .value = call->name });
}

/* The preferred leader comes first; each further attempt takes the next node. */
static bool call_route(const struct world_node *node, struct call *call)
{
	const struct cluster_shard *shard = cluster_map_find_bucket(&node->map->map, call->bucket);
	unsigned numbers[CLUSTER_REPLICAS_MAX], count = 0;

	for (unsigned pass = 0; pass < 2; pass++) {
		for (unsigned i = 0; i < shard->count; i++) {
			const struct world_node *other = world_node(node->world, shard->replicas[i].id);

			if ((other->id != shard->leader) == pass && other != node &&
			    status_peer_is_up(node, other->number) && shard->replicas[i].state == CLUSTER_REPLICA_READY)
				numbers[count++] = other->number;
		}
	}
	if (count)
		call->peer = numbers[call->attempts++ % count];
	return count > 0;
}

static void call_attempt(struct world_node *node, struct call *call)
{
	struct world_replica *replica = replica_choose(node, call->bucket);
	struct call_frame frame = { .phase = call->phase, .bucket = call->bucket };

	call_rename(node, call);
	frame.name = call->name;
	if (replica) {
		call_perform(node, replica, node->number, &frame);
	} else if (call_route(node, call)) {
		call->remote = true;
		link_send(node, call->peer, LINK_MAIL, &frame, sizeof(frame),
			  call->phase == CALL_DELIVER ? DELIVER_CALL_SIZE + node->world->settings.mail_bytes
						      : RESOLVE_CALL_SIZE);
		if (!node->peers[call->peer].expect_time)
			node->peers[call->peer].expect_time = node->now;
	} else {
		call_retry(node, call);
	}
}

static uint16_t bucket_draw(struct world *world)
{
	const unsigned limit = random_permille(&world->random, world->settings.skew) ? world->settings.skew_buckets
										     : CLUSTER_BUCKETS;
	const unsigned account = random_range(&world->random, 0, world->accounts[limit] - 1);
	unsigned low = 0, high = limit - 1;

	while (low < high) {
		const unsigned middle = (low + high) / 2;

		if (world->accounts[middle + 1] <= account)
			low = middle + 1;
		else
			high = middle;
	}
	return (uint16_t)low;
}

static void call_end(struct world_node *node, struct call *call, int error)
{
	struct world *world = node->world;

	if (call->phase == CALL_POLL) {
		call->phase = CALL_FREE;
		world->open_calls--;
		return;
	}
	if (!error) {
		world->counters.mails++;
		world->latency_us += world->now - call->started;
	} else if (error == -ETIMEDOUT && call->phase == CALL_DELIVER) {
		world->counters.unknown++;
	} else {
		world->counters.refused++;
	}
	call->phase = CALL_FREE;
	world->open_calls--;
	if (world->settings.sessions)
		mail_send(node, bucket_draw(world));
}

static void call_continue(struct world_node *node, uint64_t name, int error)
{
	struct call *call = call_find(node, name);

	if (!call)
		return;
	node->world->counters.redirects += error == -EREMOTE;
	if (!error && call->phase == CALL_RESOLVE) {
		call->phase = CALL_DELIVER;
		call->attempts = 0;
		call->deadline = node->now + CALL_TIMEOUT_MS;
		call_attempt(node, call);
	} else if (error && node->now < call->deadline && (error != -ETIMEDOUT || call->phase == CALL_RESOLVE)) {
		call_retry(node, call);
	} else {
		call_end(node, call, error);
	}
}

static void call_begin(struct world_node *node, enum call_phase phase, uint16_t bucket, unsigned cost_us)
{
	const size_t count = node->calls.len / sizeof(struct call);
	size_t slot = 0;
	struct call *call;

	while (slot < count && ((struct call *)node->calls.data)[slot].phase != CALL_FREE)
		slot++;
	if (slot == count)
		world_append(&node->calls, &(struct call){ 0 }, sizeof(*call));
	call = (struct call *)node->calls.data + slot;
	*call = (struct call){ .phase = phase, .bucket = bucket, .started = node->world->now };
	call->deadline = (node->world->now + node->clock_offset) / MS + CALL_TIMEOUT_MS;
	call_rename(node, call);
	node->world->open_calls++;
	node_enqueue(node, &node->sessions, (struct world_job){ cost_us, .run = retry_job, .value = call->name });
}

void mail_send(struct world_node *node, uint16_t bucket)
{
	call_begin(node, CALL_RESOLVE, bucket, node->world->settings.session_us);
}

void mail_tick(struct world_node *node)
{
	/* Polls end with the load, so that a run can wait for its last call. */
	if ((node->world->settings.rate || node->world->settings.sessions) && node->now >= node->poll_time) {
		node->poll_time = node->now + POLL_MS;
		call_begin(node, CALL_POLL, 0, 0);
	}
	for (size_t slot = 0; slot < node->calls.len / sizeof(struct call); slot++) {
		struct call *call = (struct call *)node->calls.data + slot;

		if (call->phase != CALL_FREE &&
		    (node->now >= call->deadline || (call->remote && !node->peers[call->peer].linked)))
			call_continue(node, call->name, -ETIMEDOUT);
	}
}

void mail_crash(struct world_node *node)
{
	for (size_t slot = 0; slot < node->calls.len / sizeof(struct call); slot++)
		node->world->open_calls -= ((struct call *)node->calls.data)[slot].phase != CALL_FREE;
	keel_buffer_free(&node->calls);
}

/* ---- Load ---- */

/* A sender that finds a node down tries another. */
static void arrival_run(struct world *world, struct world_event *event)
{
	const double uniform = (double)(random_next(&world->random) >> 11) / (double)(UINT64_C(1) << 53);

	if (!world->settings.rate)
		return;
	for (unsigned tries = 0; tries < 8; tries++) {
		struct world_node *node = &world->nodes[random_range(&world->random, 0, world->node_count - 1)];

		if (node->journal) {
			mail_send(node, bucket_draw(world));
			node_wake(node);
			break;
		}
	}
	world_schedule(world, world->now + (uint64_t)(0.5 - log1p(-uniform) * SECOND / world->settings.rate), *event);
}

void mail_start(struct world *world)
{
	world_schedule(world, world->now, (struct world_event){ .run = arrival_run });
	for (struct world_node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		for (unsigned i = 0; i < world->settings.sessions; i++)
			mail_send(node, bucket_draw(world));
		node_wake(node);
	}
}
