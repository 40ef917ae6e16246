/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A front's end of the link, for the files of this directory. */
#ifndef PORCUPINED_FRONT_PROCESS_CORE_H
#define PORCUPINED_FRONT_PROCESS_CORE_H

#include <event2/event.h>

#include "porcupined/link/link.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/post.h"

struct node;
struct tls;

/*
 * A call without waiting. done() runs on the caller's thread if that has a lane, possibly within its next core_ask(),
 * and otherwise on the main thread. It must not wait for the core, and owns fd unless that is -1.
 */
struct core_call {
	void (*done)(struct core_call *call, int64_t result, struct codec *reply, int fd);
};

/* The answer to core_ask(). A zeroed one is empty. */
struct core_answer {
	struct keel_buffer payload;
	int fd; /* -1 if none has come */
};

/* The same, but done() runs on the thread of box, and may wait for the core. The answer is freed after it. */
struct core_job {
	struct keel_post_box *box;
	void (*done)(struct core_job *job, int64_t result, struct codec *reply);

	struct core_call call;
	struct keel_post post;
	struct keel_buffer answer;
	int64_t result;
};

typedef void core_order_fn(enum link_order kind, struct codec *payload, int fd);

/* The page that the core sees too, once core_share() has run. */
extern struct link_shared *const core_shared;

/*
 * Passes the core's orders to receive(): those for one session on the thread of its loop's lane, and the others on the
 * calling thread, which is the main one. The link's end ends the process.
 */
void core_open(struct node *node, core_order_fn *receive);
/* From LINK_START on: the number of loops that the core has made a lane for. */
size_t core_loop_lanes(void);
/* The calling thread, which runs base, takes the next of those lanes. box is optional. */
void core_lane_attach(struct event_base *base, struct keel_post_box *box);
/* Takes over the descriptor of LINK_START. */
void core_share(int fd);
/*
 * Any thread. Takes over the request's memory. call is NULL if there is no reply. A loop writes its requests together,
 * before it polls again. Returns 0 or -errno.
 */
int core_send(enum link_request kind, struct keel_buffer *request, struct core_call *call);
/* For a request without a reply that can wait for the next write, or for core_tick(). */
void core_send_later(enum link_request kind, struct keel_buffer *request);
/* Writes the thread's requests without a reply, so that the core has them before a client learns of their effect. */
void core_settle(void);
/* On a loop with a lane: handles its frames until one of them has set the flag. */
void core_await(const bool *is_done);
/* Within a call's done(): returns the memory of the reply. */
struct keel_buffer core_reply_take(void);
/* Main thread: once a second, and before the exit. */
void core_tick(void);
int core_job_start(enum link_request kind, struct keel_buffer *request, struct core_job *job);
/* For a request without a reply that frees something of the core's. Its failure ends the process. */
void core_release(enum link_request kind, uint64_t number);
/* Not on the main thread: as core_send(), and waits. answer may be NULL. Returns the result or -errno. */
int64_t core_ask(enum link_request kind, struct keel_buffer *request, struct core_answer *answer);
/* The same for a request that may wait for other nodes. A spare thread takes a worker's place meanwhile. */
int64_t core_ask_long(enum link_request kind, struct keel_buffer *request, struct core_answer *answer);
/* A number that this process has not used before, and never 0. */
uint64_t core_number(void);
bool core_may_wait(void);
struct codec core_answer_reader(const struct core_answer *answer);
void core_answer_free(struct core_answer *answer);
/* Ends the process with a line on standard error, which needs no link. */
_Noreturn void core_abandon(const char *what, int error);

/* log.c: sends this process's log lines to the core from now on. */
void core_log_open(void);
/* body.c: before the other threads start. Sets the memory in which bodies may stay whole. */
void core_bodies_limit(uint64_t bytes);
/* mail.c: after core_share(). */
struct mail *core_mail(void);
/* reader.c: handles LINK_READER. The second waits briefly, and returns whether it has filled the empty buffer. */
struct link_read;
void core_reader_receive(int fd);
bool core_reader_ask(const struct link_read *request, struct keel_buffer *messages);
/* watch.c: handles LINK_EVENTS; once a second. */
void core_events_receive(struct codec *payload);
void core_watches_tick(void);
/* login.c: handles LINK_REVOKE. */
void core_revoke_receive(struct codec *payload);
/* sessions.c: handles LINK_VICTIM. */
void core_victim_receive(struct codec *payload);
/* Reads the session of LINK_CONNECTION into a free slot. Until it moves to its connection, the slot only loses it as a victim. */
struct capacity_owner;
struct capacity_slot;
void core_slot_receive(struct codec *payload, struct capacity_owner *owner, struct capacity_slot *slot);
void core_slot_move(struct capacity_slot *from, struct capacity_slot *to);
/* network.c: for node->callout_submit. */
struct callout;
struct outbound;
void core_callout_submit(struct outbound *outbound, struct callout *callout);
/* tls.c: returns NULL if out of memory. Tickets of earlier contexts become void. */
struct tls *core_tls_new(void);

#endif
