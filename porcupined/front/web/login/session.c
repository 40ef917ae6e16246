// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/session.h"

#include <errno.h>
#include <time.h>

#include "porcupined/account/password.h"
#include "porcupined/admin/web_record.h"
#include "tools/lib/keel/number.h"

#define FRESH_SECONDS 300
#define ACTIVE_SECONDS (12 * 3600)
#define CODE_SECONDS 300
#define SESSIONS_MAX 32 /* of an account */
#define SECRET_LENGTH (KEEL_WEB_COOKIE_SIZE - 1)

struct session_start {
	const struct exchange *exchange;
	enum session_state state;
	char cookie[EXCHANGE_COOKIE_SIZE];
};

/* The store holds no cookie, and one listener's cookie names no session at the other. */
static const char *session_name(const struct exchange *exchange, const char *cookie, char out[KEEL_WEB_DIGEST_SIZE])
{
	exchange_derive(exchange->visit.is_portal ? "portal" : "console", cookie, out);
	return out;
}

static json_t *session_find(const struct exchange *exchange, const json_t *sessions)
{
	char name[KEEL_WEB_DIGEST_SIZE];

	return json_object_get(sessions, session_name(exchange, exchange->cookie, name));
}

static json_int_t session_expiry(const json_t *session)
{
	return json_integer_value(json_object_get(session, "expires"));
}

static json_t *credential_new(const struct exchange *exchange)
{
	char digest[KEEL_WEB_DIGEST_SIZE];

	exchange_derive("credential", exchange->account.hash, digest);
	return json_string(digest);
}

static bool session_is_valid(const struct exchange *exchange, const json_t *session)
{
	json_auto_t *credential = credential_new(exchange);

	return session_expiry(session) > time(NULL) && json_equal(credential, json_object_get(session, "credential"));
}

/* By address, since a node of release 0.2.0 cannot look up a reference. */
static int account_load(struct exchange *exchange)
{
	const char *encoded = exchange->cookie + strnlen(exchange->cookie, SECRET_LENGTH);
	char address[STORE_ADDRESS_MAX] = "";
	struct mail_account find = { .call.timeout_ms = WEB_RECORD_TIMEOUT_MS,
				     .address = address,
				     .account = &exchange->account,
				     .current = true };

	if (keel_hex_decode(encoded, strlen(encoded) / 2, address))
		return -ENOENT;
	/* The store's hidden names begin with a control character. */
	if ((unsigned char)*address < ' ' || !strchr(address, '@'))
		return -ENOENT;
	mail_account(exchange->visit.node->mail, &find);
	if (find.call.error)
		return find.call.error;
	return exchange->account.flags & STORE_ACCOUNT_DISABLED ? -ENOENT : 0;
}

enum session_state session_load(struct exchange *exchange)
{
	json_auto_t *sessions = NULL;
	const json_t *session;
	int ret = account_load(exchange);

	if (!ret)
		ret = web_record_read(exchange->visit.node->mail, &exchange->account, WEB_SESSIONS_KEY, &sessions);
	if (ret)
		return ret == -ENOENT ? SESSION_ABSENT : SESSION_UNKNOWN;
	session = session_find(exchange, sessions);
	if (!session_is_valid(exchange, session))
		return SESSION_ABSENT;
	exchange->visit.by_token = json_is_true(json_object_get(session, "token"));
	exchange->authenticated = json_integer_value(json_object_get(session, "authenticated"));
	/* The provider has only just checked the user, who may have no password to give. */
	exchange->visit.principal.has_proof = exchange->authenticated > time(NULL) - FRESH_SECONDS;
	snprintf(exchange->stamp, sizeof(exchange->stamp), "%s",
		 json_string_value(json_object_get(session, "stamp")) ?: "");
	return json_is_true(json_object_get(session, "active")) ? SESSION_ACTIVE : SESSION_AWAITS_CODE;
}

