// SPDX-License-Identifier: GPL-2.0-or-later
/* policyctl learn: extends a policy by the operations that a permissive run needed, and replays them against it. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/policyctl/learn_text.h"

/* A distinct operation that was let through. */
struct need {
	struct access_request request; /* as the kernel decided it */
	struct policy_object named;    /* the object, with the name of a function that the policy does not have */
	size_t line;                   /* of its last record */
	bool revoked, missing;
	struct need *next;
};

struct learner {
	struct book book;
	struct keel_arena arena;
	struct need *needs;
	json_t *records;     /* the last permitted one of each need */
	json_t *revocations; /* their records */
	json_t *untrusted;   /* digests that were decided as unsigned */
	json_t *answer;
	size_t refusals;
	size_t lines; /* of all files so far */
};

static const char *member_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text ? text : "";
}

static void learner_warn(const struct learner *learner, json_t *text)
{
	json_array_append_new(json_object_get(learner->answer, "warnings"), text);
}

/* ---- the audit file -------------------------------------------------------------------------------------- */

static void learner_take_record(struct learner *learner, json_t *record, size_t line)
{
	json_auto_t *key = json_sprintf("%s\n%s\n%s\n%s", member_text(record, "subject"),
					member_text(record, "operation"), member_text(record, "object"),
					member_text(record, "function"));

	/* a count stands in for a record in a file that is gone; its decisions may have preceded every revocation here */
	if (!strcmp(member_text(record, "event"), "repeated")) {
		json_object_set_new(record, "position", json_integer(0));
		if (!strcmp(member_text(record, "verdict"), "permitted") &&
		    !json_object_get(learner->records, json_string_value(key)))
			json_object_set(learner->records, json_string_value(key), record);
		return;
	}
	if (line == 1 && !strcmp(member_text(record, "event"), "continued"))
		learner_warn(learner,
			     json_string("the first audit file continues an earlier one, which is not learned"));
	json_object_set_new(record, "position", json_integer((json_int_t)line));
	if (!strcmp(member_text(record, "event"), "revoked"))
		json_array_append(learner->revocations, record);
	else if (!strcmp(member_text(record, "verdict"), "permitted"))
		json_object_set(learner->records, json_string_value(key), record);
	else if (!strcmp(member_text(record, "verdict"), "refused"))
		learner->refusals++;
}

static int learner_read(struct learner *learner, const char *path)
{
	FILE *file = strcmp(path, "-") != 0 ? fopen(path, "re") : stdin;
	struct keel_buffer *error = &learner->book.error;
	KEEL_AUTO_FREE char *line = NULL;
	size_t capacity = 0;

	for (size_t n = 1; file && !error->len && getline(&line, &capacity, file) > 0; n++) {
		const char *text = line + (strncmp(line, "\xef\xbb\xbf", 3) ? 0 : 3);
		json_auto_t *record = json_loads(text, 0, NULL);

		learner->lines++;
		if (json_is_object(record))
			learner_take_record(learner, record, learner->lines);
		else if (text[strspn(text, " \t\r\n")] && (n == 1 || strchr(text, '\n'))) /* policyd may be writing */
			keel_buffer_printf(error, "%s:%zu: not an audit record", path, n);
	}
	if (!file || ferror(file))
		keel_buffer_printf(error, "cannot read %s: %s", path, strerror(errno));
	if (file && file != stdin)
		fclose(file);
	return error->len ? complain(learner->answer, keel_buffer_text(error)) : DONE;
}

/* symbol is "NAME" or "NAME [MODULE]"; the kernel marks a truncated one with '?'. */
static void need_name_function(struct need *need, const char *symbol, struct keel_arena *arena)
{
	char *name = *symbol && !strchr(symbol, '?') ? keel_arena_take(arena, strlen(symbol) + 1) : NULL, *module;

	if (!name)
		return;
	module = strstr(memcpy(name, symbol, strlen(symbol) + 1), " [");
	if (module) {
		*module = '\0';
		module += 2;
		module[strcspn(module, "]")] = '\0';
	}
	need->named = (struct policy_object){ ACCESS_FUNCTION, { name, module } };
}

