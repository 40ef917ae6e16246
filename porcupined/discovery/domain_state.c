// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/discovery/domain_state.h"

#include <stdlib.h>
#include <time.h>

#include "commands/handlers.h"
#include "porcupined/discovery/discovery.h"
#include "porcupined/discovery/domain_check.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define FRESH_SECONDS 300
#define STATES_MAX 10000
#define WAITING_MAX 500
#define REFRESHES_MAX 4

/* Objects by domain, the oldest first. */
static json_t *states, *waiting;

static struct refresh {
	const struct node *node;
	char domain[256]; /* empty while idle */
} refreshes[REFRESHES_MAX];

static const char *oldest_get(json_t *object)
{
	return json_object_iter_key(json_object_iter(object));
}

static const char *report_summarize(const json_t *report)
{
	static const struct {
		const char *counter, *state;
	} ranks[] = { { "errors", "error" }, { "unknown", "unknown" }, { "warnings", "warning" } };

	for (size_t i = 0; i < KEEL_COUNT(ranks); i++)
		if (json_integer_value(json_object_get(report, ranks[i].counter)))
			return ranks[i].state;
	return "ok";
}

void domain_state_note(const char *domain, const json_t *report)
{
	if (!states)
		states = json_object();
	json_object_del(states, domain);
	if (json_object_size(states) == STATES_MAX)
		json_object_del(states, oldest_get(states));
	json_object_set_new(states, domain,
			    json_pack("{s:s, s:I}", "state", report_summarize(report), "checked",
				      (json_int_t)time(NULL)));
}

static void refresh_end(void *arg, json_t *answer);

static void refresh_start(struct refresh *refresh)
{
	struct keel_control_call *call;

	if (*refresh->domain || !json_object_size(waiting))
		return;
	call = keel_control_call_alloc(refresh_end, refresh);
	if (!call)
		return;
	snprintf(refresh->domain, sizeof(refresh->domain), "%s", oldest_get(waiting));
	json_object_del(waiting, refresh->domain);
	domain_check_start(call, NULL, refresh->node, refresh->domain);
}

static void refresh_end(void *arg, json_t *answer)
{
	struct refresh *refresh = arg;

	/* The node is busy or stopping. The next visit requests the rest again. */
	if (!json_is_true(json_object_get(answer, "ok")) || refresh->node->stopping)
		json_object_clear(waiting);
	json_decref(answer);
	*refresh->domain = '\0';
	refresh_start(refresh);
}

static bool domain_is_refreshing(const char *domain)
{
	for (size_t i = 0; i < REFRESHES_MAX; i++)
		if (!strcmp(refreshes[i].domain, domain))
			return true;
	return json_object_get(waiting, domain) != NULL;
}

static void domain_refresh(const struct node *node, const char *domain)
{
	const json_int_t checked = json_integer_value(json_object_get(json_object_get(states, domain), "checked"));

	if (llabs(time(NULL) - checked) < FRESH_SECONDS || domain_is_refreshing(domain))
		return;
	if (!waiting)
		waiting = json_object();
	if (json_object_size(waiting) < WAITING_MAX)
		json_object_set_new(waiting, domain, json_true());
	for (size_t i = 0; i < REFRESHES_MAX; i++) {
		refreshes[i].node = node;
		refresh_start(&refreshes[i]);
	}
}

/* Such a domain exists for cron's mail, and would show errors on every site. */
static bool domain_is_host(const struct site *site, const json_t *domain)
{
	for (size_t i = 0; i < json_array_size(site->exchangers); i++)
		if (json_equal(json_array_get(site->exchangers, i), domain))
			return true;
	return !strchr(json_string_value(domain), '.');
}

bool domain_state_is_host(const struct node *node, const char *domain)
{
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);
	json_auto_t *name = json_string(domain);

	return name && domain_is_host(&site, name);
}

/* The row shares no value with the states, since another thread reads it. */
static json_t *row_build(const char *domain, bool is_host)
{
	json_t *row = json_deep_copy(json_object_get(states, domain));

	if (!row)
		row = json_pack("{s:s}", "state", is_host ? "host name" : "unchecked");
	json_object_set_new(row, "domain", json_string(domain));
	return row;
}

/* Answers at once. With "refresh", checks the domains without a recent result in the background. */
void domain_states_run(struct keel_control_call *call, json_t *request, struct node *node,
		       const struct principal *principal)
{
	KEEL_CLEANUP(site_exit) struct site site = discovery_site(node);
	json_t *rows = json_array(), *name;
	int checking = 0;
	size_t i;

	json_array_foreach(json_object_get(request, "domains"), i, name) {
		const char *domain = json_string_value(name);
		bool is_host;

		if (!domain || json_string_length(name) >= sizeof(refreshes->domain))
			continue;
		is_host = domain_is_host(&site, name);
		if (!is_host && json_is_true(json_object_get(request, "refresh")))
			domain_refresh(node, domain);
		checking += domain_is_refreshing(domain);
		json_array_append_new(rows, row_build(domain, is_host));
	}
	keel_control_ok(call, json_pack("{s:o, s:i}", "domains", rows, "checking", checking));
}
