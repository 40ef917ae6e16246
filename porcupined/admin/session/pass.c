// SPDX-License-Identifier: GPL-2.0-or-later
/* A session's entry has the member "passes", which maps the digest of each pass to the webmail's key. */
#include "porcupined/admin/session/pass.h"

#include <errno.h>

#include "porcupined/admin/session/session.h"
#include "porcupined/admin/session/stamp.h"
#include "porcupined/admin/web_record.h"
#include "porcupined/mail/person.h"

#define PASSES_MAX 8 /* of a session; tabs that open together get one each */
#define KEY_LENGTH (KEEL_WEB_DIGEST_SIZE - 1)

struct pass_edit {
	const struct visitor *visitor;
	const char *key;
	char digest[KEEL_WEB_DIGEST_SIZE];
};

/*
 * The digest covers the password's hash, since the session in which a user changes the password goes on. It covers the
 * address, since no logout can reach a session after a rename.
 */
static void pass_digest(const struct store_account *account, const char *key, const char *code,
			char out[KEEL_WEB_DIGEST_SIZE])
{
	char purpose[KEEL_WEB_DIGEST_SIZE + sizeof(account->address) + sizeof(account->hash)];

	snprintf(purpose, sizeof(purpose), "%.*s\n%s\n%s", KEY_LENGTH, key, account->address, account->hash);
	visit_derive(purpose, code, out);
}

/* ---- the portal ---- */

static int sessions_add_pass(json_t *sessions, void *arg)
{
	const struct pass_edit *edit = arg;
	json_t *session = session_find(edit->visitor, sessions);
	json_t *passes;

	if (!session)
		return -ENOENT;
	json_object_update_missing_new(session, json_pack("{s:{}}", "passes"));
	passes = json_object_get(session, "passes");
	/* Members keep the order of their insertion. */
	if (json_object_size(passes) >= PASSES_MAX)
		json_object_del(passes, json_object_iter_key(json_object_iter(passes)));
	return json_object_set_new(passes, edit->digest, json_string(edit->key)) ? -ENOMEM : 0;
}

/* The webmail's name for the user. If a recovery has lost the site's record of the person, only the reference leads here. */
static int login_name_find(const struct visitor *visitor, char out[ACCOUNT_REF_SIZE])
{
	struct store_account found;
	int ret = person_of(visitor->node->mail, &visitor->account, out);

	if (!ret)
		ret = person_find(visitor->node->mail, out, &found);
	if (ret && ret != -ENOENT)
		return ret;
	if (ret || !account_is_same(&found, &visitor->account))
		account_ref_format(&visitor->account, out);
	return 0;
}

VISITOR_OP(pass_issue)
{
	struct pass_edit edit = { .visitor = visitor, .key = arguments[0] };
	char code[KEEL_WEB_COOKIE_SIZE], reference[ACCOUNT_REF_SIZE];
	int ret;

	if (!visitor->is_portal)
		return VISIT_NO_SESSION;
	if (strspn(edit.key, "0123456789abcdef") != KEY_LENGTH || edit.key[KEY_LENGTH])
		return VISIT_KEY_WRONG;
	if (login_name_find(visitor, reference))
		return VISIT_UNAVAILABLE;
	keel_web_secret_generate(code);
	pass_digest(&visitor->account, edit.key, code, edit.digest);
	ret = sessions_update(visitor, sessions_add_pass, &edit);
	if (ret)
		return ret == -ENOENT ? VISIT_NO_SESSION : VISIT_UNAVAILABLE;
	keel_buffer_printf(text, "_code=%s&_account=%s", code, reference + 1);
	return VISIT_OK;
}

