// SPDX-License-Identifier: GPL-2.0-or-later
/* The private operations of a front's TLS handshakes. */
#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/daemon/fronts/front.h"
#include "porcupined/node/tls_server.h"
#include "tools/lib/keel/cleanup.h"

#define RANDOMS_SIZE 64 /* or as many spaces in TLS 1.3 */
#define NAMED_CURVE 3
#define TLS13_CONTEXT "TLS 1.3, server CertificateVerify"

/* ---- certificates ---- */

static void certificate_append(struct keel_buffer *out, const X509 *certificate)
{
	unsigned char *encoded = NULL;
	const int len = i2d_X509(certificate, &encoded);

	if (len > 0)
		keel_buffer_append(out, encoded, (size_t)len);
	else
		out->failed = -ENOMEM;
	OPENSSL_free(encoded);
}

/* The number lets the handshake use its key although the certificate is replaced meanwhile. */
static void pair_offer(struct front_call *call, const struct keel_key_pair *pair)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer chain = { 0 };
	uint64_t number = ++call->front->offer_count;
	EVP_PKEY **place = &call->front->offers[number % FRONT_OFFERS];

	EVP_PKEY_free(*place);
	*place = EVP_PKEY_up_ref(pair->key) ? pair->key : NULL;
	certificate_append(&chain, pair->certificate);
	for (int i = 0; i < sk_X509_num(pair->chain); i++)
		certificate_append(&chain, sk_X509_value(pair->chain, i));
	codec_u64(&call->out, &number);
	codec_buffer(&call->out, &chain);
}

FRONT_HANDLER(tls_offer)
{
	KEEL_CLEANUP(tls_offer_free) struct tls_offer offer = { 0 };
	struct front *front = call->front;
	const char *name = NULL;
	bool accepts_ecdsa = false;

	codec_optional_text(&call->in, &name);
	codec_bool(&call->in, &accepts_ecdsa);
	if (!front_call_parsed(call) || !front->fronts->rules->tls)
		return -ENOKEY;
	if (!front->offers)
		front->offers = (EVP_PKEY **)calloc(FRONT_OFFERS, sizeof(EVP_PKEY *));
	if (!front->offers)
		return -ENOMEM;
	tls_offer_make(&offer, front->fronts->rules->tls, name, accepts_ecdsa);
	for (size_t i = 0; i < offer.count; i++)
		pair_offer(call, &offer.pairs[i]);
	return 0;
}

void front_offers_exit(struct front *front)
{
	for (size_t i = 0; front->offers && i < FRONT_OFFERS; i++)
		EVP_PKEY_free(front->offers[i]);
	free((void *)keel_take(front->offers));
}

/* Reads an offer's number. Returns NULL if it is too old. */
static EVP_PKEY *offer_code(struct front_call *call)
{
	const struct front *front = call->front;
	uint64_t number = 0;

	codec_u64(&call->in, &number);
	codec_require(&call->in, number && number <= front->offer_count);
	if (!codec_ok(&call->in) || front->offer_count - number >= FRONT_OFFERS)
		return NULL;
	return front->offers[number % FRONT_OFFERS];
}

/* ---- keys ---- */

/* Whether a server signs such a text: RFC 8446 4.4.3, or RFC 8422 5.4, which fixes only two bytes of a short one. */
static bool text_is_handshake(const uint8_t *text, size_t len)
{
	const uint8_t *rest = text + RANDOMS_SIZE;

	if (len <= RANDOMS_SIZE + sizeof(TLS13_CONTEXT))
		return false;
	if (!memcmp(rest, TLS13_CONTEXT, sizeof(TLS13_CONTEXT)))
		return text[0] == ' ' && !memcmp(text, text + 1, RANDOMS_SIZE - 1);
	return rest[0] == NAMED_CURVE && len == RANDOMS_SIZE + 4u + rest[3];
}

static bool pss_select(EVP_PKEY_CTX *context)
{
	return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) > 0 &&
	       EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) > 0;
}

static int text_sign(EVP_PKEY *key, const char *digest, bool is_pss, const uint8_t *text, size_t len,
		     struct keel_buffer *out)
{
	size_t size = (size_t)EVP_PKEY_get_size(key);
	EVP_MD_CTX *context = keel_buffer_reserve(out, size) ? NULL : EVP_MD_CTX_new();
	EVP_PKEY_CTX *key_context = NULL;
	bool is_done = context != NULL;

	is_done = is_done &&
		  EVP_DigestSignInit_ex(context, &key_context, *digest ? digest : NULL, NULL, NULL, key, NULL) > 0;
	is_done = is_done && (!is_pss || pss_select(key_context));
	is_done = is_done && EVP_DigestSign(context, out->data, &size, text, len) > 0;
	out->len = is_done ? size : 0;
	EVP_MD_CTX_free(context);
	ERR_clear_error();
	return is_done ? 0 : -EINVAL;
}

FRONT_HANDLER(tls_sign)
{
	EVP_PKEY *key = offer_code(call);
	const uint8_t *text = NULL;
	char digest[32] = "";
	bool is_pss = false;
	size_t len = 0;

	codec_chars(&call->in, digest, sizeof(digest));
	codec_bool(&call->in, &is_pss);
	codec_slice(&call->in, &text, &len);
	if (!front_call_parsed(call) || !key)
		return -ENOKEY;
	/* With the digest NULL, the front would choose the padded value itself. */
	if (!text_is_handshake(text, len) || (*digest && strncasecmp(digest, "SHA", 3) != 0))
		return front_call_refuse(call, "a signature for something else than a handshake");
	return text_sign(key, digest, is_pss, text, len, &call->reply);
}

/* For the old clients that send the premaster secret under an RSA key. A wrong padding gives a random one. */
FRONT_HANDLER(tls_decrypt)
{
	EVP_PKEY *key = offer_code(call);
	unsigned client = codec_number(&call->in, 0, UINT16_MAX), negotiated = codec_number(&call->in, 0, UINT16_MAX);
	int padding = RSA_PKCS1_WITH_TLS_PADDING;
	const OSSL_PARAM parameters[] = { OSSL_PARAM_int(OSSL_ASYM_CIPHER_PARAM_PAD_MODE, &padding),
					  OSSL_PARAM_uint(OSSL_ASYM_CIPHER_PARAM_TLS_CLIENT_VERSION, &client),
					  OSSL_PARAM_uint(OSSL_ASYM_CIPHER_PARAM_TLS_NEGOTIATED_VERSION, &negotiated),
					  OSSL_PARAM_END };
	size_t len = 0, size = SSL_MAX_MASTER_KEY_LENGTH;
	const uint8_t *text = NULL;
	EVP_PKEY_CTX *context;
	bool is_done;

	codec_slice(&call->in, &text, &len);
	if (!front_call_parsed(call) || !key || !EVP_PKEY_is_a(key, "RSA"))
		return -ENOKEY;
	context = keel_buffer_reserve(&call->reply, size) ? NULL : EVP_PKEY_CTX_new_from_pkey(NULL, key, NULL);
	is_done = context && EVP_PKEY_decrypt_init_ex(context, parameters) > 0;
	is_done = is_done && EVP_PKEY_decrypt(context, call->reply.data, &size, text, len) > 0;
	call->reply.len = is_done ? size : 0;
	EVP_PKEY_CTX_free(context);
	ERR_clear_error();
	return is_done ? 0 : -EINVAL;
}
