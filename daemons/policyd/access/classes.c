// SPDX-License-Identifier: GPL-2.0-or-later
/* Objects that a policy treats alike share a SID, as there can be more of them than SIDs. */
#include <errno.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

int access_classes_init(struct access_classes *classes, struct access_engine *engine, unsigned capacity,
			struct keel_arena *arena)
{
	*classes = (struct access_classes){ .engine = engine };
	classes->sids = keel_arena_zeroed(arena, capacity, sizeof(*classes->sids));
	classes->groups = keel_arena_zeroed(arena, engine->words, sizeof(*classes->groups));
	return classes->sids && classes->groups ? 0 : -ENOMEM;
}

int access_classes_label(struct access_classes *classes, const struct policy_object *object, bool may_share,
			 unsigned *sid)
{
	struct access_engine *engine = classes->engine;
	const size_t size = engine->words * sizeof(uint64_t);
	int ret;

	access_groups_find(engine, object, classes->groups);
	for (unsigned i = 0; may_share && i < classes->count; i++) {
		*sid = classes->sids[i];
		if (!memcmp(classes->groups, engine->direct + (size_t)*sid * engine->words, size))
			return 0;
	}
	ret = access_label(engine->labels, object, sid);
	if (ret)
		return ret;
	access_engine_update(engine);
	if (may_share)
		classes->sids[classes->count++] = *sid;
	return 1;
}
