// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/key.h"

#include <jose/b64.h>
#include <jose/jwk.h>
#include <jose/openssl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/key_pair.h"

#define RSA_BITS 2048
#define DER_SHORT_MAX 127 /* bytes of a value whose header has two */

static void bio_free(BIO **bio)
{
	BIO_free(*bio);
	ERR_clear_error();
}

static void key_free(EVP_PKEY **key)
{
	EVP_PKEY_free(*key);
}

static void certificate_free(X509 **certificate)
{
	X509_free(*certificate);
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

json_t *acme_key_generate(bool rsa)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = rsa ? EVP_RSA_gen(RSA_BITS) : EVP_EC_gen("P-256");
	KEEL_CLEANUP(bio_free) BIO *pem = BIO_new(BIO_s_mem());

	if (!key || !pem || !PEM_write_bio_PrivateKey_traditional(pem, key, NULL, NULL, 0, NULL, NULL))
		return NULL;
	return bio_text(pem);
}

json_t *acme_jwk_parse(const char *text)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = key_parse(text);

	return key ? jose_openssl_jwk_from_EVP_PKEY(NULL, key) : NULL;
}

json_t *acme_jwk_public(const json_t *jwk)
{
	json_auto_t *copy = json_deep_copy(jwk);

	return jose_jwk_pub(NULL, copy) ? json_incref(copy) : NULL;
}

json_t *acme_key_thumbprint(const char *text)
{
	json_auto_t *jwk = acme_jwk_parse(text);

	return jwk ? jose_jwk_thp(NULL, jwk, "S256") : NULL;
}

static bool request_name(X509_REQ *request, const json_t *names)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	const char *first = json_string_value(json_array_get(names, 0));
	STACK_OF(X509_EXTENSION) *extensions = NULL;
	X509_EXTENSION *extension;
	bool added = false;
	const json_t *name;
	size_t i;

	json_array_foreach(names, i, name)
		keel_buffer_printf(&value, "%sDNS:%s", i ? "," : "", json_string_value(name));
	if (!first || !keel_buffer_text(&value))
		return false;
	extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, keel_buffer_text(&value));
	if (extension && X509v3_add_ext(&extensions, extension, -1))
		added = X509_REQ_add_extensions(request, extensions);
	X509_EXTENSION_free(extension);
	sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
	if (!added || strlen(first) > ub_common_name)
		return added;
	return X509_NAME_add_entry_by_txt(X509_REQ_get_subject_name(request), "CN", MBSTRING_ASC,
					  (const unsigned char *)first, -1, -1, 0);
}

json_t *acme_key_request(const char *text, const json_t *names)
{
	KEEL_CLEANUP(key_free) EVP_PKEY *key = key_parse(text);
	KEEL_CLEANUP(request_free) X509_REQ *request = X509_REQ_new();
	KEEL_CLEANUP(bio_free) BIO *der = BIO_new(BIO_s_mem());
	char *data = NULL;
	long len;

	if (!key || !request || !der)
		return NULL;
	if (!request_name(request, names) || !X509_REQ_set_pubkey(request, key))
		return NULL;
	if (X509_REQ_sign(request, key, EVP_sha256()) <= 0 || !i2d_X509_REQ_bio(der, request))
		return NULL;
	len = BIO_get_mem_data(der, &data);
	return jose_b64_enc(data, (size_t)len);
}

static json_int_t time_convert(const ASN1_TIME *time)
{
	struct tm fields;

	return ASN1_TIME_to_tm(time, &fields) ? timegm(&fields) : 0;
}

json_t *acme_chain_describe(const char *chain, const char *key, const json_t *names)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };
	KEEL_CLEANUP(bio_free) BIO *issuer = BIO_new(BIO_s_mem());
	json_int_t not_before, not_after;
	const json_t *name;
	size_t i;

	if (!issuer || keel_key_pair_parse(chain, key, &pair))
		return NULL;
	not_before = time_convert(X509_get0_notBefore(pair.certificate));
	not_after = time_convert(X509_get0_notAfter(pair.certificate));
	if (not_after <= not_before)
		return NULL;
	json_array_foreach(names, i, name)
		if (X509_check_host(pair.certificate, json_string_value(name), 0, 0, NULL) != 1)
			return NULL;
	X509_NAME_print_ex(issuer, X509_get_issuer_name(pair.certificate), 0, XN_FLAG_RFC2253);
	return json_pack("{s:s, s:s, s:I, s:I, s:o*}", "chain", chain, "key", key, "not_before", not_before,
			 "not_after", not_after, "issuer", bio_text(issuer));
}

/* The serial number keeps the leading zero of its DER form. */
json_t *acme_chain_identify(const char *chain)
{
	KEEL_CLEANUP(bio_free) BIO *pem = BIO_new_mem_buf(chain, -1);
	KEEL_CLEANUP(certificate_free) X509 *certificate = NULL;
	json_auto_t *issuer = NULL, *serial = NULL;
	uint8_t der[2 + DER_SHORT_MAX], *end = der;
	const ASN1_OCTET_STRING *key_id;
	int len;

	if (pem)
		certificate = PEM_read_bio_X509(pem, NULL, NULL, (char[]){ "" });
	if (!certificate)
		return NULL;
	key_id = X509_get0_authority_key_id(certificate);
	len = i2d_ASN1_INTEGER(X509_get0_serialNumber(certificate), NULL);
	if (!key_id || len <= 2 || len > (int)sizeof(der))
		return NULL;
	i2d_ASN1_INTEGER(X509_get0_serialNumber(certificate), &end);
	issuer = jose_b64_enc(ASN1_STRING_get0_data(key_id), (size_t)ASN1_STRING_length(key_id));
	serial = jose_b64_enc(der + 2, (size_t)len - 2);
	if (!issuer || !serial)
		return NULL;
	return json_sprintf("%s.%s", json_string_value(issuer), json_string_value(serial));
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
