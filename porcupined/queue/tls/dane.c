// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/codec.h"
#include "porcupined/queue/tls/dane.h"

#include <arpa/nameser.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "porcupined/node/dns/records.h"
#include "tools/lib/keel/cleanup.h"

#define TLSA_HEADER 3 /* usage, selector, matching type */

/* RFC 7218 */
enum { USAGE_DANE_TA = 2, USAGE_DANE_EE = 3 };
enum { SELECTOR_SPKI = 1 };
enum { MATCHING_FULL, MATCHING_SHA256, MATCHING_SHA512 };

static void dane_query(struct dane *dane, const char *name, int type, dns_done_fn done)
{
	dane->lookup = dns_lookup_start(dane->lookups, name, type, true, done, dane);
	if (!dane->lookup)
		done(dane, &(struct dns_answer){ .status = DNS_FAILED });
}

/* Ends the query. True: it has no trustworthy answer, and the look-up is over. */
static bool dane_query_failed(struct dane *dane, const struct dns_answer *answer, const char *type, const char *name)
{
	dane->lookup = NULL;
	if (dns_is_answered(answer))
		return false;
	snprintf(dane->why, sizeof(dane->why), "DANE: %s for the %s records of %.180s",
		 answer->status == DNS_BOGUS ? "DNSSEC validation failed" : "no DNS answer", type, name);
	dane->done(dane, DANE_DEFER);
	return true;
}

/* RFC 7672 3.1.3: the PKIX usages are unusable for SMTP. */
static bool tlsa_is_usable(const uint8_t *record, size_t size)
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

static const uint8_t *tlsa_next(struct records *records, size_t *size)
{
	struct keel_cursor data;

	if (!records_next(records, RECORDS_TLSA, &data))
		return NULL;
	*size = keel_cursor_left(&data);
	return keel_cursor_take(&data, *size);
}

static enum dane_result tlsa_evaluate(const struct keel_buffer *response)
{
	enum dane_result result = DANE_NONE;
	struct records records;
	const uint8_t *record;
	size_t size;

	records_init(&records, response->data, response->len);
	while (result != DANE_AUTHENTICATE && (record = tlsa_next(&records, &size)))
		result = tlsa_is_usable(record, size) ? DANE_AUTHENTICATE : DANE_ENCRYPT;
	return result;
}

static void tlsa_find(struct dane *dane, const char *base);

static void tlsa_answered(void *arg, struct dns_answer *answer)
{
	struct dane *dane = arg;
	enum dane_result result;

	if (dane_query_failed(dane, answer, "TLSA", dane->base))
		return;
	result = answer->status == DNS_SECURE ? tlsa_evaluate(&answer->response) : DANE_NONE;
	if (result != DANE_NONE) {
		dane->tlsa = answer->response;
		answer->response = (struct keel_buffer){ 0 };
		dane->done(dane, result);
		return;
	}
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
	dane_query(dane, name, RECORDS_TLSA, tlsa_answered);
}

static void alias_answered(void *arg, struct dns_answer *answer)
{
	struct dane *dane = arg;

	if (dane_query_failed(dane, answer, "CNAME", dane->host))
		return;
	if (answer->status == DNS_SECURE)
		tlsa_find(dane, dane->host);
	else
		dane->done(dane, DANE_NONE);
}

/* Unsigned zones get no TLSA query: some of their servers never answer one (RFC 7672 2.2.2). */
static void address_answered(void *arg, struct dns_answer *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer aliases = { 0 };
	struct dane *dane = arg;
	const char *target = NULL;

	if (records_format(answer->response.data, answer->response.len, ns_t_cname, &aliases))
		answer->status = DNS_FAILED;
	if (dane_query_failed(dane, answer, "address", dane->host))
		return;
	/* libunbound has put the chain in order. */
	for (size_t at = 0; at < aliases.len; at += strlen(target) + 1)
		target = (const char *)aliases.data + at;
	if (answer->status == DNS_SECURE)
		tlsa_find(dane, target ? target : dane->host);
	else if (target)
		dane_query(dane, dane->host, ns_t_cname, alias_answered);
	else
		dane->done(dane, DANE_NONE);
}

/* The address is usually in the cache, from the search for the host. */
void dane_host_find(struct dane *dane, const char *host)
{
	keel_buffer_free(&dane->tlsa);
	snprintf(dane->host, sizeof(dane->host), "%s", host);
	dane_query(dane, dane->host, ns_t_a, address_answered);
}

void dane_records_append(const struct dane *dane, struct keel_buffer *out)
{
	struct codec c = codec_writer(out);
	struct records records;
	const uint8_t *record;
	size_t size;

	records_init(&records, dane->tlsa.data, dane->tlsa.len);
	while ((record = tlsa_next(&records, &size)))
		if (tlsa_is_usable(record, size))
			codec_slice(&c, &record, &size);
}

void dane_exit(struct dane *dane)
{
	dns_lookup_cancel(&dane->lookup);
	keel_buffer_free(&dane->tlsa);
}
