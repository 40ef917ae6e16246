// SPDX-License-Identifier: GPL-2.0-or-later
/* policyctl inspect: a file's facts, the rule that would allow it, and the decisions on loading it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/module/image.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/policyctl/book.h"

#define ANSWER_SECONDS 60

struct inspection {
	const struct given *given;
	struct book book; /* without a policy, policyd decides */
	const char *subject;
	json_t *answer;
	bool refused;
};

/* Program types by the start of a section's name, in libbpf's convention. spined loads extensions as XDP. */
static const struct {
	const char *prefix, *type;
} program_types[] = {
	{ "spine/", "xdp" },
	{ "xdp", "xdp" },
	{ "socket", "socket_filter" },
	{ "tc", "sched_cls" },
	{ "classifier", "sched_cls" },
	{ "action", "sched_act" },
	{ "kprobe", "kprobe" },
	{ "kretprobe", "kprobe" },
	{ "uprobe", "kprobe" },
	{ "uretprobe", "kprobe" },
	{ "tracepoint/", "tracepoint" },
	{ "tp/", "tracepoint" },
	{ "raw_tp/", "raw_tracepoint" },
	{ "tp_btf/", "tracing" },
	{ "fentry", "tracing" },
	{ "fexit", "tracing" },
	{ "freplace", "ext" },
	{ "lsm", "lsm" },
	{ "cgroup_skb", "cgroup_skb" },
	{ "perf_event", "perf_event" },
};

static const char *member_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static const char *reason_text(const char *word)
{
#define X(name, known, text) \
	if (!strcmp(word, known)) \
		return text;
	ACCESS_REASONS(X)
#undef X
	return word;
}

/* The decision in the form of policyd's verb explain; NULL after a reported error. */
static json_t *decision_get(struct inspection *inspection, const char *object, const char *operation)
{
	json_auto_t *query = json_pack("{s:s, s:s, s:s, s:s}", "verb", "explain", "subject", inspection->subject,
				       "object", object, "operation", operation);
	const char *socket = inspection->given->socket ? inspection->given->socket : DEFAULT_SOCKET;
	struct book *book = &inspection->book;
	struct access_request request;
	struct access_answer found;
	json_t *reply = NULL;

	if (!book->policy && !keel_control_request(socket, query, NULL, NULL, ANSWER_SECONDS, &reply)) {
		if (json_is_true(json_object_get(reply, "ok")))
			return reply;
		complain(inspection->answer, member_text(reply, "error"));
		json_decref(reply);
		return NULL;
	}
	if (!book->policy) {
		complain(inspection->answer, "no decision: policyd does not answer; name a policy with --policy FILE");
		return NULL;
	}
	if (access_request_parse(inspection->subject, object, operation, &book->arena, &request, &book->error) ||
	    access_probe_explain(&book->probe, &request, &found)) {
		complain(inspection->answer, keel_buffer_text(&book->error));
		return NULL;
	}
	return json_pack("{s:s, s:s, s:s, s:i}", "policy", book->path, "verdict", access_verdict_word(found.verdict),
			 "reason", access_reason_word(found.reason), "line",
			 found.rule ? (int)found.rule->place.line : 0);
}

/* Adds and prints a decision; a quiet one only if it is a refusal. Returns false after an error. */
static bool decision_show(struct inspection *inspection, const char *title, const struct policy_object *object,
			  const char *operation, bool quiet)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_auto_t *decision = NULL;
	json_int_t line;

	policy_object_write(&access_vocabulary, object, &text);
	decision = decision_get(inspection, keel_buffer_text(&text), operation);
	if (!decision)
		return false;
	inspection->refused = !strcmp(member_text(decision, "verdict"), "refused");
	if (quiet && !inspection->refused)
		return true;
	json_object_del(decision, "ok");
	json_object_update_new(decision,
			       json_pack("{s:s, s:s}", "operation", operation, "object", keel_buffer_text(&text)));
	json_array_append(json_object_get(inspection->answer, "decisions"), decision);
	if (inspection->given->json)
		return true;
	line = json_integer_value(json_object_get(decision, "line"));
	printf("%s %s: %s: %s (%s", operation, title, member_text(decision, "verdict"),
	       reason_text(member_text(decision, "reason")), member_text(decision, "policy"));
	printf(line ? ":%lld)\n" : ")\n", line);
	return true;
}

static void rule_show(const struct inspection *inspection, json_t *rule)
{
	json_array_append_new(json_object_get(inspection->answer, "rules"), rule);
	if (!inspection->given->json)
		printf("rule: %s\n", json_string_value(rule));
}

