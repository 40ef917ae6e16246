// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Copying a group's state from its leader, on a connection of its own. The follower sends the group. The leader sends
 * its offer, the progress of the copy, and the map or the store's snapshot.
 */
#include <inttypes.h>
#include <unistd.h>

#include "porcupined/member/state.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/snapshot.h"

#define FETCH_PAUSE_MS 1000
#define FETCH_PAUSE_FULL_MS 15000
#define OFFER_ATTEMPTS 100
#define OFFER_PAUSE_US 20000
/* After its copy a node rebuilds the index, before it asks for entries. */
#define COPY_GRACE_MS 3600000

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

/* ---- the leader ---- */

struct offer_call {
	uint64_t group, peer;
	struct replica_message offer;
	int error;
};

static void offer_make(struct member *member, void *arg)
{
	struct offer_call *call = arg;
	struct shard *shard = member_shard(member, call->group);
	struct member_peer *peer = member_peer_find(member, call->peer);

	call->error = shard && peer ? shard_offer(shard, call->peer, &call->offer) : -EPERM;
	if (!call->error && call->group == GROUP_ID(MAIL)) {
		peer->copy_index = call->offer.snapshot.index;
		peer->copy_deadline = UINT64_MAX;
	}
}

static void offer_end(struct member *member, void *arg)
{
	const struct offer_call *call = arg;
	struct member_peer *peer = member_peer_find(member, call->peer);

	if (peer)
		peer->copy_deadline = call->error ? 0 : member->now + COPY_GRACE_MS;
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
	if (call->error || peer_frame_encode(&frame, &call->offer))
		return peer_stream_fail(stream, -EAGAIN, "this node cannot offer a copy now");
	return peer_stream_write(stream, frame.data, frame.len);
}

static int map_send(struct member *member, struct peer_stream *stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	return member_map_copy(member, &map) || cluster_map_encode(&map, &data)
		       ? -ENOMEM
		       : peer_stream_send(stream, PEER_MAP, data.data, data.len);
}

static int stream_write(void *stream, void *data, size_t len)
{
	return peer_stream_write(stream, data, len);
}

static int store_send(struct member *member, struct peer_stream *stream)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	uint64_t progress = 0;
	int err = member_applier_drain(member);

	if (!err)
		err = store_command_applied(member->store, &progress);
	if (!err)
		err = store_snapshot_take(member->store, &snapshot);
	if (!err)
		err = number_send(stream, progress);
	if (!err)
		err = store_snapshot_send(&snapshot, stream_write, stream);
	if (!err)
		keel_log(KEEL_LOG_NOTICE, "cluster: sent a copy of the store", "address", stream->address, "bytes",
			 KEEL_N(snapshot.size), NULL);
	return err;
}

int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer)
{
	struct offer_call call = { .peer = peer };
	int err = number_receive(stream, &call.group);

	stream->timeout_ms = COPY_TIMEOUT_MS;
	if (!err)
		err = offer_send(member, stream, &call);
	if (!err)
		err = call.group == GROUP_ID(ROOT) ? map_send(member, stream) : store_send(member, stream);
	call.error = err;
	if (call.group == GROUP_ID(MAIL))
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

static int stream_read(void *stream, void *data, size_t len)
{
	return peer_stream_read(stream, data, len);
}

/* The index is written last: a crash leaves no copy that the next start could take for another. */
static int store_receive(struct fetch_task *work)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *store = work->task.member->options.path;
	char path[PATH_MAX], index[24];
	int err = number_receive(&work->stream, &work->progress);

	if (!err)
		err = member_file_write(store, MEMBER_DIRECTORY, MEMBER_INCOMING_INDEX, "", 0);
	if (!err)
		err = store_snapshot_receive(member_path(path, store, MEMBER_DIRECTORY, MEMBER_INCOMING), stream_read,
					     &work->stream, &error);
	snprintf(index, sizeof(index), "%" PRIu64 "\n", work->offer.message.snapshot.index);
	if (!err)
		err = member_file_write(store, MEMBER_DIRECTORY, MEMBER_INCOMING_INDEX, index, strlen(index));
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
	struct fetch_task *work = CONTAINER_OF(task, struct fetch_task, task);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	int err = member_connect(task->member, &work->stream, work->leader, work->address, PEER_SERVICE_COPY);

	work->stream.timeout_ms = work->group->which == ROOT ? HANDSHAKE_MS : COPY_TIMEOUT_MS;
	if (!err)
		err = number_send(&work->stream, GROUP_ID(work->group->which));
	if (!err)
		err = peer_stream_receive(&work->stream, REPLICA_SNAPSHOT, &frame);
	if (!err) {
		peer_frame_decode(&work->offer, frame.data, frame.len);
		err = work->group->which == ROOT ? map_receive(work, &frame) : store_receive(work);
	}
	peer_stream_close(&work->stream);
	work->error = err;
}

static void fetch_done(struct member_task *task)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };
	KEEL_AUTO_FREE struct fetch_task *work = CONTAINER_OF(task, struct fetch_task, task);
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = work->map;
	struct member_group *group = work->group;
	struct member *member = task->member;
	char path[PATH_MAX];

	if (!group->shard)
		return;
	snprintf(group->fetch_error, sizeof(group->fetch_error), "%s", work->error ? work->stream.error : "");
	if (work->error) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cluster: cannot copy from the leader", "address",
				 work->address, "why", work->stream.error, NULL);
		group->fetch_time = member->now + (work->error == -ENOSPC ? FETCH_PAUSE_FULL_MS : FETCH_PAUSE_MS);
	} else if (group->which == ROOT) {
		work->error = member_map_adopt(member, &map);
	}
	if (shard_fetch_end(group->shard, work->error ? NULL : &work->offer.message, work->progress, member->now) ==
		    -ESTALE &&
	    group->which == MAIL)
		store_snapshot_discard(member_path(path, member->options.path, MEMBER_DIRECTORY, MEMBER_INCOMING));
}

void member_fetch(void *group, uint64_t leader)
{
	((struct member_group *)group)->fetch_from = leader;
}

void member_fetch_start(struct member_group *group)
{
	struct member *member = group->member;
	const struct member_peer *peer = member_peer_find(member, group->fetch_from);
	const bool possible = group->shard && peer && !member->full && member->now >= group->fetch_time;
	struct fetch_task *work = possible ? calloc(1, sizeof(*work)) : NULL;

	group->fetch_from = 0;
	if (group->shard)
		group->stuck_index = shard_boundary(group->shard);
	if (member->full)
		snprintf(group->fetch_error, sizeof(group->fetch_error), "%s", strerror(ENOSPC));
	if (work) {
		work->task = (struct member_task){ .run = fetch_run, .done = fetch_done };
		work->group = group;
		work->leader = peer->id;
		snprintf(work->address, sizeof(work->address), "%s", member_peer_address(peer));
		peer_stream_init(&work->stream, member->cancel, HANDSHAKE_MS);
		if (member_task_start(member, &work->task))
			return;
	}
	free(work);
	if (group->shard)
		shard_fetch_end(group->shard, NULL, 0, member->now);
}

/* The map is replaced already. The store is replaced while it is closed, by the next member_open(). */
int member_install(void *context, uint64_t index)
{
	struct member_group *group = context;

	if (group->which == ROOT)
		return 0;
	if (!group->member->restarting) {
		keel_count(&node_metric.cluster_snapshots);
		keel_log(KEEL_LOG_NOTICE, "cluster: received a copy of the store", "index", KEEL_N(index), NULL);
	}
	member_restart(group->member);
	return -EAGAIN;
}
