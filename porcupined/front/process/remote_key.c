// SPDX-License-Identifier: GPL-2.0-or-later
/* See provider-keymgmt(7), provider-signature(7) and provider-asym_cipher(7). It has only what a TLS server calls. */
#include "porcupined/front/process/remote_key.h"

#include <errno.h>
#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/front/process/core.h"
#include "tools/lib/keel/cleanup.h"

#define NAME "porcupine-core" /* of the provider and its operations, so that no other is taken for them */
#define PROPERTIES "provider=" NAME
#define PARAM_KEY "remote-key"
#define PREMASTER_SIZE 48 /* RFC 5246 7.4.7.1 */
#define FUNCTION(id, function) \
	{ \
		OSSL_FUNC_##id, (void (*)(void))(function) \
	}

/* X(identifier, type, further name) */
#define KEY_TYPES(X) \
	X(rsa, "RSA", "rsaEncryption") \
	X(rsa_pss, "RSA-PSS", "RSASSA-PSS") \
	X(ec, "EC", "id-ecPublicKey") \
	X(ed25519, "ED25519", "1.3.101.112") \
	X(ed448, "ED448", "1.3.101.113")

struct remote_key {
	const char *type;
	EVP_PKEY *public_key;
	uint64_t offer; /* 0 for a public key that OpenSSL has imported in order to compare it */
};

struct operation {
	const struct remote_key *key;
	char digest[32];
	bool is_pss;
	unsigned client_version, negotiated_version;
};

/* In a context of its own, the provider is never chosen for other keys. */
static OSSL_LIB_CTX *library;

/* ---- keys ---- */

static void *key_alloc(const char *type)
{
	struct remote_key *key = calloc(1, sizeof(*key));

	if (key)
		key->type = type;
	return key;
}

static void key_free(void *data)
{
	struct remote_key *key = data;

	if (key)
		EVP_PKEY_free(key->public_key);
	free(key);
}

static int key_has(const void *data, int selection)
{
	const struct remote_key *key = data;

	return key && (key->offer || !(selection & OSSL_KEYMGMT_SELECT_PRIVATE_KEY));
}

static int key_match(const void *one, const void *other, int selection)
{
	return EVP_PKEY_eq(((const struct remote_key *)one)->public_key,
			   ((const struct remote_key *)other)->public_key) == 1;
}

static EVP_PKEY *key_from_data(OSSL_LIB_CTX *home, const char *type, int selection, const OSSL_PARAM *parameters)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(home, type, home ? PROPERTIES : NULL);
	EVP_PKEY *key = NULL;

	if (context && EVP_PKEY_fromdata_init(context) > 0)
		EVP_PKEY_fromdata(context, &key, selection, (OSSL_PARAM *)parameters);
	EVP_PKEY_CTX_free(context);
	return key;
}

static int key_import(void *data, int selection, const OSSL_PARAM parameters[])
{
	const OSSL_PARAM *own = OSSL_PARAM_locate_const(parameters, PARAM_KEY);
	struct remote_key *key = data;

	if (own) {
		*key = *(const struct remote_key *)own->data;
		return EVP_PKEY_up_ref(key->public_key);
	}
	key->public_key = key_from_data(NULL, key->type, EVP_PKEY_PUBLIC_KEY, parameters);
	return key->public_key != NULL;
}

static int key_get(void *data, OSSL_PARAM parameters[])
{
	return EVP_PKEY_get_params(((const struct remote_key *)data)->public_key, parameters);
}

static const OSSL_PARAM *parameters_none(void)
{
	static const OSSL_PARAM none[] = { OSSL_PARAM_END };

	return none;
}

static const char *key_operation_name(int operation)
{
	return NAME;
}

