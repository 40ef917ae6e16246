// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/user.h"

#include <errno.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "porcupined/account/login/app_login.h"
#include "porcupined/account/login/login.h"
#include "porcupined/mail/mail.h"
#include "porcupined/mail/value/standing.h"
#include "porcupined/net/limits.h"

struct login_user {
	struct store_id account;
	uint64_t password;   /* user_key() of its hash */
	uint64_t app_lsn;    /* the account's when the application password was last found; 0 for another password */
	uint64_t asked_lsn;  /* the same for the look-up in progress, or 0 */
	const char *entered; /* the address that a master user has logged in as, within this allocation; or NULL */
	struct store_id entered_id;
	bool app_is_removed;
	bool by_own_password;
	char address[]; /* the digest of the application password follows its NUL */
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

static void review_again(struct loop *loop)
{
	loop->review_due = true;
}

/* Returns 0 or -errno. */
static int account_find(const struct login_client *c, const char *address, struct store_account *account)
{
	struct mail_account find = { .call = { .nowait = true, .synced = true },
				     .address = address,
				     .account = account };

	mail_account(c->loop->node->mail, &find);
	/* Nothing announces a change on another node, so the question is repeated at the next tick. */
	if (find.cached)
		review_again(c->loop);
	return find.call.error;
}

static bool entered_account_exists(const struct login_client *c, const struct login_user *user)
{
	struct store_account account;
	const int error = account_find(c, user->entered, &account);

	return error ? error != -ENOENT : !memcmp(&account.id, &user->entered_id, sizeof(account.id));
}

/* By the loop's rules, which are newer than those of a session. */
bool user_needs_app_password(const struct login_client *c, const struct store_account *account)
{
	return account->flags & STORE_ACCOUNT_WEB_PASSWORD && c->loop->rules->own_password != OWN_PASSWORD_ALWAYS;
}

/* Fills *account, whose lsn is 0 if the store cannot answer. */
static bool user_matches(const struct login_client *c, const struct login_user *user, struct store_account *account)
{
	const int error = account_find(c, user->address, account);

	if (user->entered && !entered_account_exists(c, user))
		return false;
	/* A store that cannot answer is no reason to end every session. */
	if (error) {
		account->lsn = 0;
		return error != -ENOENT;
	}
	if (user->entered && !(account->flags & STORE_ACCOUNT_MASTER))
		return false;
	if (user->by_own_password && user_needs_app_password(c, account))
		return false;
	return !(account->flags & STORE_ACCOUNT_DISABLED) &&
	       !memcmp(&account->id, &user->account, sizeof(account->id)) &&
	       user_key(account->hash, 0) == user->password;
}

static void app_record_result(struct login_client *c, int error)
{
	struct login_user *user = c->user;

	if (!error)
		user->app_lsn = user->asked_lsn;
	user->app_is_removed = error == -ENOENT || error == -EKEYREVOKED;
	user->asked_lsn = 0;
	review_again(c->loop);
}

static void app_reviewed(void *arg, int error)
{
	if (login_client_drop(arg))
		app_record_result(arg, error);
}

static void app_review(struct login_client *c, const struct store_account *account)
{
	struct login_user *user = c->user;
	const char *digest = user->address + strlen(user->address) + 1;
	const int ret = app_login_find(c->loop, &(struct app_login_request){ account, digest, false, app_reviewed, c });

	user->asked_lsn = account->lsn;
	if (ret == -EINPROGRESS)
		login_client_hold(c);
	else
		app_record_result(c, ret);
}

bool user_is_valid(struct login_client *c)
{
	const struct login_user *user = c->user;
	struct store_account account;

	if (user->app_is_removed || !user_matches(c, user, &account))
		return false;
	if (user->app_lsn && account.lsn && account.lsn != user->app_lsn && !user->asked_lsn)
		app_review(c, &account);
	return !user->app_is_removed;
}

static void user_uncount(struct login_client *c)
{
	limits_leave(c->loop->node->limits, c->user_key);
}

/* Counting by protocol keeps idle IMAP sessions from using up submission. */
static bool user_count(struct login_client *c, const char *address)
{
	if (!c->rules->settings.sessions_per_user)
		return true;
	c->user_key = user_key(address, (uintptr_t)c->kind);
	if (!limits_enter(c->loop->node->limits, c->user_key, c->rules->settings.sessions_per_user))
		return false;
	c->uncount = user_uncount;
	return true;
}

int user_attach(const struct login *login, const struct store_account *entered)
{
	struct login_client *c = login->client;
	const struct store_account *account = &login->account;
	const char *app_digest = login->is_app ? login->digest : NULL;
	const size_t size = strlen(account->address) + 1;
	const size_t digest_size = app_digest ? APP_PASSWORD_DIGEST_SIZE : 0;
	const size_t entered_size = entered ? strlen(entered->address) + 1 : 0;
	struct login_user *user = malloc(sizeof(*user) + size + digest_size + entered_size);
	struct store_account current;
	int ret = 0;

	if (!user)
		return -EAGAIN;
	*user = (struct login_user){ account->id, user_key(account->hash, 0) };
	user->by_own_password = login_uses_own_password(login);
	memcpy(user->address, account->address, size);
	if (app_digest) {
		memcpy(user->address + size, app_digest, APP_PASSWORD_DIGEST_SIZE);
		user->app_lsn = account->lsn;
	}
	if (entered) {
		user->entered = memcpy(user->address + size + digest_size, entered->address, entered_size);
		user->entered_id = entered->id;
	}
	if (!user_matches(c, user, &current))
		ret = -EAGAIN;
	else if (!user_count(c, entered ? user->entered : user->address))
		ret = -EUSERS;
	if (ret) {
		free(user);
		return ret;
	}
	c->user = user;
	/* The review that followed a removal during this login did not see the session. */
	if (app_digest && current.lsn != account->lsn)
		review_again(c->loop);
	return 0;
}
