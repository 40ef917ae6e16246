/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A task is the work on one job of a list; private to this directory. Each of its steps is one command in the list's
 * shard that also creates the step's key, and so happens once. Functions return 0 or -errno; after a conflict the whole
 * task starts again.
 */
#ifndef PORCUPINED_FRONT_DELIVERY_LIST_TASK_H
#define PORCUPINED_FRONT_DELIVERY_LIST_TASK_H

#include "porcupined/front/delivery/job.h"
#include "porcupined/mail/list/state.h"

/* Of all expiring keys, so that a full account loses its oldest key and never a new limit. */
#define TASK_KEY_SECONDS (30 * LIST_DAY)

enum task_step { TASK_MAIN, TASK_TELL_STAFF, TASK_TELL_AUTHOR };
enum task_result { TASK_COMMAND, TASK_POSTED, TASK_HELD, TASK_DROPPED, TASK_REPEATED };

struct task {
	struct job *job;
	struct list_state state;
	char id[LIST_ID_SIZE]; /* the same on every node */
	uint64_t now;
	struct keel_buffer text;
	struct list_message message;
	struct list_request request;
	struct list_change change; /* of the next step */
	bool site_counted;         /* the reply has passed the limit of all lists */

	enum task_result result;
	enum list_reason reason;
	const char *event; /* what a command has done, for the trace */
};

/* ---- task.c ---- */

int task_message_read(struct task *task);
/* Sets the result, and returns 0. */
int task_drop(struct task *task, enum list_reason reason);
/* The value of the main step is task->reason's key, a NUL and the author. */
int task_step_read(const struct task *task, enum task_step step, struct list_value *out);
/* Fills update with the change and the step's key. */
int task_step_prepare(struct task *task, enum task_step step, struct mail_submit *update);
/* Commits the change, and sends text if there is a posting. Leaves the change empty. */
int task_step_commit(struct task *task, enum task_step step, struct posting *posting, const struct keel_buffer *text,
		     uint32_t queue_flags);

struct task_limit {
	const char *name;
	uint32_t period, count;
	bool expires; /* there is a key for each id */
};

/* Adds the raising of the counter with that id to the change. Returns 1, 0 if it is at its limit, or -errno. */
int task_count(struct task *task, const struct task_limit *limit, const char *id);
/* Sets a bit for each role of the author. */
int task_roles_read(const struct task *task, unsigned *roles);

/* ---- notify.c ---- */

/* Each commits a step that sends the notice, whose stamp it sets. */
int task_notify_person(struct task *task, enum task_step step, struct list_notice notice);
int task_notify_staff(struct task *task, enum task_step step, struct list_notice notice);
/* For an address that a sender has only claimed. At a limit it drops the change, and returns 1. */
int task_reply(struct task *task, enum task_step step, struct list_notice notice, bool is_member);
/* Forwards the message to the owners, and ends the job. */
int task_forward(struct task *task);

/* ---- post.c ---- */

int task_post(struct task *task);
int task_distribute(struct task *task);

/* ---- missed.c ---- */

struct missed {
	struct keel_buffer lines;
	size_t named, unnamed;
	bool has_suspension;
};

void missed_add(struct missed *missed, const struct list_person *person, const char *reason);
/* Follows the main step of a post, and commits a step of its own. A failure is logged. */
void missed_announce(struct task *task, struct missed *missed);

/* ---- hold.c ---- */

/* Commits the main step, which holds the message, and goes on with task_hold_announce(). */
int task_hold(struct task *task, enum list_reason reason);
int task_hold_announce(struct task *task);
/* Replaces the message with the one that is held for a subscription. */
int task_subscription_compose(struct task *task, const char *address);
/* Sends a notice about the message to its author, unless that may be a stranger. */
int task_tell_author(struct task *task, enum list_notice_kind kind, enum list_reason reason);

/* ---- command.c ---- */

extern const struct task_limit task_suspension_notices;

int task_command(struct task *task);
/* Makes the address a member and welcomes it. */
int task_admit(struct task *task, const char *address);

#endif
