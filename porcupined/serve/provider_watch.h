/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The thread that keeps a node's copy of the OpenID provider's keys current. All calls are for the main thread. */
#ifndef PORCUPINED_SERVE_PROVIDER_WATCH_H
#define PORCUPINED_SERVE_PROVIDER_WATCH_H

#include <pthread.h>

#include "porcupined/node/rules.h"

struct provider_watch {
	struct oauth_provider *provider;
	pthread_t thread;
	bool started;
	pthread_mutex_t lock; /* of the rest */
	pthread_cond_t changed;
	struct rules *rules; /* NULL ends the thread */
};

void provider_watch_init(struct provider_watch *watch, struct oauth_provider *provider);
/* The first rules with an issuer start the thread. Returns 0 or -errno. */
int provider_watch_configure(struct provider_watch *watch, struct rules *rules);
/* After oauth_provider_stop(). Idempotent. */
void provider_watch_stop(struct provider_watch *watch);

#endif
