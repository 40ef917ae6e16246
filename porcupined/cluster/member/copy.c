// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Copying a group's state from its leader, on a connection of its own. The follower sends the group. The leader sends
 * its offer, the progress of the copy, and the map or the store's snapshot.
 */
#include <inttypes.h>
#include <poll.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/snapshot.h"

#define FETCH_PAUSE_MS 1000
#define FETCH_PAUSE_FULL_MS 15000
#define OFFER_ATTEMPTS 100
#define OFFER_PAUSE_US 20000
#define COPY_PLAIN (UINT64_C(1) << 63) /* in the request: only the store, from any replica */
#define PACE_BURST_US 100000

enum { RECEIVING, SENDING };

static int number_send(struct peer_stream *stream, uint64_t number)
{
	number = htole64(number);
	return peer_stream_send(stream, PEER_COPY, &number, sizeof(number));
}

static int number_receive(struct peer_stream *stream, uint64_t *number)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	const int err = peer_stream_receive(stream, PEER_COPY, &frame);

	*number = 0;
	if (err)
		return err;
	if (frame.len != PEER_HEADER_SIZE + sizeof(*number))
		return peer_stream_fail(stream, -EPROTO, "%s", peer_result_text(PEER_MALFORMED));
	memcpy(number, frame.data + PEER_HEADER_SIZE, sizeof(*number));
	*number = le64toh(*number);
	return 0;
}

/* All copies in one direction share cluster.copy_rate. Its clock is the time at which their bytes so far are paid for. */
static int copy_pace(struct member *member, unsigned direction, size_t len)
{
	const uint64_t rate = member->options.copy_rate, now = member_clock_us();
	uint64_t clock = member->copy_clocks[direction], paid;

	if (!rate)
		return 0;
	do {
		paid = (clock > now ? clock : now) + len * UINT64_C(1000000) / rate;
	} while (!atomic_compare_exchange_weak(&member->copy_clocks[direction], &clock, paid));
	if (paid > now + PACE_BURST_US &&
	    poll(&(struct pollfd){ member->cancel, POLLIN }, 1, (int)((paid - now - PACE_BURST_US) / 1000)) > 0)
		return -ECANCELED;
	return 0;
}

struct transfer {
	struct member *member;
	struct member_group *group; /* NULL for a plain copy that is received */
	struct peer_stream *stream;
};

static int transfer_write(void *arg, void *data, size_t len)
{
	const struct transfer *transfer = arg;
	const int err = transfer->group->cancelled ? -ECANCELED : copy_pace(transfer->member, SENDING, len);

	return err ? err : peer_stream_write(transfer->stream, data, len);
}

static int transfer_read(void *arg, void *data, size_t len)
{
	const struct transfer *transfer = arg;
	int err = transfer->group && transfer->group->cancelled ? -ECANCELED
								: peer_stream_read(transfer->stream, data, len);

	if (!err && transfer->group)
		transfer->group->fetched += len;
	return err ? err : copy_pace(transfer->member, RECEIVING, len);
}

/* ---- the leader ---- */

struct offer_call {
	uint64_t id, peer;
	bool plain;
	struct member_group *group; /* held once the offer is made */
	struct replica_message offer;
	int error;
};

/* A node's replica may be in the configuration beside the one that it replaces. */
static uint64_t replica_of_node(struct shard *shard, uint64_t node)
{
	struct replica_status status;
	uint64_t id = 0;

	shard_status(shard, &status);
	for (unsigned i = 0; i < status.configuration.count; i++)
		if (cluster_replica_node(status.configuration.members[i].id) == node &&
		    status.configuration.members[i].id > id)
			id = status.configuration.members[i].id;
	return id;
}

static void offer_make(struct member *member, void *arg)
{
	struct offer_call *call = arg;
	struct member_group *group = member_group_running(member, call->id);
	const uint64_t to = group ? replica_of_node(group->shard, call->peer) : 0;

	if (!group || (call->plain ? !group->store || !group->store->serving : !to || group->yielding))
		call->error = -EPERM;
	else
		call->error = call->plain ? 0 : shard_offer(group->shard, to, &call->offer);
	if (call->error)
		return;
	call->group = group;
	group->tasks++;
	group->copies++;
}

static void offer_end(struct member *member, void *arg)
{
	const struct offer_call *call = arg;

	keel_assert(call->group->tasks && call->group->copies);
	call->group->tasks--;
	call->group->copies--;
	if (!call->error && !call->plain)
		call->group->copy_time = member->now;
}

