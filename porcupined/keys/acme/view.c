// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/view.h"

#include <string.h>

const char *acme_text(const json_t *record, const char *member)
{
	const char *text = json_string_value(json_object_get(record, member));

	return text ? text : "";
}

int64_t acme_number(const json_t *record, const char *member)
{
	return json_integer_value(json_object_get(record, member));
}

bool acme_flag(const json_t *record, const char *member)
{
	return json_is_true(json_object_get(record, member));
}

bool acme_contains(const json_t *texts, const char *text)
{
	const json_t *known;
	size_t i;

	json_array_foreach(texts, i, known)
		if (json_is_string(known) && !strcmp(json_string_value(known), text))
			return true;
	return false;
}

json_t *acme_slot(json_t *record, enum acme_kind kind)
{
	return kind == ACME_RSA ? json_object_get(record, "rsa") : record;
}

json_t *acme_view_slot(const struct acme_view *view, const char *name, enum acme_kind kind)
{
	return acme_slot(json_object_get(view->records, name), kind);
}

static bool record_is_current(const struct acme_view *view, const json_t *record)
{
	return !strcmp(acme_text(record, "authority"), acme_text(view->account, "authority"));
}

json_t *acme_view_authority(const struct acme_view *view)
{
	json_t *record = json_object_get(view->records, ACME_AUTHORITY);

	return record_is_current(view, record) ? record : NULL;
}

enum acme_target acme_view_target(const struct acme_view *view, const char *name)
{
	return (enum acme_target)acme_number(view->names, name);
}

struct acme_history acme_view_history(const struct acme_view *view, const char *name, enum acme_kind kind)
{
	const json_t *slot = acme_view_slot(view, name, kind);
	struct acme_history history = { .attempted = acme_number(slot, "attempted"),
					.attempts = acme_number(slot, "attempts"),
					.retry_after = acme_number(slot, "retry_after") };

	history.rate_limited = !strncmp(acme_text(slot, "error"), "rateLimited", strlen("rateLimited"));
	if (record_is_current(view, slot)) {
		history.not_before = acme_number(slot, "not_before");
		history.not_after = acme_number(slot, "not_after");
		history.renew_at = acme_number(slot, "renew_at");
	}
	return history;
}

json_t *acme_view_order(const struct acme_view *view, const char *name, enum acme_kind kind)
{
	const json_t *slot = acme_view_slot(view, name, kind);
	json_t *order = json_object_get(slot, "order");

	if (!record_is_current(view, order))
		return NULL;
	if (strcmp(acme_text(order, "thumbprint"), acme_text(view->account, "thumbprint")) != 0)
		return NULL;
	/* Release 0.4.0 has kept the order when the operator asked for a new key. */
	if (acme_flag(slot, "new_key") && json_equal(json_object_get(order, "key"), json_object_get(slot, "key")))
		return NULL;
	return order;
}

bool acme_view_is_refused(const struct acme_view *view, const char *name)
{
	return acme_flag(acme_view_slot(view, name, ACME_ECDSA), "refused") ||
	       acme_flag(acme_view_slot(view, name, ACME_RSA), "refused");
}

static bool name_is_ordered(const struct acme_view *view, const char *name)
{
	const int64_t not_after = acme_number(json_object_get(view->records, name), "not_after");

	switch (acme_view_target(view, name)) {
	case ACME_TARGET_NONE:
		return false;
	case ACME_TARGET_UNANSWERED:
	case ACME_TARGET_UNASKED:
		return not_after != 0;
	/* It has led here before, perhaps through a proxy whose address the site does not know. */
	case ACME_TARGET_ELSEWHERE:
	case ACME_TARGET_ABSENT:
		return not_after > view->now;
	default:
		return true;
	}
}

bool acme_view_is_ordered(const struct acme_view *view, const char *name, enum acme_kind kind)
{
	struct acme_history first;

	if (!name_is_ordered(view, name))
		return false;
	if (kind == ACME_ECDSA)
		return true;
	/* A name that fails would fail twice. */
	first = acme_view_history(view, name, ACME_ECDSA);
	return acme_flag(view->account, "rsa") && first.not_after && !first.attempts;
}

int64_t acme_view_budget(const struct acme_view *view)
{
	int64_t budget = ACME_ORDERS_PER_HOUR;
	const char *name;
	json_t *record;

	json_object_foreach(view->records, name, record) {
		for (enum acme_kind kind = 0; kind < ACME_KINDS; kind++) {
			const json_t *slot = acme_slot(record, kind);
			const struct acme_history history = { .attempted = acme_number(slot, "attempted"),
							      .attempts = acme_number(slot, "attempts") };

			if (!acme_flag(slot, "follower"))
				budget -= acme_plan_recent_orders(&history, view->now);
		}
	}
	return budget;
}
