// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A route is a stored setting, so that each node has it without any shard. That of a domain's unknown users also has a
 * catch-all alias, so that every look-up of an address sees it. The alias is added last and removed first.
 */
#include "porcupined/cluster/admin/route.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/node/route.h"
#include "tools/lib/keel/cleanup.h"

/* Half of the map's records: settings, tokens and the CA need the rest. */
#define ROUTES_BYTES_MAX (CLUSTER_RECORDS_BYTES_MAX / 2)

static const char *const members[] = { "hop",      "tls",    "implicit_tls", "user",
				       "password", "family", "sources",      "unknown_users" };

static bool name_is_sender(const char *name)
{
	return !strncmp(name, ROUTE_FROM, strlen(ROUTE_FROM));
}

static const char *name_domain(const char *name)
{
	return name + strlen(name_is_sender(name) ? ROUTE_FROM : ROUTE_TO);
}

static int request_name(json_t *request, char name[ROUTE_NAME_SIZE], struct keel_buffer *error)
{
	const char *domain = json_string_value(json_object_get(request, "domain"));

	return route_name_build(domain ? domain : "", json_is_true(json_object_get(request, "sender")), name, error);
}

static bool value_has_unknown_users(const json_t *value)
{
	json_auto_t *object = value ? json_loads(json_string_value(value), 0, NULL) : NULL;

	return json_is_true(json_object_get(object, "unknown_users"));
}

/* ---- the catch-all ---- */

static int catch_all_collect(const char *alias, const char *targets, void *domains)
{
	const bool routed = !strcmp(targets, MAIL_ALIAS_ROUTE);

	return json_object_set_new(domains, alias + strlen(MAIL_ALIAS_ANY), json_boolean(routed)) ? -ENOMEM : 0;
}

/* Fills an object with the domains that have a catch-all, each with whether that is a route's. */
static int catch_alls_list(struct mail *mail, json_t *domains, struct keel_buffer *error)
{
	const struct store_query query = { STORE_SET_ALIASES, .prefix = MAIL_ALIAS_ANY };
	struct mail_list list = {
		.kind = MAIL_LIST_ALIASES, .query = &query, .each_alias = catch_all_collect, .arg = domains
	};

	if (mail_list(mail, &list) != MAIL_DONE)
		keel_buffer_printf(error, "cannot list the aliases: %s", strerror(-list.call.error));
	return list.call.error;
}

static int catch_all_edit(struct mail *mail, enum mail_edit_kind kind, const char *domain, struct keel_buffer *error)
{
	static const char *const targets[] = { MAIL_ALIAS_ROUTE, NULL };
	struct mail_edit edit = { .kind = kind, .targets = targets };
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };

	snprintf(edit.account.address, sizeof(edit.account.address), MAIL_ALIAS_ANY "%s", domain);
	if (mail_submit(mail, &submit) != MAIL_DONE)
		keel_buffer_printf(error, "cannot change the alias %s: %s; repeat the command", edit.account.address,
				   strerror(-submit.call.error));
	return submit.call.error;
}

static int catch_all_remove(struct mail *mail, const char *domain, struct keel_buffer *error)
{
	json_auto_t *domains = json_object();
	const int ret = catch_alls_list(mail, domains, error);

	if (ret || !json_is_true(json_object_get(domains, domain)))
		return ret;
	return catch_all_edit(mail, MAIL_EDIT_ALIAS_REMOVE, domain, error);
}

static int catch_all_check(struct mail *mail, const char *domain, struct keel_buffer *error)
{
	json_auto_t *domains = json_object();
	const int ret = catch_alls_list(mail, domains, error);

	if (ret || !json_is_false(json_object_get(domains, domain)))
		return ret;
	keel_buffer_printf(error,
			   "its catch-all receives the mail of unknown users: remove it first (porcupinectl alias "
			   "remove '*@%s')",
			   domain);
	return -EEXIST;
}