static void learner_parse_needs(struct learner *learner)
{
	struct need **last = &learner->needs;
	const char *key;
	json_t *record;

	json_object_foreach(learner->records, key, record) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
		struct need *need = keel_arena_zeroed(&learner->arena, 1, sizeof(*need));
		const size_t line = (size_t)json_integer_value(json_object_get(record, "position"));

		if (!need ||
		    access_request_parse(member_text(record, "subject"), member_text(record, "object"),
					 member_text(record, "operation"), &learner->arena, &need->request, &error)) {
			learner_warn(learner,
				     json_sprintf("line %zu is skipped: it has no known subject, object and operation",
						  line));
			continue;
		}
		need->line = line;
		need->revoked = !strcmp(member_text(record, "reason"), "revoked");
		need->named = need->request.object;
		if (need->named.class == ACCESS_FUNCTION)
			need_name_function(need, member_text(record, "function"), &learner->arena);
		if (need->named.class == ACCESS_MODULE && need->named.facts[ACCESS_MODULE_SIGNED] &&
		    strcmp(need->named.facts[ACCESS_MODULE_SIGNED], "yes") != 0)
			json_object_set_new(learner->untrusted, need->named.facts[ACCESS_MODULE_DIGEST], json_true());
		*last = need;
		last = &need->next;
	}
}

/* ---- what is missing ------------------------------------------------------------------------------------- */

/* The probe's last source or target. */
static const struct policy_group *book_group(const struct book *book, bool source)
{
	return access_group_first(&book->probe.engine, source ? book->probe.source : book->probe.target);
}

static struct access_answer book_decide(struct book *book, const struct access_request *request)
{
	struct access_answer answer = { .reason = ACCESS_REASON_OBJECT };

	access_probe_explain(&book->probe, request, &answer);
	return answer;
}

/* A learned rule covers the whole domain, so the revocation counts if any member of the domain is subject to it. */
static bool need_is_revoked(struct book *book, const struct need *need)
{
	const struct policy_object *selector = access_revocation_subject(book->engine.revocations);
	struct access_request request = { need->request.subject, need->named, need->request.operation };
	const struct policy_group *domain;

	if (book_decide(book, &request).reason == ACCESS_REASON_REVOKED)
		return true;
	domain = book_group(book, true);
	if (!selector || selector->class != request.subject.class)
		return false;
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (selector->facts[i])
			request.subject.facts[i] = selector->facts[i];
	return book_decide(book, &request).reason == ACCESS_REASON_REVOKED && book_group(book, true) == domain;
}

/* Of the needs after a revocation, only those of the revoked subject itself show that it was lifted. */
static void learner_apply_revocation(struct learner *learner, const json_t *record)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const size_t line = (size_t)json_integer_value(json_object_get(record, "position"));
	struct book *book = &learner->book;

	if (access_revoke(&book->engine, member_text(record, "subject"), member_text(record, "object"),
			  member_text(record, "operation"), &book->arena, &error)) {
		learner_warn(learner, json_sprintf("the revocation on line %zu does not apply to this policy: %s", line,
						   keel_buffer_text(&error)));
		return;
	}
	for (struct need *need = learner->needs; need; need = need->next)
		if (need->line < line || book_decide(book, &need->request).reason != ACCESS_REASON_REVOKED)
			need->revoked |= need_is_revoked(book, need);
	access_restore(&book->engine);
}

static void object_put_exact(struct keel_buffer *out, const struct policy_object *object, unsigned except)
{
	const struct policy_class *class = &access_vocabulary.classes[object->class];

	keel_buffer_puts(out, class->name);
	for (unsigned i = 0; i < class->n_facts; i++)
		if (object->facts[i] && i != except) {
			keel_buffer_printf(out, " %s=", class->facts[i]);
			text_put_value(out, object->facts[i]);
		}
}