#define X(identifier, type, other) \
	static void *identifier##_alloc(void *provider) \
	{ \
		return key_alloc(type); \
	} \
	static const OSSL_DISPATCH identifier##_functions[] = { \
		FUNCTION(KEYMGMT_NEW, identifier##_alloc), \
		FUNCTION(KEYMGMT_FREE, key_free), \
		FUNCTION(KEYMGMT_HAS, key_has), \
		FUNCTION(KEYMGMT_MATCH, key_match), \
		FUNCTION(KEYMGMT_IMPORT, key_import), \
		FUNCTION(KEYMGMT_IMPORT_TYPES, parameters_none), \
		FUNCTION(KEYMGMT_GET_PARAMS, key_get), \
		FUNCTION(KEYMGMT_GETTABLE_PARAMS, parameters_none), \
		FUNCTION(KEYMGMT_QUERY_OPERATION_NAME, key_operation_name), \
		{ 0 }, \
	};
KEY_TYPES(X)
#undef X

/* ---- operations ---- */

static void *operation_alloc(void)
{
	return calloc(1, sizeof(struct operation));
}

static const OSSL_PARAM *operation_settable(void)
{
	static const OSSL_PARAM settable[] = {
		OSSL_PARAM_utf8_string(OSSL_SIGNATURE_PARAM_PAD_MODE, NULL, 0),
		OSSL_PARAM_utf8_string(OSSL_SIGNATURE_PARAM_PSS_SALTLEN, NULL, 0),
		OSSL_PARAM_uint(OSSL_ASYM_CIPHER_PARAM_TLS_CLIENT_VERSION, NULL),
		OSSL_PARAM_uint(OSSL_ASYM_CIPHER_PARAM_TLS_NEGOTIATED_VERSION, NULL),
		OSSL_PARAM_END,
	};

	return settable;
}

/* TLS has one padding for decryption, and one length of salt for PSS. */
static int operation_set(void *data, const OSSL_PARAM parameters[])
{
	const OSSL_PARAM *client = OSSL_PARAM_locate_const(parameters, OSSL_ASYM_CIPHER_PARAM_TLS_CLIENT_VERSION);
	const OSSL_PARAM *negotiated =
		OSSL_PARAM_locate_const(parameters, OSSL_ASYM_CIPHER_PARAM_TLS_NEGOTIATED_VERSION);
	struct operation *operation = data;

	if (OSSL_PARAM_locate_const(parameters, OSSL_SIGNATURE_PARAM_PSS_SALTLEN))
		operation->is_pss = true;
	if (client && !OSSL_PARAM_get_uint(client, &operation->client_version))
		return 0;
	return !negotiated || OSSL_PARAM_get_uint(negotiated, &operation->negotiated_version);
}

static int operation_init(void *data, void *key, const OSSL_PARAM parameters[])
{
	struct operation *operation = data;

	operation->key = key;
	return operation_set(operation, parameters);
}

static int operation_ask(enum link_request kind, struct keel_buffer *request, unsigned char *out, size_t *len,
			 size_t room)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };

	if (core_ask(kind, request, &answer) < 0 || !answer.payload.len || answer.payload.len > room)
		return 0;
	*len = answer.payload.len;
	memcpy(out, answer.payload.data, *len);
	explicit_bzero(answer.payload.data, *len);
	return 1;
}

static int signature_init(void *data, const char *digest, void *key, const OSSL_PARAM parameters[])
{
	struct operation *operation = data;

	snprintf(operation->digest, sizeof(operation->digest), "%s", digest ? digest : "");
	return operation_init(operation, key, parameters);
}

static int signature_sign(void *data, unsigned char *out, size_t *len, size_t room, const unsigned char *text,
			  size_t text_len)
{
	struct operation *operation = data;
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	if (!out) {
		*len = (size_t)EVP_PKEY_get_size(operation->key->public_key);
		return 1;
	}
	keel_buffer_le64(&request, operation->key->offer);
	codec_chars(&c, operation->digest, sizeof(operation->digest));
	codec_bool(&c, &operation->is_pss);
	codec_slice(&c, &text, &text_len);
	return operation_ask(LINK_TLS_SIGN, &request, out, len, room);
}

