// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/openid/signature.h"

#include <jose/b64.h>
#include <jose/cfg.h>
#include <jose/jws.h>
#include <jose/openssl.h>
#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

#define SIGNATURE_MAX 2048 /* bytes; that of an RSA key of 16,384 bits */

/* RFC 7518 3.1, the usual ones first. */
static const struct algorithm {
	const char *name, *digest;
	bool is_pss;
	size_t ecdsa_len; /* of its signatures; 0 for RSA */
} algorithms[] = {
	{ "RS256", "SHA256" },
	{ "PS256", "SHA256", true },
	{ "RS384", "SHA384" },
	{ "RS512", "SHA512" },
	{ "PS384", "SHA384", true },
	{ "PS512", "SHA512", true },
	{ "ES256", "SHA256", false, 64 },
	{ "ES384", "SHA384", false, 96 },
	{ "ES512", "SHA512", false, 132 },
};

struct signed_text {
	const char *text;
	size_t len;
	uint8_t signature[SIGNATURE_MAX];
	size_t signature_len;
};

/* By default, libjose prints to standard error. */
static void error_ignore(void *arg, const char *file, int line, uint64_t error, const char *format, va_list arguments)
{
}

static bool key_is_candidate(const struct oauth_jwt *jwt, const json_t *key)
{
	const json_t *wanted = json_object_get(jwt->header, "kid");
	const json_t *id = json_object_get(key, "kid");

	return json_is_object(key) && (!wanted || !id || json_equal(wanted, id));
}

bool oauth_jwt_verify(const struct oauth_jwt *jwt, const json_t *keys)
{
	jose_cfg_t *config = jose_cfg();
	bool verified = false;

	if (!config)
		return false;
	jose_cfg_set_err_func(config, error_ignore, NULL);
	for (size_t i = 0; !verified && i < json_array_size(keys); i++) {
		const json_t *key = json_array_get(keys, i);

		if (key_is_candidate(jwt, key))
			verified = jose_jws_ver(config, jwt->parts, NULL, key, false);
	}
	jose_cfg_decref(config);
	ERR_clear_error();
	return verified;
}

/* RFC 7518 3.4 has the two numbers side by side, and OpenSSL wants DER. Returns its length, or at most 0. */
static int ecdsa_encode(const struct signed_text *token, unsigned char **der)
{
	const int half = (int)token->signature_len / 2;
	BIGNUM *r = BN_bin2bn(token->signature, half, NULL), *s = BN_bin2bn(token->signature + half, half, NULL);
	ECDSA_SIG *signature = ECDSA_SIG_new();
	int len = 0;

	if (signature && r && s && ECDSA_SIG_set0(signature, r, s)) {
		r = s = NULL;
		len = i2d_ECDSA_SIG(signature, der);
	}
	BN_free(r);
	BN_free(s);
	ECDSA_SIG_free(signature);
	return len;
}

static bool algorithm_verify(const struct algorithm *algorithm, EVP_PKEY *key, const struct signed_text *token)
{
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	EVP_PKEY_CTX *key_context = NULL;
	unsigned char *der = NULL;
	int len = (int)token->signature_len;
	bool is_valid = context != NULL;

	if (algorithm->ecdsa_len)
		len = ecdsa_encode(token, &der);
	if (is_valid)
		is_valid = EVP_DigestVerifyInit_ex(context, &key_context, algorithm->digest, NULL, NULL, key, NULL) > 0;
	if (is_valid && algorithm->is_pss)
		is_valid = EVP_PKEY_CTX_set_rsa_padding(key_context, RSA_PKCS1_PSS_PADDING) > 0;
	if (is_valid)
		is_valid = len > 0 && EVP_DigestVerify(context, der ? der : token->signature, (size_t)len,
						       (const unsigned char *)token->text, token->len) == 1;
	OPENSSL_free(der);
	EVP_MD_CTX_free(context);
	return is_valid;
}

static bool algorithm_fits(const struct algorithm *algorithm, const json_t *key, const struct signed_text *token)
{
	const char *named = oauth_claim_text(key, "alg");

	if (*named && strcmp(named, algorithm->name) != 0)
		return false;
	if (algorithm->ecdsa_len && algorithm->ecdsa_len != token->signature_len)
		return false;
	return !strcmp(oauth_claim_text(key, "kty"), algorithm->ecdsa_len ? "EC" : "RSA");
}

/* One operation in place of six rules out another key's signature: RFC 8017 9.1.1 and 9.2 fix these bytes. */
static bool rsa_is_plausible(EVP_PKEY *key, const struct signed_text *token)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
	uint8_t padded[SIGNATURE_MAX];
	size_t len = sizeof(padded);
	bool is_read = context && EVP_PKEY_get_size(key) <= SIGNATURE_MAX && EVP_PKEY_verify_recover_init(context) > 0;

	if (is_read)
		is_read = EVP_PKEY_CTX_set_rsa_padding(context, RSA_NO_PADDING) > 0;
	if (is_read)
		is_read = EVP_PKEY_verify_recover(context, padded, &len, token->signature, token->signature_len) > 0;
	EVP_PKEY_CTX_free(context);
	return is_read && len > 2 && (padded[len - 1] == 0xbc || !memcmp(padded, "\0\1\xff", 3));
}

/* Returns NULL if the key cannot have signed the token. */
static EVP_PKEY *key_load(jose_cfg_t *config, const json_t *described, const struct signed_text *token)
{
	EVP_PKEY *key = NULL;

	for (size_t i = 0; !key && i < KEEL_COUNT(algorithms); i++)
		if (algorithm_fits(&algorithms[i], described, token))
			key = jose_openssl_jwk_to_EVP_PKEY(config, described);
	if (key && EVP_PKEY_is_a(key, "RSA") && !rsa_is_plausible(key, token))
		EVP_PKEY_free(keel_take(key));
	return key;
}

static bool key_has_signed(jose_cfg_t *config, const json_t *described, const struct signed_text *token)
{
	EVP_PKEY *key = key_load(config, described, token);
	bool is_valid = false;

	for (size_t i = 0; key && !is_valid && i < KEEL_COUNT(algorithms); i++)
		if (algorithm_fits(&algorithms[i], described, token))
			is_valid = algorithm_verify(&algorithms[i], key, token);
	EVP_PKEY_free(key);
	return is_valid;
}

bool oauth_token_is_signed(const char *text, const json_t *keys)
{
	const char *dot = strrchr(text, '.');
	struct signed_text token = { text, dot ? (size_t)(dot - text) : 0 };
	bool is_valid = false;
	jose_cfg_t *config;

	if (!dot || jose_b64_dec_buf(dot + 1, strlen(dot + 1), NULL, 0) > sizeof(token.signature))
		return false;
	token.signature_len = jose_b64_dec_buf(dot + 1, strlen(dot + 1), token.signature, sizeof(token.signature));
	config = token.signature_len > sizeof(token.signature) ? NULL : jose_cfg();
	if (!config)
		return false;
	jose_cfg_set_err_func(config, error_ignore, NULL);
	for (size_t i = 0; !is_valid && i < json_array_size(keys); i++)
		is_valid = key_has_signed(config, json_array_get(keys, i), &token);
	jose_cfg_decref(config);
	ERR_clear_error();
	return is_valid;
}
