// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/console.h"

#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <openssl/hmac.h>
#include <stdlib.h>
#include <time.h>

#include "jvm-broker/broker/page.h"
#include "jvm-broker/wire/disk.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"

#define CONSOLE_COOKIE "dvm_console="
#define CONSOLE_SESSION_SECONDS (12 * 3600)
#define CONSOLE_SESSIONS_MAX 1000
#define HTTP_SEE_OTHER 303
#define HTTP_FORBIDDEN 403
#define HTTP_CONFLICT 409

struct console {
	struct central *central;
	bool tls;
	char secret[WIRE_RANDOM_SIZE]; /* derives a form token from a cookie */
	json_t *sessions;              /* by cookie, oldest first: user, hash, expires */
};

struct visit {
	struct console *console;
	struct evhttp_request *request;
	const char *address;
	struct evkeyvalq fields; /* of the form or the query */
	char cookie[WIRE_RANDOM_SIZE], token[WIRE_SHA256_SIZE];
	struct page page;
	struct keel_buffer error;
};

static const char *visit_field(const struct visit *visit, const char *name)
{
	return evhttp_find_header(&visit->fields, name) ?: "";
}

static void visit_header(struct visit *visit, const char *name, const char *value)
{
	evhttp_add_header(evhttp_request_get_output_headers(visit->request), name, value);
}

static void visit_show(struct visit *visit, int status, void (*render)(struct page *page))
{
	visit->page.error = keel_buffer_text(&visit->error) ?: "";
	render(&visit->page);
	keel_http_reply(visit->request, visit->page.html.failed ? HTTP_INTERNAL : status, "text/html; charset=utf-8",
			visit->page.html.data, visit->page.html.len);
}

static void visit_redirect(struct visit *visit, const char *location)
{
	visit_header(visit, "Location", location);
	keel_http_reply(visit->request, HTTP_SEE_OTHER, "text/plain", "", 0);
}

static void cookie_renew(struct visit *visit)
{
	KEEL_AUTO_FREE char *field = NULL;

	wire_random(visit->cookie);
	field = disk_path(CONSOLE_COOKIE "%s; Path=/; HttpOnly; SameSite=Strict%s", visit->cookie,
			  visit->console->tls ? "; Secure" : "");
	visit_header(visit, "Set-Cookie", field);
}

static void cookie_read(struct visit *visit)
{
	const char *at = evhttp_find_header(evhttp_request_get_input_headers(visit->request), "Cookie");

	for (; at; at = strchr(at, ';')) {
		at += strspn(at, "; ");
		if (!strncmp(at, CONSOLE_COOKIE, strlen(CONSOLE_COOKIE)))
			snprintf(visit->cookie, sizeof(visit->cookie), "%s", at + strlen(CONSOLE_COOKIE));
	}
}

/* Every visitor gets a cookie, so that the login form has a token too. A new password ends the user's sessions. */
static void visit_identify(struct visit *visit)
{
	const struct console *console = visit->console;
	unsigned char mac[EVP_MAX_MD_SIZE];
	const json_t *session;

	cookie_read(visit);
	if (!wire_is_hex(visit->cookie, WIRE_RANDOM_SIZE))
		cookie_renew(visit);
	if (!HMAC(EVP_sha256(), console->secret, sizeof(console->secret), (const unsigned char *)visit->cookie,
		  sizeof(visit->cookie), mac, NULL))
		abort();
	wire_hex(mac, WIRE_SHA256_SIZE / 2, visit->token);
	session = json_object_get(console->sessions, visit->cookie);
	if (wire_number(session, "expires") > time(NULL) &&
	    !strcmp(wire_text(session, "hash"), state_user_hash(&console->central->state, wire_text(session, "user"))))
		visit->page.user = wire_text(session, "user");
}

static void form_login(struct visit *visit)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const char *user = visit_field(visit, "user"), *password = visit_field(visit, "password");
	json_t *sessions = visit->console->sessions;
	char hash[WIRE_SHA256_SIZE];

	password += strspn(password, " \t");
	wire_sha256(password, strcspn(password, " \t\r\n"), hash);
	if (!wire_secret_equal(hash, state_user_hash(&visit->console->central->state, user))) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "console login failed", "client", visit->address, NULL);
		keel_buffer_puts(&visit->error, "The user name or the password is wrong.");
		visit_show(visit, HTTP_FORBIDDEN, page_login);
		return;
	}
	json_object_del(sessions, visit->cookie);
	if (json_object_size(sessions) >= CONSOLE_SESSIONS_MAX)
		json_object_del(sessions, json_object_iter_key(json_object_iter(sessions)));
	cookie_renew(visit);
	json_object_set_new(sessions, visit->cookie,
			    json_pack("{s:s, s:s, s:I}", "user", user, "hash", hash, "expires",
				      (json_int_t)time(NULL) + CONSOLE_SESSION_SECONDS));
	keel_log(KEEL_LOG_NOTICE, "console login", "user", user, "client", visit->address, NULL);
	visit_redirect(visit, "/");
}

static void form_logout(struct visit *visit)
{
	json_object_del(visit->console->sessions, visit->cookie);
	visit_redirect(visit, "/login");
}