/* ---- add and remove ---- */

static int domain_check(struct mail *mail, const char *name, bool unknown_users, struct keel_buffer *error)
{
	const char *domain = name_domain(name);
	struct mail_resolve found = { 0 };

	if (name_is_sender(name) || *domain == '*') {
		if (!unknown_users)
			return 0;
		keel_buffer_puts(error, "--unknown-users needs one recipient domain");
		return -EINVAL;
	}
	snprintf(found.address, sizeof(found.address), "%s", domain);
	if (mail_resolve(mail, &found) != MAIL_DONE) {
		keel_buffer_printf(error, "cannot look up the domain: %s", strerror(-found.call.error));
		return found.call.error;
	}
	if (found.local == unknown_users)
		return unknown_users ? catch_all_check(mail, domain, error) : 0;
	if (found.local)
		keel_buffer_printf(
			error,
			"the domain is local: add %s to route its unknown addresses, or make it a sender's route",
			remedy_option("unknown_users").text);
	else
		keel_buffer_printf(error, "the domain is not local: add it first%s",
				   remedy_hint("domain add", domain).text);
	return -EINVAL;
}

static int capacity_check(json_t *stored, const char *name, const char *text, struct keel_buffer *error)
{
	size_t bytes = CLUSTER_KEY_SIZE + strlen(text);
	const char *other;
	json_t *value;

	json_object_foreach(stored, other, value)
		if (route_is_name(other) && strcmp(other, name) != 0)
			bytes += CLUSTER_KEY_SIZE + json_string_length(value);
	if (bytes <= ROUTES_BYTES_MAX)
		return 0;
	keel_buffer_printf(error, "all routes together are limited to %d KiB: combine some with *.DOMAIN or *",
			   ROUTES_BYTES_MAX / 1024);
	return -E2BIG;
}

/* Returns a text to free(), or NULL. */
static char *request_value(json_t *request)
{
	json_auto_t *object = json_object();

	for (size_t i = 0; i < KEEL_COUNT(members); i++) {
		json_t *value = json_object_get(request, members[i]);

		if (value && !json_is_false(value) && json_object_set(object, members[i], value))
			return NULL;
	}
	return json_dumps(object, JSON_COMPACT);
}

static int route_store(const struct admin *admin, const char *name, const char *value, json_t **result,
		       struct keel_buffer *error)
{
	json_auto_t *answer = json_pack("{s:s, s:b}", "domain", name_domain(name), "sender", name_is_sender(name));
	const int ret = answer ? settings_store(admin->node, name, value, answer, error) : -ENOMEM;

	if (ret)
		return ret;
	*result = json_incref(answer);
	return 0;
}

int route_add_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	const bool unknown_users = json_is_true(json_object_get(request, "unknown_users"));
	json_auto_t *report = settings_report_get();
	json_t *stored = json_object_get(report, "stored");
	KEEL_AUTO_FREE char *value = request_value(request);
	char name[ROUTE_NAME_SIZE];
	int ret = value ? request_name(request, name, error) : -ENOMEM;

	if (ret)
		return ret;
	keel_buffer_printf(error, "cannot add the route of %s: ", name_domain(name));
	ret = route_check(name, value, error);
	if (!ret)
		ret = domain_check(admin->mail, name, unknown_users, error);
	if (!ret)
		ret = capacity_check(stored, name, value, error);
	if (ret)
		return ret;
	if (json_object_get(stored, name) && !json_is_true(json_object_get(request, "force")) &&
	    strcmp(json_string_value(json_object_get(stored, name)), value) != 0) {
		keel_buffer_printf(error, "it has another one: %s replaces it", remedy_option("force").text);
		return -EEXIST;
	}
	ret = route_store(admin, name, value, result, error);
	if (!ret && unknown_users)
		ret = catch_all_edit(admin->mail, MAIL_EDIT_ALIAS, name_domain(name), error);
	return ret;
}

