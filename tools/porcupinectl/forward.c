// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands user forward, and the route in that of user show. */
#include "tools/porcupinectl/command.h"

static bool member_is_true(json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

static bool member_has_items(json_t *object, const char *name)
{
	return json_array_size(json_object_get(object, name)) > 0;
}

static void targets_show(json_t *filters, const char *member, const char *label, const char *verb, FILE *out)
{
	char before[128];

	snprintf(before, sizeof(before), "%s: %s ", label, verb);
	names_show(json_object_get(filters, member), before, "", out);
}

static void filters_show(json_t *filters, const char *label, FILE *out)
{
	targets_show(filters, "forwarded", label, "is forwarded to", out);
	if (*text_of(filters, "script"))
		fprintf(out, "%s: is filtered by the script %s\n", label, text_of(filters, "script"));
	targets_show(filters, "script_redirects", label, "may be redirected by that script to", out);
	targets_show(filters, "script_notifies", label, "may cause a notification of that script to", out);
	if (member_is_true(filters, "script_unknown"))
		fprintf(out, "%s: may be sent by that script to an unknown address, which it computes\n", label);
	if (member_is_true(filters, "script_replies"))
		fprintf(out, "%s: may get a vacation reply from that script\n", label);
}

void forward_show_route(json_t *route, FILE *out)
{
	const char *kept = *text_of(route, "script") ? "is kept here if the script keeps it" : "is kept here";

	fprintf(out, "new mail: %s\n", member_is_true(route, "kept") ? kept : "is not kept here");
	targets_show(route, "redirected", "new mail", "is redirected by an alias to", out);
	filters_show(route, "new mail", out);
	filters_show(json_object_get(route, "dormant"), "once its filters run again, new mail", out);
	targets_show(route, "forbidden", "forward.allowed_domains", "forbids", out);
}

/* Whether the forwarding addresses are not the whole truth. */
static bool route_says_more(json_t *route)
{
	if (json_object_get(route, "dormant") || member_is_true(route, "script_unknown"))
		return true;
	if (member_has_items(route, "script_redirects") || member_has_items(route, "script_notifies"))
		return true;
	return member_has_items(route, "redirected") || member_has_items(route, "forbidden");
}

int forward_show(json_t *answer, FILE *out)
{
	json_t *targets = json_object_get(answer, "targets"), *route = json_object_get(answer, "route");

	settings_show_warnings(answer, out);
	for (size_t i = 0; i < json_array_size(targets); i++)
		fprintf(out, "forward to: %s\n", json_string_value(json_array_get(targets, i)));
	if (json_array_size(targets))
		fprintf(out, "keep a copy: %s\n", member_is_true(answer, "keep") ? "yes" : "no");
	if (route_says_more(route))
		forward_show_route(route, out);
	else if (!json_array_size(targets))
		fputs("mail is not forwarded\n", out);
	return 0;
}

static bool target_is_forbidden(json_t *row, const json_t *target)
{
	const json_t *forbidden = json_object_get(row, "forbidden");

	for (size_t i = 0; i < json_array_size(forbidden); i++)
		if (json_equal(json_array_get(forbidden, i), target))
			return true;
	return false;
}

int forward_show_list(json_t *answer, FILE *out)
{
	json_t *row, *target;
	size_t i, k;

	json_array_foreach(json_object_get(answer, "users"), i, row) {
		fprintf(out, "%-40s", text_of(row, "address"));
		json_array_foreach(json_object_get(row, "outside"), k, target)
			fprintf(out, "%s %s%s", k ? "," : "", json_string_value(target),
				target_is_forbidden(row, target) ? " (forbidden)" : "");
		if (member_is_true(row, "unknown"))
			fputs(member_has_items(row, "outside") ? ", unknown" : " unknown", out);
		fputs(member_is_true(row, "dormant") ? "  (dormant)\n" : "\n", out);
	}
	return 0;
}
