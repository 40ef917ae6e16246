// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/acme/key.h"

#include <jose/jwk.h>
#include <jose/openssl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/key_pair.h"

static void bio_free(BIO **bio)
{
	BIO_free(*bio);
	ERR_clear_error();
}

static void key_free(EVP_PKEY **key)
{
	EVP_PKEY_free(*key);
}

static void request_free(X509_REQ **request)
{
	X509_REQ_free(*request);
}

static json_t *bio_text(BIO *bio)
{
	char *data = NULL;
	const long len = BIO_get_mem_data(bio, &data);

	return len > 0 ? json_stringn(data, (size_t)len) : NULL;
}

static EVP_PKEY *key_parse(const char *text)
{
	KEEL_CLEANUP(bio_free) BIO *pem = BIO_new_mem_buf(text, -1);

	if (!pem)
		return NULL;
	return PEM_read_bio_PrivateKey(pem, NULL, NULL, (char[]){ "" });
}

json_t *acme_key_generate(void)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	KEEL_CLEANUP(bio_free) BIO *pem = BIO_new(BIO_s_mem());

	/* lego does not read an account's key in PKCS #8. */
	if (!key || !pem || !PEM_write_bio_PrivateKey_traditional(pem, key, NULL, NULL, 0, NULL, NULL))
		return NULL;
	return bio_text(pem);
}

json_t *acme_key_thumbprint(const char *text)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = key_parse(text);
	json_auto_t *jwk = NULL;

	if (!key)
		return NULL;
	jwk = jose_openssl_jwk_from_EVP_PKEY(NULL, key);
	return jose_jwk_thp(NULL, jwk, "S256");
}

static bool request_name(X509_REQ *request, const char *name)
{
	STACK_OF(X509_EXTENSION) *extensions = NULL;
	X509_EXTENSION *extension;
	char value[300];
	bool added = false;

	snprintf(value, sizeof(value), "DNS:%s", name);
	extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, value);
	if (extension && X509v3_add_ext(&extensions, extension, -1))
		added = X509_REQ_add_extensions(request, extensions);
	X509_EXTENSION_free(extension);
	sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
	if (!added || strlen(name) > ub_common_name)
		return added;
	return X509_NAME_add_entry_by_txt(X509_REQ_get_subject_name(request), "CN", MBSTRING_ASC,
					  (const unsigned char *)name, -1, -1, 0);
}

json_t *acme_key_request(const char *text, const char *name)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = key_parse(text);
	KEEL_CLEANUP(request_free) X509_REQ *request = X509_REQ_new();
	KEEL_CLEANUP(bio_free) BIO *pem = BIO_new(BIO_s_mem());

	if (!key || !request || !pem)
		return NULL;
	if (!request_name(request, name) || !X509_REQ_set_pubkey(request, key))
		return NULL;
	if (X509_REQ_sign(request, key, EVP_sha256()) <= 0 || !PEM_write_bio_X509_REQ(pem, request))
		return NULL;
	return bio_text(pem);
}

static json_int_t time_convert(const ASN1_TIME *time)
{
	struct tm fields;

	return ASN1_TIME_to_tm(time, &fields) ? timegm(&fields) : 0;
}

json_t *acme_chain_describe(const char *chain, const char *key, const char *name)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };
	KEEL_CLEANUP(bio_free) BIO *issuer = BIO_new(BIO_s_mem());
	json_int_t not_before, not_after;

	if (!issuer || keel_key_pair_parse(chain, key, &pair))
		return NULL;
	not_before = time_convert(X509_get0_notBefore(pair.certificate));
	not_after = time_convert(X509_get0_notAfter(pair.certificate));
	if (not_after <= not_before || X509_check_host(pair.certificate, name, 0, 0, NULL) != 1)
		return NULL;
	X509_NAME_print_ex(issuer, X509_get_issuer_name(pair.certificate), 0, XN_FLAG_RFC2253);
	return json_pack("{s:s, s:s, s:I, s:I, s:o*}", "chain", chain, "key", key, "not_before", not_before,
			 "not_after", not_after, "issuer", bio_text(issuer));
}

json_t *acme_chain_extract(const char *text)
{
	KEEL_CLEANUP(bio_free) BIO *in = BIO_new_mem_buf(text, -1);
	KEEL_CLEANUP(bio_free) BIO *out = BIO_new(BIO_s_mem());
	X509 *certificate;

	if (!in || !out)
		return NULL;
	while ((certificate = PEM_read_bio_X509(in, NULL, NULL, (char[]){ "" }))) {
		PEM_write_bio_X509(out, certificate);
		X509_free(certificate);
	}
	return bio_text(out);
}
