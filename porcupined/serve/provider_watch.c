// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/provider_watch.h"

#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/thread.h"

void provider_watch_init(struct provider_watch *watch, struct oauth_provider *provider)
{
	*watch = (struct provider_watch){ .provider = provider,
					  .lock = PTHREAD_MUTEX_INITIALIZER,
					  .changed = PTHREAD_COND_INITIALIZER };
}

static void *provider_watch_run(void *arg)
{
	struct provider_watch *watch = arg;

	pthread_mutex_lock(&watch->lock);
	while (watch->rules) {
		struct rules *rules = rules_get(watch->rules);
		struct timespec due;

		pthread_mutex_unlock(&watch->lock);
		due = keel_clock_deadline(CLOCK_MONOTONIC, oauth_provider_renew(watch->provider, &rules->oauth.config));
		pthread_mutex_lock(&watch->lock);
		if (watch->rules == rules)
			pthread_cond_clockwait(&watch->changed, &watch->lock, CLOCK_MONOTONIC, &due);
		rules_put(&rules);
	}
	pthread_mutex_unlock(&watch->lock);
	return NULL;
}

static void rules_replace(struct provider_watch *watch, struct rules *rules)
{
	pthread_mutex_lock(&watch->lock);
	rules_put(&watch->rules);
	watch->rules = rules;
	pthread_cond_signal(&watch->changed);
	pthread_mutex_unlock(&watch->lock);
}

int provider_watch_configure(struct provider_watch *watch, struct rules *rules)
{
	int ret;

	if (!watch->started && !*rules->oauth.config.issuer)
		return 0;
	rules_replace(watch, rules_get(rules));
	if (watch->started)
		return 0;
	ret = keel_thread_start(&watch->thread, "oauth-keys", provider_watch_run, watch);
	watch->started = !ret;
	return ret;
}

void provider_watch_stop(struct provider_watch *watch)
{
	rules_replace(watch, NULL);
	if (watch->started)
		pthread_join(watch->thread, NULL);
	watch->started = false;
}
