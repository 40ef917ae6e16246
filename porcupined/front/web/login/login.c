// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/login.h"

#include <errno.h>
#include <event2/http.h>

#include "porcupined/admin/pasted.h"
#include "porcupined/front/web/login/landing.h"
#include "porcupined/front/web/login/second_factor.h"
#include "porcupined/front/web/login/session.h"
#include "porcupined/front/web/login/stamp.h"
#include "porcupined/front/web/view/view.h"
#include "porcupined/mail/value/account_ref.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define CODE_PATH "/login/code"
#define LANDING_INPUT "<input type=hidden name=next value='%s'>"
#define NO_ROLE "This account has no role in the console. An administrator assigns one on the page Roles."

static void form_begin(struct visit *visit, int status, const char *title, const char *error)
{
	visit->principal.role = ROLE_NONE;
	visit->status = status;
	view_begin(visit, title);
	if (error)
		view_notice(visit, VIEW_ERROR, error);
}

void login_show(struct exchange *exchange, int status, const char *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	struct visit *visit = &exchange->visit;

	form_begin(visit, status, "Log in", error);
	if (*visit_field(visit, "ended"))
		view_notice(visit, VIEW_WARNING, "Your session has ended, so the form had no effect. Log in again.");
	view_append(visit,
		    "<form class=card method=post action=/login>%f" LANDING_INPUT
		    "<div class=field><label for=user>Address</label>"
		    "<input id=user type=text name=user value='%s' inputmode=email autocomplete=username "
		    "autocapitalize=none spellcheck=false autofocus%s></div>"
		    "<div class=field><label for=password>Password</label>"
		    "<input id=password type=password name=password autocomplete=current-password required></div>"
		    "<div class=actions><button class=primary>Log in</button>",
		    landing_get(visit), visit_field(visit, "user"), visit->is_portal ? " required" : "");
	/* A link, since the policy form-action would also forbid a form's redirection to the provider. */
	if (exchange->provider)
		view_append(visit, "<a class=button href='%s'>Use single sign-on</a>",
			    landing_url(&url, visit, LOGIN_OPENID_PATH));
	view_append(visit, "</div></form>");
	if (!visit->is_portal)
		view_append(visit, "<p class=hint>For the overview alone, leave the address empty and enter the "
				   "password from <code>porcupinectl dashboard password</code>.</p>");
	view_end(visit);
}

void login_show_error(struct exchange *exchange, int status, const char *text)
{
	form_begin(&exchange->visit, status, status == HTTP_NOTFOUND ? "Not found" : "Request failed", text);
	view_append(&exchange->visit, "<p><a href=/>Go to the start page</a></p>");
	view_end(&exchange->visit);
}

static void login_defer(struct exchange *exchange, int error)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot start a web session", "user", exchange->account.address,
			 "why", strerror(-error), NULL);
	login_show(exchange, HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE);
}

/* Returns 0 or -errno; -EACCES at the console for an account without a role. */
static int principal_set(struct exchange *exchange)
{
	struct principal *principal = &exchange->visit.principal;
	int ret;

	if (exchange->visit.is_portal) {
		principal->role = ROLE_USER;
		memcpy(principal->name, exchange->account.address, sizeof(principal->name));
		return 0;
	}
	ret = principal_load(exchange->visit.node->mail, &exchange->account, principal);
	if (ret)
		return ret;
	return principal->role > ROLE_USER ? 0 : -EACCES;
}

static void login_enter(struct exchange *exchange, enum session_state state)
{
	const int ret = session_start(exchange, state);

	if (ret) {
		login_defer(exchange, ret);
		return;
	}
	if (state != SESSION_ACTIVE) {
		landing_url(&exchange->visit.location, &exchange->visit, CODE_PATH);
		return;
	}
	web_login_note(&exchange->client, &exchange->account, exchange->visit.by_token);
	exchange_redirect(exchange, landing_get(&exchange->visit));
}