static void form_policy(struct visit *visit)
{
	struct state *state = &visit->console->central->state;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char version[WIRE_SHA256_SIZE];
	int status = HTTP_BADREQUEST;

	/* browsers submit CRLF */
	for (const char *c = visit_field(visit, "policy"); *c; c++)
		if (c[0] != '\r' || c[1] != '\n')
			keel_buffer_putc(&text, (uint8_t)*c);
	visit->page.draft = keel_buffer_text(&text) ?: "";
	visit->page.draft_audit = !strcmp(visit_field(visit, "mode"), "audit");
	page_policy_version(state, version);
	if (strcmp(version, visit_field(visit, "version")) != 0) {
		keel_buffer_puts(&visit->error, "The policy has changed since you opened it. Your text is below and is "
						"not published; publishing it again replaces the other change.");
		status = HTTP_CONFLICT;
	} else if (!state_publish(state, "policy", visit->page.draft, visit->page.draft_audit, visit->page.user,
				  &visit->error)) {
		visit_redirect(visit, "/policy");
		return;
	}
	visit_show(visit, status, page_policy);
}

static void revocations_show(struct visit *visit, int ret)
{
	if (ret)
		visit_show(visit, HTTP_BADREQUEST, page_revocations);
	else
		visit_redirect(visit, "/revocations");
}

static void form_revoke(struct visit *visit)
{
	revocations_show(visit, state_revoke(&visit->console->central->state, visit_field(visit, "sha256"),
					     visit_field(visit, "reason"), visit->page.user, &visit->error));
}

static void form_unrevoke(struct visit *visit)
{
	revocations_show(visit, state_unrevoke(&visit->console->central->state, visit_field(visit, "sha256"),
					       visit->page.user, &visit->error));
}

static const struct route {
	const char *path;
	void (*render)(struct page *page);   /* GET */
	void (*submit)(struct visit *visit); /* POST */
	bool public;
} routes[] = {
	{ "/login", page_login, form_login, true },
	{ "/logout", NULL, form_logout },
	{ "/", page_clients },
	{ "/client", page_client },
	{ "/refusals", page_refusals },
	{ "/policy", page_policy, form_policy },
	{ "/revocations", page_revocations, form_revoke },
	{ "/unrevoke", NULL, form_unrevoke },
};

/* The token alone would do, but another port of this host can plant a cookie whose token it knows. */
static bool form_is_own(const struct visit *visit)
{
	const char *site = evhttp_find_header(evhttp_request_get_input_headers(visit->request), "Sec-Fetch-Site");

	return (!site || !strcmp(site, "same-origin")) && wire_secret_equal(visit_field(visit, "token"), visit->token);
}

static void visit_route(struct visit *visit, const char *path, bool post)
{
	const struct route *route = NULL;

	for (size_t i = 0; i < KEEL_COUNT(routes); i++)
		if (!strcmp(routes[i].path, path) && (post ? !!routes[i].submit : !!routes[i].render))
			route = &routes[i];
	if (!visit->page.user && !(route && route->public)) {
		visit_redirect(visit, "/login");
	} else if (!route) {
		keel_buffer_puts(&visit->error, "There is no such page.");
		visit_show(visit, HTTP_NOTFOUND, page_failure);
	} else if (!post) {
		visit_show(visit, HTTP_OK, route->render);
	} else if (!form_is_own(visit)) {
		keel_buffer_puts(&visit->error, "The form has expired or came from another site. Nothing was changed.");
		visit_show(visit, HTTP_FORBIDDEN, visit->page.user ? page_failure : page_login);
	} else {
		route->submit(visit);
	}
}

void console_serve(struct console *console, struct evhttp_request *request, const char *address)
{
	struct visit visit = { .console = console, .request = request, .address = address };
	const bool post = evhttp_request_get_command(request) == EVHTTP_REQ_POST;
	const struct evhttp_uri *uri = evhttp_request_get_evhttp_uri(request);
	struct evbuffer *input = evhttp_request_get_input_buffer(request);
	const char *path = evhttp_uri_get_path(uri) ?: "", *fields = evhttp_uri_get_query(uri);

	visit_header(
		&visit, "Content-Security-Policy",
		"default-src 'none'; style-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'");
	visit_header(&visit, "X-Content-Type-Options", "nosniff");
	visit_header(&visit, "Cache-Control", "no-store");
	if (!strcmp(path, "/console.css")) {
		keel_http_reply(request, HTTP_OK, "text/css", page_style, strlen(page_style));
		return;
	}
	if (post)
		fields = evbuffer_add(input, "", 1) ? NULL : (const char *)evbuffer_pullup(input, -1);
	/* a malformed form has no fields, and so no token */
	evhttp_parse_query_str(fields ?: "", &visit.fields);
	visit.page = (struct page){ .state = &console->central->state,
				    .roster = &console->central->roster,
				    .token = visit.token,
				    .id = visit_field(&visit, "id"),
				    .search = visit_field(&visit, "search") };
	visit_identify(&visit);
	visit_route(&visit, path, post);
	evhttp_clear_headers(&visit.fields);
	keel_buffer_free(&visit.page.html);
	keel_buffer_free(&visit.error);
}

struct console *console_alloc(struct central *central, bool tls)
{
	struct console *console = malloc(sizeof(*console));

	if (!console)
		return NULL;
	*console = (struct console){ .central = central, .tls = tls, .sessions = json_object() };
	wire_random(console->secret);
	return console;
}

void console_free(struct console **at)
{
	struct console *console = keel_take(*at);

	if (console)
		json_decref(console->sessions);
	free(console);
}
