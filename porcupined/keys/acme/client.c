// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/client.h"

#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/keys/acme/key.h"
#include "porcupined/keys/acme/view.h"

#define POLL_FIRST_MS 100
#define POLL_MAX_MS 3000

/* ---- the account (RFC 8555 7.3) ---- */

/* RFC 8555 7.3.4 */
static json_t *binding_sign(const struct acme_session *session, const char *url)
{
	const json_t *account = session->account;
	json_auto_t *header =
		json_pack("{s:s, s:s, s:s}", "alg", "HS256", "kid", acme_text(account, "eab_id"), "url", url);
	json_auto_t *secret = json_pack("{s:s, s:s}", "kty", "oct", "k", acme_text(account, "eab_key"));
	json_auto_t *key = acme_jwk_public(session->jwk);

	return acme_jws_sign(header, key, secret);
}

static bool account_create(struct acme_session *session, const char *url)
{
	const bool needs_binding = acme_flag(json_object_get(session->directory, "meta"), "externalAccountRequired");
	json_auto_t *payload = json_pack("{s:b, s:[s+]}", "termsOfServiceAgreed", true, "contact",
					 "mailto:", acme_text(session->account, "email"));

	if (*acme_text(session->account, "eab_id"))
		json_object_set_new(payload, "externalAccountBinding", binding_sign(session, url));
	else if (needs_binding)
		return acme_session_fail(session, "externalAccountRequired: get a key from the authority, and repeat "
						  "porcupinectl acme enable with --eab-id and --eab-key-file");
	return acme_session_post(session, url, payload);
}

/* The look-up comes first, since some authorities accept a binding only once. */
static bool account_find(struct acme_session *session)
{
	const char *url = acme_text(session->directory, "newAccount");
	json_auto_t *payload = json_pack("{s:b}", "onlyReturnExisting", true);
	bool found = acme_session_post(session, url, payload);

	if (!found && !strcmp(acme_problem_type(session->answer), "accountDoesNotExist"))
		found = account_create(session, url);
	if (found && !session->location)
		found = acme_session_fail(session, "the authority does not name the account");
	if (found)
		session->account_url = json_incref(session->location);
	session->is_down = !found;
	return found;
}

/* ---- orders (RFC 8555 7.4) ---- */

static bool status_is(const json_t *resource, const char *status)
{
	return !strcmp(acme_text(resource, "status"), status);
}

/* Leaves the resource in session->answer. */
static bool resource_await(struct acme_session *session, const char *url, const char *busy)
{
	for (int64_t ms = POLL_FIRST_MS; acme_session_post(session, url, NULL); ms = MIN(2 * ms, POLL_MAX_MS)) {
		if (!status_is(session->answer, busy))
			return true;
		if (!acme_session_wait(session,
				       (uint64_t)MAX(ms, 1000 * MIN(session->retry_seconds, ACME_WAIT_SECONDS_MAX))))
			return false;
	}
	return false;
}

/* Notes session->error for the name of an authorization or a subproblem. */
static void refusal_note(const struct acme_session *session, const struct acme_request *request, const json_t *subject)
{
	const char *name = acme_text(json_object_get(subject, "identifier"), "value");

	if (acme_contains(request->names, name))
		json_object_set_new(request->refusals, name, json_string(session->error));
}

/* RFC 8555 6.7.1. A limit that one name has reached is not a verdict on where that name leads. */
static void subproblems_note(struct acme_session *session, const struct acme_request *request, const json_t *problem)
{
	const json_t *subproblem;
	size_t i;

	if (!strcmp(acme_problem_type(problem), "rateLimited"))
		return;
	json_array_foreach(json_object_get(problem, "subproblems"), i, subproblem) {
		acme_session_fail_problem(session, subproblem);
		refusal_note(session, request, subproblem);
	}
}

static const json_t *challenge_find(const json_t *authorization)
{
	const json_t *challenge;
	size_t i;

	json_array_foreach(json_object_get(authorization, "challenges"), i, challenge)
		if (!strcmp(acme_text(challenge, "type"), "http-01"))
			return challenge;
	return NULL;
}

/* The nodes answer any token, so there is nothing to prepare: see challenge.c. */
static bool authorization_start(struct acme_session *session, const char *url)
{
	json_auto_t *authorization = NULL, *empty = json_object();
	const json_t *challenge;

	if (!acme_session_post(session, url, NULL))
		return false;
	authorization = json_incref(session->answer);
	if (!status_is(authorization, "pending"))
		return true;
	challenge = challenge_find(authorization);
	if (!challenge)
		return acme_session_fail(session, "the authority does not offer the challenge http-01");
	if (!status_is(challenge, "pending"))
		return true;
	return acme_session_post(session, acme_text(challenge, "url"), empty);
}

