// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/discovery/domain_tls.h"

#include <openssl/err.h>
#include <openssl/sha.h>
#include <string.h>

#include "porcupined/node/tls.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define HANDSHAKE_ROUNDS 16

static SSL_CTX *verifier;

static void session_free(SSL **ssl)
{
	SSL_free(*ssl);
	ERR_clear_error();
}

static bool handshake_run(SSL *client, struct tls *tls)
{
	KEEL_CLEANUP(session_free) SSL *server = tls_session(tls, -1);
	BIO *near, *far;

	if (!server || !BIO_new_bio_pair(&near, 0, &far, 0))
		return false;
	SSL_set_bio(client, near, near);
	SSL_set_bio(server, far, far);
	for (unsigned i = 0; i < HANDSHAKE_ROUNDS; i++) {
		if (SSL_connect(client) == 1)
			return true;
		SSL_accept(server);
	}
	return false;
}

json_t *domain_tls_verify(struct tls *tls, const char *name)
{
	const struct sockaddr_storage none = { .ss_family = AF_UNIX };
	KEEL_CLEANUP(session_free) SSL *client = NULL;

	if (!tls)
		return json_pack("[s]", "TLS is off");
	if (!verifier)
		verifier = tls_client_new(true);
	if (verifier)
		client = tls_client_session(verifier, name, (const struct sockaddr *)&none);
	if (!client)
		return json_false();
	if (handshake_run(client, tls))
		return json_array();
	if (SSL_get_verify_result(client) != X509_V_OK)
		return json_pack("[s]", X509_verify_cert_error_string(SSL_get_verify_result(client)));
	return json_pack("[s]", "the TLS handshake fails");
}

void domain_tls_release(void)
{
	SSL_CTX_free(keel_take(verifier));
}

/* The context trusts no authority, so a record that is left out or has a PKIX usage matches nothing. */
static void tlsa_add(SSL *client, const char *record)
{
	uint64_t fields[3];
	uint8_t *data;
	long len = 0;

	for (size_t i = 0; i < KEEL_COUNT(fields); i++) {
		if (keel_number_read(&record, KEEL_DECIMAL, UINT8_MAX, &fields[i]))
			return;
		record += *record == ' ';
	}
	data = OPENSSL_hexstr2buf(record, &len);
	if (data)
		SSL_dane_tlsa_add(client, (uint8_t)fields[0], (uint8_t)fields[1], (uint8_t)fields[2], data,
				  (size_t)len);
	OPENSSL_free(data);
}

/* RFC 7672 3.1: the key's hash outlasts a renewal. */
static json_t *tlsa_propose(const X509 *certificate)
{
	uint8_t hash[SHA256_DIGEST_LENGTH], *key = NULL;
	const int len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key);
	char text[2 * SHA256_DIGEST_LENGTH + 1];

	if (len <= 0)
		return json_false();
	keel_hex_encode(SHA256(key, (size_t)len, hash), sizeof(hash), text);
	OPENSSL_free(key);
	return json_pack("[s+]", "3 1 1 ", text);
}

static SSL *dane_client_alloc(void)
{
	SSL_CTX *context = tls_client_new(false);
	SSL *client = NULL;

	if (context && SSL_CTX_dane_enable(context) > 0)
		client = SSL_new(context);
	SSL_CTX_free(context);
	return client;
}

json_t *domain_tls_match(struct tls *tls, const char *host, const char *domain, const json_t *records, bool only_rsa)
{
	KEEL_CLEANUP(session_free) SSL *client = dane_client_alloc();
	const json_t *record;
	size_t i;

	if (!client || SSL_dane_enable(client, host) <= 0 || !SSL_add1_host(client, domain))
		return json_false();
	if (only_rsa && !SSL_set1_sigalgs_list(client, "RSA-PSS+SHA256:RSA+SHA256"))
		return json_false();
	SSL_dane_set_flags(client, DANE_FLAG_NO_DANE_EE_NAMECHECKS);
	json_array_foreach(records, i, record)
		tlsa_add(client, json_string_value(record));
	if (!tls || !handshake_run(client, tls))
		return only_rsa ? json_array() : json_pack("[s]", "");
	if (SSL_get_verify_result(client) == X509_V_OK)
		return json_array();
	return tlsa_propose(SSL_get0_peer_certificate(client));
}
