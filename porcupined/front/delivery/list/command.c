// SPDX-License-Identifier: GPL-2.0-or-later
/* Mail to a list's command addresses. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/front/delivery/list/task.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define SHARED_MEMBERS_MIN 3 /* fewer may well all be bad addresses */

const struct task_limit task_suspension_notices = { "suspensions", LIST_DAY, 20 };

static int reply_send(struct task *task, enum list_notice_kind kind, const struct list_row *row, bool is_member)
{
	const struct list_notice notice = { kind, .person = row->person.address, .id = row->id };
	const int ret = task_reply(task, TASK_MAIN, notice, is_member);

	return ret > 0 ? task_drop(task, LIST_REASON_LIMIT) : ret;
}

/* The pending row keeps the address, which does not fit a token. */
static int subscription_request(struct task *task, const struct list_row *member)
{
	struct list_row pending = *member;
	int ret;

	if (member->lsn && !list_person_is_suspended(&member->person))
		return reply_send(task, LIST_NOTICE_WELCOME, member, true);
	if (!member->lsn && task->state.list.subscribe == LIST_SUBSCRIBE_NOBODY)
		return reply_send(task, LIST_NOTICE_CLOSED, member, false);
	ret = list_row_read(&task->state, LIST_PENDING, &pending);
	if (ret)
		return ret;
	list_change_put_row(&task->change, LIST_PENDING, &pending, task->now + TASK_KEY_SECONDS);
	return reply_send(task, LIST_NOTICE_CONFIRM_JOIN, &pending, member->lsn);
}

/* help, subscribe and unsubscribe: anybody can send them in the name of another. */
static int request_answer(struct task *task)
{
	struct list_row row;
	int ret;

	if (list_row_init(&row, &task->state.list, task->message.author))
		return task_drop(task, LIST_REASON_NO_AUTHOR);
	ret = list_row_read(&task->state, LIST_MEMBER, &row);
	if (ret)
		return ret;
	task->event = "answered";
	if (task->request.command == LIST_COMMAND_HELP)
		return reply_send(task, LIST_NOTICE_HELP, &row, row.lsn);
	if (task->request.command == LIST_COMMAND_SUBSCRIBE)
		return subscription_request(task, &row);
	return row.lsn ? reply_send(task, LIST_NOTICE_CONFIRM_LEAVE, &row, true)
		       : task_drop(task, LIST_REASON_NO_EFFECT);
}

int task_admit(struct task *task, const char *address)
{
	struct list_row row;
	size_t members = 0;
	int ret;

	if (list_row_init(&row, &task->state.list, address))
		return task_drop(task, LIST_REASON_NO_AUTHOR);
	ret = list_row_read(&task->state, LIST_MEMBER, &row);
	if (!ret && !row.lsn)
		ret = list_rows_count(&task->state, LIST_MEMBER, &members);
	if (ret || members >= LIST_MEMBERS_MAX)
		return ret ? ret : task_drop(task, LIST_REASON_FULL);
	row.person.since = task->now;
	row.person.bounces = 0;
	list_change_put_row(&task->change, LIST_MEMBER, &row, 0);
	task->event = "subscribed";
	return task_notify_person(task, TASK_MAIN, (struct list_notice){ LIST_NOTICE_WELCOME, .person = address });
}

static int token_row_read(const struct task *task, enum list_role role, struct list_row *row)
{
	memcpy(row->id, task->request.id, sizeof(row->id));
	return list_row_read(&task->state, role, row);
}

static int subscription_confirm(struct task *task)
{
	const enum list_subscribe policy = task->state.list.subscribe;
	struct list_row pending, member;
	int ret = token_row_read(task, LIST_PENDING, &pending);

	if (!ret)
		ret = token_row_read(task, LIST_MEMBER, &member);
	if (ret || !pending.lsn || (policy == LIST_SUBSCRIBE_NOBODY && !member.lsn))
		return ret ? ret : task_drop(task, LIST_REASON_NO_EFFECT);
	list_change_remove_row(&task->change, LIST_PENDING, &pending);
	if (policy == LIST_SUBSCRIBE_ANYONE || member.lsn)
		return task_admit(task, pending.person.address);
	ret = task_subscription_compose(task, pending.person.address);
	return ret ? ret : task_hold(task, LIST_REASON_SUBSCRIPTION);
}