/* Sets inspection->refused. Returns false after an error. */
static bool module_show_unsigned(struct inspection *inspection, const char *title, struct policy_object module)
{
	const json_t *import;
	size_t i;

	module.facts[ACCESS_MODULE_SIGNED] = "no";
	if (!decision_show(inspection, title, &module, "load-module", false))
		return false;
	json_array_foreach(json_object_get(inspection->answer, "imports"), i, import) {
		const struct policy_object function = { ACCESS_FUNCTION, { json_string_value(import) } };

		if (!inspection->refused && !decision_show(inspection, function.facts[0], &function, "import", true))
			return false;
	}
	return true;
}

/*
 * A module with a signature is first decided as signed, whatever the key. Only the kernel knows whether it trusts the
 * key, so the status assumes that it does.
 */
static int module_inspect(struct inspection *inspection)
{
	const json_t *facts = inspection->answer;
	const struct policy_object module = { ACCESS_MODULE,
					      { member_text(facts, "name"), member_text(facts, "digest"), "yes" } };

	rule_show(inspection, json_sprintf("type approved = module digest=%s; allow DOMAIN approved : load-module;",
					   module.facts[ACCESS_MODULE_DIGEST]));
	if (!json_is_true(json_object_get(facts, "signature")))
		return module_show_unsigned(inspection, "as unsigned", module) && !inspection->refused ? DONE : REFUSED;
	if (!decision_show(inspection, "with any signature", &module, "load-module", true) || inspection->refused)
		return REFUSED;
	if (!module_show_unsigned(inspection, "if the signature is not trusted", module) ||
	    !decision_show(inspection, "if the signature is trusted", &module, "load-module", false))
		return REFUSED;
	return DONE;
}

static int programs_inspect(struct inspection *inspection)
{
	json_auto_t *seen = json_object();
	const json_t *section;
	int status = DONE;
	size_t i;

	json_array_foreach(json_object_get(inspection->answer, "sections"), i, section) {
		const char *name = json_string_value(section), *type = NULL;

		for (size_t t = 0; !type && t < KEEL_COUNT(program_types); t++)
			if (!strncmp(name, program_types[t].prefix, strlen(program_types[t].prefix)))
				type = program_types[t].type;
		if (!type)
			fprintf(stderr, "policyctl: warning: no decision on section %s: unknown program type\n", name);
		if (!type || json_object_get(seen, type))
			continue;
		json_object_set_new(seen, type, json_true());
		rule_show(inspection,
			  json_sprintf("type %s = program type=%s; allow DOMAIN %s : load;", type, type, type));
		if (!decision_show(inspection, type, &(struct policy_object){ ACCESS_PROGRAM, { type } }, "load",
				   false))
			return REFUSED;
		if (inspection->refused)
			status = REFUSED;
	}
	return status;
}

static void list_print(const json_t *facts, const char *key)
{
	const json_t *item;
	size_t i;

	printf("%s:", key);
	json_array_foreach(json_object_get(facts, key), i, item)
		printf(" %s", json_string_value(item));
	putchar('\n');
}

static void facts_print(const json_t *facts, bool module)
{
	printf("kind: %s\ndigest: %s\n", member_text(facts, "kind"), member_text(facts, "digest"));
	if (module)
		printf("name: %s\n", member_text(facts, "name"));
	else
		list_print(facts, "sections");
	printf("signature: %s\n", json_is_true(json_object_get(facts, "signature")) ? "present" : "none");
	list_print(facts, "imports");
}

int run_inspect(const struct given *given, char **operands, int n, json_t *answer)
{
	struct inspection inspection = { .given = given, .subject = given->subject, .answer = answer };
	const char *failure = image_describe(operands[0], answer);
	const bool module = !strcmp(member_text(answer, "kind"), "module");
	int status = DONE;
	char text[4096];

	if (failure) {
		snprintf(text, sizeof(text), "cannot inspect %s: %s", operands[0], failure);
		return complain(answer, text);
	}
	if (!given->subject) {
		KEEL_AUTO_FREE char *kmod = module ? realpath("/sbin/insmod", NULL) : NULL;

		if (kmod)
			snprintf(text, sizeof(text), "process exe=\"%s\" uid=%u", kmod, getuid());
		else
			snprintf(text, sizeof(text), "process uid=%u", getuid());
		inspection.subject = text;
	}
	json_object_update_new(answer,
			       json_pack("{s:s, s:[], s:[]}", "subject", inspection.subject, "rules", "decisions"));
	if (!given->json) {
		facts_print(answer, module);
		printf("subject: %s\n", inspection.subject);
	}
	if (given->policy)
		status = open_book(&inspection.book, given->policy, answer);
	if (!status)
		status = module ? module_inspect(&inspection) : programs_inspect(&inspection);
	close_book(&inspection.book);
	return status;
}
