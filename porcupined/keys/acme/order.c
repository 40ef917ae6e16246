// SPDX-License-Identifier: GPL-2.0-or-later
/* One order and its records. A name that the authority refuses leaves the order, and the others go on. */
#include <errno.h>
#include <time.h>

#include "porcupined/keys/acme/follow.h"
#include "porcupined/keys/acme/key.h"
#include "porcupined/keys/acme/state.h"
#include "porcupined/keys/acme/turn.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define STORE_PAUSE_MS 100

struct order {
	struct acme_round *round;
	struct acme_session *session;
	const struct acme_view *view; /* from before the order */
	enum acme_kind kind;
	json_t *records; /* copies, of the names that have no result yet */
	json_t *open;    /* the member "order" of their slots, or NULL */
};

static const char *const kind_names[] = { [ACME_ECDSA] = "ECDSA", [ACME_RSA] = "RSA" };

static void flag_set(json_t *slot, const char *member, bool value)
{
	if (value)
		json_object_set_new(slot, member, json_true());
	else
		json_object_del(slot, member);
}

/* Takes over open, which may be NULL. The records are not stored yet. */
static void order_open_set(struct order *order, json_t *open)
{
	const char *name;
	json_t *record;

	json_decref(order->open);
	order->open = open;
	json_object_foreach(order->records, name, record) {
		json_object_del(acme_slot(record, order->kind), "order");
		if (open)
			json_object_set(acme_slot(record, order->kind), "order", open);
	}
}

/* The first name stands for the order in the site's budget. */
static int order_store(struct order *order, struct lease *lease, json_t *records)
{
	bool is_first = true;
	const char *name;
	json_t *record;

	json_object_foreach(records, name, record) {
		flag_set(acme_slot(record, order->kind), "follower", !is_first);
		is_first = false;
	}
	order->round->acme->records_stale = true;
	return acme_records_store(order->round->acme->node->mail, lease, records);
}

static int order_add(struct order *order, const char *name)
{
	const json_t *previous = json_object_get(order->view->records, name);
	const char *node = acme_text(order->view->settings, "node");
	json_t *record = previous ? json_deep_copy(previous) : json_object(), *slot;

	if (json_object_set_new(order->records, name, record))
		return -ENOMEM;
	if (!acme_slot(record, order->kind))
		json_object_set_new(record, "rsa", json_object());
	if (order->round->forced && order->kind == ACME_ECDSA) {
		flag_set(record, "new_key", true);
		flag_set(acme_slot(record, ACME_RSA), "new_key", true);
		json_object_del(acme_slot(record, ACME_RSA), "order");
	}
	slot = acme_slot(record, order->kind);
	json_object_del(slot, "retry_after");
	if (json_object_update_new(slot,
				   json_pack("{s:I, s:I, s:s, s:o}", "attempted", (json_int_t)time(NULL), "attempts",
					     (json_int_t)acme_number(slot, "attempts") + 1, "node", node, "tried",
					     acme_turn_record(json_object_get(slot, "tried"), node))))
		return -ENOMEM;
	keel_log(KEEL_LOG_NOTICE, "ordering a certificate", "name", name, "key", kind_names[order->kind], NULL);
	return 0;
}

/* Such an error is about one of the names, and does not say which. */
static bool error_blames_name(const char *error)
{
	return !strncmp(error, "rejectedIdentifier:", strlen("rejectedIdentifier:")) ||
	       !strncmp(error, "caa:", strlen("caa:"));
}

static void slot_fail(struct order *order, const char *name, json_t *slot, const char *refusal)
{
	const struct acme_session *session = order->session;
	const char *why = *refusal ? refusal : session->error;
	const json_int_t now = time(NULL);

	json_object_set_new(slot, "error",
			    json_sprintf("%s%s", why, order->kind == ACME_RSA ? " (RSA certificate)" : ""));
	json_object_set_new(slot, "attempted", json_integer(now));
	if (*refusal)
		flag_set(slot, "refused", true);
	else if (error_blames_name(why) && json_object_size(order->records) > 1)
		flag_set(slot, "alone", true);
	if (session->retry_seconds && session->http.status / 100 != 2)
		json_object_set_new(slot, "retry_after", json_integer(now + session->retry_seconds));
	keel_log(KEEL_LOG_ERROR, "cannot obtain a certificate", "name", name, "key", kind_names[order->kind], "why",
		 why, NULL);
}

