// SPDX-License-Identifier: GPL-2.0-or-later
/* Warns an account that is nearly full. A sweep finds it, so the warning costs a delivery nothing and misses no path. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "porcupined/jobs/sweep.h"
#include "porcupined/mail/mail.h"
#include "porcupined/mail/property.h"
#include "porcupined/node/metrics.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WARNED_KEY "quota/warned"
#define REARM_PERCENT 95 /* of the threshold: usage that hovers around it is one crossing */
#define REST_MIN_MS 5000
#define REST_MAX_MS 900000
#define REST_FACTOR 100 /* times a pass's CPU time */

static uint64_t percent_of(uint64_t whole, uint64_t percent)
{
	return whole / 100 * percent + whole % 100 * percent / 100;
}

static void size_format(char out[32], uint64_t bytes)
{
	static const char *const units[] = { "KiB", "MiB", "GiB", "TiB" };
	double value = (double)bytes / 1024;
	size_t unit = 0;

	for (; value >= 1024 && unit + 1 < KEEL_COUNT(units); unit++)
		value /= 1024;
	snprintf(out, 32, "%.1f %s", value, units[unit]);
}

static int warning_send(const struct sweep_visit *visit, uint64_t used, uint64_t quota)
{
	const char *address = visit->account->address;
	char subject[64], text[STORE_ADDRESS_MAX + 512], used_text[32], quota_text[32];
	const struct notice notice = { .account = visit->account,
				       .key = WARNED_KEY,
				       .domain = strrchr(address, '@') + 1,
				       .to = { address },
				       .recipients = { address },
				       .id = "quota",
				       .subject = subject,
				       .text = text };
	int ret;

	size_format(used_text, used);
	size_format(quota_text, quota);
	snprintf(subject, sizeof(subject), "Your mailbox is %" PRIu64 "%% full", used * 100 / quota);
	snprintf(text, sizeof(text),
		 "The mailbox %s uses %s of its %s.\r\n\r\n"
		 "When it is full, it receives no new mail. Please delete messages that you\r\n"
		 "no longer need, and then empty Trash and Junk, which count too. Or ask\r\n"
		 "your administrator for more space.\r\n",
		 address, used_text, quota_text);
	ret = notice_send(visit->node, visit->rules, &notice);
	if (ret)
		return ret == -EEXIST ? 0 : ret;
	keel_count(&node_metric.quota_warnings);
	keel_log(KEEL_LOG_NOTICE, "quota warning sent", "account", address, "used", KEEL_N(used), "quota",
		 KEEL_N(quota), NULL);
	return 0;
}

static int warning_rearm(const struct sweep_visit *visit)
{
	const struct store_property_edit edit = { { WARNED_KEY }, .remove = true };

	return property_edit(properties_of(visit->node->mail, visit->account), &edit, 1);
}

static bool usage_crosses(bool is_warned, uint64_t used, uint64_t threshold)
{
	return is_warned ? used < percent_of(threshold, REARM_PERCENT) : used && used >= threshold;
}

static int warning_visit(const struct sweep_visit *visit)
{
	const uint64_t quota = visit->account->quota ? visit->account->quota : visit->rules->settings.quota;
	const uint64_t threshold =
		percent_of(quota ? quota : MAIL_QUOTA_UNLIMITED, visit->rules->settings.quota_warn_percent);
	const int is_warned = notice_is_sent(visit->node, visit->account, WARNED_KEY, true);
	struct mail_usage usage = { .account = visit->account };
	int ret;

	if (is_warned < 0)
		return is_warned;
	if (!usage_crosses(is_warned, visit->usage.octets, threshold))
		return 0;
	/* A replica that has lost its leadership may lag. */
	if (mail_usage(visit->node->mail, &usage) != MAIL_DONE)
		return usage.call.error;
	if (!usage_crosses(is_warned, usage.used.octets, threshold))
		return 0;
	if (is_warned)
		return warning_rearm(visit);
	ret = sweep_account_is_reachable(visit);
	if (ret <= 0)
		return ret;
	keel_assert(quota);
	return warning_send(visit, usage.used.octets, quota);
}

static enum job_outcome warning_step(struct job_step *step)
{
	static const struct sweep_task task = { "quota", &node_metric.quota_passes, &node_metric.quota_failures,
						warning_visit };
	struct sweep *sweep = step->state;
	const enum job_outcome outcome = sweep_step(sweep, &task, step);

	if (outcome != JOB_CONTINUE)
		step->pause_ms = MIN(REST_MIN_MS + REST_FACTOR * (sweep->cpu_ns / 1000000), REST_MAX_MS);
	return outcome;
}

static uint64_t warning_interval_ms(const struct rules *rules)
{
	return rules->settings.quota_warn_percent ? REST_MIN_MS : 0;
}

const struct job_type quota_warning_job = { .name = "quota",
					    .summary = "Warns the accounts that are nearly full.",
					    .unit = "accounts",
					    .interval_get = warning_interval_ms,
					    .delay_ms = SWEEP_DELAY_MS,
					    .state_size = sizeof(struct sweep),
					    .step = warning_step };