/* The request is a link, and so the key stands in for the token of a form. */
VISITOR_OP(pass_logout)
{
	json_auto_t *sessions = NULL, *key = json_string(arguments[0]);
	const enum session_state state = session_load(visitor);
	const char *digest;
	json_t *passes, *known;

	if (state == SESSION_ABSENT)
		return VISIT_NO_SESSION;
	/* The front then offers the form, which logs the browser out even without the store. */
	if (state == SESSION_UNKNOWN)
		return VISIT_KEY_WRONG;
	if (web_record_read(visitor->node->mail, &visitor->account, WEB_SESSIONS_KEY, &sessions))
		return VISIT_KEY_WRONG;
	passes = json_object_get(session_find(visitor, sessions), "passes");
	json_object_foreach(passes, digest, known) {
		if (json_equal(known, key))
			return visitor_logout(visitor, arguments, text);
	}
	return VISIT_KEY_WRONG;
}

/* ---- the webmail's sockets ---- */

/* Returns the name of the session that has the pass, or "". */
static const char *sessions_find_pass(json_t *sessions, const char *digest)
{
	const char *name;
	json_t *session;

	json_object_foreach(sessions, name, session) {
		if (json_object_get(json_object_get(session, "passes"), digest))
			return name;
	}
	return "";
}

static int sessions_remove_pass(json_t *sessions, void *digest)
{
	return json_object_del(sessions, sessions_find_pass(sessions, digest)) ? -ENOENT : 0;
}

static enum pass_verdict session_check(struct visitor *visitor, char *digest)
{
	const enum stamp_state stamp = stamp_check(visitor);
	enum visit_verdict verdict;

	if (stamp == STAMP_UNKNOWN)
		return PASS_UNKNOWN;
	/* The session is removed, or it would return at a server of the directory that lags. */
	if (stamp == STAMP_OUTDATED) {
		sessions_update(visitor, sessions_remove_pass, digest);
		return PASS_REFUSED;
	}
	verdict = visitor_account_admit(visitor);
	if (visit_verdict_is_outage(verdict))
		return PASS_UNKNOWN;
	return verdict == VISIT_OK ? PASS_VALID : PASS_REFUSED;
}

static int account_load_current(struct visitor *visitor, const char *reference)
{
	struct mail_account find = { .call.timeout_ms = WEB_RECORD_TIMEOUT_MS,
				     .address = reference,
				     .account = &visitor->account,
				     .current = true };

	mail_account(visitor->node->mail, &find);
	return find.call.error;
}

static int account_load(struct visitor *visitor, const char *person)
{
	char reference[ACCOUNT_REF_SIZE];
	/* This look has a short timeout, for a shard that is down. */
	int ret = account_load_current(visitor, person);
	const struct store_id named = ret ? (struct store_id){ 0 } : visitor->account.id;
	struct store_account found;

	if (!ret || ret == -ENOENT)
		ret = person_find(visitor->node->mail, person, &found);
	if (ret || !memcmp(&found.id, &named, sizeof(named)))
		return ret;
	account_ref_format(&found, reference);
	return account_load_current(visitor, reference);
}

enum pass_verdict pass_check(struct visitor *visitor, struct pass *pass)
{
	char code[KEEL_WEB_COOKIE_SIZE], key[KEEL_WEB_DIGEST_SIZE], digest[KEEL_WEB_DIGEST_SIZE];
	json_auto_t *sessions = NULL;
	const json_t *session;
	int ret;

	visitor->is_portal = true;
	ret = account_load(visitor, pass->reference);
	if (!ret)
		ret = web_record_read(visitor->node->mail, &visitor->account, WEB_SESSIONS_KEY, &sessions);
	if (ret)
		return ret == -ENOENT ? PASS_REFUSED : PASS_UNKNOWN;
	if (visitor->account.flags & STORE_ACCOUNT_DISABLED)
		return PASS_REFUSED;
	snprintf(code, sizeof(code), "%.*s", VISIT_SECRET_LENGTH, pass->text);
	visit_derive("webmail", pass->text + VISIT_SECRET_LENGTH, key);
	pass_digest(&visitor->account, key, code, digest);
	session = json_object_get(sessions, sessions_find_pass(sessions, digest));
	if (session_read(visitor, session) != SESSION_ACTIVE)
		return PASS_REFUSED;
	pass->expires = session_expiry(session);
	return session_check(visitor, digest);
}
