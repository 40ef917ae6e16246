// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls_server.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/node/tls.h"
#include "porcupined/node/tls_tickets.h"
#include "tools/lib/keel/cleanup.h"

SSL_CTX *tls_server_context_new(void)
{
	static const unsigned char session_id[] = "porcupined";
	SSL_CTX *context = SSL_CTX_new(TLS_server_method());

	if (!context)
		return NULL;
	SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	/* tickets need no cache here; buffers of idle sessions are given back */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_session_id_context(context, session_id, sizeof(session_id) - 1);
	SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
					  SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_NO_COMPRESSION |
					     SSL_OP_IGNORE_UNEXPECTED_EOF);
	tls_tickets_enable(context);
	return context;
}

bool tls_client_accepts_ecdsa(SSL *ssl)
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
