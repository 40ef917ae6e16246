// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands of a visit. Its JSON is parsed only for a visitor who has logged in. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/account/login/known_clients.h"
#include "porcupined/admin/access.h"
#include "porcupined/daemon/control.h"
#include "porcupined/daemon/web/state.h"
#include "porcupined/node/origin.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

static int text_append(const char *data, size_t len, void *text)
{
	return keel_buffer_append(text, data, len) ? -1 : 0;
}

/* Takes over answer, which is NULL if out of memory. */
static void answer_send(void *arg, int error, json_t *answer)
{
	struct web_visit_call *call = arg;

	call->reply.error = error;
	if (json_dump_callback(answer, text_append, &call->reply.text, JSON_COMPACT)) {
		keel_buffer_free(&call->reply.text);
		call->reply.error = -ENOMEM;
	}
	json_decref(answer);
	visit_call_end(call, VISIT_OK);
}

/* For the commands that the core composes, and whose arguments are their authorization. Takes over request. */
static void node_command_start(struct web_visit_call *call, json_t *request, command_done_fn *done)
{
	if (request)
		control_command_start(call->visit->visitor.node, NULL, request, done, call);
	else
		done(call, -EACCES, keel_control_refusal("the request is not text in UTF-8"));
	json_decref(request);
}

/* Returns NULL after it has ended the call. */
static json_t *request_parse(struct web_visit_call *call)
{
	json_t *request = json_loads(call->request.arguments[0], JSON_REJECT_DUPLICATES, NULL);

	if (json_is_object(request))
		return request;
	json_decref(request);
	answer_send(call, -EINVAL, keel_control_refusal("the request is not a JSON object, or is nested too deeply"));
	return NULL;
}

static bool request_is_overviews(const json_t *request)
{
	const char *verb = json_string_value(json_object_get(request, "verb")) ?: "";

	return !strcmp(verb, "cluster.status") || !strcmp(verb, "problems") || !strcmp(verb, "overview");
}

static void command_run(struct web_visit_call *call)
{
	const struct visitor *visitor = &call->visit->visitor;
	json_auto_t *request = request_parse(call);

	if (!request)
		return;
	if (visitor->standing == STANDING_OVERVIEW && !request_is_overviews(request)) {
		front_call_refuse(&call->job.call, "a command beyond the overview");
		visit_call_end(call, VISIT_NO_ROLE);
		return;
	}
	control_command_start(visitor->node, &visitor->principal, request, answer_send, call);
}

/* ---- API tokens ---- */

static void token_answer(void *arg, int error, json_t *answer)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	struct web_visit_call *call = arg;
	struct web_visit *visit = call->visit;
	struct principal *principal = &visit->visitor.principal;
	json_auto_t *token = answer;

	visit->admitted_ms = 0;
	if (error)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "API token refused", "client", principal->client, "why",
				 json_string_value(json_object_get(token, "error")) ?: "", NULL);
	if (error == -EACCES) {
		answer_send(call, error, keel_take(token));
		return;
	}
	/* The cause names nodes, and the client is not authenticated. */
	if (error || !principal_decode(token, principal)) {
		visit_call_end(call, VISIT_UNAVAILABLE);
		return;
	}
	snprintf(principal->name, sizeof(principal->name), "token:%s",
		 json_string_value(json_object_get(token, "name")));
	visit->admitted_ms = call->began_ms;
	if (call->request.op == VISIT_COMMAND)
		command_run(call);
	else if (visit_grant(visit, STANDING_TOKEN, call->request.arguments[0]))
		answer_send(call, 0, json_pack("{s:b}", "ok", true));
	else
		visit_call_end(call, VISIT_UNAVAILABLE);
}

static void token_verify(struct web_visit_call *call, const char *token)
{
	node_command_start(call, json_pack("{s:s, s:s}", "verb", "api_token.verify", "token", token), token_answer);
}

void command_token(struct web_visit_call *call)
{
	token_verify(call, call->request.arguments[0]);
}

/* ---- commands ---- */

void command_start(struct web_visit_call *call)
{
	const struct web_visit *visit = call->visit;

	if (visit->visitor.standing == STANDING_TOKEN && !visit_is_fresh(visit))
		token_verify(call, visit->credential);
	else
		command_run(call);
}

/* For the domains that the visitor may list. */
void command_domain_states(struct web_visit_call *call)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *asked = request_parse(call), *listing = NULL;
	int ret = -EINVAL;

	if (!asked)
		return;
	listing = json_pack("{s:O}", "domains", json_object_get(asked, "domains"));
	if (listing)
		ret = access_check(control_verb_find("domain.list"), &call->visit->visitor.principal, listing, &error);
	if (ret) {
		answer_send(call, ret,
			    keel_control_refusal("%s", error.len ? keel_buffer_text(&error) : strerror(-ret)));
		return;
	}
	json_object_set_new(listing, "refresh", json_boolean(json_is_true(json_object_get(asked, "refresh"))));
	json_object_set_new(listing, "verb", json_string("domain.states"));
	node_command_start(call, keel_take(listing), answer_send);
}

/* The failures of neighbours at the same address must not defer the first login with the new password. */
static void reset_answer(void *arg, int error, json_t *answer)
{
	const struct web_visit_call *call = arg;
	const struct node *node = call->visit->visitor.node;
	const char *account = json_string_value(json_object_get(answer, "address"));

	if (!error && account && call->request.op == VISIT_RESET_USE) {
		const struct origin origin =
			origin_identify(node->rules, (const struct sockaddr *)&call->visit->client);

		known_clients_add(node->tally, &origin.client, account);
	}
	answer_send(arg, error, answer);
}

void command_reset(struct web_visit_call *call)
{
	const bool only_checks = call->request.op == VISIT_RESET_CHECK;
	const char *const *arguments = call->request.arguments;

	node_command_start(call,
			   json_pack("{s:s, s:s, s:s*, s:s, s:b}", "verb", "user.reset.use", "key", arguments[0],
				     "password", only_checks ? NULL : arguments[1], "client",
				     call->visit->visitor.principal.client, "dry_run", only_checks),
			   reset_answer);
}
