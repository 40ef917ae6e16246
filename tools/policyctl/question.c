// SPDX-License-Identifier: GPL-2.0-or-later
/* Questions to policy files, answered by the very code that policyd has. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/access/access.h"
#include "daemons/policyd/lint/lint.h"
#include "daemons/policyd/lower/lower.h"
#include "daemons/policyd/module/keyring.h"
#include "daemons/policyd/module/signer.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"
#include "tools/policyctl/book.h"

#define MEMORY (64u << 20)
#define SIDS 4096

void close_book(struct book *book)
{
	json_decref(keel_take(book->signers));
	json_decref(keel_take(book->warnings));
	keel_arena_free(&book->arena);
	keel_buffer_free(&book->error);
	keel_buffer_free(&book->text);
}

int complain(json_t *answer, const char *what)
{
	fprintf(stderr, "policyctl: %s\n", what);
	json_object_set_new(answer, "error", json_string(what));
	return REFUSED;
}

int book_compile(struct book *book, json_t *answer)
{
	struct access_module_table modules;
	int ret = policy_parse(&access_vocabulary, book->path, (const char *)book->text.data, book->text.len,
			       &book->arena, &book->policy, &book->error);

	if (!ret)
		ret = access_modules_check(book->policy, book->path, &book->error);
	json_array_clear(book->warnings);
	if (!ret)
		ret = signers_resolve(book->policy, book->path, &book->arena, book->signers, book->warnings);
	if (!ret)
		ret = access_labels_init(&book->labels, &book->arena, SIDS);
	if (!ret)
		ret = access_label_functions(&book->labels, book->policy, book->path, &book->error);
	if (!ret)
		ret = access_engine_init(&book->engine, book->policy, &book->labels, &book->arena);
	if (!ret) {
		ret = access_modules_compile(&book->engine, &book->arena, &modules);
		if (ret == -ENOSPC)
			keel_buffer_printf(&book->error, "%s: %s", book->path, ACCESS_MODULES_EXCEEDED);
	}
	if (!ret) {
		ret = access_bytecode_compile(&book->engine, &book->arena, &modules);
		if (ret == -ENOSPC)
			keel_buffer_printf(&book->error, "%s: %s", book->path, ACCESS_BYTECODE_EXCEEDED);
	}
	if (!ret) {
		ret = access_devices_compile(&book->engine, &book->arena, &book->devices);
		if (ret == -ENOSPC)
			keel_buffer_printf(&book->error, "%s: %s", book->path, ACCESS_DEVICES_EXCEEDED);
	}
	if (!ret)
		ret = access_probe_init(&book->probe, &book->engine, &book->arena);
	return ret ? complain(answer, book->error.len ? keel_buffer_text(&book->error) : strerror(-ret)) : DONE;
}

int open_book(struct book *book, const char *path, json_t *answer)
{
	int ret;

	book->path = path;
	book->signers = json_object();
	book->warnings = json_array();
	keel_arena_init(&book->arena, MEMORY);
	keel_buffer_init(&book->error, 0);
	keel_buffer_init(&book->text, ACCESS_TEXT_MOST);
	if (!strcmp(path, "-"))
		ret = keel_disk_read_fd(STDIN_FILENO, &book->text);
	else
		ret = keel_disk_read(AT_FDCWD, path, &book->text);
	if (!ret)
		ret = keel_text_decode(&book->text, NULL, NULL);
	if (!ret)
		return book_compile(book, answer);
	keel_buffer_printf(&book->error, "%s: %s", path, strerror(-ret));
	return complain(answer, keel_buffer_text(&book->error));
}

void warnings_print(const json_t *warnings)
{
	json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning)
		fprintf(stderr, "policyctl: warning: %s\n", json_string_value(warning));
}

int run_check(const struct given *given, char **operands, int n, json_t *answer)
{
	json_t *errors = json_array(), *warnings = json_array();
	int status = DONE;

	json_object_set_new(answer, "errors", errors);
	json_object_set_new(answer, "warnings", warnings);
	for (int i = 0; i < n; i++) {
		struct book book;

		if (open_book(&book, operands[i], answer)) {
			status = REFUSED;
			json_array_append(errors, json_object_get(answer, "error"));
			json_object_del(answer, "error");
		} else {
			json_auto_t *found = lint_policy(&book.engine, operands[i]);

			json_array_extend(found, book.warnings);
			keyrings_resolve(&book.engine.keyrings, operands[i], found);
			warnings_print(found);
			json_array_extend(warnings, found);
			if (!given->json)
				printf("%s: good: %u groups, %u rules\n", operands[i], book.policy->n_groups,
				       book.policy->n_rules);
		}
		close_book(&book);
	}
	return status;
}

/* An object by its text, or a domain or manifest by its name alone. */
static int label(struct book *book, const char *text, unsigned *sid, json_t *answer)
{
	struct policy_object object = { ACCESS_DOMAIN, { text } };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct policy_group *group = book->policy->groups;
	int ret = 0;

	while (group && (!group->subject || strcmp(group->name, text) != 0))
		group = group->next;
	if (!group)
		ret = policy_object_parse(&access_vocabulary, text, &book->arena, &object, &error);
	if (ret) {
		char words[256];

		snprintf(words, sizeof(words), "\"%s\" is not an object, or a domain or manifest of %s: %s", text,
			 book->path, error.len ? keel_buffer_text(&error) : strerror(-ret));
		return complain(answer, words);
	}
	ret = access_label(&book->labels, &object, sid);
	access_engine_update(&book->engine);
	return ret ? complain(answer, strerror(-ret)) : DONE;
}