void login_continue(struct exchange *exchange)
{
	bool needs_code = true;
	int ret = principal_set(exchange);

	if (ret == -EACCES) {
		web_login_note_refusal(&exchange->client, exchange->account.address, "the account has no role", false);
		login_show(exchange, HTTP_FORBIDDEN, NO_ROLE);
		return;
	}
	if (exchange->visit.by_token)
		stamp_take_by_token(exchange);
	if (!ret)
		ret = second_factor_find(exchange, &needs_code);
	if (ret)
		login_defer(exchange, ret);
	else
		login_enter(exchange, needs_code ? SESSION_AWAITS_CODE : SESSION_ACTIVE);
}

/* For an error of web_login_verify(). Sets the visit's status. */
static const char *refusal_explain(struct visit *visit, int error, const char *wrong)
{
	switch (error) {
	case -EACCES:
		visit->status = HTTP_FORBIDDEN;
		return wrong;
	case -ENOKEY:
		visit->status = HTTP_FORBIDDEN;
		return "Application passwords and master logins work only in mail clients. Use the account's own password.";
	case -EPERM:
		visit->status = HTTP_TOO_MANY_REQUESTS;
		return "There have been too many wrong passwords. Try again in a few minutes.";
	default:
		visit->status = HTTP_SERVUNAVAIL;
		return EXCHANGE_UNAVAILABLE;
	}
}

const char *visit_password_verify(struct visit *visit, const char *password)
{
	const struct exchange *exchange = exchange_of(visit);
	struct store_account account;
	int ret = web_login_verify(&exchange->client, exchange->account.address, password, &account);

	/* A rename has just given the address to another account. */
	if (!ret && !account_is_same(&account, &exchange->account))
		ret = -EAGAIN;
	visit->principal.has_proof = !ret;
	return ret ? refusal_explain(visit, ret, "The current password is wrong.") : NULL;
}

static void password_serve(struct visit *visit)
{
	struct exchange *exchange = exchange_of(visit);
	KEEL_AUTO_FREE char *name = strdup(visit_field(visit, "user"));
	const char *error;
	int ret = -ENOMEM;

	keel_assert(visit->post);
	if (name)
		ret = web_login_verify(&exchange->client, pasted_trim(name), visit_field(visit, "password"),
				       &exchange->account);
	if (!ret)
		ret = stamp_take(exchange, visit_field(visit, "password"));
	if (!ret) {
		login_continue(exchange);
		return;
	}
	error = refusal_explain(visit, ret, "The address or the password is wrong.");
	login_show(exchange, visit->status, error);
}

/* The console offers its login form, since the dashboard's password still works. */
static void outage_show(struct exchange *exchange)
{
	static const char text[] = "The account cannot be reached at the moment, and nothing has changed. "
				   "Reload this page shortly to try again.";

	if (exchange->visit.is_portal)
		login_show_error(exchange, HTTP_SERVUNAVAIL, text);
	else
		login_show(exchange, HTTP_SERVUNAVAIL, text);
}

/* Returns false with a reply unless the session is in that state. */
static bool session_require(struct exchange *exchange, enum session_state wanted)
{
	enum session_state state = session_load(exchange);

	/* It is removed, or it would return during an outage of the directory. */
	if (stamp_is_outdated(exchange)) {
		session_end(exchange);
		state = SESSION_ABSENT;
	}
	if (state == wanted)
		return true;
	if (wanted == SESSION_ACTIVE && !exchange->visit.post)
		landing_take(&exchange->visit);
	if (state == SESSION_UNKNOWN)
		outage_show(exchange);
	else if (state == SESSION_ACTIVE)
		exchange_redirect(exchange, landing_get(&exchange->visit));
	else
		landing_url(&exchange->visit.location, &exchange->visit,
			    exchange->visit.post ? "/login?ended=1" : "/login");
	return false;
}

static void code_serve(struct visit *visit)
{
	struct exchange *exchange = exchange_of(visit);
	const char *error = NULL;

	if (!session_require(exchange, SESSION_AWAITS_CODE))
		return;
	if (visit->post)
		error = second_factor_verify(exchange);
	if (visit->post && !error) {
		login_enter(exchange, SESSION_ACTIVE);
		return;
	}
	form_begin(visit, visit->status, "Second factor", error);
	view_append(visit,
		    "<form class=card method=post action=" CODE_PATH ">%f" LANDING_INPUT SECOND_FACTOR_INPUT
		    " autofocus></div>"
		    "<div class=actions><button class=primary>Log in</button></div></form>"
		    "<p class=hint>If you have lost the device, ask your administrator to remove the second "
		    "factor.</p>",
		    landing_get(visit));
	view_end(visit);
}

