/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon's state. Nothing in it outlives it: what is installed is the kernel's to know. */
#ifndef SPINED_SPINED_H
#define SPINED_SPINED_H

#include <jansson.h>
#include <sys/queue.h>

#include "daemons/spined/settings.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/netlink.h"
#include "tools/lib/keel/service.h"

#define REFUSALS_KEPT 32

struct order;   /* an installation under way */
struct routing; /* a router extension's mirror of the kernel's routes */
struct watch;

/* The last ones, for explain. */
struct refused {
	char device[16], name[16];
	uint32_t owner;
	char *why;
};

struct spined {
	struct keel_service *service;
	const struct spined_settings *settings;
	struct event_base *base;
	struct keel_netlink kernel;
	struct keel_control *control;
	struct watch *watch;
	LIST_HEAD(, order) orders;
	LIST_HEAD(, routing) routings;
	struct event *routers_poll; /* pending while there are routings */
	struct refused refused[REFUSALS_KEPT];
	unsigned refusals; /* so far */
};

/* control.c: 0, or -errno with error. */
int control_start(struct spined *spined, struct keel_buffer *error);

/* install.c: the verbs install and replace; and the end of all that are under way. */
void install_run(struct keel_control_call *call, json_t *request, void *arg);
void install_end_all(struct spined *spined);

/* routers.c: gives each router extension that is installed its mirror, after a change of extensions or devices; and ends all of them. */
void routers_settle(struct spined *spined);
void routers_stop(struct spined *spined);
/* Returns a new array of the reasons why this extension leaves traffic to the host; NULL if it is not a router. */
json_t *routers_explain(struct spined *spined, const json_t *extension);

/* watch.c: keeps the entry program below every device of kind spine, from now on and when devices come and go. 0, or -errno with error. */
int watch_start(struct spined *spined, struct keel_buffer *error);
void watch_stop(struct spined *spined);
/* Brings every device to what it should have, whatever happened to it. renew: also programs that are there, which may be an older build's. */
int watch_settle(bool renew, struct keel_buffer *error);

#endif
