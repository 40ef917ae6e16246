// SPDX-License-Identifier: GPL-2.0-or-later
/* The connection of a copy, and its sender. */
#include "porcupined/cluster/member/copy/copy.h"
#include "porcupined/cluster/member/state.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define OFFER_ATTEMPTS 100
#define OFFER_PAUSE_US 20000
#define WAIT_NOTICE_MS 1000
#define WAIT_PAUSE_MS 50
#define CATCH_UP_MS 3000 /* for which a follower may lack what the leader has offered */
#define PACE_BURST_US 100000

enum { RECEIVING, SENDING };

int copy_number_send(struct peer_stream *stream, uint64_t number)
{
	number = htole64(number);
	return peer_stream_send(stream, PEER_COPY, &number, sizeof(number));
}

int copy_number_receive(struct peer_stream *stream, uint64_t *number)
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
	uint64_t clock = member->copies.clocks[direction], paid;

	if (!rate)
		return 0;
	do {
		paid = (clock > now ? clock : now) + len * UINT64_C(1000000) / rate;
	} while (!atomic_compare_exchange_weak(&member->copies.clocks[direction], &clock, paid));
	if (paid > now + PACE_BURST_US &&
	    poll(&(struct pollfd){ member->cancel, POLLIN }, 1, (int)((paid - now - PACE_BURST_US) / 1000)) > 0)
		return -ECANCELED;
	return 0;
}

int copy_pause(struct member *member, const struct member_group *group, unsigned ms)
{
	if (poll(&(struct pollfd){ member->cancel, POLLIN }, 1, (int)ms) > 0)
		return -ECANCELED;
	return group && group->cancelled ? -ECANCELED : 0;
}

static int channel_write(void *arg, void *data, size_t len)
{
	const struct copy_channel *channel = arg;
	int err = 0;

	if (channel->group && channel->group->cancelled)
		return -ECANCELED;
	if (!channel->receives)
		err = copy_pace(channel->member, SENDING, len);
	return err ? err : peer_stream_write(channel->stream, data, len);
}

static int channel_read(void *arg, void *data, size_t len)
{
	const struct copy_channel *channel = arg;
	int err;

	if (channel->group && channel->group->cancelled)
		return -ECANCELED;
	err = peer_stream_read(channel->stream, data, len);
	if (err || !channel->receives)
		return err;
	if (channel->group && channel->snapshot.kept + channel->snapshot.moved)
		channel->group->fetched = channel->snapshot.kept + channel->snapshot.moved;
	return copy_pace(channel->member, RECEIVING, len);
}

void copy_channel_init(struct copy_channel *channel, struct member *member, struct member_group *group,
		       struct peer_stream *stream, bool receives)
{
	*channel = (struct copy_channel){ .snapshot = { channel_write, channel_read, channel },
					  .member = member,
					  .group = group,
					  .stream = stream,
					  .receives = receives };
	if (!group || !receives)
		return;
	member_donors_init(&channel->donors, member, group->id);
	channel->donors.with_self = true;
	channel->snapshot.peers = &channel->donors.peers;
}

bool copy_must_be_complete(const struct member_group *group, uint64_t node)
{
	const struct cluster_shard *placement = member_placement(group->member, group->id);
	const struct cluster_replica *replica = placement ? cluster_shard_find_node(placement, node) : NULL;

	return replica && replica->state == CLUSTER_REPLICA_JOINING;
}

/* ---- the sender ---- */

struct offer_call {
	uint64_t id, peer;
	bool plain, resumes, complete;
	bool to_tiebreaker;         /* which takes only the offer of a shard */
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

	if (!group || group->tiebreaker ||
	    (call->plain ? !group->store || !group->store->serving : !to || group->yielding))
		call->error = -EPERM;
	else
		call->error = call->plain ? 0 : shard_offer(group->shard, to, &call->offer);
	if (call->error)
		return;
	call->group = group;
	call->to_tiebreaker = !call->plain && cluster_replica_is_tiebreaker(&member->map, to);
	call->complete = copy_must_be_complete(group, call->peer);
	group->tasks++;
	group->copies++;
}