static int member_leave(struct task *task)
{
	struct list_row row;
	const int ret = token_row_read(task, LIST_MEMBER, &row);

	if (ret || !row.lsn)
		return ret ? ret : task_drop(task, LIST_REASON_NO_EFFECT);
	list_change_remove_row(&task->change, LIST_MEMBER, &row);
	task->event = "unsubscribed";
	if (task->request.command == LIST_COMMAND_LEAVE)
		return task_step_commit(task, TASK_MAIN, NULL, NULL, 0);
	return task_notify_person(task, TASK_MAIN,
				  (struct list_notice){ LIST_NOTICE_GOODBYE, .person = row.person.address });
}

/* The held message is the condition: the first verdict counts. */
static int verdict_apply(struct task *task, bool approve)
{
	struct list_held held;
	int ret = list_held_find(&task->state, task->request.id, task->now, task->job->clock, &held);

	if (!ret)
		ret = list_held_decide(&task->state, &held, approve);
	task->event = approve ? "approved" : "rejected";
	return ret == -ENOENT ? task_drop(task, LIST_REASON_NO_EFFECT) : ret;
}

static bool member_is_local(const struct task *task, const struct list_person *person)
{
	struct mail_resolve found = { 0 };

	if (address_domain(strrchr(person->address, '@') + 1, found.address))
		return false;
	if (!strcmp(found.address, task->state.list.domain))
		return true;
	return mail_resolve(task->state.mail, &found) == MAIL_DONE && found.local;
}

/*
 * Whether posts since that day have bounced for all active members in other domains, which points to the smarthost or
 * to DNS. Returns 1, 0 or -errno.
 */
static int bounces_are_shared(const struct task *task, uint32_t day)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer buffer = { 0 };
	const int ret = list_rows_read(&task->state, LIST_MEMBER, &buffer);
	size_t n, bouncing = 0;
	const struct list_row *rows = list_rows_get(&buffer, &n);

	if (ret)
		return ret;
	for (size_t i = 0; i < n; i++) {
		const struct list_person *person = &rows[i].person;

		if (list_person_is_suspended(person))
			continue;
		if (person->bounces && person->bounce_day >= day)
			bouncing++;
		else if (!member_is_local(task, person))
			return 0;
	}
	return bouncing >= SHARED_MEMBERS_MIN;
}

/* Needs no key of its own, since the member's record counts each day once. */
static int bounce_count(struct task *task)
{
	struct list_row row;
	uint32_t previous_day;
	int ret = list_message_is_hard_bounce(&task->message);

	if (ret <= 0)
		return ret ? ret : task_drop(task, LIST_REASON_SOFT_BOUNCE);
	ret = token_row_read(task, LIST_MEMBER, &row);
	if (ret || !row.lsn)
		return ret ? ret : task_drop(task, LIST_REASON_NO_EFFECT);
	previous_day = row.person.bounce_day;
	if (!list_person_bounce(&row.person, task->request.day))
		return task_drop(task, LIST_REASON_NO_EFFECT);
	/* The other members' bounces of this post may be yet to come, so the previous one is compared. */
	if (list_person_is_suspended(&row.person))
		ret = bounces_are_shared(task, previous_day);
	if (ret)
		return ret < 0 ? ret : task_drop(task, LIST_REASON_SHARED_BOUNCE);
	list_change_put_row(&task->change, LIST_MEMBER, &row, 0);
	task->event = list_person_is_suspended(&row.person) ? "member suspended" : "bounce counted";
	if (list_person_is_suspended(&row.person))
		ret = task_count(task, &task_suspension_notices, "all");
	if (ret > 0)
		ret = task_notify_staff(task, TASK_MAIN,
					(struct list_notice){ LIST_NOTICE_SUSPENDED, .person = row.person.address });
	else if (!ret)
		ret = list_change_commit(&task->change, task->state.mail, &task->state.account);
	keel_count_by(&node_metric.list_suspensions, !ret && list_person_is_suspended(&row.person));
	return ret;
}

