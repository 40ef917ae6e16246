/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A front's end of the link. The files of this directory implement, by calls to the core, the interfaces that the
 * servers use and that lead to the node's state. The linker takes them in place of the core's own implementations.
 */
#ifndef PORCUPINED_FRONT_PROCESS_CORE_H
#define PORCUPINED_FRONT_PROCESS_CORE_H

#include <event2/event.h>

#include "porcupined/front/link/link.h"
#include "tools/lib/keel/container.h"

struct node;
struct tls;

/* A call without waiting. done() runs on the main thread, must not wait for the core, and owns fd unless it is -1. */
struct core_call {
	void (*done)(struct core_call *call, int64_t result, struct codec *reply, int fd);
};

/* The answer to core_ask(). A zeroed one is empty. */
struct core_answer {
	struct keel_buffer payload;
	int fd; /* -1 if none has come */
};

typedef void core_order_fn(enum link_order kind, struct codec *payload, int fd);

/* The page that the core sees too, once core_share() has run. */
extern struct link_shared *const core_shared;

/* Passes the core's orders to receive(), on the calling thread, which is the main one. The link's end ends the process. */
void core_open(struct node *node, core_order_fn *receive);
/* Takes over the descriptor of LINK_START. */
void core_share(int fd);
/* Any thread. Takes over the request's memory. call is NULL if there is no reply. Returns 0 or -errno. */
int core_send(enum link_request kind, struct keel_buffer *request, struct core_call *call);
/* Not on the main thread: the same, and waits. answer may be NULL. Returns the result or -errno. */
int64_t core_ask(enum link_request kind, struct keel_buffer *request, struct core_answer *answer);
bool core_may_wait(void);
void core_answer_free(struct core_answer *answer);
/* Ends the process with a line on standard error, which needs no link. */
_Noreturn void core_abandon(const char *what, int error);

/* log.c: sends this process's log lines to the core from now on. */
void core_log_open(void);
/* mail.c */
struct mail *core_mail(void);
/* sessions.c: handles LINK_VICTIM. */
void core_victim_receive(struct codec *payload);
/* network.c: for node->callout_submit. */
struct callout;
struct outbound;
void core_callout_submit(struct outbound *outbound, struct callout *callout);
/* tls.c: returns NULL if out of memory. Tickets of earlier contexts become void. */
struct tls *core_tls_new(void);

#endif
