// SPDX-License-Identifier: GPL-2.0-or-later
/* The names that the site needs certificates for, and where they lead. */
#include <errno.h>
#include <event2/event.h>

#include "porcupined/filter/origin/answers.h"
#include "porcupined/keys/acme/state.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/dns/resolver.h"
#include "tools/lib/keel/cleanup.h"

#define LOOKUPS_AT_ONCE 32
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
	json_t *addresses, *aliases;
	bool answered, failed; /* one of its queries has */
	size_t *pending;
};

/* The names and addresses of the site's hosts. */
struct hosts {
	json_t *marks;
	bool has_public, is_incomplete;
};

static void query_end(struct lookup *lookup, json_t *texts, int result, const struct keel_buffer *records)
{
	for (size_t at = 0; !result && at < records->len; at += strlen((const char *)records->data + at) + 1)
		json_array_append_new(texts, json_string((const char *)records->data + at));
	lookup->answered |= result != -ECANCELED;
	(*lookup->pending)--;
}

static void address_query_end(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct lookup *lookup = arg;

	lookup->failed |= result && result != -ENOENT && result != -ENODATA;
	query_end(lookup, lookup->addresses, result, records);
}

static void alias_query_end(void *arg, int result, const struct keel_buffer *records, uint32_t ttl)
{
	struct lookup *lookup = arg;

	query_end(lookup, lookup->aliases, result, records);
}

static void lookups_run(const struct acme_view *view, struct lookup *lookups, size_t n)
{
	const struct timeval timeout = { LOOKUP_TIMEOUT_SECONDS };
	const char *servers[SERVERS_MAX + 1] = { NULL };
	struct event_base *base = event_base_new();
	struct resolver *resolver;
	size_t pending = 3 * n;

	if (!base)
		return;
	for (size_t i = 0; i < SERVERS_MAX; i++)
		servers[i] = json_string_value(json_array_get(json_object_get(view->settings, "dns"), i));
	if (!event_base_loopexit(base, &timeout) && !resolver_new(base, (char *const *)servers, &resolver)) {
		for (size_t i = 0; i < n; i++) {
			lookups[i].pending = &pending;
			resolver_records(resolver, "A", lookups[i].name, address_query_end, &lookups[i]);
			resolver_records(resolver, "AAAA", lookups[i].name, address_query_end, &lookups[i]);
			resolver_records(resolver, "CNAME", lookups[i].name, alias_query_end, &lookups[i]);
		}
		while (pending && !event_base_got_exit(base))
			event_base_loop(base, EVLOOP_ONCE);
		resolver_free(&resolver);
	}
	event_base_free(base);
}

static bool hosts_have_any(const struct hosts *hosts, const json_t *texts)
{
	const json_t *text;
	size_t i;

	json_array_foreach(texts, i, text)
		if (json_object_get(hosts->marks, json_string_value(text)))
			return true;
	return false;
}

static bool addresses_have_public(const json_t *addresses)
{
	const json_t *address;
	size_t i;

	json_array_foreach(addresses, i, address)
		if (!zone_address_is_private(json_string_value(address)))
			return true;
	return false;
}

static void hosts_add_lookup(struct hosts *hosts, const struct lookup *lookup)
{
	const json_t *address;
	size_t i;

	json_object_set_new(hosts->marks, lookup->name, json_true());
	json_array_foreach(lookup->addresses, i, address)
		json_object_set_new(hosts->marks, json_string_value(address), json_true());
	hosts->has_public |= addresses_have_public(lookup->addresses);
	hosts->is_incomplete |= lookup->failed || !lookup->answered;
}

static enum acme_target lookup_classify(const struct lookup *lookup, const struct hosts *hosts)
{
	if (!json_array_size(lookup->addresses))
		return lookup->failed || !lookup->answered ? ACME_TARGET_UNANSWERED : ACME_TARGET_ABSENT;
	if (hosts_have_any(hosts, lookup->addresses) || hosts_have_any(hosts, lookup->aliases))
		return ACME_TARGET_HERE;
	/* A resolver with an internal view, or one that reads /etc/hosts, hides the addresses that the authority sees. */
	if (lookup->failed || hosts->is_incomplete || !hosts->has_public)
		return ACME_TARGET_UNSURE;
	return ACME_TARGET_ELSEWHERE;
}

/* Looks up the queue's next few names, and removes them from it. Returns false if DNS has answered for none. */
static bool names_look_up(const struct acme_view *view, json_t *queue, json_t *names, struct hosts *hosts)
{
	struct lookup lookups[LOOKUPS_AT_ONCE];
	bool answered = false;
	size_t n = 0;

	for (; n < KEEL_COUNT(lookups) && n < json_array_size(queue); n++)
		lookups[n] = (struct lookup){ json_string_value(json_array_get(queue, n)), json_array(), json_array() };
	if (n)
		lookups_run(view, lookups, n);
	for (struct lookup *lookup = lookups; lookup < lookups + n; lookup++) {
		if (acme_number(names, lookup->name) == ACME_TARGET_HOST)
			hosts_add_lookup(hosts, lookup);
		else
			json_object_set_new(names, lookup->name, json_integer(lookup_classify(lookup, hosts)));
		answered |= lookup->answered;
		json_decref(lookup->addresses);
		json_decref(lookup->aliases);
		json_array_remove(queue, 0);
	}
	return answered;
}