static int offer_send(struct member *member, struct peer_stream *stream, struct offer_call *call)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };

	call->error = -EAGAIN;
	for (unsigned attempt = 0; call->error == -EAGAIN && attempt < OFFER_ATTEMPTS; attempt++) {
		if (attempt)
			usleep(OFFER_PAUSE_US);
		if (!member_call(member, offer_make, call))
			return -ECANCELED;
	}
	if (call->error || (!call->plain && peer_frame_encode(&frame, &call->offer)))
		return peer_stream_fail(stream, -EAGAIN, "this node cannot offer a copy now");
	return call->plain ? 0 : peer_stream_write(stream, frame.data, frame.len);
}

static int map_send(struct member *member, struct peer_stream *stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	return member_map_copy(member, &map) || cluster_map_encode(&map, &data)
		       ? -ENOMEM
		       : peer_stream_send(stream, PEER_MAP, data.data, data.len);
}

static int store_send(struct member_group *group, struct peer_stream *stream)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct store *store = group->store->replica.store;
	uint64_t progress = 0;
	int err = member_applier_drain(group->store);

	if (!err)
		err = store_command_applied(store, &progress);
	if (!err)
		err = store_snapshot_take(store, &snapshot);
	if (!err)
		err = number_send(stream, progress);
	if (!err)
		err = store_snapshot_send(&snapshot, transfer_write,
					  &(struct transfer){ group->member, group, stream });
	if (!err)
		keel_log(KEEL_LOG_NOTICE, "cluster: sent a copy of the store", "address", stream->address, "group",
			 KEEL_N(group->id), "bytes", KEEL_N(snapshot.size), NULL);
	return err;
}

int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer)
{
	struct offer_call call = { .peer = peer };
	int err = number_receive(stream, &call.id);

	/* The thread that has accepted the connection stays with the copy, possibly for hours. */
	pthread_setname_np(pthread_self(), "copy-send");
	call.plain = (call.id & COPY_PLAIN) != 0;
	call.id &= ~COPY_PLAIN;
	stream->timeout_ms = COPY_TIMEOUT_MS;
	if (!err)
		err = offer_send(member, stream, &call);
	if (!err)
		err = call.id == CLUSTER_ROOT_GROUP ? map_send(member, stream) : store_send(call.group, stream);
	call.error = err;
	if (call.group)
		member_call(member, offer_end, &call);
	if (err && !*stream->error)
		peer_stream_fail(stream, err, "cannot send a copy: %s", strerror(-err));
	return err;
}

/* ---- the follower ---- */

struct fetch_task {
	struct member_task task;
	struct member_group *group;
	uint64_t leader;
	char address[PEER_ADDRESS_SIZE];
	struct peer_stream stream;
	struct peer_frame offer;
	struct cluster_map map;
	uint64_t progress;
	int error;
};

/* The index is written last: a crash leaves no copy that the next start could take for another. */
static int store_receive(struct fetch_task *work)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *store = work->task.member->options.path;
	struct member_paths paths;
	char index[24];
	int err = number_receive(&work->stream, &work->progress);

	member_paths_init(&paths, store, work->group->id);
	if (!err)
		err = member_file_write(store, MEMBER_DIRECTORY, paths.index, "", 0);
	if (!err)
		err = store_snapshot_receive(paths.incoming, transfer_read,
					     &(struct transfer){ work->task.member, work->group, &work->stream },
					     &error);
	snprintf(index, sizeof(index), "%" PRIu64 "\n", work->offer.message.snapshot.index);
	if (!err)
		err = member_file_write(store, MEMBER_DIRECTORY, paths.index, index, strlen(index));
	if (err && !*work->stream.error)
		peer_stream_fail(&work->stream, err, "%s", error.len ? keel_buffer_text(&error) : strerror(-err));
	return err;
}

static int map_receive(struct fetch_task *work, struct keel_buffer *frame)
{
	const int err = peer_stream_receive(&work->stream, PEER_MAP, frame);

	if (!err && !cluster_map_decode(&work->map, frame->data + PEER_HEADER_SIZE, frame->len - PEER_HEADER_SIZE))
		return peer_stream_fail(&work->stream, -EPROTO, "%s", peer_result_text(PEER_MALFORMED));
	work->progress = work->map.index;
	return err;
}

static void fetch_run(struct member_task *task)
{
	struct fetch_task *work = KEEL_CONTAINER_OF(task, struct fetch_task, task);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	int err = member_connect(task->member, &work->stream, work->leader, work->address, PEER_SERVICE_COPY);

	work->stream.timeout_ms = work->group->id == CLUSTER_ROOT_GROUP ? HANDSHAKE_MS : COPY_TIMEOUT_MS;
	if (!err)
		err = number_send(&work->stream, work->group->id);
	if (!err)
		err = peer_stream_receive(&work->stream, REPLICA_SNAPSHOT, &frame);
	if (!err) {
		peer_frame_decode(&work->offer, frame.data, frame.len);
		err = work->group->id == CLUSTER_ROOT_GROUP ? map_receive(work, &frame) : store_receive(work);
	}
	peer_stream_close(&work->stream);
	work->error = err;
}