static int find_operation(const struct book *book, unsigned target, const char *word, unsigned *out, json_t *answer)
{
	const struct policy_class *class = &access_vocabulary.classes[book->labels.objects[target].class];
	const int operation = policy_operation_find(class, word, strlen(word));
	char words[256];

	if (operation >= 0) {
		*out = (unsigned)operation;
		return DONE;
	}
	snprintf(words, sizeof(words), "class %s has no operation \"%s\"", class->name, word);
	return complain(answer, words);
}

/* Modules and imports have no SID of their own, and may not be mediated at all. */
static void book_explain(struct book *book, unsigned source, const struct policy_object *object, unsigned operation,
			 struct access_answer *out)
{
	const struct access_request request = { book->labels.objects[source], *object, operation };

	if (access_probe_explain(&book->probe, &request, out))
		*out = (struct access_answer){ .reason = ACCESS_REASON_OBJECT };
}

/* The same with lower devices and both names of a helper's calls. Returns the number of @exceptions, or -errno. */
static int book_explain_calls(struct book *book, unsigned source, const struct policy_object *object,
			      unsigned operation, struct access_answer *out, struct lower_cause *lower,
			      struct access_call exceptions[ACCESS_CALLS_MAX])
{
	const struct access_request request = { book->labels.objects[source], *object, operation };
	int ret;

	book_explain(book, source, object, operation, out);
	ret = lower_explain(&book->probe, &book->devices, &request, out, lower);
	if (ret)
		return ret;
	return access_probe_calls(&book->probe, &request, out, exceptions);
}

static void lower_show(const struct lower_cause *lower, const struct given *given, json_t *answer)
{
	const char *key = lower->relation == LOWER_POSSIBLE ? "possible_lower" : "lower";

	if (lower->relation == LOWER_UNKNOWN)
		json_object_set_new(answer, "too_many_lower", json_true());
	else
		json_object_set_new(answer, key, json_string(lower->name));
	if (given->json)
		return;
	if (lower->relation == LOWER_UNKNOWN)
		printf("; decided for all named devices, as it has more than %d lower devices", OSNC_DEVICE_LOWERS_MAX);
	else if (lower->relation == LOWER_POSSIBLE)
		printf("; decided for the device %s, which can become a lower device later", lower->name);
	else
		printf("; decided for the lower device %s", lower->name);
}

static void exceptions_show(const struct access_call *calls, int count, const struct given *given, json_t *answer)
{
	json_t *exceptions = json_array();

	json_object_set_new(answer, "exceptions", exceptions);
	for (const struct access_call *call = calls; call < calls + count; call++) {
		const char *verdict = access_verdict_word(call->answer.verdict);

		json_array_append_new(exceptions, json_pack("{s:s, s:s?}", "verdict", verdict, "symbol", call->symbol));
		if (given->json)
			continue;
		if (call->symbol)
			printf("; but %s where the verifier resolves the call to %s", verdict, call->symbol);
		else
			fputs("; but allowed where the verifier inlines the call and all symbols are allowed", stdout);
	}
}

