// SPDX-License-Identifier: GPL-2.0-or-later
/* The state of the certificates, from this node's copy, for commands, the status and the metrics. */
#include <sys/param.h>

#include "porcupined/acme/client.h"
#include "porcupined/acme/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define PROBLEMS_MAX 5
#define ROWS_BYTES_MAX (768u << 10) /* a line of the control socket holds a MiB */

enum name_state { NAME_EXPIRED, NAME_FAILING, NAME_PENDING, NAME_VALID, NAME_UNUSED, NAME_UNPUBLISHED, NAME_STATES };

static const char *const state_names[] = {
	[NAME_EXPIRED] = "expired", [NAME_FAILING] = "failing", [NAME_PENDING] = "pending",
	[NAME_VALID] = "valid",     [NAME_UNUSED] = "unused",   [NAME_UNPUBLISHED] = "unpublished",
};

/* Returns NULL if all is well. An outage of the store, or orders that never end, leave no error in the record. */
static const char *name_error(const struct acme_view *view, const char *name)
{
	const json_t *record = json_object_get(view->records, name);
	const int64_t not_after = acme_number(record, "not_after");

	if (*acme_text(record, "error"))
		return acme_text(record, "error");
	if (not_after && view->now > not_after - (not_after - acme_number(record, "not_before")) / 6)
		return "the renewal is overdue";
	return acme_number(record, "attempts") > 2 ? "orders were interrupted" : NULL;
}

static enum name_state name_state(const struct acme_view *view, const char *name)
{
	const int64_t not_after = acme_number(json_object_get(view->records, name), "not_after");
	const json_t *wanted = json_object_get(view->names, name);

	/* Until the first survey, every certificate counts as used. */
	if (!view->account || (view->names && !wanted))
		return NAME_UNUSED;
	if (!json_is_true(wanted) && !not_after)
		return NAME_UNPUBLISHED;
	if (not_after && view->now > not_after)
		return NAME_EXPIRED;
	if (name_error(view, name))
		return NAME_FAILING;
	return not_after ? NAME_VALID : NAME_PENDING;
}

/* Returns the number of names that fail, and describes the first few if there is an array. */
static size_t failures_list(const struct acme_view *view, json_t *lines)
{
	const char *name;
	json_t *value;
	size_t n = 0;

	json_object_foreach(view->names, name, value) {
		if (name_state(view, name) > NAME_FAILING)
			continue;
		if (++n <= PROBLEMS_MAX && lines)
			json_array_append_new(lines,
					      json_sprintf("certificate for %s: %s", name, name_error(view, name)));
	}
	return n;
}

static json_t *node_problems(const struct acme_view *view)
{
	json_t *lines = json_array();
	const char *hostname = acme_text(view->settings, "hostname");
	char name[256];

	if (!view->account)
		return lines;
	if (view->listen_error)
		json_array_append(lines, view->listen_error);
	if (!*acme_text(view->settings, "listen") && failures_list(view, NULL))
		json_array_append_new(
			lines,
			json_string(
				"acme.listen is empty: set it to \"*:80\", unless port 80 leads to autoconfig.listen"));
	if (acme_view_budget(view) <= 0)
		json_array_append_new(
			lines,
			json_sprintf("the limit of %d certificate orders an hour is reached: further ones follow later",
				     ACME_ORDERS_PER_HOUR));
	if (!acme_client_is_installed())
		json_array_append_new(lines, json_string(ACME_CLIENT_MISSING));
	if (acme_name_parse(hostname, name))
		json_array_append_new(lines, json_sprintf("hostname %s gets no certificate: set a fully qualified name",
							  hostname));
	return lines;
}

json_t *acme_problems(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_t *lines = node_problems(&view);
	const size_t n = failures_list(&view, lines);

	if (n > PROBLEMS_MAX)
		json_array_append_new(
			lines, json_sprintf("%zu certificates are failing: see porcupinectl certificate list", n));
	return lines;
}