/* Ends the order for the refused names, or for all if there is none. */
static int order_fail(struct order *order, const json_t *refusals)
{
	json_auto_t *failed = json_object();
	const char *name;
	json_t *record;

	keel_count(&node_metric.acme_failed);
	if (json_object_size(refusals))
		order_open_set(order, NULL);
	json_object_foreach(order->records, name, record) {
		if (json_object_size(refusals) && !json_object_get(refusals, name))
			continue;
		slot_fail(order, name, acme_slot(record, order->kind), acme_text(refusals, name));
		if (json_object_set(failed, name, record))
			return -ENOMEM;
	}
	json_object_foreach(failed, name, record)
		json_object_del(order->records, name);
	return order_store(order, &order->round->lease, failed);
}

/* The authority counts a certificate against the registered domain unless it has issued one for the same names. */
static json_t *record_counted(const struct order *order, const char *name, const json_t *record)
{
	const int64_t size = acme_number(record, "size");

	if (!acme_view_history(order->view, name, ACME_ECDSA).not_after)
		return json_integer(time(NULL));
	if ((size ? size : 1) != (int64_t)json_object_size(order->records))
		return json_integer(time(NULL));
	return json_incref(json_object_get(record, "counted"));
}

static json_t *record_certify(const struct order *order, const char *name, json_t *record, json_t *certificate)
{
	const json_t *previous = acme_slot(record, order->kind);
	json_t *slot = json_copy(certificate), *result;

	json_object_set(slot, "authority", json_object_get(order->view->account, "authority"));
	json_object_set(slot, "attempted", json_object_get(previous, "attempted"));
	json_object_set(slot, "node", json_object_get(previous, "node"));
	if (order->kind == ACME_RSA) {
		result = json_copy(record);
		json_object_set_new(result, "rsa", slot);
		return result;
	}
	json_object_set(slot, "rsa", json_object_get(record, "rsa"));
	json_object_set_new(slot, "size", json_integer((json_int_t)json_object_size(order->records)));
	if (!strcmp(name, json_object_iter_key(json_object_iter(order->records))))
		json_object_set_new(slot, "counted", record_counted(order, name, record));
	return slot;
}

/* Authorities limit duplicates, so a certificate is stored even without the lease, and outlasts an election. */
static int order_succeed(struct order *order, json_t *certificate)
{
	json_auto_t *records = json_object();
	const char *name;
	json_t *record;
	int ret;

	keel_count(&node_metric.acme_issued);
	json_object_foreach(order->records, name, record) {
		if (json_object_set_new(records, name, record_certify(order, name, record, certificate)))
			return -ENOMEM;
		keel_log(KEEL_LOG_NOTICE, "obtained a certificate", "name", name, "key", kind_names[order->kind],
			 "issuer", acme_text(certificate, "issuer"), NULL);
	}
	json_object_clear(order->records);
	do {
		ret = order_store(order, NULL, records);
	} while (ret && acme_session_wait(order->session, STORE_PAUSE_MS));
	return ret;
}

/* TLSA records may name the key, so it stays. */
static json_t *key_choose(const struct order *order, const json_t *slot)
{
	if (json_object_get(slot, "key") && !acme_flag(slot, "new_key"))
		return json_incref(json_object_get(slot, "key"));
	return acme_key_generate(order->kind == ACME_RSA);
}

/* The order and its key are stored before the authority can issue, so that any node can fetch the certificate later. */
static int order_remember(struct order *order, json_t *url, json_t *key)
{
	const json_t *account = order->view->account;

	order_open_set(order, json_pack("{s:O, s:O, s:I, s:s, s:s}", "url", url, "key", key, "created",
					(json_int_t)time(NULL), "authority", acme_text(account, "authority"),
					"thumbprint", acme_text(account, "thumbprint")));
	if (!order->open)
		return -ENOMEM;
	return order_store(order, &order->round->lease, order->records);
}

/* The next order follows a third of the lifetime after this attempt at the earliest: see plan.c. */
static bool certificate_is_stale(const json_t *certificate)
{
	const int64_t not_before = acme_number(certificate, "not_before");

	return time(NULL) > not_before + (acme_number(certificate, "not_after") - not_before) / 3;
}