static void fetch_done(struct member_task *task)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_AUTO_FREE struct fetch_task *work = KEEL_CONTAINER_OF(task, struct fetch_task, task);
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = work->map;
	struct member_group *group = work->group;
	struct member *member = task->member;
	struct member_paths paths;

	keel_assert(group->tasks);
	group->tasks--;
	if (!group->shard)
		return;
	group->dirty = true;
	snprintf(group->fetch_error, sizeof(group->fetch_error), "%s", work->error ? work->stream.error : "");
	if (work->error) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cluster: cannot copy from the leader", "address",
				 work->address, "why", work->stream.error, NULL);
		group->fetch_time = member->now + (work->error == -ENOSPC ? FETCH_PAUSE_FULL_MS : FETCH_PAUSE_MS);
	} else if (group->id == CLUSTER_ROOT_GROUP) {
		work->error = member_map_adopt(member, &map);
	}
	member_paths_init(&paths, member->options.path, group->id);
	if (shard_fetch_end(group->shard, work->error ? NULL : &work->offer.message, work->progress, member->now) ==
	    -ESTALE)
		store_snapshot_discard(paths.incoming);
}

void member_fetch(void *context, uint64_t leader)
{
	struct member_group *group = context;

	member_check_thread(group->member);
	group->fetch_from = leader;
}

void member_fetch_start(struct member_group *group)
{
	struct member *member = group->member;
	const struct member_peer *peer = member_peer_find(member, cluster_replica_node(group->fetch_from));
	const bool possible = peer && (!member->full || group->id == CLUSTER_ROOT_GROUP) &&
			      member->now >= group->fetch_time;
	struct fetch_task *work = possible ? calloc(1, sizeof(*work)) : NULL;

	member_check_thread(member);
	group->fetch_from = 0;
	group->stuck_index = shard_boundary(group->shard);
	if (member->full)
		snprintf(group->fetch_error, sizeof(group->fetch_error), "%s", strerror(ENOSPC));
	if (work) {
		work->task = (struct member_task){ .run = fetch_run, .done = fetch_done };
		work->group = group;
		work->leader = peer->id;
		snprintf(work->address, sizeof(work->address), "%s", member_peer_address(peer));
		peer_stream_init(&work->stream, member->cancel, HANDSHAKE_MS);
		group->fetched = 0;
		if (member_task_start(member, &work->task, "copy-fetch")) {
			group->tasks++;
			return;
		}
	}
	free(work);
	shard_fetch_end(group->shard, NULL, 0, member->now);
}

/* The map is replaced already. A store is replaced while it is closed, by the next member_store_open(). */
int member_install(void *context, uint64_t index)
{
	struct member_group *group = context;

	member_check_thread(group->member);
	if (group->id == CLUSTER_ROOT_GROUP)
		return 0;
	if (!group->reopening) {
		keel_count(&node_metric.cluster_snapshots);
		keel_log(KEEL_LOG_NOTICE, "cluster: received a copy of the store", "group", KEEL_N(group->id), "index",
			 KEEL_N(index), NULL);
	}
	group->reopening = true;
	return -EAGAIN;
}

struct location {
	uint64_t node;
	char address[PEER_ADDRESS_SIZE];
};

static void location_find(struct member *member, void *arg)
{
	struct location *location = arg;
	const struct member_peer *peer = member_peer_find(member, location->node);

	snprintf(location->address, sizeof(location->address), "%s", peer ? member_peer_address(peer) : "");
}

int member_snapshot_fetch(struct member *member, uint64_t node, uint64_t group, const char *directory,
			  struct keel_buffer *error)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };
	KEEL_CLEANUP(peer_stream_close) struct peer_stream stream;
	struct location location = { .node = node };
	const struct cluster_node *listed;
	uint64_t progress;
	int err = member_map_copy(member, &map);

	peer_stream_init(&stream, member->cancel, HANDSHAKE_MS);
	listed = err ? NULL : cluster_map_find(&map, node);
	if (listed && !member_call(member, location_find, &location))
		err = -ECANCELED;
	if (!err)
		err = listed ? member_connect(member, &stream, node, location.address, PEER_SERVICE_COPY) : -ENOENT;
	stream.timeout_ms = COPY_TIMEOUT_MS;
	if (!err)
		err = number_send(&stream, group | COPY_PLAIN);
	if (!err)
		err = number_receive(&stream, &progress);
	if (!err)
		return store_snapshot_receive(directory, transfer_read, &(struct transfer){ member, NULL, &stream },
					      error);
	keel_buffer_printf(error, "cannot copy shard %" PRIu64 " from %s: %s", group, listed ? listed->name : "a node",
			   *stream.error ? stream.error : strerror(-err));
	return err;
}
