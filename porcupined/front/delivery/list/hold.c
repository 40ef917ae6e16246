// SPDX-License-Identifier: GPL-2.0-or-later
/* Holds a message for the moderators, and notifies them and its author. */
#include <errno.h>

#include "porcupined/front/delivery/list/task.h"
#include "tools/lib/keel/cleanup.h"

/* One counter, of which suspect mail may use only the first part. */
static const struct task_limit notice_limit = { "notices", LIST_DAY, 100 };
static const struct task_limit suspect_limit = { "notices", LIST_DAY, 10 };
/* Never reached: as a condition of every hold, it keeps simultaneous ones within the bound. */
static const struct task_limit hold_order = { "holds", LIST_DAY, UINT32_MAX };

static int rank_read(const struct task *task, enum list_reason reason, enum list_rank *rank)
{
	const bool suspect = reason == LIST_REASON_SPAM || reason == LIST_REASON_DMARC;
	unsigned roles = 0;
	const int ret = suspect ? 0 : task_roles_read(task, &roles);

	*rank = suspect ? LIST_RANK_SUSPECT : roles ? LIST_RANK_MEMBER : LIST_RANK_STRANGER;
	return ret;
}

int task_tell_author(struct task *task, enum list_notice_kind kind, enum list_reason reason)
{
	const struct list_notice notice = { kind, .person = task->message.author, .reason = reason,
					    .message = &task->message };
	struct list_value done;
	enum list_rank rank;
	int ret = task_step_read(task, TASK_TELL_AUTHOR, &done);

	if (ret || done.lsn)
		return ret;
	/* A subscriber has confirmed the address. */
	if (reason == LIST_REASON_SUBSCRIPTION)
		return *notice.person ? task_notify_person(task, TASK_TELL_AUTHOR, notice) : 0;
	ret = rank_read(task, reason, &rank);
	if (!ret && rank == LIST_RANK_MEMBER && !task->message.generated && !task->message.from_list)
		ret = task_reply(task, TASK_TELL_AUTHOR, notice, true);
	return ret < 0 ? ret : 0;
}

int task_hold_announce(struct task *task)
{
	const struct list_notice notice = { LIST_NOTICE_MODERATE, .id = task->id, .reason = task->reason,
					    .message = &task->message };
	const bool suspect = task->reason == LIST_REASON_SPAM || task->reason == LIST_REASON_DMARC;
	struct list_value done;
	int ret = task_step_read(task, TASK_TELL_STAFF, &done);

	if (!ret && !done.lsn)
		ret = task_count(task, suspect ? &suspect_limit : &notice_limit, "all");
	if (ret > 0)
		ret = task_notify_staff(task, TASK_TELL_STAFF, notice);
	return ret ? ret : task_tell_author(task, LIST_NOTICE_HELD, task->reason);
}

/* Moves the messages that must make room to the front, lowest rank and oldest first. Returns their number, or -1. */
static ptrdiff_t room_make(struct store_message *held, size_t n, enum list_rank rank, uint64_t bytes)
{
	size_t gone = 0;

	for (size_t i = 0; i < n; i++)
		bytes += held[i].size;
	while (gone < n && (n - gone >= LIST_HELD_MAX || bytes > LIST_HELD_BYTES_MAX)) {
		struct store_message victim;
		size_t lowest = gone;

		for (size_t i = gone; i < n; i++)
			if ((held[i].flags & LIST_HELD_RANKS) < (held[lowest].flags & LIST_HELD_RANKS))
				lowest = i;
		victim = held[lowest];
		if ((victim.flags & LIST_HELD_RANKS) >= rank)
			return -1;
		memmove(held + gone + 1, held + gone, (lowest - gone) * sizeof(*held));
		held[gone++] = victim;
		bytes -= victim.size;
	}
	return (ptrdiff_t)gone;
}

int task_hold(struct task *task, enum list_reason reason)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer messages = { 0 };
	struct list_held held = { .reason = reason };
	struct mail_submit update;
	enum list_rank rank;
	ptrdiff_t displaced;
	int ret = rank_read(task, reason, &rank);

	if (!ret)
		ret = task_count(task, &hold_order, "all");
	if (ret >= 0)
		ret = list_held_list(&task->state, task->now, task->job->clock, &messages);
	if (ret)
		return ret;
	displaced = room_make((void *)messages.data, messages.len / sizeof(held.message), rank, task->text.len);
	if (displaced < 0) {
		list_change_free(&task->change);
		task_drop(task, LIST_REASON_FULL);
		return reason == LIST_REASON_SUBSCRIPTION ? 0 : task_tell_author(task, LIST_NOTICE_FULL, reason);
	}
	task->result = TASK_HELD;
	task->reason = reason;
	memcpy(held.id, task->id, sizeof(held.id));
	held.message.flags = rank | (task->job->message.flags & QUEUE_UTF8 ? LIST_HELD_UTF8 : 0);
	held.message.flags |= task->job->message.flags & QUEUE_UNPROVEN ? LIST_HELD_UNPROVEN : 0;
	ret = task_step_prepare(task, TASK_MAIN, &update);
	update.messages = (void *)messages.data;
	update.n_messages = (size_t)displaced;
	if (!ret)
		ret = list_held_add(&task->state, &held, task->message.text, &update);
	list_change_free(&task->change);
	if (ret == -ENOENT && displaced)
		return -ESTALE;
	return ret ? ret : task_hold_announce(task);
}

int task_subscription_compose(struct task *task, const char *address)
{
	keel_buffer_clear(&task->text);
	if (keel_buffer_printf(&task->text, "From: %s\r\nSubject: Subscription\r\n\r\n", address))
		return task->text.failed;
	return task_message_read(task);
}
