// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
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
};

static bool certificate_is_expired(const X509 *certificate)
{
	return X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
}

/* Returns false if the client gets the certificate of the file, which context has. name is NULL without SNI. */
static bool pair_choose(SSL_CTX *context, const char *name, struct keel_key_pair *pair)
{
	X509 *file = SSL_CTX_get0_certificate(context);
	const bool file_is_good = !(X509_get_extension_flags(file) & EXFLAG_SS) && !certificate_is_expired(file);

	if (name && tls_names_find(name, pair)) {
		if (!file_is_good || !certificate_is_expired(pair->certificate))
			return true;
		return X509_check_host(file, name, 0, 0, NULL) != 1;
	}
	if (file_is_good)
		return false;
	return tls_names_find(TLS_NAMES_DEFAULT, pair);
}

static int session_certify(SSL *ssl, void *arg)
{
	KEEL_CLEANUP(keel_key_pair_free) struct keel_key_pair pair = { 0 };

	if (!pair_choose(SSL_get_SSL_CTX(ssl), SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name), &pair))
		return 1;
	/* OpenSSL keeps a certificate for each type of key, and could prefer that of the file. */
	SSL_certs_clear(ssl);
	return SSL_use_cert_and_key(ssl, pair.certificate, pair.key, pair.chain, 1);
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
