// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/key_pair.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/secret.h"

/* Returns NULL, or the fault of the file as a predicate. */
typedef const char *(*pem_parse_fn)(BIO *pem, struct keel_key_pair *pair);

/* OpenSSL's default callback would prompt on the terminal. */
static int passphrase_refuse(char *buffer, int size, int writing, void *asked)
{
	*(bool *)asked = true;
	return -1;
}

static const char *chain_parse(BIO *pem, struct keel_key_pair *pair)
{
	bool encrypted = false;
	X509 *next;

	pair->certificate = PEM_read_bio_X509_AUX(pem, NULL, passphrase_refuse, &encrypted);
	if (!pair->certificate)
		return "contains no certificate in PEM format";
	pair->chain = sk_X509_new_null();
	while ((next = PEM_read_bio_X509(pem, NULL, passphrase_refuse, &encrypted))) {
		if (!pair->chain || !sk_X509_push(pair->chain, next)) {
			X509_free(next);
			return "does not fit in memory";
		}
	}
	return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE ? NULL : "has a damaged certificate chain";
}

static const char *key_parse(BIO *pem, struct keel_key_pair *pair)
{
	bool encrypted = false;

	pair->key = PEM_read_bio_PrivateKey(pem, NULL, passphrase_refuse, &encrypted);
	if (pair->key)
		return NULL;
	return encrypted ? "is encrypted; remove its passphrase with openssl pkey"
			 : "contains no private key in PEM format";
}

static int pem_load(const char *group, const char *setting, const char *path, pem_parse_fn parse,
		    struct keel_key_pair *pair, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_secret_free) struct keel_buffer file = { 0 };
	const int ret = keel_secret_read(path, &file);
	const char *fault;
	BIO *pem;

	if (ret) {
		keel_buffer_printf(error, "%s.%s: ", group, setting);
		keel_secret_explain(path, ret, error);
		return ret == -EACCES ? ret : -EINVAL;
	}
	ERR_clear_error();
	pem = BIO_new_mem_buf(file.data, (int)file.len);
	fault = pem ? parse(pem, pair) : "does not fit in memory";
	BIO_free(pem);
	ERR_clear_error();
	if (fault)
		keel_buffer_printf(error, "%s.%s: %s %s", group, setting, path, fault);
	return fault ? -EINVAL : 0;
}

int keel_key_pair_load(const char *group, const char *certificate, const char *key, struct keel_key_pair *out,
		       struct keel_buffer *error)
{
	int ret;

	*out = (struct keel_key_pair){ 0 };
	ret = pem_load(group, "certificate", certificate, chain_parse, out, error);
	if (!ret)
		ret = pem_load(group, "key", key, key_parse, out, error);
	if (!ret && !X509_check_private_key(out->certificate, out->key)) {
		ERR_clear_error();
		keel_buffer_printf(error, "%s.key: %s does not belong to the certificate %s", group, key, certificate);
		ret = -EINVAL;
	}
	return ret;
}

static bool text_parse(const char *text, pem_parse_fn parse, struct keel_key_pair *pair)
{
	BIO *pem = BIO_new_mem_buf(text, -1);
	const bool parsed = pem && !parse(pem, pair);

	BIO_free(pem);
	return parsed;
}

int keel_key_pair_parse(const char *chain, const char *key, struct keel_key_pair *out)
{
	bool matches = false;

	*out = (struct keel_key_pair){ 0 };
	if (text_parse(chain, chain_parse, out) && text_parse(key, key_parse, out))
		matches = X509_check_private_key(out->certificate, out->key);
	ERR_clear_error();
	if (matches)
		return 0;
	keel_key_pair_free(out);
	return -EINVAL;
}

void keel_key_pair_free(struct keel_key_pair *pair)
{
	EVP_PKEY_free(pair->key);
	X509_free(pair->certificate);
	sk_X509_pop_free(pair->chain, X509_free);
	*pair = (struct keel_key_pair){ 0 };
}

int keel_key_pair_use(SSL_CTX *context, const char *group, const char *certificate, const char *key,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };
	const int ret = keel_key_pair_load(group, certificate, key, &pair, error);
	const char *reason;

	if (ret || SSL_CTX_use_cert_and_key(context, pair.certificate, pair.key, pair.chain, 1) == 1)
		return ret;
	reason = ERR_reason_error_string(ERR_peek_error());
	keel_buffer_printf(error, "%s.certificate: OpenSSL refuses %s: %s", group, certificate,
			   reason ? reason : "unknown error");
	ERR_clear_error();
	return -EINVAL;
}
