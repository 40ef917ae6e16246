/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The site's state as this process knows it, from the cache and from each broker. Not thread-safe. */
#ifndef DVM_RUN_VIEW_H
#define DVM_RUN_VIEW_H

#include "tools/dvm-run/cache.h"

struct view {
	const struct cache *cache;
	json_t *offered[SITE_BROKERS_MAX]; /* each broker's last state; NULL = none */
	json_t *state;                     /* the newest policy, all revocations, the greatest serial; NULL = none */
};

void view_init(struct view *view, const struct cache *cache);
void view_exit(struct view *view);
/* Merges a broker's state, also into the cache. False if it is not signed, or older than that broker's last. */
bool view_update(struct view *view, size_t broker, const struct keel_buffer *sealed);

#endif