/* Gives each subject without a domain one, by its user. Coming last, it takes no subject from another. */
static int learner_add_domains(struct learner *learner)
{
	json_auto_t *names = json_object();
	struct book *book = &learner->book;
	int status = DONE;

	for (const struct need *need = learner->needs; need && !status; need = need->next) {
		const bool dte = book->policy->kind == POLICY_DTE;
		const struct policy_object user = { need->request.subject.class,
						    { NULL, need->request.subject.facts[1] } };
		const char *name;

		if (book_decide(book, &need->request).reason != ACCESS_REASON_SUBJECT ||
		    !need->request.subject.facts[1])
			continue;
		name = text_name_new(book, names, "domain");
		keel_buffer_printf(&book->text, "\n%s %s = ", dte ? "domain" : "manifest", name);
		object_put_exact(&book->text, &user, 0);
		keel_buffer_puts(&book->text, dte ? ";\n" : " {\n}\n");
		learner_warn(learner, json_sprintf("%s is new: rules for \"any\" now cover it, too", name));
		status = book_compile(book, learner->answer);
	}
	return status;
}

static bool group_tests_fact(const struct policy_group *group, unsigned class, unsigned fact)
{
	for (const struct policy_matcher *m = group ? group->matchers : NULL; m; m = m->next)
		for (const struct policy_test *test = m->tests; test; test = test->next)
			if (m->class == class && test->fact == fact)
				return true;
	return false;
}

/* Writes a matcher that the returned value completes; NULL: it is complete. Only a trusted module goes by name. */
static const char *need_put_matcher(const struct learner *learner, const struct need *need,
				    const struct policy_group *group, struct keel_buffer *out)
{
	struct policy_object object = need->named;
	const struct policy_class *class = &access_vocabulary.classes[object.class];
	unsigned listed = 0;

	if (object.class == ACCESS_MODULE) {
		const char *digest = object.facts[ACCESS_MODULE_DIGEST];

		if (digest && (json_object_get(learner->untrusted, digest) ||
			       group_tests_fact(group, ACCESS_MODULE, ACCESS_MODULE_DIGEST)))
			listed = ACCESS_MODULE_DIGEST;
		object.facts[listed ? ACCESS_MODULE_NAME : ACCESS_MODULE_DIGEST] = NULL;
	}
	/* A signed program goes by its keyring, so that its next version loads too. */
	if (object.class == ACCESS_BYTECODE && object.facts[ACCESS_BYTECODE_KEYRING]) {
		object.facts[ACCESS_BYTECODE_SIGNED] = NULL;
		if (!group_tests_fact(group, ACCESS_BYTECODE, ACCESS_BYTECODE_DIGEST)) {
			object.facts[ACCESS_BYTECODE_DIGEST] = NULL;
			listed = ACCESS_BYTECODE_KEYRING;
		}
	}
	object_put_exact(out, &object, listed);
	if (object.facts[listed])
		keel_buffer_printf(out, " %s=", class->facts[listed]);
	else if (class->n_facts && object.class != ACCESS_MODULE)
		keel_buffer_printf(out, " %s!=\"*\"", class->facts[listed]);
	return object.facts[listed];
}

/* Every module type would do for unload-module, but the last is the most general, and the first often a ban. */
static const struct policy_group *need_group(const struct book *book, const struct need *need)
{
	const struct policy_group *found = book_group(book, false);

	for (const struct policy_group *g = found; g && access_is_any_module(&need->named); g = g->next)
		if (access_is_in(&book->probe.engine, book->probe.target, g))
			found = g;
	return found;
}