/* The answer is the policy's, but this machine may be unable to recognize the signature. */
static void signature_warn(struct book *book, json_t *answer)
{
	json_auto_t *warnings = json_array();

	keyrings_resolve(&book->engine.keyrings, book->path, warnings);
	warnings_print(warnings);
	if (json_array_size(warnings))
		json_object_set(answer, "warnings", warnings);
}

static int explain(struct book *book, const struct given *given, char **operands, json_t *answer)
{
	struct access_call calls[ACCESS_CALLS_MAX];
	struct access_answer found;
	struct lower_cause lower;
	unsigned source, target, operation;
	int n_calls;

	if (label(book, operands[0], &source, answer) || label(book, operands[1], &target, answer) ||
	    find_operation(book, target, operands[2], &operation, answer))
		return USAGE;
	n_calls = book_explain_calls(book, source, &book->labels.objects[target], operation, &found, &lower, calls);
	if (n_calls < 0)
		return complain(answer, strerror(-n_calls));
	if (book->labels.objects[target].class == ACCESS_BYTECODE)
		signature_warn(book, answer);
	json_object_set_new(answer, "verdict", json_string(access_verdict_word(found.verdict)));
	json_object_set_new(answer, "reason", json_string(access_reason_word(found.reason)));
	json_object_set_new(answer, "recorded", json_boolean(found.recorded));
	if (found.rule)
		json_object_set_new(answer, "line", json_integer(found.rule->place.line));
	if (!given->json) {
		printf("%s: %s", access_verdict_word(found.verdict), access_reason_text(found.reason));
		if (found.rule)
			printf(" (%s:%u)", book->path, found.rule->place.line);
		fputs(found.recorded ? "; recorded" : "", stdout);
	}
	if (*lower.name)
		lower_show(&lower, given, answer);
	if (n_calls)
		exceptions_show(calls, n_calls, given, answer);
	if (!given->json)
		putchar('\n');
	return found.verdict == OSNC_ACCESS_REFUSED ? REFUSED : DONE;
}

int run_explain(const struct given *given, char **operands, int n, json_t *answer)
{
	struct book book;
	int status = open_book(&book, given->policy ? given->policy : DEFAULT_POLICY, answer);

	if (!status)
		status = explain(&book, given, operands, answer);
	close_book(&book);
	return status;
}

/* The SID that a domain's or manifest's name gives. */
static int label_group(struct book *book, const struct policy_group *group, unsigned *sid)
{
	const int ret = access_label(&book->labels, &(struct policy_object){ ACCESS_DOMAIN, { group->name } }, sid);

	access_engine_update(&book->engine);
	return ret;
}

static int who_can(struct book *book, const struct given *given, char **operands, json_t *answer)
{
	json_t *names = json_array();
	unsigned source, target, operation;

	json_object_set_new(answer, "subjects", names);
	if (label(book, operands[1], &target, answer) || find_operation(book, target, operands[0], &operation, answer))
		return USAGE;
	for (const struct policy_group *g = book->policy->groups; g; g = g->next) {
		struct access_call calls[ACCESS_CALLS_MAX];
		struct access_answer found;
		struct lower_cause lower;
		int n_calls;

		if (!g->subject || label_group(book, g, &source))
			continue;
		n_calls = book_explain_calls(book, source, &book->labels.objects[target], operation, &found, &lower,
					     calls);
		if (n_calls < 0)
			return complain(answer, strerror(-n_calls));
		/* One form of call that passes is enough. */
		if (found.verdict == OSNC_ACCESS_REFUSED && n_calls)
			found = calls[0].answer;
		if (found.verdict == OSNC_ACCESS_REFUSED)
			continue;
		json_array_append_new(names, json_string(g->name));
		if (!given->json)
			printf("%s%s\n", g->name, found.verdict == OSNC_ACCESS_ALLOWED ? "" : " (permissive)");
	}
	return json_array_size(names) ? DONE : REFUSED;
}

int run_who_can(const struct given *given, char **operands, int n, json_t *answer)
{
	struct book book;
	int status = open_book(&book, given->policy ? given->policy : DEFAULT_POLICY, answer);

	if (!status)
		status = who_can(&book, given, operands, answer);
	close_book(&book);
	return status;
}

/* ---- differences ----------------------------------------------------------------------------------------- */

static enum osnc_access_verdict verdict_of(struct book *book, unsigned source, const struct policy_object *object,
					   unsigned operation)
{
	struct access_answer found;

	book_explain(book, source, object, operation, &found);
	return found.verdict;
}

