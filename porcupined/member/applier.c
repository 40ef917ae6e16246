// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The mail shard's machine: passes committed commands to the store, and ends requests in log order as the store gets
 * through them. A command of the shard is a store command followed by one byte of STORE_PROPOSAL_ flags.
 */
#include "porcupined/member/state.h"

#define APPLYING_MAX 4096
#define APPLYING_BYTES_MAX (16u << 20)

static void applier_woken(struct keel_post *post)
{
	struct member *member = CONTAINER_OF(post, struct member, applier.wake);
	int error;

	member->applier.waking = false;
	pthread_mutex_lock(&member->applier.lock);
	error = member->applier.error;
	pthread_mutex_unlock(&member->applier.lock);
	if (error)
		member_fail(member, "cannot apply a command to the store: %s", strerror(-error));
}

static bool applier_is_full(const struct member_applier *applier)
{
	return applier->count >= APPLYING_MAX || applier->bytes >= APPLYING_BYTES_MAX;
}

/* A request that was done shows that this replica has everything that was done before it started. */
static void request_retire(struct member_applier *applier, struct member_request *request)
{
	applier->count--;
	applier->bytes -= request->bytes;
	if (applier->error) {
		/* A command is committed, whatever this replica makes of it. */
		request->error = request->bytes ? -ETIMEDOUT : -EAGAIN;
		return;
	}
	if (request->changes_directory)
		applier->directory_version++;
	if (request->started && request->started + MAIL_LEASE_MS > applier->lease_end)
		applier->lease_end = request->started + MAIL_LEASE_MS;
}

/* Ends the requests at the head of the queue that wait for nothing more, and releases the lock. */
static void applier_unlock(struct member *member)
{
	STAILQ_HEAD(, member_request) ended = STAILQ_HEAD_INITIALIZER(ended);
	struct member_applier *applier = &member->applier;
	struct member_request *request, *next;
	bool wake;

	while ((request = STAILQ_FIRST(&applier->queue)) && request->applied) {
		STAILQ_REMOVE_HEAD(&applier->queue, link);
		request_retire(applier, request);
		STAILQ_INSERT_TAIL(&ended, request, link);
	}
	wake = applier->error || (applier->paused && !applier_is_full(applier));
	applier->paused &= !wake;
	pthread_mutex_unlock(&applier->lock);
	if (wake && !atomic_exchange(&applier->waking, true))
		member_post(member, &applier->wake);
	for (request = STAILQ_FIRST(&ended); request; request = next) {
		next = STAILQ_NEXT(request, link);
		member_request_end(request, request->error);
	}
}

static void applier_enqueue(struct member *member, struct member_request *request)
{
	struct member_applier *applier = &member->applier;

	pthread_mutex_lock(&applier->lock);
	STAILQ_INSERT_TAIL(&applier->queue, request, link);
	applier->count++;
	applier->bytes += request->bytes;
	applier_unlock(member);
}

static void command_applied(void *arg, int error)
{
	struct member_request *request = arg;
	struct member *member = request->member;

	pthread_mutex_lock(&member->applier.lock);
	request->applied = true;
	request->error = error;
	if (error && error != -EPROTO && !store_command_is_refusal(error) && !member->applier.error)
		member->applier.error = error;
	applier_unlock(member);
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

int member_mail_apply(void *group, uint64_t index, const void *command, size_t len, struct shard_request *own)
{
	struct member *member = ((struct member_group *)group)->member;
	struct store_command_call call;
	struct member_request *request;
	int err;

	index += member->map.store_base;
	if (index <= member->applier.skip) {
		if (own)
			member_request_end(CONTAINER_OF(own, struct member_request, request), -ETIMEDOUT);
		return 0;
	}
	if (!applier_admit(&member->applier))
		return -EAGAIN;
	request = own ? CONTAINER_OF(own, struct member_request, request) : calloc(1, sizeof(*request));
	if (!request)
		return -ENOMEM;
	request->member = member;
	request->bytes = len;
	request->changes_directory = ((const uint8_t *)command)[len - 1] & STORE_PROPOSAL_DIRECTORY;
	keel_buffer_free(&request->command);
	member->applier.checkpoint_bytes += len;
	call = request->call;
	call.index = index;
	call.done = command_applied;
	call.arg = request;
	applier_enqueue(member, request);
	err = store_command_apply(member->store, &call, command, len - 1);
	if (err)
		command_applied(request, err);
	return 0;
}

void member_mail_end(void *group, struct shard_request *own, int error)
{
	struct member_request *request = CONTAINER_OF(own, struct member_request, request);

	request->applied = true;
	if (error)
		member_request_end(request, error);
	else
		applier_enqueue(request->member, request);
}

int member_applier_drain(struct member *member)
{
	struct member_request *marker = calloc(1, sizeof(*marker));
	struct member_waiter waiter;

	if (!marker)
		return -ENOMEM;
	marker->call = member_waiter_init(&waiter);
	marker->applied = true;
	applier_enqueue(member, marker);
	return member_waiter_wait(&waiter);
}

/* ---- the store's and the mail backend's view ---- */

static void command_propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
			    const struct store_command_call *call)
{
	struct member *member = CONTAINER_OF(proposer, struct member, proposer);
	const int err = store_command_version(command->data, command->len) > member->version
				? -EOPNOTSUPP
				: keel_buffer_putc(command, (uint8_t)flags);

	if (!err) {
		member_submit(member, MAIL, command, call);
		return;
	}
	keel_buffer_free(command);
	call->done(call->arg, err);
}

static void cluster_barrier(struct mail_cluster *cluster, mail_cluster_done_fn done, void *arg)
{
	member_submit(member_of(cluster), MAIL, NULL, &(struct store_command_call){ .done = done, .arg = arg });
}

static uint64_t cluster_directory_version(struct mail_cluster *cluster)
{
	const struct member_applier *applier = &member_of(cluster)->applier;

	/* In this order: the version is raised before the lease that covers it. */
	return member_clock() < applier->lease_end ? applier->directory_version + 1 : 0;
}

void member_applier_init(struct member *member)
{
	pthread_mutex_init(&member->applier.lock, NULL);
	STAILQ_INIT(&member->applier.queue);
	member->applier.wake.run = applier_woken;
	member->proposer.propose = command_propose;
	member->cluster.barrier = cluster_barrier;
	member->cluster.directory_version = cluster_directory_version;
}
