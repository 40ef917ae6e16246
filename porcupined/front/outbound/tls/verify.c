// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/tls/verify.h"

#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/node/rules.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "porcupined/node/queue_settings.h"

#define EXCEPTED "TLS not verified: queue.tls_exceptions"

struct verifier {
	struct dns_lookups *lookups;
	struct sts *sts;
	SSL_CTX *dane; /* trusts no authority */
};

struct verifier *verifier_new(struct event_base *base, struct resolver *resolver, const struct node_settings *settings)
{
	struct verifier *verifier = calloc(1, sizeof(*verifier));

	if (!verifier)
		return NULL;
	verifier->lookups = resolver_lookups(resolver);
	verifier->sts = sts_new(base, resolver, settings->store_path);
	verifier->dane = tls_client_new(false);
	if (!verifier->sts || !verifier->dane || SSL_CTX_dane_enable(verifier->dane) <= 0)
		verifier_free(&verifier);
	return verifier;
}

void verifier_free(struct verifier **at)
{
	struct verifier *verifier = keel_take(*at);

	if (!verifier)
		return;
	sts_free(&verifier->sts);
	SSL_CTX_free(verifier->dane);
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

SSL *verification_session_new(const struct verification *v, SSL_CTX *authorities, const struct sockaddr *address)
{
	SSL *ssl;

	if (v->demand == VERIFY_DANE)
		return dane_session_new(&v->dane, v->verifier->dane);
	keel_assert(v->demand == VERIFY_STS);
	ssl = tls_client_session(authorities, v->host, address);
	/* RFC 8461 4.2: only the subject alternative names count. */
	if (ssl)
		SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
	return ssl;
}

void verification_explain(const struct verification *v, const SSL *ssl, const char *reason, char *text, size_t size)
{
	static const char *const prefixes[] = {
		[VERIFY_NOTHING] = "",
		[VERIFY_ENCRYPTED] = "DANE: ",
		[VERIFY_STS] = "MTA-STS: ",
		[VERIFY_DANE] = "DANE: ",
	};
	const long result = SSL_get_verify_result(ssl);
	const bool rejected = SSL_get_verify_mode(ssl) & SSL_VERIFY_PEER && result != X509_V_OK;
	const char *prefix = prefixes[v->demand];

	if (!rejected)
		snprintf(text, size, "%sTLS failed: %s", prefix, reason);
	else if (v->demand >= VERIFY_STS)
		snprintf(text, size, "%sTLS failed: %s", prefix, X509_verify_cert_error_string(result));
	else
		snprintf(text, size, "%sTLS failed: %s: %s", prefix, reason, X509_verify_cert_error_string(result));
}

const char *verification_describe(const struct verification *v, const SSL *ssl)
{
	if (!v->enabled)
		return NULL;
	if (!ssl && v->demand == VERIFY_NOTHING)
		return "no TLS";
	if (!ssl)
		return v->demand == VERIFY_STS ? "no TLS, required by MTA-STS" : "no TLS, required by DANE";
	if (v->demand == VERIFY_DANE)
		return "TLS verified by DANE";
	if (v->demand == VERIFY_STS)
		return "TLS verified by MTA-STS";
	if (SSL_get_verify_mode(ssl) & SSL_VERIFY_PEER)
		return "TLS verified by host name";
	if (v->demand == VERIFY_ENCRYPTED)
		return "TLS not verified: no usable TLSA record";
	return v->host_waiver ? v->host_waiver : "TLS not verified";
}
