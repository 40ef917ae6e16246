/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How work passes between the member's thread and others. */
#ifndef PORCUPINED_CLUSTER_MEMBER_TASK_H
#define PORCUPINED_CLUSTER_MEMBER_TASK_H

#include "porcupined/cluster/member/replica/group.h"
#include "tools/lib/keel/thread.h"

/* Work on a thread of its own. The member halts only after all of it is done. */
struct member_task {
	struct member *member;
	void (*run)(struct member_task *task);  /* on that thread */
	void (*done)(struct member_task *task); /* on the member's thread; frees the task */
	pthread_t thread;
	struct keel_post post;
};

/* The first three are for other threads, and return false after member_halt(). */
bool member_post(struct member *member, struct keel_post *post);
/* The same, and waits until the post's handler has ended the completion. */
bool member_post_wait(struct member *member, struct keel_post *post, struct keel_completion *completion);
/* Runs a function on the member's thread and waits for it. */
bool member_call(struct member *member, void (*function)(struct member *member, void *arg), void *arg);
/* Returns false, without a callback, if the member is stopping or has no thread to spare. */
bool member_task_start(struct member *member, struct member_task *task, const char *thread_name);
/*
 * Any thread. 'store' selects the shard; NULL is the root group. done() gets the result of the machine, or an error of
 * the shard. Takes over the command, if there is one.
 */
void member_submit(struct member *member, struct member_store *store, struct keel_buffer *command,
		   const struct store_command_call *call);
/* The same for a command that stores a message. */
void member_submit_message(struct member_store *store, struct keel_buffer *command,
			   const struct store_command_call *call);
/* The same for a barrier that needs no log entry, once all nodes know the read index. */
void member_read(struct member_store *store, const struct store_command_call *call);
/* Reports a request's result and frees it. */
void member_request_end(struct member_request *request, int error);

/* Initializes the completion, and returns a call whose done() ends it. */
struct store_command_call member_completion_call(struct keel_completion *completion);

#endif
