// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/directory_watch.h"

#include "porcupined/daemon/empty.h"
#include "porcupined/daemon/review.h"
#include "porcupined/directory/directory.h"
#include "porcupined/node/metrics.h"
#include "porcupined/outbound/outbound.h"
#include "porcupined/provision/provision.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define PROBE_MS 30000
#define RETRY_MS 30000 /* after a failure, unless directory.interval is shorter */

static struct {
	struct keel_periodic thread;
	pthread_mutex_t lock; /* for mailboxes */
	struct store_mailbox_names mailboxes;
} watch = { .lock = PTHREAD_MUTEX_INITIALIZER };

struct schedule {
	uint64_t generation; /* of the configuration */
	uint64_t sync_due, probe_due;
	json_int_t skipped;
};

static int progress_check(uint64_t done, uint64_t total, void *arg)
{
	return watch.thread.stopping;
}

static void sync_log(struct schedule *schedule, enum provision_outcome outcome, json_t *report, const char *why)
{
	const json_int_t skipped = json_integer_value(json_object_get(report, "skipped"));

	if (outcome == PROVISION_REFUSED)
		keel_log(KEEL_LOG_ERROR, "directory synchronization refused", "why", why, NULL);
	else if (outcome == PROVISION_FAILED && !watch.thread.stopping)
		keel_log(KEEL_LOG_WARNING, "directory synchronization failed", "why", why, NULL);
	if (!report)
		return;
	if (skipped && skipped != schedule->skipped)
		keel_log(KEEL_LOG_WARNING,
			 "skipped entries of the directory; see porcupinectl directory sync --dry-run", "entries",
			 KEEL_N((unsigned long long)skipped), NULL);
	schedule->skipped = skipped;
}

static enum provision_outcome sync_run(struct node *node, struct schedule *schedule)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct admin_queue queue = outbound_admin(node->outbound);
	struct store_mailbox_names mailboxes;
	const struct admin admin = { .mail = node->mail,
				     .store = node->store,
				     .queue = &queue,
				     .node = node,
				     .mailboxes = &mailboxes,
				     .progress = progress_check };
	json_auto_t *report = NULL;
	enum provision_outcome outcome;

	pthread_mutex_lock(&watch.lock);
	mailboxes = watch.mailboxes;
	pthread_mutex_unlock(&watch.lock);
	outcome = provision_sync(&admin, &(struct provision_options){ false }, &report, &error);
	sync_log(schedule, outcome, report, keel_buffer_text(&error));
	empty_review(node);
	review_request(node);
	return outcome;
}

/* Only the node that synchronizes keeps these current. */
static void gauges_clear(void)
{
	node_metric.directory_failing = 0;
	node_metric.directory_missing = 0;
	node_metric.directory_skipped = 0;
}

static void servers_probe(struct directory *directory, size_t n)
{
	for (size_t i = 0; i < n && !watch.thread.stopping; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

		directory_probe(directory, i, &error);
	}
}

static void schedule_run(struct node *node, struct schedule *schedule)
{
	struct directory_config config;
	const uint64_t generation = directory_config_get(node->directory, &config);
	uint64_t pause = config.interval * 1000;

	/* The settings are changed one by one, so they get a second to settle. */
	if (generation != schedule->generation) {
		*schedule = (struct schedule){ generation };
		return;
	}
	if (!config.n_servers || (config.interval && !mail_owns_queue(node->mail))) {
		gauges_clear();
	} else if (config.interval && mail_now() >= schedule->sync_due) {
		if (sync_run(node, schedule) == PROVISION_FAILED && pause > RETRY_MS)
			pause = RETRY_MS;
		schedule->sync_due = mail_now() + pause;
	}
	if (mail_now() >= schedule->probe_due) {
		servers_probe(node->directory, config.n_servers);
		schedule->probe_due = mail_now() + PROBE_MS;
	}
}

static void *watch_run(void *node)
{
	struct schedule schedule = { 0 };

	do {
		schedule_run(node, &schedule);
	} while (keel_periodic_wait(&watch.thread, 1000));
	gauges_clear();
	return NULL;
}

void directory_watch_configure(struct node *node)
{
	const struct rules *rules = node->rules;
	int ret;

	pthread_mutex_lock(&watch.lock);
	watch.mailboxes = rules->default_mailboxes;
	pthread_mutex_unlock(&watch.lock);
	ret = directory_configure(node->directory, &rules->directory);
	if (!ret && rules->directory.n_servers && !watch.thread.started && !directory_is_halted(node->directory))
		ret = keel_periodic_start(&watch.thread, "directory", watch_run, node);
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot start the directory's client", "why", strerror(-ret), NULL);
}

void directory_watch_stop(void)
{
	keel_periodic_stop(&watch.thread);
}
