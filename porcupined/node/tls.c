// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/node/tls_names.h"
#include "porcupined/node/tls_server.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/key_pair.h"

static int rsa_index; /* of a context's RSA pair: sessions keep the context beyond its struct tls */

static bool certificate_is_expired(const X509 *certificate)
{
	return X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
}

static bool context_has_rsa(SSL_CTX *context)
{
	return EVP_PKEY_is_a(SSL_CTX_get0_privatekey(context), "RSA");
}

static bool context_is_self_signed(SSL_CTX *context)
{
	return X509_get_extension_flags(SSL_CTX_get0_certificate(context)) & EXFLAG_SS;
}

/* Returns the name of the pair, or NULL if the client gets the file's, which context has. name is NULL without SNI. */
static const char *pair_choose(SSL_CTX *context, const char *name, struct keel_key_pair *pair)
{
	X509 *file = SSL_CTX_get0_certificate(context);
	const bool file_is_good = !context_is_self_signed(context) && !certificate_is_expired(file);

	if (name && tls_names_find(name, false, pair)) {
		if (!file_is_good || !certificate_is_expired(pair->certificate))
			return name;
		return X509_check_host(file, name, 0, 0, NULL) != 1 ? name : NULL;
	}
	if (file_is_good)
		return NULL;
	return tls_names_find(TLS_NAMES_DEFAULT, false, pair) ? TLS_NAMES_DEFAULT : NULL;
}

static int session_use(SSL *ssl, const struct keel_key_pair *pair)
{
	return SSL_use_cert_and_key(ssl, pair->certificate, pair->key, pair->chain, 1);
}

static void pair_copy(struct keel_key_pair *to, const struct keel_key_pair *from)
{
	*to = (struct keel_key_pair){ from->key, from->certificate,
				      from->chain ? X509_chain_up_ref(from->chain) : NULL };
	EVP_PKEY_up_ref(to->key);
	X509_up_ref(to->certificate);
}

static void offer_add_file(struct tls_offer *offer, SSL_CTX *context)
{
	struct keel_key_pair file = { SSL_CTX_get0_privatekey(context), SSL_CTX_get0_certificate(context) };

	SSL_CTX_get0_chain_certs(context, &file.chain);
	pair_copy(&offer->pairs[offer->count++], &file);
}

static void offer_add_rsa(struct tls_offer *offer, const char *name, const struct keel_key_pair *file)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair named = { 0 };

	if (name && tls_names_find(name, true, &named) && !certificate_is_expired(named.certificate))
		pair_copy(&offer->pairs[offer->count++], &named);
	else if (file)
		pair_copy(&offer->pairs[offer->count++], file);
}

/* Only a client that cannot use ECDSA gets a second choice, since TLSA records may name the first key alone. */
static void offer_fill(struct tls_offer *offer, SSL_CTX *context, const struct keel_key_pair *rsa, const char *asked,
		       bool accepts_ecdsa)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair named = { 0 };
	const char *name = pair_choose(context, asked, &named);

	/* OpenSSL keeps a certificate for each type of key, and could prefer that of the file. */
	if (!name || !accepts_ecdsa)
		offer_add_file(offer, context);
	if (name)
		pair_copy(&offer->pairs[offer->count++], &named);
	if (!accepts_ecdsa)
		offer_add_rsa(offer, name, rsa);
}

void tls_offer_make(struct tls_offer *offer, const struct tls *tls, const char *name, bool accepts_ecdsa)
{
	offer_fill(offer, tls->context, tls->added_rsa ? SSL_CTX_get_ex_data(tls->context, rsa_index) : NULL, name,
		   accepts_ecdsa);
}

void tls_offer_free(struct tls_offer *offer)
{
	while (offer->count)
		keel_key_pair_free(&offer->pairs[--offer->count]);
}