/* The objects that have a number on every machine, then a module, bytecode and device of each kind that either policy distinguishes. */
static const struct policy_object *compared_object(const struct book *old, const struct book *new, unsigned index)
{
	const bool of_old = index >= new->labels.count;
	const unsigned sid = of_old ? index - new->labels.count : index;
	const struct policy_object *object = &(of_old ? old : new)->labels.objects[sid];

	if (sid < OSNC_SID_FIRST_FREE)
		return of_old ? NULL : object;
	if (object->class != ACCESS_MODULE && object->class != ACCESS_BYTECODE && object->class != ACCESS_DEVICE)
		return NULL;
	return of_old && access_label_find(&new->labels, object) ? NULL : object;
}

static void change_add(json_t *changes, const struct given *given, const char *subject, const char *operation,
		       const char *object, enum osnc_access_verdict was, enum osnc_access_verdict is)
{
	json_array_append_new(changes, json_pack("{s:s, s:s, s:s, s:s, s:s}", "subject", subject, "operation",
						 operation, "object", object, "old", access_verdict_word(was), "new",
						 access_verdict_word(is)));
	if (!given->json)
		printf("%s %s %s: %s, was %s\n", subject, operation, object, access_verdict_word(is),
		       access_verdict_word(was));
}

/* Naming a device that was not allowed anyway changes no decision on a single device. */
static void ports_compare(struct book *old, struct book *new, const char *name, const struct given *given,
			  json_t *changes)
{
	struct access_ports was, is;

	if (access_probe_ports(&old->probe, &old->devices, name, &was) ||
	    access_probe_ports(&new->probe, &new->devices, name, &is))
		return;
	if (!was.may_attach || !is.may_attach || was.is_banned == is.is_banned)
		return;
	change_add(changes, given, name, "attach", "bonds and bridges",
		   was.is_banned ? OSNC_ACCESS_REFUSED : OSNC_ACCESS_ALLOWED,
		   is.is_banned ? OSNC_ACCESS_REFUSED : OSNC_ACCESS_ALLOWED);
}

/* For one domain. */
static void compare(struct book *old, struct book *new, const char *name, const struct given *given, json_t *changes)
{
	const struct policy_object domain = { ACCESS_DOMAIN, { name } };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	unsigned a, b;

	if (access_label(&old->labels, &domain, &a) || access_label(&new->labels, &domain, &b))
		return;
	access_engine_update(&old->engine);
	access_engine_update(&new->engine);
	for (unsigned t = OSNC_SID_DEVICE; t < new->labels.count + old->labels.count; t++) {
		const struct policy_object *object = compared_object(old, new, t);
		const struct policy_class *class =
			object && object->class < ACCESS_CLASSES ? &access_vocabulary.classes[object->class] : NULL;

		for (unsigned i = 0; class && i < class->n_operations; i++) {
			const enum osnc_access_verdict was = verdict_of(old, a, object, i),
						       is = verdict_of(new, b, object, i);

			if (was == is || (object->class == ACCESS_MODULE &&
					  access_is_any_module(object) != (i == OSNC_OP_UNLOAD_MODULE)))
				continue;
			keel_buffer_clear(&text);
			policy_object_write(&access_vocabulary, object, &text);
			change_add(changes, given, name, class->operations[i], keel_buffer_text(&text), was, is);
		}
	}
	ports_compare(old, new, name, given, changes);
}

static bool has_subject(const struct book *book, const char *name)
{
	for (const struct policy_group *g = book->policy->groups; g; g = g->next)
		if (g->subject && !strcmp(g->name, name))
			return true;
	return false;
}

int run_diff(const struct given *given, char **operands, int n, json_t *answer)
{
	json_t *changes = json_array();
	struct book old, new;
	int status = open_book(&old, operands[0], answer);

	json_object_set_new(answer, "changes", changes);
	status |= open_book(&new, operands[1], answer);
	if (!status) {
		for (const struct policy_group *g = new.policy->groups; g; g = g->next)
			if (g->subject)
				compare(&old, &new, g->name, given, changes);
		for (const struct policy_group *g = old.policy->groups; g; g = g->next)
			if (g->subject && !has_subject(&new, g->name))
				compare(&old, &new, g->name, given, changes);
		status = json_array_size(changes) ? REFUSED : DONE;
	}
	close_book(&old);
	close_book(&new);
	return status;
}