static int cipher_decrypt(void *data, unsigned char *out, size_t *len, size_t room, const unsigned char *text,
			  size_t text_len)
{
	const struct operation *operation = data;
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	if (!out) {
		*len = PREMASTER_SIZE;
		return 1;
	}
	keel_buffer_le64(&request, operation->key->offer);
	keel_buffer_le32(&request, operation->client_version);
	keel_buffer_le32(&request, operation->negotiated_version);
	codec_slice(&c, &text, &text_len);
	return operation_ask(LINK_TLS_DECRYPT, &request, out, len, room);
}

/* ---- the provider ---- */

static const OSSL_ALGORITHM *provider_query(void *provider, int operation, int *is_uncacheable)
{
	static const OSSL_DISPATCH signature[] = { FUNCTION(SIGNATURE_NEWCTX, operation_alloc),
						   FUNCTION(SIGNATURE_FREECTX, free),
						   FUNCTION(SIGNATURE_DIGEST_SIGN_INIT, signature_init),
						   FUNCTION(SIGNATURE_DIGEST_SIGN, signature_sign),
						   FUNCTION(SIGNATURE_SET_CTX_PARAMS, operation_set),
						   FUNCTION(SIGNATURE_SETTABLE_CTX_PARAMS, operation_settable),
						   { 0 } };
	static const OSSL_DISPATCH cipher[] = { FUNCTION(ASYM_CIPHER_NEWCTX, operation_alloc),
						FUNCTION(ASYM_CIPHER_FREECTX, free),
						FUNCTION(ASYM_CIPHER_DECRYPT_INIT, operation_init),
						FUNCTION(ASYM_CIPHER_DECRYPT, cipher_decrypt),
						FUNCTION(ASYM_CIPHER_SET_CTX_PARAMS, operation_set),
						FUNCTION(ASYM_CIPHER_SETTABLE_CTX_PARAMS, operation_settable),
						{ 0 } };
	static const OSSL_ALGORITHM signatures[] = { { NAME, PROPERTIES, signature }, { 0 } };
	static const OSSL_ALGORITHM ciphers[] = { { NAME, PROPERTIES, cipher }, { 0 } };
#define X(identifier, type, other) { type ":" other, PROPERTIES, identifier##_functions },
	static const OSSL_ALGORITHM keys[] = { KEY_TYPES(X){ 0 } };
#undef X

	*is_uncacheable = 0;
	if (operation == OSSL_OP_KEYMGMT)
		return keys;
	if (operation == OSSL_OP_SIGNATURE)
		return signatures;
	return operation == OSSL_OP_ASYM_CIPHER ? ciphers : NULL;
}

static int provider_init(const OSSL_CORE_HANDLE *handle, const OSSL_DISPATCH *in, const OSSL_DISPATCH **out,
			 void **provider)
{
	static const OSSL_DISPATCH functions[] = { FUNCTION(PROVIDER_QUERY_OPERATION, provider_query), { 0 } };

	*out = functions;
	*provider = library;
	return 1;
}

int remote_keys_init(void)
{
	library = OSSL_LIB_CTX_new();
	if (!library || !OSSL_PROVIDER_add_builtin(library, NAME, provider_init))
		return -ENOMEM;
	return OSSL_PROVIDER_load(library, NAME) ? 0 : -ENOMEM;
}

EVP_PKEY *remote_key_new(EVP_PKEY *public_key, uint64_t offer)
{
	struct remote_key key = { .public_key = public_key, .offer = offer };
	const OSSL_PARAM parameters[] = { OSSL_PARAM_octet_string(PARAM_KEY, &key, sizeof(key)), OSSL_PARAM_END };

#define X(identifier, name, other) \
	if (EVP_PKEY_is_a(public_key, name)) \
		key.type = name;
	KEY_TYPES(X)
#undef X
	return key.type ? key_from_data(library, key.type, EVP_PKEY_KEYPAIR, parameters) : NULL;
}