static void logout_serve(struct visit *visit)
{
	struct exchange *exchange = exchange_of(visit);

	if (session_end(exchange))
		login_show_error(exchange, HTTP_SERVUNAVAIL,
				 "This browser is logged out, but the server could not record that. A copy of its "
				 "cookie would work until the session expires or the password changes.");
	else
		exchange_redirect(exchange, "/login");
}

static void logout_others_serve(struct visit *visit)
{
	if (session_end_others(exchange_of(visit))) {
		view_error_page(visit, HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE);
		return;
	}
	keel_log(KEEL_LOG_NOTICE, "other web sessions ended", "user", visit->principal.name, "client",
		 visit->principal.client, NULL);
	view_redirect(visit, "/", NULL, "Your other browsers are logged out.");
}

static const struct page_route public_routes[] = {
	{ "/login", password_serve },
	{ CODE_PATH, code_serve },
	{ LOGIN_OPENID_PATH, openid_begin_serve },
	{ LOGIN_RETURN_PATH, openid_return_serve },
	{ LOGIN_RESET_PATH, reset_serve },
	{ "/logout", logout_serve },
	{ NULL },
};

static const struct page_route account_routes[] = {
	{ SECOND_FACTOR_PATH, second_factor_serve },
	{ "/logout/others", logout_others_serve },
	{ NULL },
};

static const struct page_route *routes_find(const struct page_route *routes, const char *path)
{
	for (; routes->path; routes++)
		if (!strcmp(routes->path, path))
			return routes;
	return NULL;
}

bool login_route_is_public(const struct page_route *route)
{
	return routes_find(public_routes, route->path) != NULL;
}

static bool visit_is_overview(const struct visit *visit)
{
	return !visit->is_portal && !strcmp(visit->path, "/");
}

const struct page_route *login_route_find(const struct visit *visit)
{
	const struct page_route *const tables[] = { public_routes, account_routes,
						    visit->is_portal ? portal_routes : admin_routes };
	const struct page_route *route = NULL;

	if (visit->post && visit_is_overview(visit))
		return NULL;
	if (!visit->post && !strncmp(visit->path, "/logout", strlen("/logout")))
		return NULL;
	for (size_t i = 0; !route && i < KEEL_COUNT(tables); i++)
		route = routes_find(tables[i], visit->path);
	return route;
}

/* Each sets the principal, or returns false with a reply. */
static bool overview_admit(struct exchange *exchange)
{
	if (!visit_is_overview(&exchange->visit)) {
		login_show(exchange, HTTP_FORBIDDEN,
			   "The dashboard's password opens only the overview. Log in with an account that has a role.");
		return false;
	}
	exchange->visit.principal.role = ROLE_READ_ONLY;
	return true;
}

static bool account_admit(struct exchange *exchange)
{
	const bool enrols = !strcmp(exchange->visit.path, SECOND_FACTOR_PATH);
	bool has_factor = true;
	int ret;

	if (!session_require(exchange, SESSION_ACTIVE))
		return false;
	ret = principal_set(exchange);
	if (!ret && !enrols && second_factor_is_required(&exchange->visit))
		ret = second_factor_find(exchange, &has_factor);
	if (ret == -EACCES)
		login_show(exchange, HTTP_FORBIDDEN, NO_ROLE);
	else if (ret)
		outage_show(exchange);
	else if (!has_factor)
		exchange_redirect(exchange, SECOND_FACTOR_PATH);
	else if (*exchange->visit.principal.domains && visit_is_overview(&exchange->visit))
		exchange_redirect(exchange, "/accounts");
	else
		return true;
	return false;
}

void login_serve(struct exchange *exchange, const struct page_route *route)
{
	struct visit *visit = &exchange->visit;
	bool admitted;

	if (login_route_is_public(route))
		admitted = true;
	else if (visit->overview_only)
		admitted = overview_admit(exchange);
	else
		admitted = account_admit(exchange);
	snprintf(visit->principal.client, sizeof(visit->principal.client), "%s", exchange->client.connection.peer);
	if (admitted)
		route->serve(visit);
}
