// SPDX-License-Identifier: GPL-2.0-or-later
/* A round of orders, one after another, by the holder of the lease. */
#include <errno.h>
#include <unistd.h>

#include "porcupined/keys/acme/batch.h"
#include "porcupined/keys/acme/session.h"
#include "porcupined/keys/acme/state.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define TICK_MS 100
#define SPREAD_MS 2500 /* for all nodes to read a new account, and to open acme.listen */
#define UNUSED_KEPT_SECONDS 86400

struct run {
	struct acme_round *round;
	struct mail *mail;
	struct acme_selection selection;
	struct acme_session session;
	uint64_t began, ticked, renewed; /* mail_now() */
	uint64_t orders;
	bool is_cancelled;
};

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
	enum acme_kind kind;
	json_auto_t *names = acme_batch_next(&view, &(struct acme_selection){ 0 }, &kind);
	const char *name;
	json_t *record;

	json_object_foreach(view.records, name, record)
		if (record_is_obsolete(&view, name, record))
			return true;
	return names || acme_renewal_is_due(round, &view);
}

static bool run_is_cancelled(const struct run *run)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(run->round->acme);
	const struct admin *admin = run->round->admin;

	if (scheduler_is_cancelled(run->round->acme->node->scheduler))
		return true;
	/* ACME is disabled, or a command has taken the lease from this stalled node and changed the options. */
	if (!json_equal(view.account, run->session.account))
		return true;
	if (run->round->step)
		job_progress(run->round->step, run->orders, 0);
	return admin && run->round->progress(admin, run->orders);
}

static bool run_tick(void *arg)
{
	struct run *run = arg;

	if (run->is_cancelled || mail_now() < run->ticked + TICK_MS)
		return !run->is_cancelled;
	run->ticked = mail_now();
	run->is_cancelled = run_is_cancelled(run);
	/* If the lease is lost, the next change of a record reports it. */
	if (mail_now() >= run->renewed + ACME_LEASE_RENEW_MS) {
		acme_lease_take(&run->round->lease);
		run->renewed = mail_now();
	}
	return !run->is_cancelled;
}

static void run_await_nodes(struct run *run)
{
	if (!mail_replicated(run->mail) || !run->round->admin)
		return;
	while (run_tick(run) && mail_now() < run->began + SPREAD_MS)
		usleep(TICK_MS * 1000);
}

/* Sets *ended if no order is due. */
static int run_advance(struct run *run, bool *ended)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(run->round->acme);
	enum acme_kind kind = ACME_ECDSA;
	json_auto_t *names = acme_batch_next(&view, &run->selection, &kind);
	json_t *name;
	size_t i;
	int ret;

	*ended = !names;
	if (*ended)
		return 0;
	run_await_nodes(run);
	if (!run_tick(run))
		return -ECANCELED;
	json_array_foreach(names, i, name)
		if (json_object_set_new(run->selection.done[kind], json_string_value(name), json_true()))
			return -ENOMEM;
	ret = acme_order_run(run->round, &run->session, &view, names, kind);
	run->orders++;
	if (ret)
		return ret;
	return acme_copy_refresh(run->round->acme);
}

static int run_complete(struct run *run, const struct acme_view *view)
{
	struct acme_round *round = run->round;
	bool ended = false;
	const char *name;
	json_t *record;
	int ret = 0;

	if (round->admin || acme_renewal_is_due(round, view))
		ret = acme_renewal_check(round, &run->session, true);
	while (!ret && !ended)
		ret = run_advance(run, &ended);
	if (!ret && run->orders)
		ret = acme_renewal_check(round, &run->session, false);
	json_object_foreach(view->records, name, record)
		if (!ret && record_is_obsolete(view, name, record))
			ret = acme_record_store(run->mail, &round->lease, name, NULL);
	return ret;
}

int acme_round_run(struct acme_round *round)
{
	struct acme *acme = round->acme;
	int ret = acme_copy_refresh(acme);
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *done = json_object(), *done_rsa = json_object();
	struct run run = { round, acme->node->mail, .began = mail_now(), .renewed = mail_now() };

	keel_assert(round->lease.renewed);
	if (ret || !view.account)
		return ret;
	run.selection = (struct acme_selection){ round->admin != NULL, round->forced, { done, done_rsa } };
	run.session = (struct acme_session){ view.account, run_tick, &run };
	acme->ordering = true;
	ret = run_complete(&run, &view);
	acme->ordering = false;
	acme_session_exit(&run.session);
	acme->records_stale = true;
	if (ret)
		return ret;
	return acme_copy_refresh(acme);
}
