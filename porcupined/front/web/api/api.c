// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/api/api.h"
#include "porcupined/front/web/api/error.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/http.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "porcupined/front/net/http.h"
#include "porcupined/front/web/api/openapi.h"
#include "porcupined/front/web/api/request.h"
#include "porcupined/node/node.h"
#include "porcupined/node/origin.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/http.h"
#include "tools/lib/keel/log.h"

/* Each call in flight has a thread. */
#define CALLS_MAX 128
#define CALLS_PER_CLIENT_MAX 32
#define BEARER "Bearer "
#define STATUS_UNAUTHORIZED 401
#define STATUS_TOO_MANY 429

struct call {
	LIST_ENTRY(call) link;
	struct node *node;
	struct evhttp_request *http;
	const struct admin_verb *verb;
	uint64_t client;
	struct principal principal;
};

static LIST_HEAD(, call) calls;

/* Takes over answer, which is NULL if out of memory. */
static void answer_send(struct evhttp_request *http, int status, json_t *answer)
{
	static const char no_memory[] = "{\"ok\":false,\"error\":\"out of memory\",\"code\":\"internal\"}\n";
	struct evkeyvalq *fields = evhttp_request_get_output_headers(http);
	KEEL_AUTO_FREE char *text = NULL;
	size_t len;

	if (status != HTTP_OK && !json_object_get(answer, "code"))
		api_error_set_code(answer, status, 0);
	text = json_dumps(answer, JSON_COMPACT);
	json_decref(answer);
	evhttp_add_header(fields, "Cache-Control", "no-store");
	evhttp_add_header(fields, "X-Content-Type-Options", "nosniff");
	if (status == STATUS_UNAUTHORIZED)
		evhttp_add_header(fields, "WWW-Authenticate", "Bearer realm=\"porcupine\"");
	if (status == STATUS_TOO_MANY || status == HTTP_SERVUNAVAIL)
		evhttp_add_header(fields, "Retry-After", "1");
	if (status == HTTP_BADMETHOD)
		evhttp_add_header(fields, "Allow", "POST");
	if (!text) {
		keel_http_reply(http, HTTP_INTERNAL, "application/json", no_memory, strlen(no_memory));
		return;
	}
	len = strlen(text);
	text[len] = '\n';
	keel_http_reply(http, status, "application/json", text, len + 1);
}

static void call_end(struct call *call, int status, json_t *answer)
{
	LIST_REMOVE(call, link);
	answer_send(call->http, status, answer);
	free(call);
}

static void call_answer(void *arg, int error, json_t *answer)
{
	const int status = console_command_status(error);
	struct call *call = arg;

	if (error) {
		api_error_set_code(answer, status, error);
		api_error_translate(answer, call->verb);
	}
	call_end(call, status, answer);
}

/* Returns the part of the path after API_PATH, or "". */
static const char *route_get(struct evhttp_request *http)
{
	const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(http)) ?: "";

	return strncmp(path, API_PATH, strlen(API_PATH)) ? "" : path + strlen(API_PATH);
}

/* Parameters in the wrong place are refused, since a command without them can select more than was meant. */
static json_t *request_read(struct evhttp_request *http, const struct admin_verb *verb, struct keel_buffer *error)
{
	const char *query = evhttp_uri_get_query(evhttp_request_get_evhttp_uri(http)) ?: "";
	const bool post = evhttp_request_get_command(http) == EVHTTP_REQ_POST;
	struct evbuffer *body = evhttp_request_get_input_buffer(http);
	const size_t len = evbuffer_get_length(body);
	const char *text = (const char *)evbuffer_pullup(body, -1);

	if (len && !text)
		return NULL;
	if (post && !*query)
		return api_request_from_body(verb, text, len, error);
	if (!post && !len)
		return api_request_from_query(verb, query, error);
	keel_buffer_puts(error, "GET has its parameters in the query, and POST in a JSON body");
	return NULL;
}

