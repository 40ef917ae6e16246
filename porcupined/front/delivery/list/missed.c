// SPDX-License-Identifier: GPL-2.0-or-later
/* Tells a list's owners of the local members that a post has not reached. No bounce does. */
#include <assert.h>
#include <string.h>

#include "porcupined/front/delivery/list/task.h"
#include "tools/lib/keel/log.h"

#define NAMED_MAX 50 /* beyond which only suspended members are named */

/* A mailbox stays full for days, and every post meanwhile misses it. */
static const struct task_limit notice_limit = { "notices", LIST_DAY, 3 };

void missed_add(struct missed *missed, const struct list_person *person, const char *reason)
{
	const bool is_suspended = list_person_is_suspended(person);

	if (missed->named >= NAMED_MAX && !is_suspended) {
		missed->unnamed++;
		return;
	}
	missed->named++;
	missed->has_suspension |= is_suspended;
	keel_buffer_printf(&missed->lines, "    %s: %s%s\r\n", person->address, reason,
			   is_suspended ? ", now suspended" : "");
}

static int notice_try(struct task *task, const struct missed *missed)
{
	const char *lines = (const char *)missed->lines.data;
	const struct list_notice notice = { LIST_NOTICE_MISSED, .person = lines, .message = &task->message };
	int ret = task_count(task, &notice_limit, "missed");

	/* No later post misses a suspended member, so no later notice would name it. */
	if (!ret && missed->has_suspension)
		ret = task_count(task, &task_suspension_notices, "all");
	if (ret > 0)
		ret = task_notify_staff(task, TASK_TELL_STAFF, notice);
	list_change_free(&task->change);
	return ret;
}

void missed_announce(struct task *task, struct missed *missed)
{
	int ret;

	assert(task->result == TASK_POSTED);
	if (!missed->named)
		return;
	if (missed->unnamed)
		keel_buffer_printf(&missed->lines, "    and %zu more\r\n", missed->unnamed);
	ret = keel_buffer_putc(&missed->lines, '\0');
	for (unsigned tries = 0; tries < LIST_TRIES && (tries ? list_is_conflict(ret) : !ret); tries++)
		ret = notice_try(task, missed);
	/* The post is committed, so a repetition of the job would not come here again. */
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot tell the owners that a post has missed members", "list",
			 task->state.list.address, "error", strerror(-ret), NULL);
}
