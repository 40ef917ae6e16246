// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb "reload". It answers with the refusal, or once every new session gets the new settings. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "commands/handlers.h"
#include "porcupined/net/loop.h"
#include "porcupined/node/command/refusal.h"
#include "porcupined/node/configuration.h"
#include "porcupined/node/hazard.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/service_reload.h"

/* Follows the new rules through the box of one loop, and returns to the main thread. */
struct barrier {
	struct keel_post post;
	struct reload *reload;
};

struct reload {
	struct keel_post_box *box;
	struct keel_control_call *call;
	json_t *result;
	size_t waiting;
	struct barrier barriers[];
};

static void barrier_return(struct keel_post *post)
{
	struct reload *reload = KEEL_CONTAINER_OF(post, struct barrier, post)->reload;

	if (--reload->waiting)
		return;
	keel_control_ok(reload->call, reload->result);
	free(reload);
}

static void barrier_pass(struct keel_post *post)
{
	post->run = barrier_return;
	keel_post_send(KEEL_CONTAINER_OF(post, struct barrier, post)->reload->box, post);
}

void reload_run(struct keel_control_call *call, json_t *request, struct node *node, const struct principal *principal)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 }, names = { 0 };
	json_auto_t *hazards = NULL;
	struct reload *reload;
	int ret;

	if (node->stopping || node->broken) {
		refusal_send(call, -EBUSY, "the node is stopping");
		return;
	}
	reload = calloc(1, sizeof(*reload) + node->n_loops * sizeof(*reload->barriers));
	ret = reload ? keel_service_reload(node->service, &names, &error) : -ENOMEM;
	if (ret) {
		const char *why = error.len ? keel_buffer_text(&error) : NULL;

		refusal_send(call, -EINVAL, "reload refused; the old settings stay active: %s",
			     why ? why : strerror(-ret));
		free(reload);
		return;
	}
	reload->box = node->box;
	reload->call = call;
	reload->result =
		json_pack("{s:b, s:s*}", "changed", true, "restart", names.len ? keel_buffer_text(&names) : NULL);
	hazards = hazards_find(node->configuration->active);
	if (json_array_size(hazards))
		json_object_set(reload->result, "warnings", hazards);
	reload->waiting = node->n_loops;
	assert(node->n_loops > 0); /* the last barrier answers */
	for (size_t i = 0; i < node->n_loops; i++) {
		reload->barriers[i] = (struct barrier){ .post.run = barrier_pass, .reload = reload };
		keel_post_send(node->loops[i]->box, &reload->barriers[i].post);
	}
}
