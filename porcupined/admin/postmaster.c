// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/postmaster.h"

#include <event2/event.h>
#include <stdio.h>

#include "porcupined/admin/admin.h"
#include "porcupined/mail/mail.h"
#include "porcupined/node/rules.h"

#define START_TIMEOUT_MS 100 /* enough for local replicas */
#define RETRY_SECONDS 1
#define PERIOD_SECONDS 5 /* changes in the shards of other nodes are not announced */

static struct {
	struct keel_worker_job job;
	struct node *node;
	int (*changed)(struct node *node);
	bool running, again, known;
	char address[STORE_ADDRESS_MAX];
	/* The job's. */
	char hostname[256], found[STORE_ADDRESS_MAX];
	int error;
} postmaster;

int postmaster_fill(struct node *node, struct rules *rules)
{
	int ret = 0;

	if (!node->member || !node->rules) {
		*postmaster.address = '\0';
		ret = admin_postmaster(node->mail, rules->hostname, node->member ? START_TIMEOUT_MS : 0,
				       postmaster.address);
		postmaster.known = !ret;
	}
	snprintf(rules->own_postmaster, sizeof(rules->own_postmaster), "%s", postmaster.address);
	if (!*rules->postmaster)
		snprintf(rules->postmaster, sizeof(rules->postmaster), "%s", postmaster.address);
	rules->postmaster_pending = !postmaster.known;
	if (node->member)
		event_active(node->refresh, 0, 0);
	return node->member ? 0 : ret;
}

static void postmaster_find(struct keel_worker_job *job)
{
	postmaster.error = admin_postmaster(postmaster.node->mail, postmaster.hostname, 0, postmaster.found);
}

static void postmaster_found(struct keel_worker_job *job)
{
	struct node *node = postmaster.node;

	postmaster.running = false;
	if (node->stopping || node->broken)
		return;
	if (!postmaster.error && (!postmaster.known || strcmp(postmaster.address, postmaster.found) != 0)) {
		memcpy(postmaster.address, postmaster.found, sizeof(postmaster.address));
		postmaster.known = true;
		postmaster.changed(node);
	}
	event_add(node->refresh, &(struct timeval){ .tv_sec = postmaster.error ? RETRY_SECONDS : PERIOD_SECONDS });
	if (postmaster.again)
		postmaster_review(node, postmaster.changed);
}

void postmaster_review(struct node *node, int (*changed)(struct node *node))
{
	postmaster.again = postmaster.running;
	if (postmaster.running)
		return;
	postmaster.running = true;
	postmaster.node = node;
	postmaster.changed = changed;
	snprintf(postmaster.hostname, sizeof(postmaster.hostname), "%s", node->rules->hostname);
	memcpy(postmaster.found, postmaster.address, sizeof(postmaster.found));
	postmaster.job =
		(struct keel_worker_job){ .run = postmaster_find, .done = postmaster_found, .back = node->box };
	keel_worker_submit(node->workers, KEEL_WORKER_QUICK, &postmaster.job);
}