static void learner_grant(struct learner *learner, const struct need *need, json_t *grants)
{
	const struct policy_group *domain = book_group(&learner->book, true), *group = need_group(&learner->book, need);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer matcher = { 0 };
	const char *value = need_put_matcher(learner, need, group, &matcher);
	const bool whole = group && learner->book.policy->kind == POLICY_DTE &&
			   (group->subject || access_is_any_module(&need->named));
	json_auto_t *key = whole ? json_sprintf("%s %u", group->name, need->named.class)
				 : json_sprintf("%s\n%s", keel_buffer_text(&matcher), value ? value : "");
	json_t *domains;

	if (!domain)
		return;
	if (!json_object_get(grants, json_string_value(key)))
		json_object_set_new(grants, json_string_value(key),
				    json_pack("{s:s*, s:s*, s:s*, s:i, s:{}}", "matcher",
					      whole ? NULL : keel_buffer_text(&matcher), "value", value, "group",
					      group ? group->name : NULL, "class", (int)need->named.class, "domains"));
	domains = json_object_get(json_object_get(grants, json_string_value(key)), "domains");
	json_object_set_new(domains, domain->name,
			    json_integer(json_integer_value(json_object_get(domains, domain->name)) |
					 1 << need->request.operation));
}

/* NULL, or why no rule could allow this object alone. */
static const char *need_obstacle(const struct need *need)
{
	const struct policy_object *object = &need->named;

	/* a module that was too large to hash could be granted only by a name that it chose itself */
	if (object->class == ACCESS_MODULE && need->request.operation != OSNC_OP_UNLOAD_MODULE &&
	    !object->facts[ACCESS_MODULE_DIGEST])
		return "its record has no digest";
	if (object->class == ACCESS_FUNCTION && !object->facts[ACCESS_FUNCTION_NAME])
		return "its record does not name the function";
	return NULL;
}

static int learner_extend(struct learner *learner)
{
	json_auto_t *grants = json_object();

	for (struct need *need = learner->needs; need; need = need->next) {
		const struct access_answer answer = book_decide(&learner->book, &need->request);

		need->missing = answer.verdict != OSNC_ACCESS_ALLOWED;
		if (need->missing && !need->revoked && answer.reason != ACCESS_REASON_DENIED && !need_obstacle(need))
			learner_grant(learner, need, grants);
	}
	text_add_grants(&learner->book, grants);
	return book_compile(&learner->book, learner->answer);
}

/* ---- the result ------------------------------------------------------------------------------------------ */

static void need_replay(struct learner *learner, const struct need *need, json_t *changes, json_t *withheld)
{
	const struct access_request request = { need->request.subject, need->named, need->request.operation };
	const struct access_answer answer = book_decide(&learner->book, &request);
	const struct policy_group *domain = book_group(&learner->book, true);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const bool allowed = answer.verdict == OSNC_ACCESS_ALLOWED;

	if (allowed && !need->missing)
		return;
	keel_buffer_printf(&text, "%s %s ", domain ? domain->name : "(no domain)",
			   access_vocabulary.classes[need->named.class].operations[request.operation]);
	policy_object_write(&access_vocabulary, &need->named, &text);
	if (allowed)
		keel_buffer_puts(&text, ": allowed, was refused");
	else if (need_obstacle(need))
		keel_buffer_printf(&text, ": %s", need_obstacle(need));
	else
		keel_buffer_printf(&text, ": %s",
				   access_reason_text(need->revoked ? ACCESS_REASON_REVOKED : answer.reason));
	for (size_t i = 0; i < text.len; i++)
		text.data[i] = text.data[i] < ' ' ? '?' : text.data[i];
	json_object_set_new(allowed ? changes : withheld, keel_buffer_text(&text), json_true());
	if (allowed && need->revoked)
		keel_buffer_printf(&learner->book.error, "%sthe learned policy would lift a revocation: %s",
				   learner->book.error.len ? "; " : "", keel_buffer_text(&text));
}

