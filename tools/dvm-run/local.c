// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/local.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/dvm-run/audit.h"
#include "tools/dvm-run/session.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/text.h"

struct local {
	const struct local_options *options;
	char *const *arguments;  /* of java */
	struct keel_buffer text; /* of the active policy */
	char file[PATH_MAX];     /* its path, as the JVM names it */
	struct keel_buffer error;
	struct session *session;
	struct security_learner *learner;
	struct event_base *base;
	struct event *reload;
	int audit;
	bool audit_failing;
};

static void local_free(struct local *local)
{
	session_free(&local->session);
	if (local->reload)
		event_free(local->reload);
	if (local->base)
		event_base_free(local->base);
	security_learner_free(&local->learner);
	keel_close_at(&local->audit);
	keel_buffer_free(&local->text);
	keel_buffer_free(&local->error);
}

static int local_fail(struct local *local, const char *action, const char *path, int code)
{
	keel_buffer_printf(&local->error, "cannot %s %s: %s", action, path, strerror(code));
	return -code;
}

static int local_read_policy(struct local *local, struct keel_buffer *text)
{
	const char *path = local->options->policy;
	KEEL_AUTO_CLOSE int fd = -1;
	char block[1 << 14];
	ssize_t n;

	if (!path)
		return keel_buffer_puts(text, "policy dte;\n");
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return local_fail(local, "open policy", path, errno);
	/* The compiler reports a text above its limit. */
	do
		n = read(fd, block, sizeof(block));
	while (n > 0 && !keel_buffer_append(text, block, (size_t)n) && text->len <= SECURITY_POLICY_MAX);
	if (n < 0 || text->failed)
		return local_fail(local, "read policy", path, n < 0 ? errno : ENOMEM);
	if (text->len <= SECURITY_POLICY_MAX && keel_text_decode(text, NULL, NULL))
		return local_fail(local, "read policy", path, EILSEQ);
	return 0;
}

static struct security_policy local_policy(const struct local *local, const struct keel_buffer *text)
{
	const struct local_options *options = local->options;
	struct security_policy policy = { .name = options->policy ? options->policy : "policy",
					  .text = text->len ? (const char *)text->data : "",
					  .len = text->len,
					  .mode = options->mode,
					  .revoked = options->revoked,
					  .file = local->file };

	while (options->revoked && options->revoked[policy.n_revoked])
		policy.n_revoked++;
	return policy;
}

static void local_reload(evutil_socket_t signal, short events, void *context)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct local *local = context;
	struct security_policy policy;
	int ret;

	keel_buffer_init(&text, 0);
	/* Learned rules refer to the names of one policy. */
	if (local->options->mode == SECURITY_LEARN) {
		fputs("dvm-run: the policy is not reloaded in learn mode\n", stderr);
		return;
	}
	ret = local_read_policy(local, &text);
	policy = local_policy(local, &text);
	if (!ret)
		ret = session_set_policy(local->session, &policy, &local->error);
	if (ret)
		fprintf(stderr, "dvm-run: %s; the previous policy stays active\n", keel_buffer_text(&local->error));
	else
		fprintf(stderr, "dvm-run: reloaded %s\n", policy.name);
	keel_buffer_clear(&local->error);
}

/* The learned policy will refuse any other operation that learn mode has permitted, so that one is printed. */
static bool record_is_learnable(const struct security_record *record)
{
	if (record->verdict != SECURITY_PERMITTED)
		return false;
	return security_reason_starts(record->reason, SECURITY_MISSING_RULE) ||
	       security_reason_starts(record->reason, SECURITY_MISSING_GRANT);
}

static void local_record(void *context, const struct security_record *record)
{
	struct local *local = context;
	int ret = 0;

	if (local->learner)
		security_learner_add(local->learner, record);
	if (security_reason_starts(record->reason, SECURITY_VARIES))
		return;
	if (local->audit >= 0)
		ret = audit_append(local->audit, record->pid, record);
	if (ret && !local->audit_failing)
		fprintf(stderr, "dvm-run: cannot write to %s: %s\n", local->options->audit, strerror(-ret));
	local->audit_failing = ret != 0;
	if (ret || (local->audit < 0 && !(local->learner && record_is_learnable(record))))
		audit_print(record);
}

