// SPDX-License-Identifier: GPL-2.0-or-later
/* The steps of a login to the pages, and the check that precedes all other pages. */
#include <errno.h>
#include <time.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/admin/role/role.h"
#include "porcupined/admin/session/session.h"
#include "porcupined/admin/session/stamp.h"
#include "porcupined/mail/value/account_ref.h"
#include "tools/lib/keel/log.h"

#define FRESH_SECONDS 300

/* Returns 0 or -errno; -EACCES at the console for an account without a role. */
static int principal_set(struct visitor *visitor)
{
	struct principal *principal = &visitor->principal;
	int ret;

	if (visitor->is_portal) {
		principal->role = ROLE_USER;
		memcpy(principal->name, visitor->account.address, sizeof(principal->name));
		return 0;
	}
	ret = principal_load(visitor->node->mail, &visitor->account, principal);
	if (ret)
		return ret;
	return principal->role > ROLE_USER ? 0 : -EACCES;
}

/* ---- logins ---- */

static enum visit_verdict login_defer(const struct visitor *visitor, int error)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot start a web session", "user", visitor->account.address,
			 "why", strerror(-error), NULL);
	return VISIT_UNAVAILABLE;
}

static enum visit_verdict login_finish(struct visitor *visitor, enum session_state state)
{
	const int ret = session_start(visitor, state);

	if (ret)
		return login_defer(visitor, ret);
	if (state != SESSION_ACTIVE)
		return VISIT_AWAITS_CODE;
	web_login_note(&visitor->client, &visitor->account, visitor->by_token);
	return VISIT_OK;
}

enum visit_verdict visitor_enter(struct visitor *visitor)
{
	bool needs_code = true;
	int ret = principal_set(visitor);

	if (ret == -EACCES) {
		web_login_note_refusal(&visitor->client, visitor->account.address, "the account has no role", false);
		return VISIT_NO_ROLE;
	}
	if (visitor->by_token)
		stamp_take_by_token(visitor);
	if (!ret)
		ret = second_factor_find(visitor, &needs_code);
	if (ret)
		return login_defer(visitor, ret);
	return login_finish(visitor, needs_code ? SESSION_AWAITS_CODE : SESSION_ACTIVE);
}

/* For an error of web_login_verify(). */
static enum visit_verdict refusal_explain(const struct visitor *visitor, int error)
{
	struct directory *directory = visitor->node->directory;

	switch (error) {
	case -EACCES:
		return VISIT_PASSWORD_WRONG;
	case -ENOKEY:
		return VISIT_PASSWORD_FOREIGN;
	case -EPERM:
		return VISIT_PASSWORD_LIMITED;
	default:
		if (directory_is_configured(directory) && directory_is_down(directory))
			return VISIT_DIRECTORY_UNAVAILABLE;
		return VISIT_UNAVAILABLE;
	}
}

VISITOR_OP(login)
{
	int ret = web_login_verify(&visitor->client, arguments[0], arguments[1], &visitor->account);

	if (!ret)
		ret = stamp_take(visitor, arguments[1]);
	return ret ? refusal_explain(visitor, ret) : visitor_enter(visitor);
}

VISITOR_OP(code)
{
	const enum visit_verdict verdict = second_factor_verify(visitor, arguments[0]);

	return verdict == VISIT_OK ? login_finish(visitor, SESSION_ACTIVE) : verdict;
}

VISITOR_OP(prove)
{
	struct store_account account;
	int ret = web_login_verify(&visitor->client, visitor->account.address, arguments[0], &account);

	/* A rename has just given the address to another account. */
	if (!ret && !account_is_same(&account, &visitor->account))
		ret = -EAGAIN;
	visitor->has_password = !ret;
	visitor->principal.has_proof = !ret;
	return ret ? refusal_explain(visitor, ret) : VISIT_OK;
}

/* ---- sessions ---- */

/* A login at the OpenID provider follows the provider's rules. */
static bool second_factor_is_required(const struct visitor *visitor)
{
	const enum second_factor setting = visitor->rules->second_factor;

	if (visitor->by_token)
		return false;
	return setting == SECOND_FACTOR_ALWAYS || (setting == SECOND_FACTOR_CONSOLE && !visitor->is_portal);
}

enum visit_verdict visitor_account_admit(struct visitor *visitor)
{
	bool has_factor = true;
	int ret = principal_set(visitor);

	if (!ret && second_factor_is_required(visitor))
		ret = second_factor_find(visitor, &has_factor);
	if (ret)
		return ret == -EACCES ? VISIT_NO_ROLE : VISIT_UNAVAILABLE;
	/* The provider has only just checked the user, who may have no password to give. */
	visitor->principal.has_proof = visitor->has_password || visitor->authenticated > time(NULL) - FRESH_SECONDS;
	visitor->standing = has_factor ? STANDING_ACCOUNT : STANDING_NEEDS_FACTOR;
	return has_factor ? VISIT_OK : VISIT_NEEDS_FACTOR;
}

VISITOR_OP(admit)
{
	const enum session_state state = session_load(visitor);
	enum stamp_state stamp;

	visitor->standing = STANDING_NONE;
	if (state == SESSION_UNKNOWN)
		return VISIT_UNAVAILABLE;
	if (state == SESSION_ABSENT)
		return VISIT_NO_SESSION;
	stamp = stamp_check(visitor);
	/* The password may have changed since the session's last request. */
	if (stamp == STAMP_UNKNOWN)
		return VISIT_DIRECTORY_UNAVAILABLE;
	/* It is removed, or it would return at a server of the directory that lags. */
	if (stamp == STAMP_OUTDATED) {
		session_end(visitor);
		return VISIT_NO_SESSION;
	}
	if (state == SESSION_ACTIVE)
		return visitor_account_admit(visitor);
	visitor->standing = STANDING_AWAITS_CODE;
	return VISIT_AWAITS_CODE;
}

VISITOR_OP(logout)
{
	return session_end(visitor) ? VISIT_UNAVAILABLE : VISIT_OK;
}

VISITOR_OP(logout_others)
{
	if (session_end_others(visitor))
		return VISIT_UNAVAILABLE;
	keel_log(KEEL_LOG_NOTICE, "other web sessions ended", "user", visitor->principal.name, "client",
		 visitor->principal.client, NULL);
	return VISIT_OK;
}

/* No limit on guesses applies here, so one proof of the old password allows one attempt. */
VISITOR_OP(keep)
{
	if (!visitor->has_password)
		return VISIT_PASSWORD_WRONG;
	visitor->has_password = false;
	session_keep(visitor, arguments[0]);
	return VISIT_OK;
}