/* ---- the survey ---- */

struct survey {
	const struct acme_view *view;
	json_t *names; /* the hosts come first */
};

static void name_add(json_t *names, const char *text, enum acme_target target)
{
	char name[256];

	if (!acme_name_parse(text, name) && !json_object_get(names, name))
		json_object_set_new(names, name, json_integer(target));
}

static void web_name_add(json_t *names, const char *label, const char *domain)
{
	char name[STORE_ADDRESS_MAX];

	snprintf(name, sizeof(name), "%s.%s", label, domain);
	name_add(names, name, ACME_TARGET_UNANSWERED);
}

static int domain_add(const char *domain, void *arg)
{
	struct survey *survey = arg;

	/* The first start creates a domain from the machine's name, such as "debian". */
	if (!strchr(domain, '.'))
		return 0;
	if (acme_flag(survey->view->settings, "sts"))
		web_name_add(survey->names, "mta-sts", domain);
	web_name_add(survey->names, "autoconfig", domain);
	web_name_add(survey->names, "autodiscover", domain);
	return 0;
}

static void hosts_add(struct acme *acme, const struct acme_view *view, json_t *names)
{
	json_auto_t *hosts = json_array();
	json_t *host;
	size_t i;

	name_add(names, acme_text(view->settings, "client_host"), ACME_TARGET_HOST);
	name_add(names, acme_text(view->settings, "hostname"), ACME_TARGET_HOST);
	acme->hosts_list(acme->node, hosts);
	json_array_extend(hosts, json_object_get(view->account, "names"));
	json_array_foreach(hosts, i, host)
		name_add(names, json_string_value(host), ACME_TARGET_HOST);
}

static int domains_add(struct acme *acme, const struct acme_view *view, json_t *names)
{
	struct survey survey = { view, names };
	struct mail_list list = { .kind = MAIL_LIST_DOMAINS, .each_name = domain_add, .arg = &survey };
	const char *name;
	json_t *known = view->names ? view->names : view->records, *value;

	list.call.timeout_ms = LIST_TIMEOUT_MS;
	if (mail_list(acme->node->mail, &list) == MAIL_DONE)
		return 0;
	/* The listing needs every shard. One that is down must not stop the renewals. */
	json_object_foreach(known, name, value)
		name_add(names, name, ACME_TARGET_UNANSWERED);
	return list.call.error;
}

/* Returns ACME_TARGET_NONE if the name is to be looked up. */
static enum acme_target web_name_recall(const struct acme_view *view, const char *name, bool again)
{
	const enum acme_target known = acme_view_target(view, name);

	/* A certificate in use is renewed whatever this node's DNS says. Only a refusal needs an explanation. */
	if (json_object_get(json_object_get(view->records, name), "chain") && !acme_view_is_refused(view, name))
		return ACME_TARGET_UNASKED;
	if (again || known == ACME_TARGET_UNASKED || known == ACME_TARGET_HOST)
		return ACME_TARGET_NONE;
	return known;
}

static void names_classify(struct acme *acme, const struct acme_view *view, json_t *names, bool again)
{
	json_auto_t *queue = json_array(), *marks = json_object();
	struct hosts hosts = { marks };
	bool has_web_name = false;
	const char *name;
	json_t *value;

	json_object_foreach(names, name, value) {
		const bool is_host = json_integer_value(value) == ACME_TARGET_HOST;
		const enum acme_target known = is_host ? ACME_TARGET_NONE : web_name_recall(view, name, again);

		if (known != ACME_TARGET_NONE) {
			json_object_set_new(names, name, json_integer(known));
			continue;
		}
		json_array_append_new(queue, json_string(name));
		has_web_name |= !is_host;
	}
	if (!has_web_name)
		return;
	while (!scheduler_is_cancelled(acme->node->scheduler) && names_look_up(view, queue, names, &hosts))
		;
}

static int names_survey(struct acme *acme, bool again)
{
	KEEL_CLEANUP(acme_view_put) struct acme_view view = acme_view_get(acme);
	json_auto_t *names = json_object();
	json_t *value;
	size_t i;
	int ret;

	if (!view.account)
		return 0;
	if (!names)
		return -ENOMEM;
	hosts_add(acme, &view, names);
	/* Unlike a host, it waits for its DNS record, and so uses up none of the authority's limits meanwhile. */
	name_add(names, acme_text(view.settings, "webmail_host"), ACME_TARGET_UNANSWERED);
	ret = domains_add(acme, &view, names);
	json_array_foreach(json_object_get(view.account, "skip"), i, value)
		json_object_del(names, json_string_value(value));
	names_classify(acme, &view, names, again);
	acme_value_replace(&acme->names, keel_take(names));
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
