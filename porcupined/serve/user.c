// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/serve/user.h"

#include <errno.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "porcupined/mail/mail.h"
#include "porcupined/net/admission.h"
#include "porcupined/net/loop.h"

struct connection_user {
	struct store_id account;
	uint64_t password; /* user_key() of its hash */
	char address[];
};

static uint8_t key_secret[16];

static void key_secret_init(void)
{
	RAND_bytes(key_secret, sizeof(key_secret));
}

uint64_t user_key(const char *text, uint64_t number)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	uint8_t input[sizeof(key_secret) + sizeof(number) + STORE_ADDRESS_MAX + STORE_HASH_MAX];
	const size_t start = sizeof(key_secret) + sizeof(number), len = strnlen(text, sizeof(input) - start);
	uint8_t digest[SHA256_DIGEST_LENGTH];
	uint64_t key;

	pthread_once(&once, key_secret_init);
	memcpy(input, key_secret, sizeof(key_secret));
	memcpy(input + sizeof(key_secret), &number, sizeof(number));
	memcpy(input + start, text, len);
	SHA256(input, start + len, digest);
	memcpy(&key, digest, sizeof(key));
	return key;
}

uint64_t user_owner(const struct store_account *account)
{
	uint64_t halves[2];

	memcpy(halves, account->id.octet, sizeof(halves));
	return halves[0] ^ halves[1];
}

static bool user_matches(const struct connection *c, const struct connection_user *user)
{
	struct store_account account;
	struct mail_account find = { .call = { .nowait = true, .synced = true },
				     .address = user->address,
				     .account = &account };

	mail_account(c->loop->node->mail, &find);
	/* Nothing announces a change on another node, so the question is repeated at the next tick. */
	if (find.cached) {
		c->loop->is_valid = user_is_valid;
		c->loop->review_due = true;
	}
	/* A store that cannot answer is no reason to end every session. */
	if (find.call.error)
		return find.call.error != -ENOENT;
	return !(account.flags & STORE_ACCOUNT_DISABLED) && !memcmp(&account.id, &user->account, sizeof(account.id)) &&
	       user_key(account.hash, 0) == user->password;
}

bool user_is_valid(const struct connection *c)
{
	return user_matches(c, c->user);
}

/* Counting by protocol keeps idle IMAP sessions from using up submission. */
static bool user_count(struct connection *c, const char *address)
{
	return admission_login(c, c->rules->sessions_per_user ? user_key(address, (uintptr_t)c->kind) : 0);
}

int user_attach(struct connection *c, const struct store_account *account)
{
	const size_t size = strlen(account->address) + 1;
	struct connection_user *user = malloc(sizeof(*user) + size);
	int ret = 0;

	if (!user)
		return -EAGAIN;
	*user = (struct connection_user){ account->id, user_key(account->hash, 0) };
	memcpy(user->address, account->address, size);
	if (!user_matches(c, user))
		ret = -EAGAIN;
	else if (!user_count(c, user->address))
		ret = -EUSERS;
	if (ret) {
		free(user);
		return ret;
	}
	free(c->user);
	c->user = user;
	return 0;
}
