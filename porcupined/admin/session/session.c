// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/session/session.h"

#include <errno.h>
#include <time.h>

#include "porcupined/account/password.h"
#include "porcupined/admin/web_record.h"
#include "porcupined/mail/value/account_ref.h"
#include "tools/lib/keel/number.h"

#define ACTIVE_SECONDS (12 * 3600)
#define CODE_SECONDS 300
#define SESSIONS_MAX 32 /* of an account */

struct session_start {
	const struct visitor *visitor;
	enum session_state state;
	char cookie[VISIT_COOKIE_SIZE];
};

/* The store holds no cookie, and one listener's cookie names no session at the other. */
static const char *session_name(const struct visitor *visitor, const char *cookie, char out[KEEL_WEB_DIGEST_SIZE])
{
	visit_derive(visitor->is_portal ? "portal" : "console", cookie, out);
	return out;
}

json_t *session_find(const struct visitor *visitor, const json_t *sessions)
{
	char name[KEEL_WEB_DIGEST_SIZE];

	return json_object_get(sessions, session_name(visitor, visitor->cookie, name));
}

json_int_t session_expiry(const json_t *session)
{
	return json_integer_value(json_object_get(session, "expires"));
}

static json_t *credential_new(const struct visitor *visitor)
{
	char digest[KEEL_WEB_DIGEST_SIZE];

	visit_derive("credential", visitor->account.hash, digest);
	return json_string(digest);
}

static bool session_is_valid(const struct visitor *visitor, const json_t *session)
{
	json_auto_t *credential = credential_new(visitor);

	return session_expiry(session) > time(NULL) && json_equal(credential, json_object_get(session, "credential"));
}

static int account_load(struct visitor *visitor)
{
	const char *encoded = visitor->cookie + strnlen(visitor->cookie, VISIT_SECRET_LENGTH);
	char address[STORE_ADDRESS_MAX] = "";
	struct mail_account find = { .call.timeout_ms = WEB_RECORD_TIMEOUT_MS,
				     .address = address,
				     .account = &visitor->account,
				     .current = true };

	if (keel_hex_decode(encoded, strlen(encoded) / 2, address))
		return -ENOENT;
	/* The store's hidden names begin with a control character. */
	if ((unsigned char)*address < ' ' || !strchr(address, '@'))
		return -ENOENT;
	mail_account(visitor->node->mail, &find);
	if (find.call.error)
		return find.call.error;
	return visitor->account.flags & STORE_ACCOUNT_DISABLED ? -ENOENT : 0;
}

enum session_state session_read(struct visitor *visitor, const json_t *session)
{
	if (!session_is_valid(visitor, session))
		return SESSION_ABSENT;
	visitor->by_token = json_is_true(json_object_get(session, "token"));
	visitor->authenticated = json_integer_value(json_object_get(session, "authenticated"));
	snprintf(visitor->stamp, sizeof(visitor->stamp), "%s",
		 json_string_value(json_object_get(session, "stamp")) ?: "");
	return json_is_true(json_object_get(session, "active")) ? SESSION_ACTIVE : SESSION_AWAITS_CODE;
}

enum session_state session_load(struct visitor *visitor)
{
	json_auto_t *sessions = NULL;
	int ret = account_load(visitor);

	if (!ret)
		ret = web_record_read(visitor->node->mail, &visitor->account, WEB_SESSIONS_KEY, &sessions);
	if (ret)
		return ret == -ENOENT ? SESSION_ABSENT : SESSION_UNKNOWN;
	return session_read(visitor, session_find(visitor, sessions));
}

int sessions_update(struct visitor *visitor, int (*edit)(json_t *sessions, void *arg), void *arg)
{
	return web_record_update(visitor->node->mail, &visitor->account, WEB_SESSIONS_KEY, edit, arg);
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
	const struct visitor *visitor = start->visitor;
	const bool active = start->state == SESSION_ACTIVE;
	const json_int_t expires = time(NULL) + (active ? ACTIVE_SECONDS : CODE_SECONDS);
	json_t *session = json_pack("{s:I, s:o, s:b, s:b, s:s, s:I}", "expires", expires, "credential",
				    credential_new(visitor), "active", active, "token", visitor->by_token, "stamp",
				    visitor->stamp, "authenticated", (json_int_t)visitor->authenticated);
	char name[KEEL_WEB_DIGEST_SIZE];

	/* One that awaits the code stays until it expires, since its form may come twice. */
	if (json_is_true(json_object_get(session_find(visitor, sessions), "active")))
		json_object_del(sessions, session_name(visitor, visitor->cookie, name));
	sessions_prune(sessions);
	return json_object_set_new(sessions, session_name(visitor, start->cookie, name), session) ? -ENOMEM : 0;
}

/* The browser's webmail would keep the pass of another account's session, and the new user's logout would not end it. */
static int session_end_previous(const struct visitor *visitor)
{
	struct visitor previous = *visitor;
	const int ret = account_load(&previous);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	/* sessions_add() replaces the account's own session. */
	if (account_is_same(&previous.account, &visitor->account))
		return 0;
	return session_end(&previous);
}

int session_start(struct visitor *visitor, enum session_state state)
{
	struct session_start start = { visitor, state };
	int ret;

	if (visitor->is_portal) {
		ret = session_end_previous(visitor);
		if (ret)
			return ret;
	}
	keel_web_secret_generate(start.cookie);
	keel_hex_encode(visitor->account.address, strlen(visitor->account.address), start.cookie + VISIT_SECRET_LENGTH);
	ret = sessions_update(visitor, sessions_add, &start);
	if (!ret)
		memcpy(visitor->cookie, start.cookie, sizeof(start.cookie));
	return ret;
}

static int sessions_remove_own(json_t *sessions, void *arg)
{
	const struct visitor *visitor = arg;
	char name[KEEL_WEB_DIGEST_SIZE];

	return json_object_del(sessions, session_name(visitor, visitor->cookie, name)) ? -ENOENT : 0;
}

int session_end(struct visitor *visitor)
{
	int ret = account_load(visitor);

	if (!ret)
		ret = sessions_update(visitor, sessions_remove_own, visitor);
	/* Also after an error: the next user of this browser must not find the session. */
	keel_web_secret_generate(visitor->cookie);
	return ret == -ENOENT ? 0 : ret;
}

/* Also binds the session to the password in the visitor's account. */
static int sessions_keep_own(json_t *sessions, void *arg)
{
	const struct visitor *visitor = arg;
	json_auto_t *own = json_incref(session_find(visitor, sessions));
	char name[KEEL_WEB_DIGEST_SIZE];

	if (!own)
		return -ENOENT;
	json_object_clear(sessions);
	if (json_object_set_new(own, "credential", credential_new(visitor)))
		return -ENOMEM;
	return json_object_set(sessions, session_name(visitor, visitor->cookie, name), own) ? -ENOMEM : 0;
}

int session_end_others(struct visitor *visitor)
{
	return sessions_update(visitor, sessions_keep_own, visitor);
}

void session_keep(struct visitor *visitor, const char *password)
{
	if (account_load(visitor))
		return;
	/* An administrator may have set yet another password, to end this very session. */
	if (!password_verify(visitor->account.hash, password))
		session_end_others(visitor);
}
