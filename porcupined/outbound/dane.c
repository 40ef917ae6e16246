// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/dane.h"

#include <arpa/nameser.h>
#include <openssl/err.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"

#define TYPE_TLSA 52
#define TLSA_HEADER 3 /* usage, selector, matching type */
#define MX_HEADER 2   /* preference */
#define PROBES_MAX 32 /* address queries before a bounce */

/* RFC 7218 */
enum { USAGE_DANE_TA = 2, USAGE_DANE_EE = 3 };
enum { SELECTOR_SPKI = 1 };
enum { MATCHING_FULL, MATCHING_SHA256, MATCHING_SHA512 };

static void dane_query(struct dane *dane, const char *name, int type, dnssec_done_fn done)
{
	dane->query = dnssec_query_start(dane->dnssec, name, type, done, dane);
	if (!dane->query)
		done(dane, DNSSEC_FAILED, NULL);
}

/* Ends the query. True: it has no trustworthy answer, result is freed and the look-up is over. */
static bool dane_query_failed(struct dane *dane, enum dnssec_status status, struct ub_result *result, const char *type,
			      const char *name)
{
	dane->query = NULL;
	if (status == DNSSEC_BOGUS)
		snprintf(dane->why, sizeof(dane->why), "DANE: DNSSEC validation failed for the %s records of %.180s",
			 type, name);
	else if (status == DNSSEC_FAILED)
		snprintf(dane->why, sizeof(dane->why), "DANE: no DNS answer for the %s records of %.180s", type, name);
	else
		return false;
	ub_resolve_free(result);
	dane->done(dane, DANE_DEFER);
	return true;
}

static void exchanges_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;

	if (dane_query_failed(dane, status, result, "MX", dane->domain))
		return;
	if (status == DNSSEC_SECURE)
		dane->exchanges = result;
	else
		ub_resolve_free(result);
	dane->done(dane, DANE_NONE);
}

void dane_domain_find(struct dane *dane)
{
	dane_query(dane, dane->domain, ns_t_mx, exchanges_answered);
}

/* RFC 7672 3.1.3: the PKIX usages are unusable for SMTP. */
static bool tlsa_is_usable(const uint8_t *record, int size)
{
	if (size <= TLSA_HEADER || record[1] > SELECTOR_SPKI)
		return false;
	if (record[0] != USAGE_DANE_TA && record[0] != USAGE_DANE_EE)
		return false;
	if (record[2] == MATCHING_SHA256)
		return size == TLSA_HEADER + SHA256_DIGEST_LENGTH;
	if (record[2] == MATCHING_SHA512)
		return size == TLSA_HEADER + SHA512_DIGEST_LENGTH;
	return record[2] == MATCHING_FULL;
}

static void tlsa_find(struct dane *dane, const char *base);

static void tlsa_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;
	bool usable = false;

	if (dane_query_failed(dane, status, result, "TLSA", dane->base))
		return;
	if (status == DNSSEC_SECURE && result->havedata) {
		for (size_t i = 0; result->data[i]; i++)
			usable |= tlsa_is_usable((const uint8_t *)result->data[i], result->len[i]);
		dane->tlsa = result;
		dane->done(dane, usable ? DANE_AUTHENTICATE : DANE_ENCRYPT);
		return;
	}
	ub_resolve_free(result);
	/* RFC 7672 2.2.2: after the target of an alias, the name in the MX record. */
	if (strcasecmp(dane->base, dane->host) != 0)
		tlsa_find(dane, dane->host);
	else
		dane->done(dane, DANE_NONE);
}

static void tlsa_find(struct dane *dane, const char *base)
{
	char name[sizeof(dane->base) + 32];

	snprintf(dane->base, sizeof(dane->base), "%s", base);
	snprintf(name, sizeof(name), "_%u._tcp.%s", dane->port, dane->base);
	dane_query(dane, name, TYPE_TLSA, tlsa_answered);
}

static void alias_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;

	if (dane_query_failed(dane, status, result, "CNAME", dane->host))
		return;
	ub_resolve_free(result);
	if (status == DNSSEC_SECURE)
		tlsa_find(dane, dane->host);
	else
		dane->done(dane, DANE_NONE);
}

/* Unsigned zones get no TLSA query: some of their servers never answer one (RFC 7672 2.2.2). */
static void address_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;
	char target[sizeof(dane->base)] = "";

	if (dane_query_failed(dane, status, result, "address", dane->host))
		return;
	if (result && result->canonname)
		snprintf(target, sizeof(target), "%.*s", (int)strlen(result->canonname) - 1, result->canonname);
	ub_resolve_free(result);
	if (status == DNSSEC_SECURE)
		tlsa_find(dane, *target ? target : dane->host);
	else if (*target)
		dane_query(dane, dane->host, ns_t_cname, alias_answered);
	else
		dane->done(dane, DANE_NONE);
}

