// SPDX-License-Identifier: GPL-2.0-or-later
/* What policyd does, and what it wrote. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemons/policyd/audit/audit.h"
#include "daemons/policyd/lint/lint.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/policyctl/command.h"

/* Asks and adds what came to the answer. */
static int ask(const struct given *given, json_t *request, void (*progress)(json_t *value, void *arg), json_t *answer)
{
	const char *path = given->socket ? given->socket : DEFAULT_SOCKET, *why;
	json_t *got = NULL;
	const int ret = keel_control_request(path, request, progress, NULL, 0, &got);

	json_decref(request);
	if (ret) {
		fprintf(stderr, "policyctl: no answer from %s: %s\n", path, strerror(-ret));
		return UNREACHED;
	}
	json_object_update(answer, got);
	json_decref(got);
	if (json_is_true(json_object_get(answer, "ok")))
		return DONE;
	why = json_string_value(json_object_get(answer, "error"));
	fprintf(stderr, "policyctl: %s\n", why ? why : "refused");
	return REFUSED;
}

static void status_print_error(const json_t *answer)
{
	const char *error = json_string_value(json_object_get(answer, "policy_error"));

	if (!error)
		return;
	printf("policy refused: %s\n", error);
	if (json_is_false(json_object_get(answer, "configured")))
		puts("the policy above stays active; fix the file, then run policyctl load");
	else if (json_string_length(json_object_get(answer, "policy")))
		puts("the last good policy is active; fix the file, then run policyctl load");
	else
		puts("new executables are refused; fix the file, then run policyctl load");
}

static void status_print_faults(const json_t *answer)
{
	const char *settings = json_string_value(json_object_get(answer, "settings_error"));
	const char *audit = json_string_value(json_object_get(answer, "audit_error"));
	const json_int_t unpinned = json_integer_value(json_object_get(answer, "unpinned"));

	if (settings)
		printf("settings refused: %s\nthe last good settings are active; fix the file, then restart policyd\n",
		       settings);
	if (audit)
		printf("cannot write the audit file: %s\n", audit);
	if (unpinned)
		printf("missing pins: %lld\nenforcement lapses if policyd stops; check the bpffs, then restart policyd\n",
		       unpinned);
}

static void status_print_modules(const json_t *answer)
{
	const json_t *names = json_object_get(answer, "refused_modules"), *name;
	size_t i;

	if (!json_array_size(names))
		return;
	fputs("loaded modules that the policy would refuse:", stdout);
	json_array_foreach(names, i, name)
		printf(" %s", json_string_value(name));
	putchar('\n');
}

static void selftest_print_failures(json_t *answer)
{
	const char *remedy = json_string_value(json_object_get(answer, "remedy")), *kind;
	json_t *why;

	json_object_foreach(json_object_get(answer, "unenforced"), kind, why)
		printf("not enforced: %s: %s\n", kind, json_string_value(why));
	if (remedy)
		puts(remedy);
}

static const char *status_word(const json_t *answer)
{
	if (json_is_true(json_object_get(answer, "enforcing")))
		return "enforcing";
	return json_array_size(json_object_get(answer, "enforced")) ? "not fully enforcing" : "not enforcing";
}

int run_selftest(const struct given *given, char **operands, int n, json_t *answer)
{
	const int status = ask(given, json_pack("{s:s}", "verb", "selftest"), NULL, answer);
	json_t *kind;
	size_t i;

	if (status)
		return status;
	if (!given->json) {
		json_array_foreach(json_object_get(answer, "enforced"), i, kind)
			printf("enforced: %s\n", json_string_value(kind));
		selftest_print_failures(answer);
	}
	return json_is_true(json_object_get(answer, "enforcing")) ? DONE : REFUSED;
}