static int sessions_update(struct exchange *exchange, int (*edit)(json_t *sessions, void *arg), void *arg)
{
	return web_record_update(exchange->visit.node->mail, &exchange->account, WEB_SESSIONS_KEY, edit, arg);
}

/* The next to expire gives way, so logins that lack the second factor displace each other. */
static void sessions_prune(json_t *sessions)
{
	const char *name, *first = NULL;
	json_t *session;
	void *next;

	json_object_foreach_safe(sessions, next, name, session) {
		if (session_expiry(session) <= time(NULL))
			json_object_del(sessions, name);
		else if (!first || session_expiry(session) < session_expiry(json_object_get(sessions, first)))
			first = name;
	}
	if (json_object_size(sessions) >= SESSIONS_MAX)
		json_object_del(sessions, first);
}

static int sessions_add(json_t *sessions, void *arg)
{
	const struct session_start *start = arg;
	const struct exchange *exchange = start->exchange;
	const bool active = start->state == SESSION_ACTIVE;
	const json_int_t expires = time(NULL) + (active ? ACTIVE_SECONDS : CODE_SECONDS);
	json_t *session = json_pack("{s:I, s:o, s:b, s:b, s:s, s:I}", "expires", expires, "credential",
				    credential_new(exchange), "active", active, "token", exchange->visit.by_token,
				    "stamp", exchange->stamp, "authenticated", (json_int_t)exchange->authenticated);
	char name[KEEL_WEB_DIGEST_SIZE];

	/* One that awaits the code stays until it expires, since its form may come twice. */
	if (json_is_true(json_object_get(session_find(exchange, sessions), "active")))
		json_object_del(sessions, session_name(exchange, exchange->cookie, name));
	sessions_prune(sessions);
	return json_object_set_new(sessions, session_name(exchange, start->cookie, name), session) ? -ENOMEM : 0;
}

int session_start(struct exchange *exchange, enum session_state state)
{
	struct session_start start = { exchange, state };
	int ret;

	keel_web_secret_generate(start.cookie);
	keel_hex_encode(exchange->account.address, strlen(exchange->account.address), start.cookie + SECRET_LENGTH);
	ret = sessions_update(exchange, sessions_add, &start);
	if (!ret)
		memcpy(exchange->cookie, start.cookie, sizeof(start.cookie));
	return ret;
}

static int sessions_remove_own(json_t *sessions, void *arg)
{
	const struct exchange *exchange = arg;
	char name[KEEL_WEB_DIGEST_SIZE];

	return json_object_del(sessions, session_name(exchange, exchange->cookie, name)) ? -ENOENT : 0;
}

int session_end(struct exchange *exchange)
{
	int ret = account_load(exchange);

	if (!ret)
		ret = sessions_update(exchange, sessions_remove_own, exchange);
	/* Also after an error: the next user of this browser must not find the session. */
	keel_web_secret_generate(exchange->cookie);
	return ret == -ENOENT ? 0 : ret;
}

/* Also binds the session to the password in the exchange's account. */
static int sessions_keep_own(json_t *sessions, void *arg)
{
	const struct exchange *exchange = arg;
	json_auto_t *own = json_incref(session_find(exchange, sessions));
	char name[KEEL_WEB_DIGEST_SIZE];

	if (!own)
		return -ENOENT;
	json_object_clear(sessions);
	if (json_object_set_new(own, "credential", credential_new(exchange)))
		return -ENOMEM;
	return json_object_set(sessions, session_name(exchange, exchange->cookie, name), own) ? -ENOMEM : 0;
}

int session_end_others(struct exchange *exchange)
{
	return sessions_update(exchange, sessions_keep_own, exchange);
}

/* After an error, the user logs in again. */
void visit_session_keep(struct visit *visit, const char *password)
{
	struct exchange *exchange = exchange_of(visit);

	if (account_load(exchange))
		return;
	/* An administrator may have set yet another password, to end this very session. */
	if (!password_verify(exchange->account.hash, password))
		session_end_others(exchange);
}
