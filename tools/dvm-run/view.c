// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/view.h"

#include <sys/param.h>

#include "tools/dvm-run/revocation.h"
#include "tools/lib/keel/cleanup.h"

void view_init(struct view *view, const struct cache *cache)
{
	*view = (struct view){ .cache = cache, .state = cache_state_load(cache) };
}

void view_exit(struct view *view)
{
	for (size_t i = 0; i < SITE_BROKERS_MAX; i++)
		json_decref(view->offered[i]);
	json_decref(view->state);
}

bool view_update(struct view *view, size_t broker, const struct keel_buffer *sealed)
{
	WIRE_AUTO_JSON json_t *offered = site_unseal(view->cache->site, sealed, "state");
	WIRE_AUTO_JSON json_t *cached = NULL, *state = NULL;
	json_int_t serial;
	json_t *revoked;

	if (!offered || wire_number(offered, "serial") < wire_number(view->offered[broker], "serial"))
		return false;
	cached = cache_state_update(view->cache, sealed);
	if (!cached)
		return false;
	json_decref(view->offered[broker]);
	view->offered[broker] = json_incref(offered);
	/* A cache that is full, read-only or deleted has not kept what the brokers sent before. */
	state = json_copy(state_supersedes(view->state, cached) ? view->state : cached);
	revoked = json_object_get(cached, "revoked");
	serial = MAX(wire_number(cached, "serial"), wire_number(offered, "serial"));
	serial = MAX(serial, wire_number(view->state, "serial"));
	if (revocations_keep(revoked, json_object_get(view->state, "revoked"), view->offered, SITE_BROKERS_MAX) ||
	    json_object_update_new(state, json_pack("{s:I, s:I, s:O}", "policy_serial", wire_policy_serial(state),
						    "serial", serial, "revoked", revoked)))
		return false;
	json_decref(view->state);
	view->state = keel_take(state);
	return true;
}