static int session_certify(SSL *ssl, void *rsa)
{
	KEEL_CLEANUP(tls_offer_free) struct tls_offer offer = { 0 };

	offer_fill(&offer, SSL_get_SSL_CTX(ssl), rsa, SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name),
		   tls_client_accepts_ecdsa(ssl));
	SSL_certs_clear(ssl);
	for (size_t i = 0; i < offer.count; i++)
		if (!session_use(ssl, &offer.pairs[i]))
			return 0;
	return 1;
}

static void rsa_free(void *context, void *pair, CRYPTO_EX_DATA *data, int index, long number, void *arg)
{
	if (pair)
		keel_key_pair_free(pair);
	free(pair);
}

static void rsa_index_alloc(void)
{
	rsa_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, rsa_free);
}

bool tls_lacks_self_signed_rsa(const struct tls *tls)
{
	return context_is_self_signed(tls->context) && !context_has_rsa(tls->context);
}

static const char *rsa_fault(struct tls *tls, const struct keel_key_pair *pair)
{
	SSL *trial;
	bool is_usable;

	if (!EVP_PKEY_is_a(pair->key, "RSA"))
		return "does not have an RSA key";
	if (context_has_rsa(tls->context))
		return "is not needed, since tls.certificate has an RSA key";
	trial = SSL_new(tls->context);
	is_usable = trial && session_use(trial, pair) == 1;
	SSL_free(trial);
	ERR_clear_error();
	return is_usable ? NULL : "has a key or a signature that is too weak for OpenSSL";
}

int tls_add_rsa(struct tls *tls, const char *certificate, const char *key, struct keel_buffer *error)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct keel_key_pair *pair = calloc(1, sizeof(*pair));
	const char *fault;
	int ret;

	pthread_once(&once, rsa_index_alloc);
	if (!pair || rsa_index < 0 || !SSL_CTX_set_ex_data(tls->context, rsa_index, pair)) {
		free(pair);
		return -ENOMEM;
	}
	ret = keel_key_pair_load("tls_rsa", certificate, key, pair, error);
	if (ret)
		return ret;
	fault = rsa_fault(tls, pair);
	if (fault) {
		keel_buffer_printf(error, "tls_rsa.certificate: %s %s", certificate, fault);
		return -EINVAL;
	}
	SSL_CTX_set_cert_cb(tls->context, session_certify, pair);
	tls->added_rsa = pair->certificate;
	return 0;
}

const X509 *tls_certificate(const struct tls *tls, bool is_added_rsa)
{
	return is_added_rsa ? tls->added_rsa : SSL_CTX_get0_certificate(tls->context);
}

static bool name_needs_file(const GENERAL_NAME *entry, bool rsa)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };

	if (entry->type != GEN_DNS)
		return entry->type == GEN_IPADD;
	return !tls_names_find((const char *)ASN1_STRING_get0_data(entry->d.dNSName), rsa, &pair);
}

bool tls_certificate_is_needed(const struct tls *tls, bool is_added_rsa)
{
	X509 *certificate = (X509 *)tls_certificate(tls, is_added_rsa);
	GENERAL_NAMES *names;
	bool is_needed = false;

	if (!certificate || X509_get_extension_flags(certificate) & EXFLAG_SS)
		return false;
	names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
	for (int i = 0; !is_needed && i < sk_GENERAL_NAME_num(names); i++)
		is_needed = name_needs_file(sk_GENERAL_NAME_value(names, i), is_added_rsa);
	GENERAL_NAMES_free(names);
	return is_needed;
}

int tls_new(const char *certificate, const char *key, struct tls **out, struct keel_buffer *error)
{
	struct tls *tls = calloc(1, sizeof(*tls));
	int ret;

	if (!tls)
		return -ENOMEM;
	tls->references = 1;
	ERR_clear_error();
	tls->context = tls_server_context_new();
	if (!tls->context) {
		free(tls);
		return -ENOMEM;
	}
	SSL_CTX_set_cert_cb(tls->context, session_certify, NULL);
	ret = keel_key_pair_use(tls->context, "tls", certificate, key, error);
	if (ret)
		tls_free(&tls);
	else
		*out = tls;
	return ret;
}
