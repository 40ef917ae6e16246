// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A shard's machine: passes committed commands to the store, and ends requests in log order as the store gets
 * through them. A command of the shard is a store command followed by one byte of STORE_PROPOSAL_ flags.
 */
#include "porcupined/cluster/member/state.h"
#include "porcupined/store/index/index_check.h"

#define APPLYING_MAX 4096
#define APPLYING_BYTES_MAX (16u << 20)

static void applier_woken(struct keel_post *post)
{
	struct member_store *store = KEEL_CONTAINER_OF(post, struct member_store, applier.wake);
	int error;

	member_check_thread(store->member);
	store->applier.waking = false;
	store->group->dirty = true;
	/* A store's threads post until it is closed, by a task that has taken it from its group, or at the end. */
	if (store->group->store != store || !store->replica.store)
		return;
	pthread_mutex_lock(&store->applier.lock);
	error = store->applier.error;
	pthread_mutex_unlock(&store->applier.lock);
	/* The next tick reopens the store, which rebuilds the index. */
	if (store_index_is_damaged(store->replica.store))
		store->member->tick_time = 0;
	else if (error)
		member_fail(store->member, "cannot apply a command to the store: %s", strerror(-error));
	if (store->group->shard && store_range(store->replica.store).last != store->last)
		store->member->tick_time = 0;
}

static bool applier_is_full(const struct member_applier *applier)
{
	return applier->count >= APPLYING_MAX || applier->bytes >= APPLYING_BYTES_MAX;
}

/* A request that was done shows that this replica has everything that was done before it started. */
static void request_retire(struct member_store *store, struct member_request *request)
{
	struct member_applier *applier = &store->applier;

	keel_assert(applier->count && applier->bytes >= request->bytes);
	applier->count--;
	applier->bytes -= request->bytes;
	if (applier->error) {
		/* A command is committed, whatever this replica makes of it. */
		request->error = request->bytes ? -ETIMEDOUT : -EAGAIN;
		return;
	}
	if (request->changes_directory) {
		applier->directory_version++;
		store->member->directory_count++;
	}
	if (request->started && request->started + MAIL_LEASE_MS > applier->lease_end)
		applier->lease_end = request->started + MAIL_LEASE_MS;
}

/* Ends the requests at the head of the queue that wait for nothing more, and releases the lock. */
static void applier_unlock(struct member_store *store, bool wake)
{
	STAILQ_HEAD(, member_request) ended = STAILQ_HEAD_INITIALIZER(ended);
	struct member_applier *applier = &store->applier;
	struct member_request *request, *next;

	while ((request = STAILQ_FIRST(&applier->queue)) && request->applied) {
		STAILQ_REMOVE_HEAD(&applier->queue, link);
		request_retire(store, request);
		STAILQ_INSERT_TAIL(&ended, request, link);
	}
	wake |= applier->error || (applier->paused && !applier_is_full(applier));
	applier->paused &= !wake;
	pthread_mutex_unlock(&applier->lock);
	if (wake && !atomic_exchange(&applier->waking, true))
		member_post(store->member, &applier->wake);
	for (request = STAILQ_FIRST(&ended); request; request = next) {
		next = STAILQ_NEXT(request, link);
		member_request_end(request, request->error);
	}
}

static void applier_enqueue(struct member_store *store, struct member_request *request)
{
	struct member_applier *applier = &store->applier;

	pthread_mutex_lock(&applier->lock);
	STAILQ_INSERT_TAIL(&applier->queue, request, link);
	applier->count++;
	applier->bytes += request->bytes;
	applier_unlock(store, false);
}

/* The time for which a lazy command may gather says nothing about the node's load. */
static void delay_count(const struct member_request *request)
{
	const uint64_t allowed_us = request->call.lazy ? STORE_LAZY_MS * 1000 : 0;
	const uint64_t delay_us = member_clock_us() - request->queued_us;

	if (delay_us < allowed_us)
		return;
	request->store->member->meter.apply_us += delay_us - allowed_us;
	request->store->member->meter.apply_count++;
}

static void command_applied(void *arg, int error)
{
	struct member_request *request = arg;
	struct member_store *store = request->store;

	delay_count(request);
	pthread_mutex_lock(&store->applier.lock);
	keel_assert(!request->applied);
	request->applied = true;
	request->error = error;
	if (error && error != -EPROTO && !store_command_is_refusal(error) && !store->applier.error)
		store->applier.error = error;
	applier_unlock(store, request->splits);
}

static bool applier_admit(struct member_applier *applier)
{
	bool admitted;

	pthread_mutex_lock(&applier->lock);
	applier->paused = applier_is_full(applier);
	admitted = !applier->paused && !applier->error;
	pthread_mutex_unlock(&applier->lock);
	return admitted;
}

