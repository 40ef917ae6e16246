// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/key_watch.h"

#include "porcupined/admin/admin.h"
#include "porcupined/node/keyring.h"
#include "porcupined/outbound/outbound.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/thread.h"

static struct {
	struct keel_periodic refresher, activator; /* two, since DNS may take long to answer */
	uint64_t dns_period_ms;
	_Atomic bool stale; /* on a lone node, whose keys change only through its own verbs */
} watch;

void key_watch_notify(struct node *node)
{
	if (keyring_refresh(node->keyring))
		watch.stale = true;
}

static void *refresher_run(void *arg)
{
	struct node *node = arg;

	do {
		if (node->member || atomic_exchange(&watch.stale, false))
			key_watch_notify(node);
	} while (keel_periodic_wait(&watch.refresher, DKIM_REFRESH_MS));
	return NULL;
}

/* A failure needs no report: the key stays pending, and `domain dkim` shows why. */
static void domain_activate(struct node *node, const char *domain)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct admin_queue queue = outbound_admin(node->outbound);
	json_t *request = json_pack("{s:s, s:b}", "domain", domain, "activate", true), *result = NULL;

	admin_find("domain.dkim")->run(&(struct admin){ .mail = node->mail, .queue = &queue }, request, &result, &error);
	key_watch_notify(node);
	json_decref(request);
	json_decref(result);
}

static void *activator_run(void *arg)
{
	struct node *node = arg;

	while (keel_periodic_wait(&watch.activator, watch.dns_period_ms)) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer domains = { 0 };

		keyring_pending(node->keyring, &domains);
		if (!domains.len || domains.failed || !mail_owns_queue(node->mail))
			continue;
		for (size_t at = 0; at < domains.len && !watch.activator.stopping;
		     at += strlen((char *)domains.data + at) + 1)
			domain_activate(node, (char *)domains.data + at);
	}
	return NULL;
}

int key_watch_init(struct node *node)
{
	const int ret = keyring_new(node->mail, node->member ? node->settings->store_path : NULL, &node->keyring);

	if (!ret && !node->member)
		key_watch_notify(node);
	return ret;
}

int key_watch_start(struct node *node)
{
	int ret;

	watch.dns_period_ms = node->settings->queue_retry_first * 1000;
	ret = keel_periodic_start(&watch.refresher, "dkim-keys", refresher_run, node);
	if (ret)
		return ret;
	return keel_periodic_start(&watch.activator, "dkim-dns", activator_run, node);
}

void key_watch_stop(struct node *node)
{
	keel_periodic_stop(&watch.activator);
	keel_periodic_stop(&watch.refresher);
}

void key_watch_exit(struct node *node)
{
	keyring_free(&node->keyring);
}
