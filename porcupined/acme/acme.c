// SPDX-License-Identifier: GPL-2.0-or-later
/* The two threads of every node: one copies the records, the other orders what is due. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/acme/client.h"
#include "porcupined/acme/state.h"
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

static void *copier_run(void *arg)
{
	struct acme *acme = arg;

	do {
		const bool stale = atomic_exchange(&acme->records_stale, false);

		if (stale || mail_replicated(acme->node->mail))
			acme_copy_refresh(acme);
		acme_gauges_update(acme);
	} while (keel_periodic_wait(&acme->copier, TICK_MS));
	return NULL;
}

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

static int schedule_run(struct schedule *schedule)
{
	struct acme_round *round = &schedule->round;
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(round->acme);
	struct mail *mail = round->acme->node->mail;
	int ret;

	if (!view.account)
		return 0;
	schedule_survey(schedule, (uint64_t)acme_number(view.settings, "dns_period") * 1000);
	if (!acme_round_is_due(round) || !acme_client_is_installed())
		return 0;
	ret = acme_lease_take(mail, &round->lease);
	if (!ret)
		ret = acme_round_run(round);
	acme_lease_release(mail, &round->lease);
	return ret;
}

static void *orderer_run(void *arg)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };
	struct acme *acme = arg;
	struct schedule schedule = { .round.acme = acme };

	acme_lease_init(&schedule.round.lease);
	while (keel_periodic_wait(&acme->orderer, TICK_MS)) {
		const int ret = schedule_run(&schedule);

		if (ret && ret != -EBUSY && ret != -ECANCELED)
			keel_log_limited(&limit, KEEL_LOG_WARNING,
					 "cannot order certificates: the store is unavailable", "why", strerror(-ret),
					 NULL);
	}
	return NULL;
}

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
	settings = json_pack("{s:o*, s:o*, s:s, s:s, s:b, s:o, s:I}", "hostname", host_normalize(node->rules->hostname),
			     "client_host", host_normalize(from->autoconfig_host), "node",
			     *from->cluster_name ? from->cluster_name : node->rules->hostname, "listen",
			     from->acme_listen, "tls", node->rules->tls != NULL, "dns", servers, "dns_period",
			     (json_int_t)from->queue_retry_first);
	if (settings)
		acme_value_replace(acme, &acme->settings, settings);
	acme->records_stale = true;
	acme->names_stale = true;
}

int acme_start(struct node *node, void (*hosts_list)(struct node *node, json_t *hosts))
{
	struct acme *acme = node->acme;
	int ret = 0;

	/* The listener and the copy outlast a restart of the services. */
	if (!acme->listen_review)
		ret = acme_listener_start(acme);
	if (ret)
		return ret;
	acme->hosts_list = hosts_list;
	acme_notify(node);
	keel_disk_remove(acme->scratch_path);
	if (!mail_replicated(node->mail))
		acme_copy_refresh(acme);
	else if (!acme->records)
		acme_copy_load(acme);
	ret = keel_periodic_start(&acme->copier, "acme-copy", copier_run, acme);
	if (ret)
		return ret;
	return keel_periodic_start(&acme->orderer, "acme-order", orderer_run, acme);
}

void acme_stop(struct node *node)
{
	if (!node->acme)
		return;
	keel_periodic_stop(&node->acme->orderer);
	keel_periodic_stop(&node->acme->copier);
}

int acme_alloc(struct node *node)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct node_settings *settings = node->settings;
	struct acme *acme = malloc(sizeof(*acme));

	if (!acme)
		return -ENOMEM;
	*acme = (struct acme){ node, .lock = PTHREAD_MUTEX_INITIALIZER, .copying = PTHREAD_MUTEX_INITIALIZER,
			       .surveying = PTHREAD_MUTEX_INITIALIZER, .fd = -1 };
	snprintf(acme->copy_path, sizeof(acme->copy_path), "%s/certificates", settings->store_path);
	snprintf(acme->scratch_path, sizeof(acme->scratch_path), "%s/acme-orders", settings->store_path);
	/* A failure is reported when the port is needed. */
	if (*settings->acme_listen)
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
}
