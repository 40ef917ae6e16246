// SPDX-License-Identifier: GPL-2.0-or-later
/* A round of orders, by the holder of the lease. Each name has an order of its own, so that it fails alone. */
#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/acme/client.h"
#include "porcupined/acme/key.h"
#include "porcupined/acme/state.h"
#include "porcupined/acme/turn.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ORDERS_AT_ONCE 8
#define POLL_US 100000
#define SPREAD_MS 2500 /* for all nodes to read a new account, and to open acme.listen */
#define UNUSED_KEPT_SECONDS 86400
#define CHAIN_MAX 65536

struct order {
	const char *name; /* NULL: the slot is free */
	json_t *record, *key;
	struct acme_client client;
	bool ended, issued; /* record is the result, and is not stored yet */
};

struct run {
	struct acme_round *round;
	struct mail *mail;
	struct acme_view view; /* from the start */
	json_t *due;           /* names */
	size_t started, ended;
	int error; /* no further order starts */
	struct order orders[ORDERS_AT_ONCE];
};

/* ---- what is due ---- */

static bool name_is_due(const struct acme_round *round, const struct acme_view *view, const char *name)
{
	const struct acme_history history = acme_view_history(view, name);
	const json_t *tried = json_object_get(json_object_get(view->records, name), "tried");
	const int64_t delay = acme_turn_delay(tried, acme_text(view->settings, "node"));
	json_t *skipped;
	size_t i;

	/* The survey of the names may be older than the account. */
	json_array_foreach(json_object_get(view->account, "skip"), i, skipped)
		if (json_is_string(skipped) && !strcmp(json_string_value(skipped), name))
			return false;
	if (history.attempts && round->admin)
		return true;
	return view->now >= acme_plan_due(&history, view->now) + delay;
}

/* Mail needs these two names, so they do not wait behind the web names of many domains. */
static bool name_is_own(const struct acme_view *view, const char *name)
{
	return !strcmp(name, acme_text(view->settings, "hostname")) ||
	       !strcmp(name, acme_text(view->settings, "client_host"));
}

static json_t *due_list(const struct acme_round *round, const struct acme_view *view)
{
	int64_t budget = acme_view_budget(view);
	json_t *due = json_array(), *value;
	const char *name;

	if (!view->account)
		return due;
	if (round->forced) {
		json_array_append_new(due, json_string(round->forced));
		return due;
	}
	json_object_foreach(view->names, name, value) {
		/* After a fix, the failures that it ends must not keep the operator waiting. */
		const bool is_retry = round->admin && acme_view_history(view, name).attempts;

		if (!json_is_true(value) || !name_is_due(round, view, name))
			continue;
		if (budget > 0 || is_retry || name_is_own(view, name))
			json_array_append_new(due, json_string(name));
		budget--;
	}
	return due;
}

/* A name that comes back soon keeps its certificate and its pause. */
static bool record_is_obsolete(const struct acme_view *view, const char *name, const json_t *record)
{
	const int64_t attempted = acme_number(record, "attempted");

	if (!attempted || !view->names || json_object_get(view->names, name))
		return false;
	return view->now > acme_number(record, "not_after") && view->now > attempted + UNUSED_KEPT_SECONDS;
}

bool acme_round_is_due(const struct acme_round *round)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(round->acme);
	json_auto_t *due = due_list(round, &view);
	const char *name;
	json_t *record;

	json_object_foreach(view.records, name, record)
		if (record_is_obsolete(&view, name, record))
			return true;
	return json_array_size(due) > 0;
}

/* ---- one order ---- */

static void order_exit(struct order *order)
{
	if (!order->name)
		return;
	acme_client_stop(&order->client);
	json_decref(order->record);
	json_decref(order->key);
	*order = (struct order){ NULL };
}

static void order_fail(struct order *order, const char *why)
{
	order->ended = true;
	json_object_set_new(order->record, "error", json_string(why));
	json_object_set_new(order->record, "attempted", json_integer(time(NULL)));
	keel_count(&node_metric.acme_failed);
	keel_log(KEEL_LOG_ERROR, "cannot obtain a certificate", "name", order->name, "why", why, NULL);
}

/* The attempt is stored first, so that it counts even if this node dies. */
static int order_start(struct run *run, struct order *order, const char *name)
{
	json_t *previous = json_object_get(run->view.records, name);
	const char *node = acme_text(run->view.settings, "node");
	char why[128];
	int ret;

	*order = (struct order){ name, .client.fd = -1 };
	order->record = json_pack("{s:I, s:I, s:s, s:o}", "attempted", (json_int_t)time(NULL), "attempts",
				  (json_int_t)acme_number(previous, "attempts") + 1, "node", node, "tried",
				  acme_turn_record(json_object_get(previous, "tried"), node));
	json_object_update_missing(order->record, previous);
	if (run->round->forced)
		json_object_set_new(order->record, "new_key", json_true());
	/* TLSA records may name the key. */
	if (!json_object_get(order->record, "new_key"))
		order->key = json_incref(json_object_get(previous, "key"));
	if (!order->key)
		order->key = acme_key_generate();
	if (!order->record || !order->key)
		return -ENOMEM;
	ret = acme_record_store(run->mail, &run->round->lease, name, order->record);
	if (ret)
		return ret;
	keel_log(KEEL_LOG_NOTICE, "ordering a certificate", "name", name, NULL);
	ret = acme_client_start(&order->client, run->round->acme->scratch_path, run->view.account, name,
				json_string_value(order->key));
	if (ret) {
		snprintf(why, sizeof(why), "cannot run lego: %s", strerror(-ret));
		order_fail(order, why);
	}
	return 0;
}

