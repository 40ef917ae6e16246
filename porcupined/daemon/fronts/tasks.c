// SPDX-License-Identifier: GPL-2.0-or-later
/* The tasks of the front "jobs", from the threads that wait for them. */
#include <errno.h>

#include "porcupined/daemon/fronts/accounts.h"
#include "porcupined/node/confined_task.h"
#include "tools/lib/keel/cleanup.h"

#define TASK_TICKS_MAX 1800

struct front_task {
	struct confined_task *task;
	struct keel_completion ended;
	uint64_t number;
	unsigned ticks;                        /* while it runs */
	struct front_account *account, *queue; /* references, or NULL */
	STAILQ_ENTRY(front_task) waiting_link;
	LIST_ENTRY(front_task) link;
};

static struct {
	pthread_mutex_t lock;
	struct fronts *fronts; /* NULL: no task is accepted */
	STAILQ_HEAD(, front_task) waiting;
	struct keel_post post;
	bool is_posted;
	uint64_t serial;
} tasks = { PTHREAD_MUTEX_INITIALIZER, .waiting = STAILQ_HEAD_INITIALIZER(tasks.waiting) };

/* ---- waiting ---- */

static void arrivals_run(struct keel_post *post)
{
	struct fronts *fronts;

	pthread_mutex_lock(&tasks.lock);
	tasks.is_posted = false;
	fronts = tasks.fronts;
	pthread_mutex_unlock(&tasks.lock);
	if (!fronts)
		return;
	fronts_run(fronts);
	front_tasks_start(fronts);
}

static int task_enqueue(struct front_task *task)
{
	if (!tasks.fronts)
		return -ECANCELED;
	task->number = ++tasks.serial;
	STAILQ_INSERT_TAIL(&tasks.waiting, task, waiting_link);
	tasks.post.run = arrivals_run;
	if (!tasks.is_posted)
		keel_post_send(tasks.fronts->box, &tasks.post);
	tasks.is_posted = true;
	return 0;
}

int confined_task_run(struct confined_task *task)
{
	struct front_task own = { task };
	int ret;

	keel_completion_init(&own.ended);
	pthread_mutex_lock(&tasks.lock);
	ret = task->request.failed ? -ENOMEM : task_enqueue(&own);
	pthread_mutex_unlock(&tasks.lock);
	if (ret)
		keel_completion_end(&own.ended, ret);
	return keel_completion_wait(&own.ended);
}

/* Returns NULL if none waits, or if the first may not run beside those of the front, which may be NULL. */
static struct front_task *task_dequeue(const struct front *front)
{
	const struct front_task *running = front ? LIST_FIRST(&front->tasks) : NULL;
	struct front_task *task;

	pthread_mutex_lock(&tasks.lock);
	task = STAILQ_FIRST(&tasks.waiting);
	if (task && running && (task->task->is_alone || running->task->is_alone))
		task = NULL;
	if (task)
		STAILQ_REMOVE_HEAD(&tasks.waiting, waiting_link);
	pthread_mutex_unlock(&tasks.lock);
	return task;
}

static void waiting_fail(int error)
{
	struct front_task *task;

	while ((task = task_dequeue(NULL)))
		keel_completion_end(&task->ended, error);
}

void front_tasks_open(struct fronts *fronts)
{
	pthread_mutex_lock(&tasks.lock);
	tasks.fronts = fronts;
	pthread_mutex_unlock(&tasks.lock);
}

void front_tasks_close(struct fronts *fronts)
{
	if (fronts->kind != LINK_JOBS)
		return;
	front_tasks_open(NULL);
	waiting_fail(-ECANCELED);
}

/* ---- running ---- */

static void task_end(struct front *front, struct front_task *task, int error)
{
	LIST_REMOVE(task, link);
	front->task_count--;
	if (task->account) {
		task->account->logins--;
		task->account->valid_logins--;
		front_account_put(task->account);
	}
	if (task->queue)
		front_account_put(task->queue);
	keel_completion_end(&task->ended, error);
}

