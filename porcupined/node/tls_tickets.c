// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls_tickets.h"

#include <openssl/core_names.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdbool.h>
#include <string.h>

#include "tools/lib/keel/clock.h"

#define PERIOD_SECONDS 7200 /* a ticket's lifetime; a key seals for one period, and opens for one more */
#define NAME_SIZE 16
#define IV_SIZE 16

/* See SSL_CTX_set_tlsext_ticket_key_evp_cb(3). */
enum ticket_result { TICKET_ERROR = -1, TICKET_NO_KEY, TICKET_READY, TICKET_RENEW };

struct ticket_key {
	uint8_t name[NAME_SIZE], cipher[32], mac[32];
	time_t created; /* CLOCK_BOOTTIME */
	bool exists;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct ticket_key current, previous;

static void keys_rotate(time_t now)
{
	if (!current.exists || now - current.created >= PERIOD_SECONDS) {
		previous = current;
		current.exists = RAND_bytes(current.name, NAME_SIZE) == 1 &&
				 RAND_priv_bytes(current.cipher, sizeof(current.cipher)) == 1 &&
				 RAND_priv_bytes(current.mac, sizeof(current.mac)) == 1;
		current.created = now;
	}
	if (now - previous.created >= (time_t)2 * PERIOD_SECONDS)
		explicit_bzero(&previous, sizeof(previous));
}

/* Copies the key with that name, or the current one for NULL. Leaves *key alone if there is none. */
static void key_find(const uint8_t *name, struct ticket_key *key)
{
	pthread_mutex_lock(&lock);
	keys_rotate(keel_clock_read(CLOCK_BOOTTIME).tv_sec);
	if (!name || !memcmp(name, current.name, NAME_SIZE))
		*key = current;
	else if (!memcmp(name, previous.name, NAME_SIZE))
		*key = previous;
	pthread_mutex_unlock(&lock);
}

static bool key_apply(struct ticket_key *key, uint8_t *iv, EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int seals)
{
	char digest[] = "SHA256";
	const OSSL_PARAM parameters[] = { OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
					  OSSL_PARAM_END };

	if (seals && RAND_bytes(iv, IV_SIZE) != 1)
		return false;
	if (!EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), NULL, key->cipher, iv, seals))
		return false;
	return EVP_MAC_init(mac, key->mac, sizeof(key->mac), parameters);
}

static int ticket_prepare(SSL *ssl, uint8_t *name, uint8_t *iv, EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int seals)
{
	struct ticket_key key = { 0 };
	bool applied;

	key_find(seals ? NULL : name, &key);
	if (!key.exists)
		return TICKET_NO_KEY;
	if (seals)
		memcpy(name, key.name, NAME_SIZE);
	applied = key_apply(&key, iv, cipher, mac, seals);
	explicit_bzero(&key, sizeof(key));
	if (!applied)
		return TICKET_ERROR;
	/* A TLS 1.3 client uses a ticket once (RFC 8446 C.4). */
	return !seals && SSL_version(ssl) >= TLS1_3_VERSION ? TICKET_RENEW : TICKET_READY;
}

void tls_tickets_enable(SSL_CTX *context)
{
	pthread_mutex_lock(&lock);
	explicit_bzero(&current, sizeof(current));
	explicit_bzero(&previous, sizeof(previous));
	pthread_mutex_unlock(&lock);
	/* Each resumed session gets the next one. */
	SSL_CTX_set_num_tickets(context, 1);
	SSL_CTX_set_timeout(context, PERIOD_SECONDS);
	SSL_CTX_set_tlsext_ticket_key_evp_cb(context, ticket_prepare);
}
