// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/rename_watch.h"

#include "porcupined/admin/link.h"
#include "porcupined/admin/rename.h"
#include "porcupined/daemon/review.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/thread.h"

#define PERIOD_MS 5000 /* a rename that makes no step between two looks is abandoned */
#define REPAIR_PERIOD_MS 600000

static struct keel_periodic thread;

static int renames_resume(struct node *node, struct rename_survey *survey)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	const int ret = admin_renames_resume(&(struct admin){ .mail = node->mail }, survey);

	if (!survey->resumed)
		return ret;
	review_request(node);
	if (ret)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot complete an interrupted rename yet", "why",
				 strerror(-ret), NULL);
	return ret;
}

/* Only a crash interrupts a rename unnoticed, and only a restore loses links; both come before the start. */
static void lone_run(struct node *node)
{
	do {
		struct rename_survey survey = { .lsn = UINT64_MAX };

		if (!renames_resume(node, &survey) && !admin_links_repair(node->mail))
			return;
	} while (keel_periodic_wait(&thread, PERIOD_MS));
}

static void member_run(struct node *node)
{
	struct rename_survey survey = { 0 };
	uint64_t repair_due = 0;

	while (keel_periodic_wait(&thread, PERIOD_MS)) {
		if (!mail_owns_queue(node->mail))
			continue;
		renames_resume(node, &survey);
		if (survey.has_renamed && mail_now() >= repair_due && !admin_links_repair(node->mail))
			repair_due = mail_now() + REPAIR_PERIOD_MS;
	}
}

static void *watch_run(void *arg)
{
	struct node *node = arg;

	if (node->member)
		member_run(node);
	else
		lone_run(node);
	return NULL;
}

int rename_watch_start(struct node *node)
{
	return keel_periodic_start(&thread, "renames", watch_run, node);
}

void rename_watch_stop(void)
{
	keel_periodic_stop(&thread);
}
