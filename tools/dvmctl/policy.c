// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl policy: the commands that read a JVM policy without running it. */
#include "tools/dvmctl/policy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "jvm-broker/wire/location.h"
#include "tools/dvmctl/command.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"

struct work {
	struct keel_arena arena;
	struct keel_buffer text, out, error;
};

static void work_exit(struct work *work)
{
	keel_arena_free(&work->arena);
	keel_buffer_free(&work->text);
	keel_buffer_free(&work->out);
	keel_buffer_free(&work->error);
}

/* Prints the output and the error. Returns status, unless the output is incomplete. */
static int work_finish(struct work *work, FILE *stream, int status)
{
	const char *text = keel_buffer_text(&work->out);

	if (work->error.len)
		fprintf(stderr, "dvmctl: %s\n", keel_buffer_text(&work->error));
	errno = ENOMEM;
	if (!text || work->out.failed || fputs(text, stream) < 0 || fflush(stream)) {
		fprintf(stderr, "dvmctl: cannot write the output: %s\n", strerror(errno));
		return EXIT_UNREAD;
	}
	return status;
}

/* Each returns an exit status. */
static int work_read(struct work *work, const char *path, struct security_policy *out)
{
	int ret;

	keel_buffer_clear(&work->text);
	work->text.limit = SECURITY_POLICY_MAX;
	if (!strcmp(path, "-"))
		ret = keel_disk_read_fd(0, &work->text);
	else
		ret = keel_disk_read(AT_FDCWD, path, &work->text);
	if (!ret)
		ret = keel_text_decode(&work->text, NULL, NULL);
	if (ret) {
		keel_buffer_printf(&work->error, "cannot read %s: %s", path, strerror(ret == -EMSGSIZE ? EFBIG : -ret));
		return EXIT_UNREAD;
	}
	*out = (struct security_policy){ path, work->text.len ? (const char *)work->text.data : "", work->text.len };
	return EXIT_DONE;
}

static int work_load(struct work *work, const char *path, const struct policy **out)
{
	struct security_policy policy;
	const int status = work_read(work, path, &policy);

	if (status)
		return status;
	return security_parse(&policy, &work->arena, out, &work->error) ? EXIT_REFUSED : EXIT_DONE;
}

int run_policy_check(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(work_exit) struct work work = { 0 };
	const struct policy *policy;
	int status = work_load(&work, operands[0], &policy);

	if (!status && security_check(policy, "", operands[0], SECURITY_CHECK_LINKS | SECURITY_CHECK_TRUST, &work.out))
		status = EXIT_REFUSED;
	return work_finish(&work, stdout, status);
}

/* Hashes "JAR" or "JAR!/NESTED" as dvm-run would. Returns NULL if the operand is not a JAR on this host. */
static const char *code_digests(const char *code, struct keel_buffer *out)
{
	const char *end = strstr(code, "!/") ?: code + strlen(code);
	KEEL_AUTO_FREE char *file = wire_printf("%.*s", (int)(end - code), code);
	struct wire_digests digests = { 0 };
	const char *why = *code == '/' ? wire_location_digests(&digests, file, code) : NULL;

	if (why)
		fprintf(stderr, "dvmctl: warning: cannot compute the digest of %s: %s\n", code, why);
	for (size_t i = 0; i < digests.n; i++)
		keel_buffer_printf(out, "%s%s", i ? "," : "", digests.hex[i]);
	return out->len ? keel_buffer_text(out) : NULL;
}

int run_policy_explain(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(work_exit) struct work work = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer digests = { 0 };
	const struct security_access access = { operands[1], operands[2], operands[3],
						code_digests(operands[1], &digests) };
	const struct policy *policy;
	int ret = work_load(&work, operands[0], &policy);

	if (ret)
		return work_finish(&work, stdout, ret);
	ret = security_explain(policy, &access, &work.out, &work.error);
	if (ret < 0)
		return work_finish(&work, stdout, EXIT_USAGE);
	return work_finish(&work, stdout, ret ? EXIT_DONE : EXIT_REFUSED);
}

int run_policy_diff(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(work_exit) struct work work = { 0 };
	const struct policy *before, *after;
	int status = work_load(&work, operands[0], &before);

	if (!status)
		status = work_load(&work, operands[1], &after);
	if (!status && (security_diff(before, after, &work.out, &work.error) || work.out.len))
		status = EXIT_REFUSED;
	return work_finish(&work, stdout, status);
}

int run_policy_import(const struct given *given, char **operands, int n)
{
	KEEL_CLEANUP(security_import_exit) struct security_import import = { given->properties, "" };
	KEEL_AUTO_FREE const char **properties = given->properties;
	KEEL_CLEANUP(work_exit) struct work work = { 0 };
	struct security_policy source;
	int status = work_read(&work, operands[0], &source);

	for (size_t i = 0; !status && properties && properties[i]; i++) {
		if (!strchr(properties[i], '=')) {
			keel_buffer_printf(&work.error, "-D%s has no value; write -DNAME=VALUE", properties[i]);
			status = EXIT_USAGE;
		}
	}
	if (!status && security_import(&import, &source, &work.error))
		status = EXIT_REFUSED;
	if (!status) {
		fputs(keel_buffer_text(&import.unchecked) ?: "", stderr);
		fputs(keel_buffer_text(&import.omitted) ?: "", stderr);
		if (import.is_local)
			fprintf(stderr,
				"%s: warning: relative paths and user.* properties are those of this shell; for other hosts, "
				"publish the java.policy itself\n",
				source.name);
		keel_buffer_append(&work.out, import.text.data, import.text.len);
	}
	return work_finish(&work, stdout, status);
}

/* Whether the matcher takes only JARs below fixed directories. A client's cache is elsewhere on each host. */
static bool matcher_is_local(const struct policy_matcher *matcher)
{
	for (const struct policy_test *test = matcher->tests; test; test = test->next) {
		bool is_local = test->fact == SECURITY_CODE_JAR && !test->differs;

		for (const struct policy_value *value = test->values; is_local && value; value = value->next)
			is_local = *value->text == '/' && !strstr(value->text, "/applications/");
		if (is_local)
			return true;
	}
	return false;
}

static void domains_report_local(const struct policy *policy, const char *name, struct keel_buffer *out)
{
	for (const struct policy_group *group = policy->groups; group; group = group->next) {
		bool is_local = group->subject && group->name && group->matchers;

		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			is_local &= matcher_is_local(matcher);
		if (is_local)
			keel_buffer_printf(
				out,
				"%s:%u:%u: warning: domain %s names JARs by absolute paths, but clients run served JARs "
				"from their cache; begin the patterns with */, or publish the java.policy itself\n",
				name, group->place.line, group->place.column, group->name);
	}
}

void policy_change_report(const struct security_policy *before, const struct security_policy *after)
{
	KEEL_CLEANUP(work_exit) struct work work = { 0 };
	const bool is_java = security_is_java_policy(after->text, after->len);
	const struct policy *parsed_before = NULL, *parsed_after;

	/* Only a client can evaluate a java.policy. */
	if (is_java || (before && security_is_java_policy(before->text, before->len)))
		return;
	if (!security_parse(after, &work.arena, &parsed_after, &work.error)) {
		security_check(parsed_after, "", after->name, 0, &work.out);
		domains_report_local(parsed_after, after->name, &work.out);
		if (!before || !security_parse(before, &work.arena, &parsed_before, &work.error))
			security_diff(parsed_before, parsed_after, &work.out, &work.error);
	}
	work_finish(&work, stderr, EXIT_DONE);
}
