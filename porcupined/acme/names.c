// SPDX-License-Identifier: GPL-2.0-or-later
/* The names that the site needs certificates for. */
#include <errno.h>
#include <event2/event.h>

#include "porcupined/acme/state.h"
#include "porcupined/auth/address.h"
#include "porcupined/net/resolver.h"
#include "tools/lib/keel/cleanup.h"

#define LOOKUPS_AT_ONCE 48
#define LOOKUP_TIMEOUT_SECONDS 5
#define LIST_TIMEOUT_MS 4000 /* a command holds the lease meanwhile */
#define SERVERS_MAX 16

int acme_name_parse(const char *text, char out[256])
{
	const char *dot;

	if (!text || address_domain(text, out) || out[strspn(out, "abcdefghijklmnopqrstuvwxyz0123456789-.")])
		return -EINVAL;
	dot = strrchr(out, '.');
	return dot && dot[1] >= 'a' ? 0 : -EINVAL;
}

/* ---- DNS ---- */

struct lookup {
	const char *name;
	int result;
	size_t *pending;
};

static void lookup_end(void *arg, int result, const struct resolver_address *addresses, size_t n)
{
	struct lookup *lookup = arg;

	lookup->result = result;
	(*lookup->pending)--;
}

static void lookups_run(const struct acme_view *view, struct lookup *lookups, size_t n)
{
	const struct timeval timeout = { LOOKUP_TIMEOUT_SECONDS };
	const char *servers[SERVERS_MAX + 1] = { NULL };
	struct event_base *base = event_base_new();
	struct resolver *resolver;
	size_t pending = n;

	if (!base)
		return;
	for (size_t i = 0; i < SERVERS_MAX; i++)
		servers[i] = json_string_value(json_array_get(json_object_get(view->settings, "dns"), i));
	if (!event_base_loopexit(base, &timeout) && !resolver_new(base, (char *const *)servers, &resolver)) {
		for (size_t i = 0; i < n; i++) {
			lookups[i].pending = &pending;
			resolver_addresses(resolver, RESOLVER_DNS, lookups[i].name, 0, lookup_end, &lookups[i]);
		}
		while (pending && !event_base_got_exit(base))
			event_base_loop(base, EVLOOP_ONCE);
		resolver_free(&resolver);
	}
	event_base_free(base);
}

/* Decides the next few names whose value is null. Returns false if DNS has answered for none. */
static bool names_look_up(const struct acme_view *view, json_t *names)
{
	struct lookup lookups[LOOKUPS_AT_ONCE];
	bool answered = false;
	const char *name;
	json_t *value;
	size_t n = 0;

	json_object_foreach(names, name, value)
		if (json_is_null(value) && n < KEEL_COUNT(lookups))
			lookups[n++] = (struct lookup){ name, -EAGAIN };
	if (n)
		lookups_run(view, lookups, n);
	for (size_t i = 0; i < n; i++) {
		json_object_set_new(names, lookups[i].name, json_boolean(!lookups[i].result));
		answered |= lookups[i].result != -ECANCELED;
	}
	return answered;
}

/* ---- the survey ---- */

static void name_add(json_t *names, const char *text, json_t *value)
{
	char name[256];

	if (!acme_name_parse(text, name) && !json_object_get(names, name))
		json_object_set_new(names, name, value);
}

static int domain_add(const char *domain, void *names)
{
	static const char *const labels[] = { "mta-sts", "autoconfig", "autodiscover" };
	char name[STORE_ADDRESS_MAX];

	/* The first start creates a domain from the machine's name, such as "debian". */
	if (!strchr(domain, '.'))
		return 0;
	for (size_t i = 0; i < KEEL_COUNT(labels); i++) {
		snprintf(name, sizeof(name), "%s.%s", labels[i], domain);
		name_add(names, name, json_null());
	}
	return 0;
}

static void hosts_add(struct acme *acme, const struct acme_view *view, json_t *names)
{
	json_auto_t *hosts = json_array();
	json_t *host;
	size_t i;

	name_add(names, acme_text(view->settings, "client_host"), json_true());
	name_add(names, acme_text(view->settings, "hostname"), json_true());
	acme->hosts_list(acme->node, hosts);
	json_array_extend(hosts, json_object_get(view->account, "names"));
	json_array_foreach(hosts, i, host)
		name_add(names, json_string_value(host), json_true());
}

static int domains_add(struct acme *acme, const struct acme_view *view, json_t *names)
{
	struct mail_list list = { .kind = MAIL_LIST_DOMAINS, .each_name = domain_add, .arg = names };
	const char *name;
	json_t *record;

	list.call.timeout_ms = LIST_TIMEOUT_MS;
	if (mail_list(acme->node->mail, &list) == MAIL_DONE)
		return 0;
	/* The listing needs every shard. One that is down must not stop the renewals. */
	json_object_update_missing(names, view->names);
	json_object_foreach(view->records, name, record)
		if (!view->names)
			name_add(names, name, json_null());
	return list.call.error;
}

static int names_survey(struct acme *acme, bool again)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *names = json_object();
	const char *name;
	json_t *value;
	size_t i;
	int ret;

	if (!view.account)
		return 0;
	if (!names)
		return -ENOMEM;
	hosts_add(acme, &view, names);
	ret = domains_add(acme, &view, names);
	json_array_foreach(json_object_get(view.account, "skip"), i, value)
		json_object_del(names, json_string_value(value));
	json_object_foreach(names, name, value) {
		const json_t *record = json_object_get(view.records, name);
		json_t *known = json_object_get(view.names, name);

		if (!json_is_null(value))
			continue;
		/* A certificate in use is renewed, or fails visibly, whatever this node's DNS says. */
		if (json_object_get(record, "chain"))
			json_object_set_new(names, name, json_true());
		else if (known && !again && (json_is_true(known) || !record))
			json_object_set(names, name, known);
	}
	while (!scheduler_is_cancelled(acme->node->scheduler) && names_look_up(&view, names))
		;
	acme_value_replace(acme, &acme->names, keel_take(names));
	return ret;
}

int acme_names_survey(struct acme *acme, bool again)
{
	int ret;

	pthread_mutex_lock(&acme->surveying);
	ret = names_survey(acme, again);
	pthread_mutex_unlock(&acme->surveying);
	return ret;
}
