/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the launch request to all brokers at once, so that one which is down or hangs delays no start. */
#ifndef DVM_RUN_RACE_H
#define DVM_RUN_RACE_H

#include "tools/dvm-run/view.h"

#define RACE_SECONDS 15 /* for a state, and for a launch document if the cache could start the application */

struct race {
	const json_t *request;
	bool cached;                     /* the cache has a launch document for it */
	bool excluded[SITE_BROKERS_MAX]; /* brokers that are not asked */
};

enum race_outcome {
	RACE_DOWN,    /* no broker has an answer, so the cache may be used */
	RACE_REFUSED, /* a broker refuses the launch or sends a false answer, and none accepts it */
	RACE_ANSWERED,
};

/*
 * After RACE_ANSWERED, sealed is an authentic answer and link->broker its sender. Otherwise causes has each broker's.
 * The states that arrive meanwhile go into the view.
 */
enum race_outcome race_run(const struct race *race, struct link *link, struct view *view, struct keel_buffer *sealed,
			   struct keel_buffer *causes);
/* Whether the launch document answers a request for the same JDK and files. */
bool race_matches(const json_t *request, const json_t *launch);

#endif