/*
 * Writes the name of the domain's host with this index; a null MX has the name ".". Returns false after the last.
 * libunbound returns names in the wire format, without compression.
 */
static bool dane_exchange_name(const struct dane *dane, size_t index, char name[NS_MAXDNAME])
{
	const struct ub_result *exchanges = dane->exchanges;
	const uint8_t *record;

	if (!exchanges->havedata) {
		snprintf(name, NS_MAXDNAME, "%s", dane->domain);
		return !index;
	}
	record = (const uint8_t *)exchanges->data[index];
	if (!record)
		return false;
	if (exchanges->len[index] <= MX_HEADER ||
	    ns_name_uncompress(record, record + exchanges->len[index], record + MX_HEADER, name, NS_MAXDNAME) < 0)
		snprintf(name, NS_MAXDNAME, ".");
	return true;
}

static bool dane_lists_host(const struct dane *dane)
{
	char name[NS_MAXDNAME];

	for (size_t i = 0; dane_exchange_name(dane, i, name); i++)
		if (!strcasecmp(name, dane->host))
			return true;
	return false;
}

static void absence_probe(struct dane *dane);

static void absence_address_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;
	bool found;

	if (dane_query_failed(dane, status, result, "address", dane->host))
		return;
	found = result && result->havedata;
	ub_resolve_free(result);
	if (found) {
		snprintf(dane->why, sizeof(dane->why),
			 "DANE: the resolver reports no mail service, but the signed records name %.180s", dane->host);
		dane->done(dane, DANE_DEFER);
		return;
	}
	dane->probe++;
	absence_probe(dane);
}

static void absence_probe(struct dane *dane)
{
	char name[NS_MAXDNAME];

	for (; dane->probe < PROBES_MAX && dane_exchange_name(dane, dane->probe / 2, name); dane->probe++) {
		if (!strcmp(name, "."))
			continue;
		snprintf(dane->host, sizeof(dane->host), "%.255s", name);
		dane_query(dane, dane->host, dane->probe % 2 ? ns_t_aaaa : ns_t_a, absence_address_answered);
		return;
	}
	dane->done(dane, DANE_NONE);
}

static void absence_exchanges_answered(void *arg, enum dnssec_status status, struct ub_result *result)
{
	struct dane *dane = arg;

	if (dane_query_failed(dane, status, result, "MX", dane->domain))
		return;
	if (status != DNSSEC_SECURE) {
		ub_resolve_free(result);
		dane->done(dane, DANE_NONE);
		return;
	}
	/* Only an address proves a host: some signers answer NODATA in place of NXDOMAIN. */
	dane->exchanges = result;
	absence_probe(dane);
}

void dane_absence_confirm(struct dane *dane)
{
	dane_query(dane, dane->domain, ns_t_mx, absence_exchanges_answered);
}

void dane_host_find(struct dane *dane, const char *host)
{
	ub_resolve_free(keel_take(dane->tlsa));
	snprintf(dane->host, sizeof(dane->host), "%s", host);
	if (!dane->exchanges) {
		dane->done(dane, DANE_NONE);
		return;
	}
	/* The caller's host comes from an answer that was not validated, and may be forged. */
	if (!dane_lists_host(dane)) {
		snprintf(dane->why, sizeof(dane->why), "DANE: the signed MX records do not name %.200s", host);
		dane->done(dane, DANE_DEFER);
		return;
	}
	dane_query(dane, dane->host, ns_t_a, address_answered);
}

SSL *dane_session_new(const struct dane *dane, SSL_CTX *context)
{
	SSL *ssl = SSL_new(context);

	/* RFC 7672 3.2.2: under DANE-TA the certificate may also name the recipient's domain. */
	if (!ssl || SSL_dane_enable(ssl, dane->base) <= 0 || !SSL_add1_host(ssl, dane->domain)) {
		SSL_free(ssl);
		return NULL;
	}
	SSL_dane_set_flags(ssl, DANE_FLAG_NO_DANE_EE_NAMECHECKS);
	SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
	for (size_t i = 0; dane->tlsa->data[i]; i++) {
		const uint8_t *record = (const uint8_t *)dane->tlsa->data[i];
		const int size = dane->tlsa->len[i];

		/* A record that OpenSSL rejects matches nothing, and the context trusts no authority. */
		if (tlsa_is_usable(record, size) &&
		    SSL_dane_tlsa_add(ssl, record[0], record[1], record[2], record + TLSA_HEADER,
				      (size_t)size - TLSA_HEADER) <= 0)
			ERR_clear_error();
	}
	return ssl;
}

void dane_exit(struct dane *dane)
{
	dnssec_query_cancel(&dane->query);
	ub_resolve_free(keel_take(dane->exchanges));
	ub_resolve_free(keel_take(dane->tlsa));
}
