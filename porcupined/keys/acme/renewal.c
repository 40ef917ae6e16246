// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Asks the authority when to renew (RFC 9773), and keeps the record about it. Every change of a record makes all nodes
 * read all records, so one time of the next check serves all certificates, and a slot changes only with its window.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/keys/acme/batch.h"
#include "porcupined/keys/acme/client.h"
#include "porcupined/keys/acme/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define HOUR INT64_C(3600)
#define PERIOD_MIN 60
#define PERIOD_DEFAULT (6 * HOUR)
#define PERIOD_MAX (12 * HOUR)

struct inquiry {
	struct acme_round *round;
	struct acme_session *session;
	const struct acme_view *view;
	int64_t period; /* until the next check */
	json_t *error;  /* the first */
};

static bool slot_is_watched(const struct acme_view *view, const char *name, enum acme_kind kind)
{
	return acme_view_is_ordered(view, name, kind) && acme_view_history(view, name, kind).not_after > view->now;
}

bool acme_renewal_is_due(const struct acme_round *round, const struct acme_view *view)
{
	const int64_t next = acme_number(acme_view_authority(view), "next_check");

	if (!view->account || !view->names)
		return false;
	/* A node whose clock is far ahead has set it. That node will check again at once, so the others wait a while. */
	if (next > view->now + 2 * PERIOD_MAX)
		return !round->checked || mail_now() >= round->checked + 1000 * HOUR;
	return view->now >= next;
}

/* Returns an object of chains, each with the array of its names. */
static json_t *chains_list(const struct acme_view *view, enum acme_kind kind, bool all)
{
	json_t *chains = json_object(), *target;
	const char *name;

	json_object_foreach(view->names, name, target) {
		const json_t *slot = acme_view_slot(view, name, kind);
		const char *chain = acme_text(slot, "chain");

		if (!slot_is_watched(view, name, kind) || (!all && acme_number(slot, "renew_at")))
			continue;
		if (!json_object_get(chains, chain))
			json_object_set_new(chains, chain, json_array());
		if (json_array_size(json_object_get(chains, chain)) < ACME_BATCH_NAMES_MAX)
			json_array_append_new(json_object_get(chains, chain), json_string(name));
	}
	return chains;
}

static int window_apply(struct inquiry *inquiry, const json_t *names, enum acme_kind kind,
			const struct acme_window *window)
{
	const int64_t renew_at =
		window->start + arc4random_uniform((uint32_t)MIN(window->end - window->start, INT32_MAX));
	json_auto_t *records = json_object();
	const json_t *value;
	size_t i;

	json_array_foreach(names, i, value) {
		const char *name = json_string_value(value);
		const int64_t known = acme_number(acme_view_slot(inquiry->view, name, kind), "renew_at");
		json_t *record;

		if (known >= window->start && known <= window->end)
			continue;
		record = json_deep_copy(json_object_get(inquiry->view->records, name));
		json_object_set_new(acme_slot(record, kind), "renew_at", json_integer(renew_at));
		json_object_set_new(records, name, record);
		if (known)
			keel_log(KEEL_LOG_NOTICE, "the authority has moved a renewal", "name", name, NULL);
	}
	if (!json_object_size(records))
		return 0;
	return acme_records_store(inquiry->round->acme->node->mail, &inquiry->round->lease, records);
}

static void inquiry_note_failure(struct inquiry *inquiry)
{
	if (!inquiry->error)
		inquiry->error = json_string(inquiry->session->error);
	if (inquiry->session->is_down)
		inquiry->period = MIN(inquiry->period, HOUR);
}

static int inquiry_run(struct inquiry *inquiry, enum acme_kind kind, bool all)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(inquiry->round->acme);
	json_auto_t *chains = chains_list(&view, kind, all);
	struct acme_session *session = inquiry->session;
	const char *chain;
	json_t *names;
	int ret = 0;

	inquiry->view = &view;
	json_object_foreach(chains, chain, names) {
		struct acme_window window = { 0 };

		if (!session->tick(session->arg))
			ret = -ECANCELED;
		if (ret)
			break;
		if (!acme_client_window(session, chain, &window))
			inquiry_note_failure(inquiry);
		if (!window.end)
			continue;
		inquiry->period =
			MIN(inquiry->period, session->retry_seconds ? session->retry_seconds : PERIOD_DEFAULT);
		ret = window_apply(inquiry, names, kind, &window);
	}
	inquiry->view = NULL;
	if (ret)
		return ret;
	/* The other kind's slots are in the same records. */
	return acme_copy_refresh(inquiry->round->acme);
}

static json_t *authority_describe(const struct inquiry *inquiry, const struct acme_view *view, bool all)
{
	const struct acme_session *session = inquiry->session;
	json_t *known = acme_view_authority(view), *record = known ? json_copy(known) : json_object();
	json_t *identities = json_object_get(json_object_get(session->directory, "meta"), "caaIdentities");
	const int64_t next = view->now + MAX(PERIOD_MIN, inquiry->period);

	json_object_set(record, "authority", json_object_get(view->account, "authority"));
	if (session->directory)
		json_object_set_new(record, "identities",
				    json_is_array(identities) ? json_incref(identities) : json_array());
	if (session->account_url) {
		json_object_set(record, "account", session->account_url);
		json_object_set(record, "thumbprint", json_object_get(view->account, "thumbprint"));
	}
	if (all || !known || next < acme_number(known, "next_check"))
		json_object_set_new(record, "next_check", json_integer(next));
	if (inquiry->error) {
		json_object_set(record, "error", inquiry->error);
		if (!json_object_get(record, "failing_since"))
			json_object_set_new(record, "failing_since", json_integer(view->now));
	} else if (all) {
		json_object_del(record, "error");
		json_object_del(record, "failing_since");
	}
	return record;
}

static int authority_store(const struct inquiry *inquiry, bool all)
{
	struct acme *acme = inquiry->round->acme;
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *record = NULL;
	int ret;

	if (!view.account)
		return -ECANCELED;
	record = authority_describe(inquiry, &view, all);
	if (!record)
		return -ENOMEM;
	if (json_equal(record, acme_view_authority(&view)))
		return 0;
	ret = acme_record_store(acme->node->mail, &inquiry->round->lease, ACME_AUTHORITY, record);
	if (ret)
		return ret;
	return acme_copy_refresh(acme);
}

int acme_renewal_check(struct acme_round *round, struct acme_session *session, bool all)
{
	struct inquiry inquiry = { round, session, .period = PERIOD_MAX };
	int ret = 0;

	if (all) {
		round->checked = mail_now();
		/* The directory's names for the authority decide which limits apply to the orders that follow. */
		if (!acme_session_begin(session))
			inquiry_note_failure(&inquiry);
	}
	for (enum acme_kind kind = 0; !ret && kind < ACME_KINDS; kind++)
		ret = inquiry_run(&inquiry, kind, all);
	/* Orders use other URLs, and get their own try. */
	if (all && session->directory)
		session->is_down = false;
	if (!ret && inquiry.error)
		keel_log(KEEL_LOG_WARNING, "cannot ask the authority when to renew certificates", "why",
			 json_string_value(inquiry.error), NULL);
	if (!ret)
		ret = authority_store(&inquiry, all);
	json_decref(inquiry.error);
	return ret;
}