static void order_poll(struct run *run, struct order *order)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer result = { .limit = CHAIN_MAX };
	const int ret = acme_client_poll(&order->client, &result);
	const char *text = keel_buffer_text(&result);
	json_t *record;

	if (ret == -EINPROGRESS)
		return;
	if (ret || !text) {
		order_fail(order, text ? text : "out of memory");
		return;
	}
	record = acme_chain_describe(text, json_string_value(order->key), order->name);
	if (!record) {
		order_fail(order, "the authority's certificate does not match the request");
		return;
	}
	json_object_set(record, "authority", json_object_get(run->view.account, "authority"));
	json_object_set(record, "attempted", json_object_get(order->record, "attempted"));
	json_object_set(record, "node", json_object_get(order->record, "node"));
	json_decref(order->record);
	order->record = record;
	order->ended = order->issued = true;
	keel_count(&node_metric.acme_issued);
	keel_log(KEEL_LOG_NOTICE, "obtained a certificate", "name", order->name, "issuer", acme_text(record, "issuer"),
		 NULL);
}

/* Authorities limit duplicates, so a certificate is stored even without the lease, and outlasts an election. */
static void order_store(struct run *run, struct order *order)
{
	const int ret =
		acme_record_store(run->mail, order->issued ? NULL : &run->round->lease, order->name, order->record);

	if (ret && order->issued && mail_now() < order->client.deadline)
		return;
	if (ret)
		run->error = ret;
	run->round->acme->records_stale = true;
	run->ended++;
	order_exit(order);
}

/* ---- the round ---- */

static bool run_has_more(const struct run *run)
{
	return !run->error && run->started < json_array_size(run->due);
}

static bool run_is_cancelled(const struct run *run)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(run->round->acme);
	const struct admin *admin = run->round->admin;

	if (scheduler_is_cancelled(run->round->acme->node->scheduler) || !view.account)
		return true;
	if (run->round->step)
		job_progress(run->round->step, run->ended, json_array_size(run->due));
	return admin && admin->progress(run->ended, json_array_size(run->due), admin->arg);
}

/* A certificate from the authority shows that it knows the account. */
static bool run_has_account(const struct run *run)
{
	const char *name;
	json_t *record;

	json_object_foreach(run->view.records, name, record)
		if (acme_view_history(&run->view, name).not_after)
			return true;
	return false;
}

static void run_advance(struct run *run, struct order *order)
{
	if (!order->name && run_has_more(run)) {
		run->error = order_start(run, order, json_string_value(json_array_get(run->due, run->started)));
		if (run->error)
			order_exit(order);
		else
			run->started++;
	}
	if (order->name && !order->ended)
		order_poll(run, order);
	if (order->ended)
		order_store(run, order);
}

static int run_orders(struct run *run)
{
	const bool has_account = !run->round->new_account && run_has_account(run);
	uint64_t renewed = mail_now(), start = renewed;

	if (mail_replicated(run->mail) && run->round->admin)
		start += SPREAD_MS;
	while (run_has_more(run) || run->ended < run->started) {
		/* Clients that register one key at once could get an account each. */
		const size_t slots = has_account || run->ended ? ORDERS_AT_ONCE : 1;

		if (run_is_cancelled(run))
			return -ECANCELED;
		for (size_t i = 0; i < slots && mail_now() >= start; i++)
			run_advance(run, &run->orders[i]);
		/* If the lease is lost, the next change of a record reports it. */
		if (mail_now() >= renewed + ACME_LEASE_RENEW_MS) {
			acme_lease_take(run->mail, &run->round->lease);
			renewed = mail_now();
		}
		usleep(POLL_US);
	}
	return run->error;
}

int acme_round_run(struct acme_round *round)
{
	struct run run = { round, round->acme->node->mail };
	int ret = acme_copy_refresh(round->acme);
	const char *name;
	json_t *record;

	keel_assert(round->lease.held);
	if (ret)
		return ret;
	run.view = acme_view_get(round->acme);
	run.due = due_list(round, &run.view);
	ret = run_orders(&run);
	json_object_foreach(run.view.records, name, record)
		if (!ret && record_is_obsolete(&run.view, name, record))
			ret = acme_record_store(run.mail, &round->lease, name, NULL);
	for (size_t i = 0; i < ORDERS_AT_ONCE; i++)
		order_exit(&run.orders[i]);
	json_decref(run.due);
	acme_view_put(&run.view);
	round->acme->records_stale = true;
	if (ret)
		return ret;
	return acme_copy_refresh(round->acme);
}