static void command_count(struct member_group *group, const void *command, size_t len)
{
	const uint32_t count = ++group->member->meter.bucket_commands[store_command_bucket(command, len - 1)];

	group->command_bytes += len;
	group->commands++;
	/* Around a split, two groups count for one bucket, so count itself may exceed the group's commands. */
	if (count > group->busiest)
		group->busiest++;
}

int member_mail_apply(void *context, uint64_t index, const void *command, size_t len, struct shard_request *own)
{
	struct member_group *group = context;
	struct member_store *store = group->store;
	const unsigned flags = ((const uint8_t *)command)[len - 1];
	struct store_command_call call;
	struct member_request *request;
	int err;

	member_check_thread(group->member);
	index += store->base;
	if (index <= store->applier.skip) {
		if (own)
			member_request_end(KEEL_CONTAINER_OF(own, struct member_request, request), -ETIMEDOUT);
		return 0;
	}
	if (!applier_admit(&store->applier))
		return -EAGAIN;
	request = own ? KEEL_CONTAINER_OF(own, struct member_request, request) : calloc(1, sizeof(*request));
	if (!request)
		return -ENOMEM;
	request->store = store;
	request->bytes = len;
	request->queued_us = member_clock_us();
	request->changes_directory = flags & STORE_PROPOSAL_DIRECTORY;
	request->splits = flags & PROPOSAL_SPLIT;
	keel_buffer_free(&request->command);
	group->checkpoint_bytes += len;
	command_count(group, command, len);
	request->call.lazy = !own && !flags;
	call = request->call;
	call.index = index;
	call.done = command_applied;
	call.arg = request;
	applier_enqueue(store, request);
	err = store_command_apply(store->replica.store, &call, command, len - 1);
	if (err) {
		command_applied(request, err);
		store_command_hurry(store->replica.store); /* its result follows those of all earlier commands */
	}
	return 0;
}

void member_mail_end(void *context, struct shard_request *own, int error)
{
	struct member_request *request = KEEL_CONTAINER_OF(own, struct member_request, request);
	const struct member_group *group = context;

	member_check_thread(group->member);
	keel_assert(!request->applied);
	request->applied = true;
	/* A replica that stops for a copy or for good sends its callers to another. */
	if (error == -EAGAIN && group->phase == GROUP_CLOSING && !group->member->stopping)
		error = -EREMOTE;
	if (error) {
		member_request_end(request, error);
		return;
	}
	store_command_hurry(request->store->replica.store);
	applier_enqueue(request->store, request);
}

int member_applier_drain(struct member_store *store)
{
	struct member_request *marker = calloc(1, sizeof(*marker));
	struct keel_completion completion;

	if (!marker)
		return -ENOMEM;
	marker->call = member_completion_call(&completion);
	marker->applied = true;
	applier_enqueue(store, marker);
	store_command_hurry(store->replica.store);
	return keel_completion_wait(&completion);
}

/* ---- the store's and the mail backend's view ---- */

static void command_propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
			    const struct store_command_call *call)
{
	struct member_store *store = KEEL_CONTAINER_OF(proposer, struct member_store, proposer);
	int err;

	if (store->frozen)
		err = -ENOSPC;
	else if (store_command_version(command->data, command->len) > store->member->version)
		err = -EOPNOTSUPP;
	else
		err = keel_buffer_putc(command, (uint8_t)(flags & ~STORE_PROPOSAL_MESSAGE));
	if (err) {
		keel_buffer_free(command);
		call->done(call->arg, err);
	} else if (flags & STORE_PROPOSAL_MESSAGE) {
		member_submit_message(store, command, call);
	} else {
		member_submit(store->member, store, command, call);
	}
}

static void cluster_barrier(struct mail_cluster *cluster, mail_cluster_done_fn done, void *arg)
{
	struct member_store *store = KEEL_CONTAINER_OF(cluster, struct member_store, cluster);

	member_read(store, &(struct store_command_call){ .done = done, .arg = arg });
}

static uint64_t cluster_directory_version(struct mail_cluster *cluster)
{
	const struct member_applier *applier = &KEEL_CONTAINER_OF(cluster, struct member_store, cluster)->applier;

	/* In this order: the version is raised before the lease that covers it. */
	return member_clock() < applier->lease_end ? applier->directory_version + 1 : 0;
}

void member_applier_init(struct member_store *store)
{
	pthread_mutex_init(&store->applier.lock, NULL);
	STAILQ_INIT(&store->applier.queue);
	store->applier.wake.run = applier_woken;
	store->proposer.propose = command_propose;
	store->cluster.barrier = cluster_barrier;
	store->cluster.directory_version = cluster_directory_version;
}