static void call_run(struct call *call)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct admin_verb *verb = call->node->commands->find(route_get(call->http));
	const bool post = evhttp_request_get_command(call->http) == EVHTTP_REQ_POST;
	json_auto_t *request = NULL;

	if (!verb) {
		call_end(call, HTTP_NOTFOUND, keel_control_refusal("unknown command: see " API_PATH "openapi.json"));
		return;
	}
	call->verb = verb;
	request = request_read(call->http, verb, &error);
	if (!request)
		call_end(call, HTTP_BADREQUEST,
			 error.len ? keel_control_refusal("%s", keel_buffer_text(&error)) : NULL);
	else if (!post && access_is_change(verb, request))
		call_end(call, HTTP_BADMETHOD, keel_control_refusal("%s changes the site: use POST", verb->name));
	else
		call->node->commands->start(call->node, &call->principal, request, call_answer, call);
}

static void call_admit(void *arg, int error, json_t *answer)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	json_auto_t *token = answer;
	struct call *call = arg;

	if (error)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "API token refused", "client", call->principal.client, "why",
				 json_string_value(json_object_get(token, "error")) ?: "", NULL);
	if (error == -EACCES) {
		call_end(call, STATUS_UNAUTHORIZED, keel_take(token));
		return;
	}
	/* The cause names nodes, and the client is not authenticated. */
	if (error || !principal_decode(token, &call->principal)) {
		call_end(call, HTTP_SERVUNAVAIL,
			 keel_control_refusal(
				 "this node cannot check tokens now: try another, or see porcupinectl cluster status"));
		return;
	}
	snprintf(call->principal.name, sizeof(call->principal.name), "token:%s",
		 json_string_value(json_object_get(token, "name")));
	call_run(call);
}

static void call_identify(struct call *call)
{
	const struct sockaddr_in6 client = node_http_client(call->node, call->http);
	const struct origin origin = origin_identify(call->node->rules, (const struct sockaddr *)&client);

	snprintf(call->principal.client, sizeof(call->principal.client), "%s", origin.text);
	call->client = origin.key;
}

static bool call_is_surplus(const struct call *call)
{
	unsigned all = 0, own = 0;

	for (const struct call *other = LIST_FIRST(&calls); other; other = LIST_NEXT(other, link)) {
		all++;
		own += other->client == call->client;
	}
	return all > CALLS_MAX || own > CALLS_PER_CLIENT_MAX;
}

/* Returns the command that verifies the request's token, or NULL if it has none. */
static json_t *verification_build(struct evhttp_request *http)
{
	const char *field = evhttp_find_header(evhttp_request_get_input_headers(http), "Authorization");

	if (!field || strncasecmp(field, BEARER, strlen(BEARER)) != 0)
		return NULL;
	field += strlen(BEARER);
	field += strspn(field, " ");
	return json_pack("{s:s, s:s%}", "verb", "api_token.verify", "token", field, strcspn(field, " \t\r"));
}

void api_serve(struct node *node, struct evhttp_request *request)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	json_auto_t *verification = verification_build(request);
	struct call *call;

	_Static_assert(KEEL_ENDPOINT_TEXT <= sizeof(call->principal.client), "a client's address fits");
	if (!strcmp(route_get(request), "openapi.json")) {
		answer_send(request, HTTP_OK, openapi_build(node->commands));
		return;
	}
	if (!verification) {
		answer_send(
			request, STATUS_UNAUTHORIZED,
			keel_control_refusal(
				"the request needs 'Authorization: Bearer TOKEN' (porcupinectl api-token add NAME)"));
		return;
	}
	if (!node->rules) { /* a restart has failed */
		answer_send(request, HTTP_SERVUNAVAIL, keel_control_refusal("the node is stopping"));
		return;
	}
	call = malloc(sizeof(*call));
	if (!call) {
		answer_send(request, HTTP_INTERNAL, NULL);
		return;
	}
	*call = (struct call){ .node = node, .http = request };
	call_identify(call);
	LIST_INSERT_HEAD(&calls, call, link);
	if (call_is_surplus(call)) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "too many API requests", "client", call->principal.client,
				 NULL);
		call_end(call, STATUS_TOO_MANY,
			 keel_control_refusal("a node runs %d requests of a client at once, and %d in all",
					      CALLS_PER_CLIENT_MAX, CALLS_MAX));
		return;
	}
	node->commands->start(node, NULL, verification, call_admit, call);
}
