// SPDX-License-Identifier: GPL-2.0-or-later
/* A front's TLS server. The core chooses the certificates for each server name, and keeps their keys. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/front/process/core.h"
#include "porcupined/front/process/remote_key.h"
#include "porcupined/node/tls.h"
#include "porcupined/node/tls_server.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/key_pair.h"

#define CHAINS_MAX 32
#define OFFERS_MAX 8

/* Parsing a certificate costs more than a handshake. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct cached_chain {
	struct keel_buffer encoded;
	STACK_OF(X509) * certificates;
} chains[CHAINS_MAX];
static size_t next_chain;

/* The core's choice depends on the time, since certificates expire. So an answer is used only within its second. */
static _Thread_local struct cached_offer {
	struct keel_buffer request;
	uint64_t epoch;
	time_t second;
	struct tls_offer offer;
} offers[OFFERS_MAX];
static _Thread_local size_t next_offer;

static STACK_OF(X509) * chain_parse(const uint8_t *data, size_t len)
{
	STACK_OF(X509) *certificates = sk_X509_new_null();
	const uint8_t *end = data + len;

	while (certificates && data < end) {
		X509 *certificate = d2i_X509(NULL, &data, end - data);

		if (certificate && sk_X509_push(certificates, certificate))
			continue;
		X509_free(certificate);
		sk_X509_pop_free(keel_take(certificates), X509_free);
	}
	return certificates;
}

static struct cached_chain *chain_cache(const uint8_t *data, size_t len)
{
	struct cached_chain *chain;

	for (chain = chains; chain < chains + CHAINS_MAX; chain++)
		if (chain->certificates && chain->encoded.len == len && !memcmp(chain->encoded.data, data, len))
			return chain;
	chain = &chains[next_chain++ % CHAINS_MAX];
	sk_X509_pop_free(keel_take(chain->certificates), X509_free);
	keel_buffer_free(&chain->encoded);
	if (!keel_buffer_append(&chain->encoded, data, len))
		chain->certificates = chain_parse(data, len);
	return chain;
}

static bool pair_decode(struct codec *c, struct keel_key_pair *pair)
{
	STACK_OF(X509) * certificates;
	const uint8_t *data = NULL;
	uint64_t number = 0;
	size_t len = 0;

	codec_u64(c, &number);
	codec_slice(c, &data, &len);
	pthread_mutex_lock(&lock);
	certificates = chain_cache(data, len)->certificates;
	pair->chain = certificates ? X509_chain_up_ref(certificates) : NULL;
	pthread_mutex_unlock(&lock);
	pair->certificate = sk_X509_shift(pair->chain);
	pair->key = pair->certificate ? remote_key_new(X509_get0_pubkey(pair->certificate), number) : NULL;
	return pair->key != NULL;
}

/* Takes over the request. */
static bool offer_fetch(struct tls_offer *offer, struct keel_buffer *request)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };

	while (offer->count)
		keel_key_pair_free(&offer->pairs[--offer->count]);
	if (core_ask(LINK_TLS_OFFER, request, &answer) < 0)
		return false;
	for (struct codec c = core_answer_reader(&answer); codec_more(&c);) {
		keel_assert(offer->count < KEEL_COUNT(offer->pairs));
		if (!pair_decode(&c, &offer->pairs[offer->count++]))
			return false;
	}
	return true;
}

/* Returns NULL after an error. */
static const struct tls_offer *offer_find(struct keel_buffer *request)
{
	const uint64_t epoch = core_shared->tls_epoch;
	const time_t second = time(NULL);
	struct cached_offer *cached;

	for (cached = offers; cached < offers + OFFERS_MAX; cached++) {
		if (cached->epoch != epoch || cached->second != second)
			continue;
		if (cached->request.len == request->len && !memcmp(cached->request.data, request->data, request->len))
			return &cached->offer;
	}
	cached = &offers[next_offer++ % OFFERS_MAX];
	cached->second = 0;
	keel_buffer_clear(&cached->request);
	if (keel_buffer_append(&cached->request, request->data, request->len) || !offer_fetch(&cached->offer, request))
		return NULL;
	cached->epoch = epoch;
	cached->second = second;
	return &cached->offer;
}

static int session_certify(SSL *ssl, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer request = { 0 };
	const char *name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
	struct codec c = codec_writer(&request);
	const struct tls_offer *offer;

	codec_optional_text(&c, &name);
	codec_flag(&c, tls_client_accepts_ecdsa(ssl));
	offer = request.failed ? NULL : offer_find(&request);
	if (!offer)
		return 0;
	for (const struct keel_key_pair *pair = offer->pairs; pair < offer->pairs + offer->count; pair++)
		if (SSL_use_cert_and_key(ssl, pair->certificate, pair->key, pair->chain, 1) != 1)
			return 0;
	return 1;
}

struct tls *core_tls_new(void)
{
	struct tls *tls = malloc(sizeof(*tls));

	if (!tls)
		return NULL;
	*tls = (struct tls){ .references = 1, .context = tls_server_context_new() };
	if (!tls->context) {
		free(tls);
		return NULL;
	}
	SSL_CTX_set_cert_cb(tls->context, session_certify, NULL);
	return tls;
}
