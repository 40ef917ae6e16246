// SPDX-License-Identifier: GPL-2.0-or-later
/* Traffic between the member's thread and others: calls, tasks and requests. */
#include "porcupined/cluster/member/state.h"

bool member_post(struct member *member, struct keel_post *post)
{
	bool open;

	pthread_mutex_lock(&member->lock);
	open = !member->closed;
	if (open)
		keel_post_send(member->box, post);
	pthread_mutex_unlock(&member->lock);
	return open;
}

bool member_post_wait(struct member *member, struct keel_post *post, struct keel_completion *completion)
{
	keel_completion_init(completion);
	if (member_post(member, post))
		keel_assert(!pthread_equal(pthread_self(), member->thread)); /* it would wait for itself */
	else
		keel_completion_end(completion, -ECANCELED);
	return !keel_completion_wait(completion);
}

struct store_command_call member_completion_call(struct keel_completion *completion)
{
	keel_completion_init(completion);
	return (struct store_command_call){ .done = keel_completion_end, .arg = completion };
}

/* ---- calls ---- */

struct call {
	struct keel_post post;
	struct member *member;
	void (*function)(struct member *member, void *arg);
	void *arg;
	struct keel_completion completion;
};

static void call_run(struct keel_post *post)
{
	struct call *call = KEEL_CONTAINER_OF(post, struct call, post);
	const bool stopping = call->member->stopping;

	member_check_thread(call->member);
	if (!stopping)
		call->function(call->member, call->arg);
	keel_completion_end(&call->completion, stopping ? -ECANCELED : 0);
}

bool member_call(struct member *member, void (*function)(struct member *member, void *arg), void *arg)
{
	struct call call = { .post.run = call_run, .member = member, .function = function, .arg = arg };

	return member_post_wait(member, &call.post, &call.completion);
}

/* ---- tasks ---- */

static void task_end(struct keel_post *post)
{
	struct member_task *task = KEEL_CONTAINER_OF(post, struct member_task, post);

	member_check_thread(task->member);
	keel_assert(task->member->tasks);
	pthread_join(task->thread, NULL);
	task->member->tasks--;
	task->member->now = member_clock();
	task->done(task);
}

static void *task_main(void *arg)
{
	struct member_task *task = arg;

	task->run(task);
	keel_post_send(task->member->box, &task->post);
	return NULL;
}

bool member_task_start(struct member *member, struct member_task *task, const char *thread_name)
{
	member_check_thread(member);
	task->member = member;
	task->post.run = task_end;
	if (member->stopping || keel_thread_start(&task->thread, thread_name, task_main, task))
		return false;
	member->tasks++;
	return true;
}

/* ---- requests ---- */

enum request_kind { REQUEST_COMMAND, REQUEST_MESSAGE, REQUEST_READ };

void member_request_end(struct member_request *request, int error)
{
	if (request->message)
		request->member->gather.flying--;
	/* Before done(), after which the caller's reference no longer keeps the store. */
	if (request->store && request->call.done) {
		const unsigned waiting = request->store->waiting--;

		keel_assert(waiting); /* a request ends once */
	}
	if (request->call.done)
		request->call.done(request->call.arg, error);
	keel_buffer_free(&request->command);
	free(request);
}

static void request_arrive(struct keel_post *post)
{
	struct member_request *request = KEEL_CONTAINER_OF(post, struct member_request, post);
	struct member *member = request->member;
	struct member_group *group = request->store ? request->store->group
						    : member_group_find(member, CLUSTER_ROOT_GROUP);
	const uint64_t now = member_clock();
	struct replica_status status = { .leader = 1 };

	member_check_thread(member);
	if (!group || !group->shard) {
		/* Another replica may take it. */
		member_request_end(request, request->store && !member->stopping ? -EREMOTE : -EAGAIN);
		return;
	}
	/* After an outage of a whole timeout, waiting for another only ties up clients. */
	if (now > group->serving_time + member->options.timeout_ms)
		shard_status(group->shard, &status);
	if (!status.leader) {
		member_request_end(request, -EAGAIN);
		return;
	}
	request->request = (struct shard_request){ .command = request->command.data,
						   .len = request->command.len,
						   .deadline = now + member->options.timeout_ms };
	request->request.announce = request->store && request->command.len &&
				    (request->command.data[request->command.len - 1] & STORE_PROPOSAL_AWAITED);
	request->request.read = request->reads;
	request->started = now;
	group->dirty = true;
	shard_submit(group->shard, &request->request);
}

static void request_post(struct member *member, struct member_store *store, struct keel_buffer *command,
			 const struct store_command_call *call, enum request_kind kind)
{
	struct member_request *request = calloc(1, sizeof(*request));
	bool posted;

	if (!request) {
		if (command)
			keel_buffer_free(command);
		call->done(call->arg, -ENOMEM);
		return;
	}
	request->post.run = request_arrive;
	request->member = member;
	request->store = store;
	request->call = *call;
	request->reads = kind == REQUEST_READ;
	request->message = kind == REQUEST_MESSAGE;
	if (request->message)
		member->gather.flying++;
	if (store)
		store->waiting++;
	if (command) {
		request->command = *command;
		keel_buffer_init(command, 0);
	}
	if (request->reads)
		posted = member_post(member, &request->post);
	else
		posted = member_gather_add(member, request);
	if (!posted)
		member_request_end(request, -EAGAIN);
}

void member_submit(struct member *member, struct member_store *store, struct keel_buffer *command,
		   const struct store_command_call *call)
{
	request_post(member, store, command, call, REQUEST_COMMAND);
}

void member_submit_message(struct member_store *store, struct keel_buffer *command,
			   const struct store_command_call *call)
{
	request_post(store->member, store, command, call, REQUEST_MESSAGE);
}

void member_read(struct member_store *store, const struct store_command_call *call)
{
	request_post(store->member, store, NULL, call, REQUEST_READ);
}