static int learner_report(struct learner *learner, const struct given *given)
{
	json_auto_t *changes = json_object(), *withheld = json_object();
	struct book *book = &learner->book;
	const char *line;
	json_t *unused;

	for (const struct need *need = learner->needs; need; need = need->next)
		need_replay(learner, need, changes, withheld);
	if (book->error.len)
		return complain(learner->answer, keel_buffer_text(&book->error));
	json_object_foreach(changes, line, unused) {
		json_array_append_new(json_object_get(learner->answer, "changes"), json_string(line));
		if (!given->json)
			fprintf(stderr, "%s\n", line);
	}
	json_object_foreach(withheld, line, unused) {
		keel_buffer_printf(&book->text, "\n# Not learned: %s\n", line);
		learner_warn(learner, json_sprintf("not learned: %s", line));
	}
	if (book->text.failed)
		return complain(learner->answer, "the learned policy is larger than 4 MiB");
	json_object_set_new(learner->answer, "policy", json_string(keel_buffer_text(&book->text)));
	if (!given->json)
		fputs(keel_buffer_text(&book->text), stdout);
	return DONE;
}

static int learner_run(struct learner *learner, const struct given *given, const json_t *files)
{
	struct book *book = &learner->book;
	const bool modules = book->engine.mediates_modules, imports = book->engine.mediates_imports;
	const bool bytecode = book->engine.mediates_bytecode;
	json_t *record, *file;
	size_t i;

	text_remove_permissive(book);
	if (book_compile(book, learner->answer))
		return REFUSED;
	json_array_foreach(files, i, file)
		if (learner_read(learner, json_string_value(file)))
			return REFUSED;
	if (modules != book->engine.mediates_modules || imports != book->engine.mediates_imports)
		return complain(learner->answer,
				"only permissive rules mention modules or imports, so the learned policy "
				"would not check them; add a rule that allows or denies one");
	if (bytecode != book->engine.mediates_bytecode)
		return complain(
			learner->answer,
			"only permissive rules mention bytecode, so the learned policy would not check it; add a rule that allows or denies a digest");
	learner_parse_needs(learner);
	if (!learner->needs)
		learner_warn(learner, json_string("no operation was recorded as permitted; load a policy with a "
						  "permissive rule and repeat the run"));
	if (learner->refusals)
		learner_warn(learner,
			     json_sprintf("refused operations are not learned (%zu records)", learner->refusals));
	if (learner_add_domains(learner))
		return REFUSED;
	json_array_foreach(learner->revocations, i, record)
		learner_apply_revocation(learner, record);
	return learner_extend(learner) ? REFUSED : learner_report(learner, given);
}

/* The audit file does not show gaps, but a running policyd has the kernel's count. */
static void learner_check_losses(const struct learner *learner)
{
	json_auto_t *query = json_pack("{s:s}", "verb", "status"), *reply = NULL;

	if (!keel_control_request(DEFAULT_SOCKET, query, NULL, NULL, 10, &reply) &&
	    json_integer_value(json_object_get(json_object_get(reply, "kernel"), "lost")))
		learner_warn(learner,
			     json_string("the kernel has lost audit records since boot; the policy may be incomplete"));
}

int run_learn(const struct given *given, char **operands, int n, json_t *answer)
{
	json_auto_t *records = json_object(), *revocations = json_array(), *untrusted = json_object();
	json_auto_t *files = audit_operands(operands, n);
	struct learner learner = {
		.records = records, .revocations = revocations, .untrusted = untrusted, .answer = answer
	};
	int status = open_book(&learner.book, given->policy ? given->policy : DEFAULT_POLICY, answer);

	json_object_update_new(answer, json_pack("{s:[], s:[]}", "changes", "warnings"));
	if (!status)
		status = learner_run(&learner, given, files);
	if (!status && !n)
		learner_check_losses(&learner);
	warnings_print(json_object_get(answer, "warnings"));
	close_book(&learner.book);
	keel_arena_free(&learner.arena);
	return status;
}