static void task_start(struct front *front, struct front_task *task)
{
	const struct confined_task *asked = task->task;
	struct keel_buffer payload = { 0 };

	LIST_INSERT_HEAD(&front->tasks, task, link);
	front->task_count++;
	task->queue = asked->queue ? front_account_get(front, asked->queue) : NULL;
	task->account = asked->account ? front_account_get(front, asked->account) : NULL;
	if (task->account) {
		task->account->logins++;
		task->account->valid_logins++;
	}
	if (!task->queue != !asked->queue || !task->account != !asked->account) {
		task_end(front, task, -ENOMEM);
		return;
	}
	front_send_junk_state(front);
	keel_buffer_le64(&payload, task->number);
	keel_buffer_le32(&payload, asked->kind);
	keel_buffer_append(&payload, asked->request.data, asked->request.len);
	front_send(front, LINK_TASK, &payload, -1);
}

void front_tasks_start(struct fronts *fronts)
{
	struct front_task *task;

	while (fronts->kind == LINK_JOBS && fronts->pid && !fronts->is_draining && (task = task_dequeue(fronts->front)))
		task_start(fronts->front, task);
}

void front_tasks_exit(struct front *front)
{
	for (struct front_task *task = LIST_FIRST(&front->tasks), *next; task; task = next) {
		next = LIST_NEXT(task, link);
		task_end(front, task, front->fronts->is_draining ? -ECANCELED : -ECONNRESET);
	}
	if (front->fronts->kind == LINK_JOBS && !front->is_ready)
		waiting_fail(-EAGAIN);
}

bool front_tasks_are_overdue(struct front *front)
{
	bool is_overdue = false;

	for (struct front_task *task = LIST_FIRST(&front->tasks); task; task = LIST_NEXT(task, link))
		is_overdue |= ++task->ticks >= TASK_TICKS_MAX;
	return is_overdue;
}

bool front_job_has_account(const struct front *front, const struct store_id *id)
{
	const struct front_account *account = front_account_find(front, id);

	for (const struct front_task *task = LIST_FIRST(&front->tasks); task; task = LIST_NEXT(task, link))
		if (account && task->account == account && task->task->kind == CONFINED_JOB)
			return true;
	return false;
}

bool front_task_has_notice(const struct front *front, const struct mail_submit *submit)
{
	for (const struct front_task *task = LIST_FIRST(&front->tasks); task; task = LIST_NEXT(task, link))
		if (task->task->edit && rights_name_notice(submit, task->task->owner, task->task->edit))
			return true;
	return false;
}

static bool task_allows(const struct front_task *task, const struct need *need)
{
	const bool only_reads = !need->is_own && need->rights == SHARE_READ;

	if (!task->queue || (task->task->kind != CONFINED_JOB && !only_reads))
		return false;
	return rights_name_entry(need, &task->queue->account.id, task->task->entry);
}

const struct store_message *front_task_entry(const struct front *front, const struct need *need)
{
	for (const struct front_task *task = LIST_FIRST(&front->tasks); task; task = LIST_NEXT(task, link))
		if (task_allows(task, need))
			return task->task->entry;
	return NULL;
}

/* Reads its number. Returns NULL if the request is malformed. */
static struct front_task *task_code(struct front_call *call)
{
	struct front_task *task = LIST_FIRST(&call->front->tasks);
	uint64_t number = 0;

	codec_u64(&call->in, &number);
	while (task && task->number != number)
		task = LIST_NEXT(task, link);
	codec_require(&call->in, task);
	return task;
}

FRONT_HANDLER(task_progress)
{
	const struct front_task *task = task_code(call);
	uint64_t done = 0, total = 0;

	codec_u64(&call->in, &done);
	codec_u64(&call->in, &total);
	if (!front_call_parsed(call) || !task)
		return -EPROTO;
	return task->task->progress && task->task->progress(done, total, task->task->arg) ? -ECANCELED : 0;
}

FRONT_HANDLER(task_end)
{
	struct front_task *task = task_code(call);
	const size_t len = keel_cursor_left(&call->in.in);
	const uint8_t *reply = keel_cursor_take(&call->in.in, len);

	if (!front_call_parsed(call) || !task)
		return -EPROTO;
	task_end(call->front, task, keel_buffer_append(&task->task->reply, reply, len));
	front_tasks_start(call->front->fronts);
	return 0;
}