bool acme_has_keys(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);

	return json_object_get(view.records, ACME_ACCOUNT) != NULL;
}

enum acme_use acme_name_use(struct acme *acme, const char *name)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	const int64_t not_after = acme_number(json_object_get(view.records, name), "not_after");

	if (name_state(&view, name) <= NAME_VALID)
		return ACME_USE_RENEWED;
	return view.account && not_after > view.now ? ACME_USE_ABANDONED : ACME_USE_NONE;
}

json_t *acme_issuer(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);

	return view.account ? json_object() : NULL;
}

static json_t *name_describe(const struct acme_view *view, const char *name, enum name_state state)
{
	const struct acme_history history = acme_view_history(view, name);
	const json_t *record = json_object_get(view->records, name);
	json_t *row = json_pack("{s:s, s:s, s:O*, s:O*, s:O*}", "name", name, "state", state_names[state], "not_after",
				json_object_get(record, "not_after"), "issuer", json_object_get(record, "issuer"),
				"node", json_object_get(record, "node"));

	if (state <= NAME_FAILING)
		json_object_set_new(row, "error", json_string(name_error(view, name)));
	if (state <= NAME_VALID)
		json_object_set_new(row, "next_order",
				    json_integer(MAX(view->now, acme_plan_due(&history, view->now))));
	return row;
}

/* A host name is a local domain for cron's mail. Its subdomains would look like records that are still to publish. */
static bool name_is_below_host(const struct acme_view *view, const char *name)
{
	const char *dot = strchr(name, '.');

	return dot && json_is_true(json_object_get(view->names, dot + 1));
}

/* Appends the rows, the worst first. Returns the number of those that do not fit. */
static json_int_t rows_list(const struct acme_view *view, json_t *rows)
{
	json_auto_t *all = json_object();
	json_int_t omitted = 0;
	const char *name;
	size_t bytes = 0;
	json_t *value;

	if (view->account)
		json_object_update(all, view->names);
	json_object_foreach(view->records, name, value)
		if (json_object_get(value, "chain"))
			json_object_set(all, name, value);
	for (enum name_state state = 0; state < NAME_STATES; state++) {
		json_object_foreach(all, name, value) {
			json_auto_t *row = NULL;

			if (name_state(view, name) != state)
				continue;
			if (state == NAME_UNPUBLISHED && name_is_below_host(view, name))
				continue;
			row = name_describe(view, name, state);
			bytes += json_dumpb(row, NULL, 0, 0);
			if (bytes <= ROWS_BYTES_MAX)
				json_array_append(rows, row);
			else
				omitted++;
		}
	}
	return omitted;
}

/* Returns 0 without a certificate in use. */
static int64_t expiry_first(const struct acme_view *view)
{
	const char *name;
	int64_t first = 0;
	json_t *record;

	json_object_foreach(view->records, name, record) {
		const int64_t not_after = acme_number(record, "not_after");

		if (!not_after || name_state(view, name) == NAME_UNUSED)
			continue;
		if (!first || not_after < first)
			first = not_after;
	}
	return first;
}

json_t *acme_report(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	const bool passed = !view.account || (expiry_first(&view) && !failures_list(&view, NULL));
	json_t *rows = json_array();
	const json_int_t omitted = rows_list(&view, rows);

	return json_pack("{s:b, s:O*, s:O*, s:O*, s:b, s:o, s:o, s:I}", "enabled", view.account != NULL, "authority",
			 json_object_get(view.account, "authority"), "names", json_object_get(view.account, "names"),
			 "skip", json_object_get(view.account, "skip"), "passed", passed, "problems",
			 node_problems(&view), "certificates", rows, "omitted", omitted);
}

void acme_gauges_update(struct acme *acme)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);

	keel_gauge_set(&node_metric.certificates_failing, (int64_t)failures_list(&view, NULL));
	keel_gauge_set(&node_metric.certificate_expiry, expiry_first(&view));
}
