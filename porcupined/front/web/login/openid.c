// SPDX-License-Identifier: GPL-2.0-or-later
/* The login at the site's OpenID provider. Its state derives from a cookie, so the browser may return to any node. */
#include <errno.h>
#include <event2/http.h>
#include <openssl/crypto.h>

#include "porcupined/account/openid/flow.h"
#include "porcupined/front/web/login/landing.h"
#include "porcupined/front/web/login/login.h"
#include "tools/lib/keel/log.h"

#define SECRET_LENGTH (KEEL_WEB_COOKIE_SIZE - 1)

/* Returns false with a reply. */
static bool flow_prepare(struct exchange *exchange, struct oauth_flow *flow)
{
	char secret[KEEL_WEB_COOKIE_SIZE];

	if (!exchange->provider) {
		login_show(exchange, HTTP_NOTFOUND, "This site has no single sign-on.");
		return false;
	}
	oauth_flow_init(flow, exchange->provider, &exchange->visit.rules->oauth.config);
	snprintf(secret, sizeof(secret), "%.*s", SECRET_LENGTH, exchange->flow_cookie);
	exchange_derive("state", secret, flow->state);
	exchange_derive("nonce", secret, flow->nonce);
	exchange_derive("verifier", secret, flow->verifier);
	/* The client chooses the host, but the provider accepts only the registered URIs. */
	snprintf(flow->redirect_uri, sizeof(flow->redirect_uri), "https://%s" LOGIN_RETURN_PATH, exchange->host);
	return true;
}

static void flow_fail(struct exchange *exchange, const struct oauth_check *check)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	if (check->verdict == OAUTH_INVALID) {
		web_login_note_refusal(&exchange->client, "", check->why, false);
		login_show(exchange, HTTP_FORBIDDEN, "Single sign-on has failed. The server's log has the cause.");
		return;
	}
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot log in at the OpenID provider", "why", check->why, NULL);
	login_show(exchange, HTTP_SERVUNAVAIL, "Single sign-on is unavailable. The server's log has the cause.");
}

void openid_begin_serve(struct visit *visit)
{
	struct exchange *exchange = exchange_of(visit);
	const char *destination = landing_get(visit);
	struct oauth_flow flow;

	keel_web_secret_generate(exchange->flow_cookie);
	if (SECRET_LENGTH + strlen(destination) < sizeof(exchange->flow_cookie))
		memcpy(exchange->flow_cookie + SECRET_LENGTH, destination, strlen(destination) + 1);
	if (!flow_prepare(exchange, &flow))
		return;
	flow.reauthenticates = *visit_field(visit, "again");
	if (!oauth_flow_begin(&flow, &visit->location))
		flow_fail(exchange, &flow.check);
}

static bool flow_is_own(const struct exchange *exchange, const struct oauth_flow *flow)
{
	const char *state = visit_field(&exchange->visit, "state");

	/* Anyone can compute the state of a browser that has begun no login. */
	if (strlen(exchange->flow_cookie) < SECRET_LENGTH)
		return false;
	return strlen(state) == strlen(flow->state) && !CRYPTO_memcmp(state, flow->state, strlen(state));
}

static bool flow_finish(const struct visit *visit, struct oauth_flow *flow)
{
	if (!*visit_field(visit, "code")) {
		flow->check.verdict = OAUTH_INVALID;
		snprintf(flow->check.why, sizeof(flow->check.why), "the provider reports \"%.100s\": %.200s",
			 visit_field(visit, "error"), visit_field(visit, "error_description"));
		return false;
	}
	return oauth_flow_finish(flow, visit_field(visit, "code"));
}

static void user_enter(struct exchange *exchange, const struct oauth_check *check)
{
	const int ret = web_login_find(&exchange->client, check, &exchange->account);

	if (ret == -ENOENT) {
		login_show(exchange, HTTP_FORBIDDEN, "Your user has no active mail account here.");
	} else if (ret) {
		login_show(exchange, HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE);
	} else {
		exchange->visit.by_token = true;
		login_continue(exchange);
	}
}

void openid_return_serve(struct visit *visit)
{
	struct exchange *exchange = exchange_of(visit);
	struct oauth_flow flow;

	if (!flow_prepare(exchange, &flow))
		return;
	if (!flow_is_own(exchange, &flow)) {
		login_show(exchange, HTTP_FORBIDDEN,
			   "This login has expired or began in another browser. Start again.");
		return;
	}
	json_object_set_new(visit->fields, "next", json_string(exchange->flow_cookie + SECRET_LENGTH));
	*exchange->flow_cookie = '\0';
	if (!flow_finish(visit, &flow)) {
		flow_fail(exchange, &flow.check);
		return;
	}
	exchange->authenticated = flow.authenticated;
	user_enter(exchange, &flow.check);
}