int route_remove_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	json_auto_t *report = settings_report_get();
	char name[ROUTE_NAME_SIZE];
	const json_t *value;
	int ret = request_name(request, name, error);

	if (ret)
		return ret;
	keel_buffer_printf(error, "cannot remove the route of %s: ", name_domain(name));
	value = json_object_get(json_object_get(report, "stored"), name);
	if (!value) {
		keel_buffer_printf(error, "%s route not found%s", name_is_sender(name) ? "sender" : "recipient",
				   remedy_see("route list").text);
		return -ENOENT;
	}
	if (value_has_unknown_users(value))
		ret = catch_all_remove(admin->mail, name_domain(name), error);
	return ret ? ret : route_store(admin, name, NULL, result, error);
}

/* ---- list ---- */

/* Has the values that apply, and never the password. */
static json_t *route_describe(const struct route *route, const json_t *value)
{
	static const char *const families[] = { [AF_INET] = "ipv4", [AF_INET6] = "ipv6" };
	json_auto_t *object = json_loads(json_string_value(value), 0, NULL);
	json_t *sources = json_object_get(object, "sources");

	return json_pack("{s:s, s:b, s:s?, s:s?, s:b, s:s?, s:s?, s:o, s:b}", "domain", name_domain(route->name),
			 "sender", name_is_sender(route->name), "hop", *route->hop ? route->hop : NULL, "tls",
			 route_tls_name(route->tls), "implicit_tls", route->implicit_tls, "user",
			 *route->user ? route->user : NULL, "family", families[route->family], "sources",
			 sources ? json_incref(sources) : json_array(), "unknown_users",
			 value_has_unknown_users(value));
}

static void warning_add(json_t *warnings, json_t *text)
{
	json_array_append_new(warnings, json_pack("{s:o}", "text", text));
}

/* The alias commands can remove the catch-all. */
static void catch_alls_warn(struct mail *mail, json_t *rows, json_t *warnings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	json_auto_t *domains = NULL;
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row) {
		const char *domain = json_string_value(json_object_get(row, "domain"));

		if (!json_is_true(json_object_get(row, "unknown_users")))
			continue;
		if (!domains) {
			domains = json_object();
			if (catch_alls_list(mail, domains, &why)) {
				warning_add(warnings, json_string(keel_buffer_text(&why)));
				return;
			}
		}
		if (!json_is_true(json_object_get(domains, domain)))
			warning_add(warnings, json_sprintf("the unknown users of %s are not routed, because the alias "
							   "*@%s has changed: add the route again",
							   domain, domain));
	}
}

int route_list_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	KEEL_CLEANUP(routes_exit) struct routes routes = { 0 };
	json_auto_t *report = settings_report_get();
	json_auto_t *rows = json_array();
	json_auto_t *warnings = json_array();
	json_t *stored = json_object_get(report, "stored"), *why;
	const int ret = routes_init(&routes, stored);
	const char *name;

	if (ret)
		return ret;
	for (size_t i = 0; i < routes.n; i++)
		json_array_append_new(rows,
				      route_describe(&routes.rows[i], json_object_get(stored, routes.rows[i].name)));
	json_object_foreach(json_object_get(report, "ignored"), name, why)
		if (route_is_name(name))
			warning_add(warnings, json_sprintf("the route of %s is ignored: %s", name_domain(name),
							   json_string_value(why)));
	catch_alls_warn(admin->mail, rows, warnings);
	*result = json_pack("{s:O, s:O}", "routes", rows, "warnings", warnings);
	return *result ? 0 : -ENOMEM;
}

bool route_logins_exist(void)
{
	KEEL_CLEANUP(routes_exit) struct routes routes = { 0 };
	json_auto_t *report = settings_report_get();
	bool any = routes_init(&routes, json_object_get(report, "stored")) != 0;

	for (size_t i = 0; i < routes.n; i++)
		any |= *routes.rows[i].user != '\0';
	return any;
}
