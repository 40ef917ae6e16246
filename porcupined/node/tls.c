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
#include "porcupined/node/tls_tickets.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/key_pair.h"

struct tls {
	_Atomic unsigned references;
	SSL_CTX *context;
	const X509 *added_rsa; /* the context owns it */
};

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

static bool client_accepts_ecdsa(SSL *ssl)
{
	const STACK_OF(SSL_CIPHER) *ciphers = SSL_get_client_ciphers(ssl);
	bool has_cipher = SSL_version(ssl) >= TLS1_3_VERSION;
	int algorithm;

	for (int i = 0; !has_cipher && i < sk_SSL_CIPHER_num(ciphers); i++)
		has_cipher = SSL_CIPHER_get_auth_nid(sk_SSL_CIPHER_value(ciphers, i)) == NID_auth_ecdsa;
	for (int i = 0; has_cipher && SSL_get_sigalgs(ssl, i, NULL, NULL, &algorithm, NULL, NULL); i++)
		if (algorithm == NID_ecdsa_with_SHA256)
			return true;
	return false;
}

static int session_use(SSL *ssl, const struct keel_key_pair *pair)
{
	return SSL_use_cert_and_key(ssl, pair->certificate, pair->key, pair->chain, 1);
}

static int session_add_rsa(SSL *ssl, const char *name, const struct keel_key_pair *file)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };

	if (name && tls_names_find(name, true, &pair) && !certificate_is_expired(pair.certificate))
		return session_use(ssl, &pair);
	return file ? session_use(ssl, file) : 1;
}

/* Only a client that cannot use ECDSA gets a second choice, since TLSA records may name the first key alone. */
static int session_certify(SSL *ssl, void *rsa)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };
	const char *name = pair_choose(SSL_get_SSL_CTX(ssl), SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name), &pair);
	const bool accepts_ecdsa = client_accepts_ecdsa(ssl);

	/* OpenSSL keeps a certificate for each type of key, and could prefer that of the file. */
	if (name && accepts_ecdsa)
		SSL_certs_clear(ssl);
	if (name && !session_use(ssl, &pair))
		return 0;
	return accepts_ecdsa ? 1 : session_add_rsa(ssl, name, rsa);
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
	static const unsigned char session_id[] = "porcupined";
	struct tls *tls = calloc(1, sizeof(*tls));
	int ret;

	if (!tls)
		return -ENOMEM;
	tls->references = 1;
	ERR_clear_error();
	tls->context = SSL_CTX_new(TLS_server_method());
	if (!tls->context) {
		free(tls);
		return -ENOMEM;
	}
	SSL_CTX_set_min_proto_version(tls->context, TLS1_2_VERSION);
	/* tickets need no cache here; buffers of idle sessions are given back */
	SSL_CTX_set_session_cache_mode(tls->context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_session_id_context(tls->context, session_id, sizeof(session_id) - 1);
	SSL_CTX_set_mode(tls->context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
					       SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	SSL_CTX_set_options(tls->context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
						  SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
	tls_tickets_enable(tls->context);
	SSL_CTX_set_cert_cb(tls->context, session_certify, NULL);
	ret = keel_key_pair_use(tls->context, "tls", certificate, key, error);
	if (ret)
		tls_free(&tls);
	else
		*out = tls;
	return ret;
}

struct tls *tls_get(struct tls *tls)
{
	if (tls)
		atomic_fetch_add_explicit(&tls->references, 1, memory_order_relaxed);
	return tls;
}

void tls_free(struct tls **at)
{
	struct tls *tls = keel_take(*at);

	if (!tls || atomic_fetch_sub_explicit(&tls->references, 1, memory_order_acq_rel) != 1)
		return;
	SSL_CTX_free(tls->context);
	free(tls);
}

SSL *tls_session(struct tls *tls, int fd)
{
	SSL *ssl = SSL_new(tls->context);

	if (ssl && fd >= 0 && SSL_set_fd(ssl, fd) != 1) {
		SSL_free(ssl);
		ssl = NULL;
	}
	if (ssl)
		SSL_set_accept_state(ssl);
	return ssl;
}

void tls_describe(SSL *ssl, char *out, size_t n)
{
	snprintf(out, n, "%s %s", SSL_get_version(ssl), SSL_get_cipher_name(ssl));
}

SSL_CTX *tls_client_new(bool verify)
{
	SSL_CTX *tls = SSL_CTX_new(TLS_client_method());

	if (!tls)
		return NULL;
	SSL_CTX_set_min_proto_version(tls, TLS1_2_VERSION);
	SSL_CTX_set_options(tls, SSL_OP_NO_COMPRESSION | SSL_OP_IGNORE_UNEXPECTED_EOF);
	if (verify) {
		SSL_CTX_set_default_verify_paths(tls);
		SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
	}
	ERR_clear_error();
	return tls;
}

SSL *tls_client_session(SSL_CTX *client, const char *name, const struct sockaddr *address)
{
	SSL *ssl = SSL_new(client);
	char peer[KEEL_ENDPOINT_TEXT];
	uint64_t key;

	if (!ssl)
		return NULL;
	keel_endpoint_peer(address, peer, &key);
	/* RFC 6066 3: a literal is never sent as a name */
	if (*name == '[' ? X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), peer)
			 : SSL_set_tlsext_host_name(ssl, name) && SSL_set1_host(ssl, name))
		return ssl;
	SSL_free(ssl);
	return NULL;
}