/* Replaces the file atomically: it may be the policy that learning started from. With text NULL, only tests that. */
static int local_write_output(struct local *local, const struct keel_buffer *text)
{
	const char *path = local->options->output;
	KEEL_AUTO_FREE char *temporary = NULL;
	KEEL_AUTO_CLOSE int fd = -1;
	struct stat old;
	int code = 0;

	if (!stat(path, &old) && !S_ISREG(old.st_mode)) {
		keel_buffer_printf(&local->error, "cannot write %s: not a regular file", path);
		return -EINVAL;
	}
	if (asprintf(&temporary, "%s.%d.tmp", path, (int)getpid()) < 0) {
		temporary = NULL;
		return local_fail(local, "write", path, ENOMEM);
	}
	fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0)
		return local_fail(local, "write", path, errno);
	errno = ENOSPC; /* for a short write */
	if (text && (write(fd, text->data, text->len) != (ssize_t)text->len || fsync(fd) || rename(temporary, path)))
		code = errno;
	if (code || !text)
		unlink(temporary);
	return code ? local_fail(local, "write", path, code) : 0;
}

static void warnings_print(const char *learned)
{
	for (const char *at = learned; (at = strstr(at, "\n" SECURITY_WARNING));) {
		at += strlen("\n" SECURITY_WARNING);
		fprintf(stderr, "dvm-run: warning: %.*s\n", (int)strcspn(at, "\n"), at);
	}
}

static int local_finish_learning(struct local *local)
{
	const struct security_policy policy = local_policy(local, &local->text);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	int ret;

	keel_buffer_init(&text, 0);
	ret = security_learner_write(local->learner, &policy, &text, &local->error);
	if (ret)
		return ret;
	if (keel_buffer_text(&text))
		warnings_print(keel_buffer_text(&text) + policy.len);
	ret = local_write_output(local, &text);
	/* The run may have taken days. */
	if (ret)
		fprintf(stderr, "dvm-run: the learned policy could not be saved, and follows:\n%s",
			keel_buffer_text(&text));
	return ret;
}

static struct security_learner *learner_alloc(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer range = { 0 };
	struct security_host host = { .least_port = SECURITY_EPHEMERAL_LEAST, .most_port = SECURITY_EPHEMERAL_MOST };

	gethostname(host.name, sizeof(host.name) - 1);
	if (!keel_disk_read(AT_FDCWD, "/proc/sys/net/ipv4/ip_local_port_range", &range) && keel_buffer_text(&range)) {
		char *end;

		host.least_port = (unsigned)strtoul(keel_buffer_text(&range), &end, 10);
		host.most_port = (unsigned)strtoul(end, NULL, 10);
	}
	return security_learner_alloc(&host);
}

static int local_start(struct local *local)
{
	const struct local_options *options = local->options;
	const struct session_options session = { options->jdk, local->arguments, local_record, local,
						 options->landlock };
	struct security_policy policy;
	int ret = local_read_policy(local, &local->text);

	if (!ret && options->mode == SECURITY_LEARN) {
		local->learner = learner_alloc();
		ret = local->learner ? local_write_output(local, NULL) : local_fail(local, "start", "java", ENOMEM);
	}
	if (ret)
		return ret;
	/* A pipe has no path. The JVM gets the text from the table in either case. */
	if (!options->policy || !realpath(options->policy, local->file))
		snprintf(local->file, sizeof(local->file), "/dev/null");
	if (options->audit) {
		local->audit = open(options->audit, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
		if (local->audit < 0)
			return local_fail(local, "open audit file", options->audit, errno);
	}
	local->base = event_base_new();
	local->reload = local->base ? evsignal_new(local->base, SIGHUP, local_reload, local) : NULL;
	if (!local->reload || event_add(local->reload, NULL))
		return local_fail(local, "start", "java", ENOMEM);
	policy = local_policy(local, &local->text);
	session_check_jdk_source(session.jdk);
	return session_start(local->base, &session, &policy, &local->session, &local->error);
}

int local_run(const struct local_options *options, char *const *arguments)
{
	KEEL_CLEANUP(local_free) struct local local = { .options = options, .arguments = arguments, .audit = -1 };
	int status = 0, ret;

	keel_buffer_init(&local.text, 0);
	keel_buffer_init(&local.error, 0);
	ret = local_start(&local);
	if (!ret && !arguments) {
		if (!session_announce(local.session))
			return EXIT_LAUNCHER;
		session_serve(local.session);
		return 0;
	}
	if (!ret)
		status = session_wait(local.session);
	if (!ret && session_detach(local.session)) {
		/* The caller takes the learned policy when the first process exits. */
		security_learner_free(&local.learner);
		session_keep(local.session);
	}
	if (!ret && local.learner)
		ret = local_finish_learning(&local);
	if (ret)
		fprintf(stderr, "dvm-run: %s\n", keel_buffer_text(&local.error));
	return ret ? EXIT_LAUNCHER : status;
}
