// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/verify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/node/rules.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "porcupined/node/queue_settings.h"

#define EXCEPTED "TLS not verified: queue.tls_exceptions"

struct verifier {
	struct dns_lookups *lookups;
	struct sts *sts;
};

struct verifier *verifier_new(const struct node *node, struct event_base *base, struct resolver *resolver,
			      const struct node_settings *settings)
{
	struct verifier *verifier = calloc(1, sizeof(*verifier));

	if (!verifier)
		return NULL;
	verifier->lookups = resolver_lookups(resolver);
	verifier->sts = sts_new(node, base, resolver, settings->store_path);
	if (!verifier->sts)
		verifier_free(&verifier);
	return verifier;
}

void verifier_free(struct verifier **at)
{
	struct verifier *verifier = keel_take(*at);

	if (!verifier)
		return;
	sts_free(&verifier->sts);
	free(verifier);
}

bool verifier_is_waiting(const struct verifier *verifier, const char *domain)
{
	return sts_is_slow(verifier->sts, domain);
}

static void verification_finish(struct verification *v, const char *refusal)
{
	v->pending = false;
	v->done(v, refusal);
}

static void verification_sts_found(struct sts_waiter *waiter, const struct sts_policy *policy)
{
	struct verification *v = KEEL_CONTAINER_OF(waiter, struct verification, waiter);
	const enum sts_mode mode = policy ? policy->mode : STS_MODE_NONE;
	const bool unlisted = mode != STS_MODE_NONE && !sts_policy_allows(policy, v->host);

	if (mode == STS_MODE_ENFORCE && unlisted) {
		verification_finish(v, "MTA-STS: the domain's policy does not list this MX host");
		return;
	}
	/* The policy must list an excepted host too, or a forged MX record could lead any domain to it. */
	if (mode == STS_MODE_ENFORCE && !v->host_waiver)
		v->demand = VERIFY_STS;
	else if (unlisted)
		keel_log(KEEL_LOG_INFO, "MTA-STS policy in testing mode does not list the MX host", "domain",
			 v->dane.domain, "server", v->host, NULL);
	verification_finish(v, NULL);
}

static void verification_dane_found(struct dane *dane, enum dane_result result)
{
	struct verification *v = KEEL_CONTAINER_OF(dane, struct verification, dane);

	if (result == DANE_DEFER) {
		verification_finish(v, dane->why);
		return;
	}
	if (result == DANE_AUTHENTICATE)
		v->demand = VERIFY_DANE;
	else if (result == DANE_ENCRYPT)
		v->demand = VERIFY_ENCRYPTED;
	/* RFC 8461 2: MTA-STS must not override DANE. */
	if (v->uses_sts && v->demand != VERIFY_DANE)
		sts_find(v->verifier->sts, dane->domain, &v->waiter);
	else
		verification_finish(v, NULL);
}

static bool exceptions_contain(const struct keel_buffer *exceptions, const char *prefix, const char *name)
{
	const char *all = (const char *)exceptions->data;
	const size_t len = strlen(prefix);

	for (size_t at = 0; at < exceptions->len; at += strlen(all + at) + 1)
		if (!strncmp(all + at, prefix, len) && !strcmp(all + at + len, name))
			return true;
	return false;
}

void verification_init(struct verification *v, struct verifier *verifier, const struct rules_queue *rules,
		       const char *domain, bool is_optional)
{
	*v = (struct verification){
		.verifier = verifier,
		.dane = { .lookups = verifier->lookups,
			  .domain = domain,
			  .port = rules->port,
			  .done = verification_dane_found },
		.waiter = { .done = verification_sts_found },
		.enabled = rules->dane || rules->mta_sts,
	};
	if (!domain || *domain == '[')
		return;
	v->exceptions = &rules->tls_exceptions;
	if (is_optional)
		v->waiver = "TLS not verified: the message says TLS-Required: No";
	if (exceptions_contain(v->exceptions, "", domain))
		v->waiver = EXCEPTED;
	v->uses_dane = rules->dane && !v->waiver;
	v->uses_sts = rules->mta_sts && !v->waiver;
}

void verification_check_host(struct verification *v, const char *host, bool is_signed,
			     void (*done)(struct verification *, const char *))
{
	keel_assert(!v->pending);
	v->done = done;
	v->pending = true;
	v->strongest = MAX(v->strongest, v->demand);
	v->demand = VERIFY_NOTHING;
	snprintf(v->host, sizeof(v->host), "%s", host);
	v->host_waiver = v->waiver;
	if (v->exceptions && exceptions_contain(v->exceptions, QUEUE_EXCEPTION_HOST, host))
		v->host_waiver = EXCEPTED;
	if (v->uses_dane && is_signed && !v->host_waiver)
		dane_host_find(&v->dane, host);
	else
		verification_dane_found(&v->dane, DANE_NONE);
}

enum verify_demand verification_strongest(const struct verification *v)
{
	const enum verify_demand seen = MAX(v->strongest, v->demand);

	if (v->uses_sts && sts_is_enforced(v->verifier->sts, v->dane.domain))
		return MAX(seen, VERIFY_STS);
	return seen;
}

void verification_exit(struct verification *v)
{
	dane_exit(&v->dane);
	sts_waiter_cancel(&v->waiter);
	v->pending = false;
}

void verification_demand(const struct verification *v, struct session_opening *opening)
{
	opening->config.tls_needed |= v->demand != VERIFY_NOTHING;
	if (v->demand == VERIFY_STS)
		opening->proof = SESSION_PROOF_STS;
	if (v->demand != VERIFY_DANE)
		return;
	opening->proof = SESSION_PROOF_DANE;
	opening->dane_base = v->dane.base;
	opening->dane_domain = v->dane.domain;
	dane_records_append(&v->dane, &opening->tlsa);
}

const char *verification_prefix(const struct verification *v)
{
	static const char *const prefixes[] = {
		[VERIFY_NOTHING] = "",
		[VERIFY_ENCRYPTED] = "DANE: ",
		[VERIFY_STS] = "MTA-STS: ",
		[VERIFY_DANE] = "DANE: ",
	};

	return prefixes[v->demand];
}

const char *verification_describe(const struct verification *v, bool has_tls, enum session_proof proof)
{
	if (!v->enabled)
		return NULL;
	if (!has_tls && v->demand == VERIFY_NOTHING)
		return "no TLS";
	if (!has_tls)
		return v->demand == VERIFY_STS ? "no TLS, required by MTA-STS" : "no TLS, required by DANE";
	if (v->demand == VERIFY_DANE)
		return "TLS verified by DANE";
	if (v->demand == VERIFY_STS)
		return "TLS verified by MTA-STS";
	if (proof == SESSION_PROOF_NAME)
		return "TLS verified by host name";
	if (v->demand == VERIFY_ENCRYPTED)
		return "TLS not verified: no usable TLSA record";
	return v->host_waiver ? v->host_waiver : "TLS not verified";
}