static void offer_end(struct member *member, void *arg)
{
	const struct offer_call *call = arg;

	keel_assert(call->group->tasks && call->group->copies);
	call->group->tasks--;
	call->group->copies--;
	if (!call->error && !call->plain && !call->to_tiebreaker)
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

/* A follower continues the copy that it began as the leader, once it has the state of the new leader's offer. */
static int progress_await(struct member_group *group, uint64_t progress, uint64_t least)
{
	const uint64_t deadline = member_clock() + CATCH_UP_MS;
	int err = 0;

	while (!err && progress < least) {
		if (member_clock() >= deadline)
			return -EAGAIN;
		err = copy_pause(group->member, group, WAIT_PAUSE_MS);
		if (!err)
			err = store_command_applied(group->store->replica.store, &progress);
	}
	return err;
}

struct wait_notice {
	struct member_group *group;
	struct peer_stream *stream;
	uint64_t time;
	int error;
};

static int wait_notify(uint64_t done, uint64_t total, void *arg)
{
	struct wait_notice *notice = arg;

	if (!notice->error && notice->group->cancelled)
		notice->error = -ECANCELED;
	if (!notice->error && member_clock() >= notice->time + WAIT_NOTICE_MS) {
		notice->time = member_clock();
		notice->error = copy_number_send(notice->stream, COPY_WAIT);
	}
	return notice->error;
}

/* Compacting a shard that a split has created can take longer than the receiver's timeout. */
static int compaction_await(struct member_group *group, struct peer_stream *stream)
{
	struct wait_notice notice = { group, stream, member_clock() };

	while (store_snapshot_prepare(group->store->replica.store, wait_notify, &notice) && !wait_notify(0, 0, &notice))
		notice.error = copy_pause(group->member, group, WAIT_PAUSE_MS);
	return notice.error ? notice.error : copy_number_send(stream, COPY_READY);
}

static int snapshot_send(const struct offer_call *call, struct peer_stream *stream)
{
	struct member_group *group = call->group;
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	struct copy_channel channel;
	int err = store_snapshot_take(group->store->replica.store, &snapshot);

	copy_channel_init(&channel, group->member, group, stream, false);
	channel.snapshot.resumes = call->resumes;
	channel.snapshot.complete = call->complete;
	if (!err)
		err = store_snapshot_send(&snapshot, &channel.snapshot);
	/* The receiver would take the frame of a refusal for bytes of the store. Its next attempt gets the reason. */
	if (err)
		shutdown(stream->fd, SHUT_WR);
	if (!err)
		keel_log(KEEL_LOG_NOTICE, "cluster: sent a copy of the store", "address", stream->address, "group",
			 KEEL_N(group->id), "bytes", KEEL_N(channel.snapshot.moved), NULL);
	return err;
}

static int store_send(const struct offer_call *call, struct peer_stream *stream)
{
	struct member_group *group = call->group;
	const bool resumes = call->resumes;
	uint64_t progress = 0, least = 0;
	int err = member_applier_drain(group->store);

	if (!err)
		err = store_command_applied(group->store->replica.store, &progress);
	if (!err)
		err = copy_number_send(stream, progress);
	if (!err && resumes)
		err = copy_number_receive(stream, &least);
	if (err || least == COPY_DECLINED)
		return err;
	err = store_snapshot_refuse(group->store->replica.store, call->complete);
	if (err)
		return peer_stream_fail(stream, err, "the store cannot be copied: %s", store_snapshot_strerror(err));
	err = progress_await(group, progress, least);
	if (!err && resumes)
		err = compaction_await(group, stream);
	return err ? err : snapshot_send(call, stream);
}

int member_copy_serve(struct member *member, struct peer_stream *stream, uint64_t peer)
{
	struct offer_call call = { .peer = peer };
	int err = copy_number_receive(stream, &call.id);

	/* The thread that has accepted the connection stays with the copy, possibly for hours. */
	pthread_setname_np(pthread_self(), "copy-send");
	call.plain = (call.id & COPY_PLAIN) != 0;
	call.resumes = (call.id & COPY_RESUME) != 0;
	call.id &= ~(COPY_PLAIN | COPY_RESUME);
	stream->timeout_ms = COPY_TIMEOUT_MS;
	if (!err)
		err = offer_send(member, stream, &call);
	if (!err && call.id == CLUSTER_ROOT_GROUP)
		err = map_send(member, stream);
	else if (!err && !call.to_tiebreaker)
		err = store_send(&call, stream);
	call.error = err;
	if (call.group)
		member_call(member, offer_end, &call);
	if (err && !*stream->error)
		peer_stream_fail(stream, err, "cannot send a copy: %s", strerror(-err));
	return err;
}