/* Follows order->open. Sets *certificate for ACME_ISSUED. */
static enum acme_outcome order_complete(struct order *order, const struct acme_request *request, bool is_new,
					json_t **certificate)
{
	const char *url = acme_text(order->open, "url");
	json_auto_t *chain = NULL;
	enum acme_outcome outcome;

	if (is_new)
		outcome = acme_follow_new(order->session, request, url, &chain);
	else
		outcome = acme_follow_stored(order->session, request, url, &chain);
	if (outcome != ACME_ISSUED)
		return outcome;
	*certificate = acme_chain_describe(json_string_value(chain), request->key, request->names);
	if (!*certificate) {
		acme_session_fail(order->session, "the authority's certificate does not match the request");
		return ACME_FAILED;
	}
	return !is_new && certificate_is_stale(*certificate) ? ACME_OBSOLETE : ACME_ISSUED;
}

static int order_end(struct order *order, const json_t *refusals)
{
	if (!order->session->tick(order->session->arg))
		return -ECANCELED;
	return order_fail(order, refusals);
}

/* Continues the open order, or else creates one. Names that stay in order->records need another call. */
static int order_attempt(struct order *order)
{
	const char *first = json_object_iter_key(json_object_iter(order->records)), *name;
	const json_t *slot = acme_slot(json_object_get(order->records, first), order->kind);
	const struct acme_history history = acme_view_history(order->view, first, order->kind);
	const bool is_new = !order->open;
	json_auto_t *key = is_new ? key_choose(order, slot) : json_string(acme_text(order->open, "key"));
	json_auto_t *names = json_array(), *refusals = json_object(), *certificate = NULL;
	const struct acme_request request = { .names = names,
					      .key = json_string_value(key),
					      .previous = history.not_after ? acme_text(slot, "chain") : "",
					      .refusals = refusals };
	enum acme_outcome outcome;
	json_t *record;

	json_object_foreach(order->records, name, record)
		if (json_array_append_new(names, json_string(name)))
			return -ENOMEM;
	if (!key || !refusals)
		return -ENOMEM;
	/* An open order outlasts an outage of any length. */
	if (!acme_client_login(order->session))
		return order_end(order, refusals);
	if (is_new) {
		json_auto_t *url = acme_client_order(order->session, &request);
		int ret;

		if (!url)
			return order_end(order, refusals);
		ret = order_remember(order, url, key);
		if (ret)
			return ret;
	} else {
		keel_log(KEEL_LOG_NOTICE, "continuing an earlier order", "name", first, "url",
			 acme_text(order->open, "url"), NULL);
	}
	outcome = order_complete(order, &request, is_new, &certificate);
	if (outcome == ACME_ISSUED)
		return order_succeed(order, certificate);
	/* A read that was cancelled between two tries is no verdict on the order. */
	if (!order->session->tick(order->session->arg))
		return -ECANCELED;
	if (outcome != ACME_OPEN || acme_plan_order_is_stuck(&history, acme_number(order->open, "created"), time(NULL)))
		order_open_set(order, NULL);
	if (outcome == ACME_OBSOLETE)
		return 0;
	return order_fail(order, refusals);
}

int acme_order_run(struct acme_round *round, struct acme_session *session, const struct acme_view *view,
		   const json_t *names, enum acme_kind kind)
{
	json_auto_t *records = json_object();
	struct order order = { .round = round, .session = session, .view = view, .kind = kind, .records = records };
	const json_t *name, *open = acme_view_order(view, json_string_value(json_array_get(names, 0)), kind);
	size_t i;
	int ret = 0;

	json_array_foreach(names, i, name)
		if (!ret)
			ret = order_add(&order, json_string_value(name));
	/* A forced renewal may follow a theft, which would include the key of the open order. */
	order_open_set(&order, round->forced ? NULL : json_deep_copy(open));
	/* The attempt is stored first, so that it counts even if this node dies. */
	if (!ret)
		ret = order_store(&order, &round->lease, records);
	while (!ret && json_object_size(records))
		ret = order_attempt(&order);
	json_decref(order.open);
	return ret;
}