/* All names are decided before a refusal ends the order, so that one further order suffices for the others. */
static bool authorizations_complete(struct acme_session *session, const struct acme_request *request,
				    const json_t *urls)
{
	bool valid = true;
	const json_t *url;
	size_t i;

	json_array_foreach(urls, i, url)
		if (json_is_string(url) && !authorization_start(session, json_string_value(url)))
			return false;
	json_array_foreach(urls, i, url) {
		if (!json_is_string(url))
			continue;
		if (!resource_await(session, json_string_value(url), "pending"))
			return false;
		if (status_is(session->answer, "valid"))
			continue;
		valid = acme_session_fail_problem(session, json_object_get(challenge_find(session->answer), "error"));
		refusal_note(session, request, session->answer);
	}
	return valid;
}

static bool order_create(struct acme_session *session, const struct acme_request *request)
{
	const char *url = acme_text(session->directory, "newOrder");
	json_auto_t *payload = json_pack("{s:[]}", "identifiers");
	json_t *name;
	size_t i;

	json_array_foreach(request->names, i, name)
		json_array_append_new(json_object_get(payload, "identifiers"),
				      json_pack("{s:s, s:O}", "type", "dns", "value", name));
	if (*acme_text(session->directory, "renewalInfo"))
		json_object_set_new(payload, "replaces", acme_chain_identify(request->previous));
	if (acme_session_post(session, url, payload))
		return true;
	/* RFC 9773 5: another order may have replaced that certificate, or another account may have ordered it. */
	if (session->http.status / 100 != 4 || !strcmp(acme_problem_type(session->answer), "rateLimited"))
		return false;
	if (json_object_del(payload, "replaces"))
		return false;
	return acme_session_post(session, url, payload);
}

/* Leaves the order in session->answer. */
static bool order_finalize(struct acme_session *session, const struct acme_request *request, const char *url)
{
	json_auto_t *order = json_incref(session->answer);
	json_auto_t *payload = json_pack("{s:o}", "csr", acme_key_request(request->key, request->names));

	if (!payload)
		return acme_session_fail(session, "cannot sign the request with the certificate's key");
	if (!acme_session_post(session, acme_text(order, "finalize"), payload))
		return false;
	if (!status_is(session->answer, "processing"))
		return true;
	return resource_await(session, url, "processing");
}

/* Leaves the chain in session->http.body. */
static bool order_run(struct acme_session *session, const struct acme_request *request)
{
	json_auto_t *url = NULL, *created = NULL, *completed = NULL;

	if (!order_create(session, request))
		return false;
	url = json_incref(session->location);
	created = json_incref(session->answer);
	if (!url)
		return acme_session_fail(session, "the authority does not name the order");
	if (status_is(created, "pending")) {
		if (!authorizations_complete(session, request, json_object_get(created, "authorizations")))
			return false;
		if (!resource_await(session, json_string_value(url), "pending"))
			return false;
	}
	if (status_is(session->answer, "ready") && !order_finalize(session, request, json_string_value(url)))
		return false;
	completed = json_incref(session->answer);
	if (status_is(completed, "valid"))
		return acme_session_post(session, acme_text(completed, "certificate"), NULL);
	acme_session_fail_problem(session, json_object_get(completed, "error"));
	subproblems_note(session, request, json_object_get(completed, "error"));
	return false;
}

json_t *acme_client_order(struct acme_session *session, const struct acme_request *request)
{
	json_t *chain;

	if (!acme_session_begin(session))
		return NULL;
	if (!session->account_url && !account_find(session))
		return NULL;
	if (!order_run(session, request)) {
		subproblems_note(session, request, session->answer);
		return NULL;
	}
	chain = keel_buffer_text(&session->http.body) ? acme_chain_extract(keel_buffer_text(&session->http.body))
						      : NULL;
	if (!chain)
		acme_session_fail(session, "the authority's answer contains no certificate");
	return chain;
}

/* ---- renewal information (RFC 9773 4) ---- */

/* RFC 3339. Returns 0 for any other text. */
static int64_t time_parse(const char *text)
{
	struct tm fields = { 0 };
	const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &fields);
	int64_t offset;

	if (rest && *rest == '.')
		rest += 1 + strspn(rest + 1, "0123456789");
	if (rest)
		rest = strptime(rest, "%z", &fields);
	if (!rest || *rest)
		return 0;
	offset = fields.tm_gmtoff; /* which timegm() clears */
	return timegm(&fields) - offset;
}

bool acme_client_window(struct acme_session *session, const char *chain, struct acme_window *window)
{
	json_auto_t *id = acme_chain_identify(chain), *url = NULL;
	const json_t *suggested;
	const char *base;
	int64_t start, end;

	if (!acme_session_begin(session))
		return false;
	base = acme_text(session->directory, "renewalInfo");
	if (!*base || !id)
		return true;
	url = json_sprintf("%s%s%s", base, base[strlen(base) - 1] == '/' ? "" : "/", json_string_value(id));
	if (!url)
		return acme_session_fail(session, "out of memory");
	if (!acme_session_get(session, json_string_value(url)))
		return false;
	suggested = json_object_get(session->answer, "suggestedWindow");
	start = time_parse(acme_text(suggested, "start"));
	end = time_parse(acme_text(suggested, "end"));
	if (start <= 0 || end <= start)
		return acme_session_fail(session, "the authority suggests an invalid window");
	*window = (struct acme_window){ start, end };
	return true;
}