int run_status(const struct given *given, char **operands, int n, json_t *answer)
{
	const int status = ask(given, json_pack("{s:s}", "verb", "status"), NULL, answer);
	const char *name;
	json_t *value;

	if (status || given->json)
		return status;
	printf("%s%s%s, policy %s, generation %lld, %lld of %lld identifiers, %lld audit records\n",
	       status_word(answer), json_is_true(json_object_get(answer, "extensions")) ? ", extensions too" : "",
	       json_is_true(json_object_get(answer, "permissive")) ? ", permissive until the next boot" : "",
	       json_string_value(json_object_get(answer, "policy")),
	       json_integer_value(json_object_get(answer, "generation")),
	       json_integer_value(json_object_get(answer, "identifiers")),
	       json_integer_value(json_object_get(answer, "identifiers_most")),
	       json_integer_value(json_object_get(answer, "records")));
	selftest_print_failures(answer);
	status_print_faults(answer);
	status_print_error(answer);
	status_print_modules(answer);
	json_object_foreach(json_object_get(answer, "kernel"), name, value)
		printf("%-10s %lld\n", name, json_integer_value(value));
	return DONE;
}

int run_load(const struct given *given, char **operands, int n, json_t *answer)
{
	/* the daemon has another working folder */
	KEEL_AUTO_FREE char *path = n ? realpath(operands[0], NULL) : NULL;
	json_t *request;
	int status;

	if (n && !path) {
		fprintf(stderr, "policyctl: %s: %s\n", operands[0], strerror(errno));
		return REFUSED;
	}
	request = json_pack("{s:s, s:s*}", "verb", "load", "path", path);
	status = ask(given, request, NULL, answer);
	warnings_print(json_object_get(answer, "warnings"));
	if (!status && !given->json)
		printf("loaded %s\n", json_string_value(json_object_get(answer, "policy")));
	return status;
}

int run_revoke(const struct given *given, char **operands, int n, json_t *answer)
{
	const int status = ask(given,
			       json_pack("{s:s, s:s, s:s, s:s}", "verb", "revoke", "subject", operands[0], "object",
					 operands[1], "operation", operands[2]),
			       NULL, answer);

	if (status)
		return status;
	json_object_set_new(answer, "warnings", lint_revocation(operands[0], operands[1], operands[2]));
	warnings_print(json_object_get(answer, "warnings"));
	if (!given->json)
		printf("revoked: %s may no longer %s %s\n", operands[0], operands[2], operands[1]);
	return DONE;
}

static void print_record(json_t *value, void *arg)
{
	if (!json_object_size(value))
		return;
	json_dumpf(value, stdout, JSON_COMPACT | JSON_PRESERVE_ORDER);
	putchar('\n');
	fflush(stdout);
}

int run_follow(const struct given *given, char **operands, int n, json_t *answer)
{
	return ask(given, json_pack("{s:s}", "verb", "follow"), print_record, answer);
}

json_t *audit_operands(char **operands, int n)
{
	json_t *paths = n ? json_array() : audit_files(DEFAULT_AUDIT);

	for (int i = 0; i < n; i++)
		json_array_append_new(paths, json_string_nocheck(operands[i]));
	return paths;
}

int run_verify(const struct given *given, char **operands, int n, json_t *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *paths = audit_operands(operands, n);
	struct audit_report report;
	const int ret = audit_verify(paths, given->key ? given->key : DEFAULT_KEY, &report, &error);

	json_object_set_new(answer, "good", json_boolean(!ret));
	json_object_set_new(answer, "records", json_integer((json_int_t)report.records));
	json_object_set_new(answer, "checkpoints", json_integer((json_int_t)report.checkpoints));
	json_object_set_new(answer, "unsigned", json_integer((json_int_t)report.unsigned_records));
	json_object_set_new(answer, "first", json_integer((json_int_t)report.first));
	json_object_set_new(answer, "files", json_integer((json_int_t)json_array_size(paths)));
	if (ret) {
		json_object_set_new(answer, "error", json_string(keel_buffer_text(&error)));
		fprintf(stderr, "policyctl: %s\n", keel_buffer_text(&error));
		return REFUSED;
	}
	if (!given->json)
		printf("good: %llu records, %llu checkpoints; %llu records after the last one\n",
		       (unsigned long long)report.records, (unsigned long long)report.checkpoints,
		       (unsigned long long)report.unsigned_records);
	if (!given->json && report.first > 1)
		printf("lines 1 to %llu of the chain are in earlier files, which were not verified\n",
		       (unsigned long long)report.first - 1);
	return DONE;
}