/* Returns 0 if the token's request still waits for its word, else -ENOENT or another error. */
static int request_find(struct task *task)
{
	const enum list_command command = task->request.command;
	struct list_held held;
	struct list_row row;
	int ret;

	if (command == LIST_COMMAND_MODERATE)
		return list_held_find(&task->state, task->request.id, task->now, task->job->clock, &held);
	ret = token_row_read(task, command == LIST_COMMAND_CONFIRM_JOIN ? LIST_PENDING : LIST_MEMBER, &row);
	if (ret)
		return ret;
	return row.lsn ? 0 : -ENOENT;
}

/* Once for each request and author, since an auto-responder without any marking would answer this too. */
static int word_request(struct task *task)
{
	static const struct task_limit once = { "unclear", LIST_HELD_DAYS * LIST_DAY, 1, true };
	static const enum list_notice_kind kinds[] = { [LIST_COMMAND_CONFIRM_JOIN] = LIST_NOTICE_UNCLEAR_JOIN,
						       [LIST_COMMAND_CONFIRM_LEAVE] = LIST_NOTICE_UNCLEAR_LEAVE,
						       [LIST_COMMAND_MODERATE] = LIST_NOTICE_UNCLEAR_VERDICT };
	const struct list_notice notice = { kinds[task->request.command], .person = task->message.author,
					    .id = task->request.id };
	char key[LIST_ID_SIZE + LIST_ADDRESS_SIZE + 16], id[LIST_ID_SIZE];
	unsigned roles;
	int ret = request_find(task);

	if (ret)
		return ret == -ENOENT ? task_drop(task, LIST_REASON_NO_EFFECT) : ret;
	if (!*notice.person || task->message.looped)
		return task_drop(task, LIST_REASON_NO_WORD);
	ret = task_roles_read(task, &roles);
	if (ret)
		return ret;
	snprintf(key, sizeof(key), "%u %s %s", (unsigned)notice.kind, notice.id, notice.person);
	list_id_derive(task->state.list.secret, key, strlen(key), id);
	ret = task_count(task, &once, id);
	if (ret > 0)
		ret = task_reply(task, TASK_MAIN, notice, roles != 0);
	return ret < 0 ? ret : task_drop(task, LIST_REASON_NO_WORD);
}

static int word_obey(struct task *task)
{
	const enum list_command command = task->request.command;
	const int word = list_message_word(&task->message);

	if (word < 0)
		return word;
	if (!word || (command == LIST_COMMAND_MODERATE) == (word == LIST_WORD_CONFIRM))
		return word_request(task);
	if (command == LIST_COMMAND_MODERATE)
		return verdict_apply(task, word == LIST_WORD_APPROVE);
	return command == LIST_COMMAND_CONFIRM_JOIN ? subscription_confirm(task) : member_leave(task);
}

int task_command(struct task *task)
{
	const enum list_reason reason = list_command_decide(task->request.command, &task->message);

	if (reason)
		return task_drop(task, reason);
	switch (task->request.command) {
	case LIST_COMMAND_OWNER:
		return task_forward(task);
	case LIST_COMMAND_BOUNCE:
		return bounce_count(task);
	case LIST_COMMAND_LEAVE:
		return member_leave(task);
	case LIST_COMMAND_CONFIRM_JOIN:
	case LIST_COMMAND_CONFIRM_LEAVE:
	case LIST_COMMAND_MODERATE:
		return word_obey(task);
	default:
		return request_answer(task);
	}
}
