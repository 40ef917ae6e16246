// SPDX-License-Identifier: GPL-2.0-or-later
/* The two jobs of every node: one copies the records, the other orders what is due. */
#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/keys/acme/state.h"
#include "porcupined/node/tls_names.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/log.h"

#define TICK_MS 1000
#define SURVEY_MS 60000 /* no event reports another node's new host name */

struct schedule {
	struct acme_round round;
	uint64_t surveyed, looked_up; /* mail_now() */
};

static enum job_outcome copy_step(struct job_step *step)
{
	struct acme *acme = step->node->acme;
	const bool stale = atomic_exchange(&acme->records_stale, false);
	const bool is_due = stale || mail_replicated(step->node->mail);
	const int ret = is_due ? acme_copy_refresh(acme) : 0;

	acme_gauges_update(acme);
	if (ret)
		return job_fail(step, "cannot read the certificates: %s", strerror(-ret));
	return is_due ? JOB_DONE : JOB_IDLE;
}

const struct job_type acme_copy_job = { .name = "acme-copy",
					.summary = "Keeps this node's copy of the ACME certificates current.",
					.interval_ms = TICK_MS,
					.step = copy_step };

static void schedule_survey(struct schedule *schedule, uint64_t dns_period_ms)
{
	struct acme *acme = schedule->round.acme;
	const bool stale = atomic_exchange(&acme->names_stale, false);
	const bool again = mail_now() >= schedule->looked_up + dns_period_ms;

	if (!stale && !again && mail_now() < schedule->surveyed + SURVEY_MS)
		return;
	if (acme_names_survey(acme, again))
		acme->names_stale = true;
	schedule->surveyed = mail_now();
	if (again)
		schedule->looked_up = schedule->surveyed;
}

static int round_run(struct acme_round *round)
{
	int ret = acme_lease_take(&round->lease);

	if (!ret)
		ret = acme_round_run(round);
	lease_release(&round->lease);
	return ret;
}

static enum job_outcome order_step(struct job_step *step)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(step->node->acme);
	struct schedule *schedule = step->state;
	struct acme_round *round = &schedule->round;
	int ret;

	if (!view.account)
		return JOB_IDLE;
	if (!round->acme) {
		round->acme = step->node->acme;
		lease_init(&round->lease, &acme_lease, round->acme->node->mail);
	}
	round->step = step;
	schedule_survey(schedule, (uint64_t)acme_number(view.settings, "dns_period") * 1000);
	if (!acme_round_is_due(round))
		return JOB_IDLE;
	ret = round_run(round);
	if (ret == -EBUSY || ret == -ECANCELED)
		return JOB_IDLE;
	if (!ret)
		return JOB_DONE;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot order certificates: the store is unavailable", "why",
			 strerror(-ret), NULL);
	return job_fail(step, "cannot order certificates: %s", strerror(-ret));
}

const struct job_type acme_order_job = { .name = "acme-order",
					 .summary = "Orders the certificates that are missing or due.",
					 .unit = "orders",
					 .interval_ms = TICK_MS,
					 .delay_ms = TICK_MS,
					 .state_size = sizeof(struct schedule),
					 .step = order_step };

static json_t *host_normalize(const char *text)
{
	char name[256];

	return json_string(acme_name_parse(text, name) ? text : name);
}

void acme_notify(struct node *node)
{
	const struct node_settings *from = node->settings;
	struct acme *acme = node->acme;
	json_t *servers = json_array(), *settings;

	for (size_t i = 0; from->queue_dns && from->queue_dns[i]; i++)
		json_array_append_new(servers, json_string(from->queue_dns[i]));
	settings = json_pack("{s:o*, s:o*, s:s, s:s, s:b, s:o, s:I, s:b}", "hostname",
			     host_normalize(node->rules->hostname), "client_host",
			     host_normalize(from->autoconfig_host), "node",
			     *from->cluster_name ? from->cluster_name : node->rules->hostname, "listen",
			     *from->acme_listen ? from->acme_listen : from->web_http_listen, "tls",
			     node->rules->tls != NULL, "dns", servers, "dns_period",
			     (json_int_t)from->queue_retry_first, "sts", from->sts_mode != 0);
	json_object_set_new(settings, "webmail_host", host_normalize(from->webmail_host));
	if (settings)
		acme_value_replace(&acme->settings, settings);
	acme->records_stale = true;
	acme->names_stale = true;
}

int acme_start(struct node *node, void (*hosts_list)(struct node *node, json_t *hosts))
{
	struct acme *acme = node->acme;
	char scratch[PATH_MAX];
	int ret = 0;

	/* The listener and the copy outlast a restart of the services. */
	if (!acme->listen_review)
		ret = acme_listener_start(acme);
	if (ret)
		return ret;
	acme->hosts_list = hosts_list;
	acme_notify(node);
	/* An order that release 0.3.0 did not complete has left the account's key there. */
	snprintf(scratch, sizeof(scratch), "%s/acme-orders", node->settings->store_path);
	keel_disk_remove(scratch);
	if (!mail_replicated(node->mail))
		acme_copy_refresh(acme);
	else if (!acme->records)
		acme_copy_load(acme);
	return 0;
}

int acme_alloc(struct node *node, bool is_served, acme_listener_fn *listener_set)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct node_settings *settings = node->settings;
	struct acme *acme = malloc(sizeof(*acme));

	if (!acme || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
		free(acme);
		return -ENOMEM;
	}
	*acme = (struct acme){ node, .copying = PTHREAD_MUTEX_INITIALIZER, .surveying = PTHREAD_MUTEX_INITIALIZER,
			       .fd = -1, .listener_set = listener_set };
	snprintf(acme->copy_path, sizeof(acme->copy_path), "%s/certificates", settings->store_path);
	/* A failure is reported when the port is needed. */
	acme->listens = *settings->acme_listen && !is_served;
	if (acme->listens)
		acme->was_in_use = keel_endpoint_bind(settings->acme_listen, &acme->fd, &error) == -EADDRINUSE;
	node->acme = acme;
	return 0;
}

void acme_free(struct node *node)
{
	struct acme *acme = keel_take(node->acme);

	if (!acme)
		return;
	acme_listener_free(acme);
	tls_names_replace(NULL);
	json_decref(acme->settings);
	json_decref(acme->served_settings);
	json_decref(acme->records);
	json_decref(acme->names);
	json_decref(acme->listen_error);
	free(acme);
	curl_global_cleanup();
}
