// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/dns_lookup.h"

#include <errno.h>
#include <event2/event.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "porcupined/node/dns/dns_health.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define VERDICT_SECONDS 30

struct dns_lookup {
	LIST_ENTRY(dns_lookup) link; /* while it waits for the probe */
	struct dns_lookups *lookups;
	struct dns_query *query; /* NULL while it waits */
	struct dns_answer failure;
	dns_done_fn done;
	void *arg;
	int type;
	bool is_validated;
	bool is_unsigned; /* the failure shows no sign of DNSSEC */
	char name[];
};

struct dns_lookups {
	struct dns *plain, *validating;
	bool validates;
	struct dns_query *probe;
	struct event *expiry; /* pending while the verdict is recent */
	struct dns_verdict verdict;
	LIST_HEAD(, dns_lookup) waiting;
};

static void lookup_conclude(struct dns_lookup *lookup);

static void lookup_stop_waiting(struct dns_lookup *lookup)
{
	if (!lookup->link.le_prev)
		return;
	LIST_REMOVE(lookup, link);
	lookup->link.le_prev = NULL;
}

/* ---- the probe ---- */

static void probe_answered(void *arg, struct dns_answer *answer)
{
	struct dns_lookups *lookups = arg;
	struct dns_lookup *lookup;

	lookups->probe = NULL;
	dns_probe_evaluate(answer, lookups->validates, &lookups->verdict);
	event_add(lookups->expiry, &(struct timeval){ .tv_sec = VERDICT_SECONDS });
	dns_health_set_validation(&lookups->verdict);
	/* A callback may cancel any look-up. None is added, since that needs a probe. */
	while ((lookup = LIST_FIRST(&lookups->waiting))) {
		lookup_stop_waiting(lookup);
		keel_assert(LIST_FIRST(&lookups->waiting) != lookup);
		lookup_conclude(lookup);
	}
}

static void probe_start(struct dns_lookups *lookups)
{
	if (lookups->probe || evtimer_pending(lookups->expiry, NULL))
		return;
	lookups->probe =
		dns_probe_start(lookups->validates ? lookups->validating : lookups->plain, probe_answered, lookups);
}

/* A fault must end in the status without further mail. */
static void verdict_expire(evutil_socket_t fd, short what, void *arg)
{
	struct dns_lookups *lookups = arg;

	if (lookups->verdict.health != DNS_HEALTH_GOOD)
		probe_start(lookups);
}

/* ---- look-ups ---- */

static void lookup_finish(struct dns_lookup *lookup, struct dns_answer *answer)
{
	const dns_done_fn done = lookup->done;
	void *arg = lookup->arg;

	dns_lookup_cancel(&lookup);
	done(arg, answer);
}

static void lookup_answered(void *arg, struct dns_answer *answer);

static void lookup_repeat_plain(struct dns_lookup *lookup)
{
	struct dns_answer failure = { .status = DNS_FAILED };

	lookup->is_validated = false;
	lookup->query = dns_query_start(lookup->lookups->plain, lookup->name, lookup->type, lookup_answered, lookup);
	if (!lookup->query)
		lookup_finish(lookup, &failure);
}

/* Validation has failed, and the verdict is as recent as it gets. */
static void lookup_conclude(struct dns_lookup *lookup)
{
	struct dns_answer failure = lookup->failure;

	/* The probe alone is not proof: a filtering resolver may answer for its name itself. */
	if (lookup->is_unsigned && lookup->lookups->verdict.health == DNS_HEALTH_UNSIGNED)
		lookup_repeat_plain(lookup);
	else
		lookup_finish(lookup, &failure);
}

static void lookup_answered(void *arg, struct dns_answer *answer)
{
	struct dns_lookup *lookup = arg;
	struct dns_lookups *lookups = lookup->lookups;

	lookup->query = NULL;
	if (lookups->validates && !dns_is_answered(answer))
		probe_start(lookups);
	if (!lookup->is_validated || answer->status == DNS_SECURE) {
		lookup_finish(lookup, answer);
		return;
	}
	if (answer->status == DNS_INSECURE) {
		/* Only the stub knows which link's servers have an unsigned private zone. */
		if (dns_bypasses_stub(lookups->validating))
			lookup_repeat_plain(lookup);
		else
			lookup_finish(lookup, answer);
		return;
	}
	lookup->failure.status = answer->status;
	lookup->is_unsigned = answer->lacks_anchor || dns_is_stripped(answer);
	if (lookups->probe)
		LIST_INSERT_HEAD(&lookups->waiting, lookup, link);
	else
		lookup_conclude(lookup);
}

struct dns_lookup *dns_lookup_start(struct dns_lookups *lookups, const char *name, int type, bool validate,
				    dns_done_fn done, void *arg)
{
	struct dns_lookup *lookup = malloc(sizeof(*lookup) + strlen(name) + 1);

	if (!lookup)
		return NULL;
	*lookup = (struct dns_lookup){ .lookups = lookups, .done = done, .arg = arg, .type = type };
	memcpy(lookup->name, name, strlen(name) + 1);
	lookup->is_validated = validate && lookups->validates;
	if (lookup->is_validated)
		probe_start(lookups);
	lookup->query = dns_query_start(lookup->is_validated ? lookups->validating : lookups->plain, name, type,
					lookup_answered, lookup);
	if (!lookup->query)
		dns_lookup_cancel(&lookup);
	return lookup;
}

void dns_lookup_cancel(struct dns_lookup **at)
{
	struct dns_lookup *lookup = keel_take(*at);

	if (!lookup)
		return;
	dns_query_cancel(&lookup->query);
	lookup_stop_waiting(lookup);
	free(lookup);
}

/* ---- the client ---- */

struct dns_lookups *dns_lookups_new(struct event_base *base, char *const *servers)
{
	struct dns_lookups *lookups = calloc(1, sizeof(*lookups));

	if (!lookups)
		return NULL;
	lookups->plain = dns_new(base, servers);
	lookups->expiry = evtimer_new(base, verdict_expire, lookups);
	if (!lookups->plain || !lookups->expiry)
		dns_lookups_free(&lookups);
	return lookups;
}

void dns_lookups_watch(struct dns_lookups *lookups)
{
	dns_watch(lookups->plain);
}

int dns_lookups_set_anchor(struct dns_lookups *lookups, const char *trust_anchor)
{
	keel_assert(!lookups->validating);
	lookups->validating = dns_new_validating(lookups->plain, trust_anchor);
	return lookups->validating ? 0 : -ENOMEM;
}

void dns_lookups_set_validation(struct dns_lookups *lookups, bool validates)
{
	keel_assert(lookups->validating);
	if (lookups->validates == validates)
		return;
	lookups->validates = validates;
	/* The verdict, or the probe in flight, is about the other client. */
	event_del(lookups->expiry);
	if (lookups->probe || lookups->verdict.health != DNS_HEALTH_GOOD) {
		dns_query_cancel(&lookups->probe);
		probe_start(lookups);
	}
}

void dns_lookups_forget(struct dns_lookups *lookups)
{
	dns_forget(lookups->plain);
}

void dns_lookups_free(struct dns_lookups **at)
{
	struct dns_lookups *lookups = keel_take(*at);

	if (!lookups)
		return;
	keel_assert(LIST_EMPTY(&lookups->waiting));
	dns_query_cancel(&lookups->probe);
	if (lookups->expiry)
		event_free(lookups->expiry);
	dns_free(&lookups->validating);
	dns_free(&lookups->plain);
	free(lookups);
}
