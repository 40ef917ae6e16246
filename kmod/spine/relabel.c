// SPDX-License-Identifier: GPL-2.0-only
/*
 * The labels are applied together once all have arrived. Applied one by one, an extension would have its own domain
 * while its peers and callees still had none, and the resulting refusals would quarantine it.
 */
#include "kmod/spine/relabel.h"

#include "kmod/spine/access.h"
#include "kmod/spine/device.h"
#include "kmod/spine/install.h"
#include "kmod/spine/label.h"

#define BATCH_MAX 8 /* requests per connect, so that they fit into the daemon's receive buffer */

struct relabel_item {
	struct spine_relabel *request;
	u32 *sid;
	u32 class;
	const char *name;
	u32 owner;
};

struct relabel_walk {
	void (*visit)(const struct relabel_item *item, struct relabel_walk *walk);
	u32 extensions; /* without a label */
	u32 unanswered;
	u32 sent;
	u32 question, sid; /* of an answer */
	bool found;
};

static int relabel_visit_device(struct spine_device *device, void *data)
{
	const struct spine_set *set = spine_device_current(device);
	struct relabel_walk *walk = data;
	u32 i;

	if (!device->sid && !device->relabel.applied) {
		const struct relabel_item item = { &device->relabel, &device->sid, OSNC_SID_DEVICE, device->dev->name };

		walk->visit(&item, walk);
	}
	for (i = 0; set && i < set->count; i++) {
		struct spine_extension *extension = set->extension[i];
		const struct relabel_item item = { &extension->relabel, &extension->sid, OSNC_SID_EXTENSION,
						   extension->name, extension->owner };

		if (extension->sid == OSNC_SID_EXTENSION && !extension->relabel.applied)
			walk->visit(&item, walk);
	}
	return 0;
}

static void relabel_walk(struct relabel_walk *walk, void (*visit)(const struct relabel_item *, struct relabel_walk *))
{
	walk->visit = visit;
	spine_device_each(relabel_visit_device, walk);
}

static void relabel_count(const struct relabel_item *item, struct relabel_walk *walk)
{
	walk->extensions += item->class == OSNC_SID_EXTENSION;
	walk->unanswered += !item->request->answered;
}

static void relabel_send(const struct relabel_item *item, struct relabel_walk *walk)
{
	if (!item->request->answered && walk->sent++ < BATCH_MAX)
		spine_label_request(&item->request->question, item->class, item->name, item->owner);
}

static void relabel_store(const struct relabel_item *item, struct relabel_walk *walk)
{
	if (!walk->question || item->request->question != walk->question)
		return;
	item->request->sid = walk->sid < spine_matrix.sids ? walk->sid : 0;
	item->request->answered = true;
	walk->found = true;
}

static void relabel_apply(const struct relabel_item *item, struct relabel_walk *walk)
{
	if (item->request->sid)
		WRITE_ONCE(*item->sid, item->request->sid);
	item->request->applied = true;
}

/* Applies the labels if all have arrived. Returns whether any is still missing. */
static bool relabel_commit(void)
{
	struct relabel_walk walk = { 0 };

	relabel_walk(&walk, relabel_count);
	if (!walk.extensions)
		return false;
	if (walk.unanswered)
		return true;
	relabel_walk(&walk, relabel_apply);
	spine_install_renew_all();
	return false;
}

void spine_relabel_request(void)
{
	struct relabel_walk walk = { 0 };

	mutex_lock(&spine_lock);
	if (spine_matrix.copy && relabel_commit())
		relabel_walk(&walk, relabel_send);
	mutex_unlock(&spine_lock);
}

int spine_relabel_answer(u32 question, u32 sid)
{
	struct relabel_walk walk = { .question = question, .sid = sid };

	mutex_lock(&spine_lock);
	relabel_walk(&walk, relabel_store);
	if (walk.found)
		relabel_commit();
	mutex_unlock(&spine_lock);
	return walk.found ? 0 : -ENOENT;
}
