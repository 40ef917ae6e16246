// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/trust.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/net/loop.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/cleanup.h"

#define TLSA_HEADER 3 /* usage, selector, matching type */
#define AUTHORITIES_FRESH_MS 60000

static SSL_CTX *plain, *dane; /* neither trusts an authority */
static struct {
	SSL_CTX *context;
	struct keel_buffer encoded;
	uint64_t serial, fetched_ms;
} authorities;

static _Atomic uint64_t reloads;

void trust_renew(void)
{
	reloads++;
}

static SSL_CTX *authorities_parse(const struct keel_buffer *encoded)
{
	struct codec c = codec_reader(encoded->data, encoded->len, NULL);
	SSL_CTX *context = tls_client_new(false);

	if (!context)
		return NULL;
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	while (codec_more(&c)) {
		const uint8_t *der = NULL;
		X509 *certificate;
		size_t len = 0;

		codec_slice(&c, &der, &len);
		certificate = d2i_X509_AUX(NULL, &der, (long)len);
		if (certificate)
			X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate);
		X509_free(certificate);
	}
	return context;
}

static bool authorities_are_fresh(uint64_t serial)
{
	if (!authorities.context || serial > authorities.serial)
		return false;
	return loop_monotonic_ms() < authorities.fetched_ms + AUTHORITIES_FRESH_MS;
}

/* Sessions keep an earlier context alive. */
static SSL_CTX *authorities_get(uint64_t serial)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer fetched = { 0 };
	const struct keel_buffer *known = &authorities.encoded;

	if (authorities_are_fresh(serial))
		return authorities.context;
	if (trust_authorities_fetch(&fetched))
		return NULL;
	authorities.serial = serial;
	authorities.fetched_ms = loop_monotonic_ms();
	if (authorities.context && known->len && fetched.len == known->len &&
	    !memcmp(fetched.data, known->data, known->len))
		return authorities.context;
	SSL_CTX_free(authorities.context);
	authorities.context = authorities_parse(&fetched);
	keel_buffer_free(&authorities.encoded);
	authorities.encoded = fetched;
	fetched = (struct keel_buffer){ 0 };
	return authorities.context;
}

static SSL *dane_client_new(const struct session_opening *opening)
{
	struct codec records = codec_reader(opening->tlsa.data, opening->tlsa.len, NULL);
	SSL *ssl;

	if (!dane)
		dane = tls_client_new(false);
	ssl = dane && SSL_CTX_dane_enable(dane) > 0 ? SSL_new(dane) : NULL;
	/* RFC 7672 3.2.2: under DANE-TA the certificate may also name the recipient's domain. */
	if (!ssl || SSL_dane_enable(ssl, opening->dane_base) <= 0 || !SSL_add1_host(ssl, opening->dane_domain)) {
		SSL_free(ssl);
		return NULL;
	}
	SSL_dane_set_flags(ssl, DANE_FLAG_NO_DANE_EE_NAMECHECKS);
	SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
	SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
	while (codec_more(&records)) {
		const uint8_t *record = NULL;
		size_t size = 0;

		codec_slice(&records, &record, &size);
		/* A record that OpenSSL rejects matches nothing, and the context trusts no authority. */
		if (size > TLSA_HEADER)
			SSL_dane_tlsa_add(ssl, record[0], record[1], record[2], record + TLSA_HEADER,
					  size - TLSA_HEADER);
	}
	return ssl;
}

SSL *trust_client_new(const struct session_opening *opening)
{
	SSL_CTX *context;
	SSL *ssl;

	if (opening->proof == SESSION_PROOF_DANE)
		return dane_client_new(opening);
	if (!plain)
		plain = tls_client_new(false);
	context = opening->proof == SESSION_PROOF_NONE ? plain : authorities_get(reloads);
	ssl = context ? tls_client_session(context, opening->host, (const struct sockaddr *)&opening->address) : NULL;
	/* RFC 8461 4.2: only the subject alternative names count. */
	if (ssl && opening->proof == SESSION_PROOF_STS)
		SSL_set_hostflags(ssl, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
	return ssl;
}

void trust_explain(const SSL *ssl, enum session_proof proof, const char *fallback, char *text, size_t size)
{
	const char *reason = ERR_reason_error_string(ERR_peek_last_error()) ?: fallback;
	const long result = SSL_get_verify_result(ssl);

	if (proof == SESSION_PROOF_NONE || result == X509_V_OK)
		snprintf(text, size, "TLS failed: %s", reason);
	else if (proof == SESSION_PROOF_NAME)
		snprintf(text, size, "TLS failed: %s: %s", reason, X509_verify_cert_error_string(result));
	else
		snprintf(text, size, "TLS failed: %s", X509_verify_cert_error_string(result));
	ERR_clear_error();
}
