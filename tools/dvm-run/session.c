// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/session.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jvm-broker/wire/location.h"
#include "jvm-broker/wire/release.h"
#include "tools/lib/keel/cleanup.h"

#define EXIT_NOT_EXECUTED 126

static const int handled_signals[] = { SIGCHLD, SIGTERM, SIGINT, SIGQUIT };

struct session {
	struct event_base *base;
	struct session_options options;
	struct bufferevent *channel;
	struct event *signals[KEEL_COUNT(handled_signals)];
	struct keel_buffer pending;  /* the newest table, while an older one is still being sent */
	struct keel_buffer findings; /* the warnings about the policy that were printed last */
	pid_t pid;
	int status; /* -1 while the JVM runs */
};

static void session_free(struct session **session)
{
	if (!*session)
		return;
	for (size_t i = 0; i < KEEL_COUNT(handled_signals); i++)
		if ((*session)->signals[i])
			event_free((*session)->signals[i]);
	if ((*session)->channel)
		bufferevent_free((*session)->channel);
	keel_buffer_free(&(*session)->pending);
	keel_buffer_free(&(*session)->findings);
	free(*session);
}

static void session_send_pending(struct bufferevent *channel, void *context)
{
	struct session *session = context;

	if (session->pending.len && !bufferevent_write(channel, session->pending.data, session->pending.len))
		keel_buffer_clear(&session->pending);
}

static void session_report(struct session *session, const struct security_record *record)
{
	if (session->options.record)
		session->options.record(session->options.context, record);
}

/* The gate waits for the digests of the file in 'target' and of the JARs in it before the class can run. */
static void session_handle_code(struct session *session, struct security_record record)
{
	struct evbuffer *output = bufferevent_get_output(session->channel);
	struct wire_digests digests;
	const char *why = wire_location_digests(&digests, record.target, record.jar);

	if (why)
		fprintf(stderr, "dvm-run: cannot compute the digest of %s: %s; a revocation of it has no effect\n",
			record.jar, why);
	evbuffer_add_printf(output, "digest\t%s", digests.n ? digests.hex[0] : "");
	for (size_t i = 1; i < digests.n; i++)
		evbuffer_add_printf(output, "\t%s", digests.hex[i]);
	evbuffer_add_printf(output, "\n");
	record.sha256 = digests.n ? digests.hex[digests.n - 1] : "";
	record.target = "";
	session_report(session, &record);
}

static void session_handle_line(struct session *session, char *line)
{
	struct security_record record;

	if (security_record_parse(line, &record))
		return;
	if (record.verdict == SECURITY_CODE)
		session_handle_code(session, record);
	else
		session_report(session, &record);
}

static void session_read(struct bufferevent *channel, void *context)
{
	char *line;

	while ((line = evbuffer_readln(bufferevent_get_input(channel), NULL, EVBUFFER_EOL_LF))) {
		session_handle_line(context, line);
		free(line);
	}
}

static void session_handle_signal(evutil_socket_t signal, short events, void *context)
{
	struct session *session = context;
	int status;

	if (session->status >= 0)
		return;
	if (signal != SIGCHLD)
		kill(session->pid, signal);
	else if (waitpid(session->pid, &status, WNOHANG) == session->pid)
		session->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* A stock JDK would ignore the policy without any sign. */
static int jdk_check(const char *jdk, const char *java, struct keel_buffer *error)
{
	char path[PATH_MAX], line[256];
	bool secured = false;
	FILE *release;

	if (access(java, X_OK)) {
		keel_buffer_printf(error, "cannot run %s: %s", java, strerror(errno));
		return -ENOENT;
	}
	snprintf(path, sizeof(path), "%s/release", jdk);
	release = fopen(path, "re");
	while (release && !secured && fgets(line, sizeof(line), release))
		secured = !strcmp(line, SECURITY_RELEASE_LINE);
	if (release)
		fclose(release);
	if (!secured)
		keel_buffer_printf(error, "%s is not a secured JDK; create one with: dvmctl jdk secure JDK OUT", jdk);
	return secured ? 0 : -EINVAL;
}

void session_check_jdk_source(const char *jdk)
{
	struct wire_release release;

	wire_release_read(jdk, &release);
	if (*release.update)
		fprintf(stderr,
			"dvm-run: warning: %s is a copy of Java %s, but its source is now %s; run: dvmctl jdk secure %s %s\n",
			jdk, release.version, release.update, release.source, jdk);
}

static int session_spawn(struct session *session, char *java, int fd)
{
	char *const *arguments = session->options.arguments;
	char **argv;
	const pid_t parent = getpid();
	char property[32];
	size_t n = 0;

	while (arguments[n])
		n++;
	argv = calloc(n + 3, sizeof(*argv));
	if (!argv)
		return -ENOMEM;
	snprintf(property, sizeof(property), "-Ddvm.channel=%d", fd);
	argv[0] = java;
	argv[1] = property;
	memcpy(argv + 2, arguments, n * sizeof(*argv));
	session->pid = fork();
	if (session->pid) {
		const int ret = session->pid < 0 ? -errno : 0;

		free(argv);
		return ret;
	}
	/* Without its parent the JVM would miss revocations. */
	if (!prctl(PR_SET_PDEATHSIG, SIGKILL) && getppid() == parent && !fcntl(fd, F_SETFD, 0)) {
		signal(SIGPIPE, SIG_DFL);
		execv(java, argv);
	}
	perror(java);
	_exit(EXIT_NOT_EXECUTED);
}

static int session_connect(struct session *session, char *java)
{
	KEEL_AUTO_CLOSE int theirs = -1;
	int pair[2];
	ssize_t sent;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return -errno;
	theirs = pair[1];
	evutil_make_socket_nonblocking(pair[0]);
	session->channel = bufferevent_socket_new(session->base, pair[0], BEV_OPT_CLOSE_ON_FREE);
	if (!session->channel) {
		close(pair[0]);
		return -ENOMEM;
	}
	/* The gate refuses to start unless the table's first bytes are waiting. */
	sent = write(pair[0], session->pending.data, session->pending.len);
	if (sent < 0)
		return -errno;
	keel_buffer_drop(&session->pending, (size_t)sent);
	session_send_pending(session->channel, session);
	bufferevent_setcb(session->channel, session_read, session_send_pending, NULL, session);
	if (session->pending.len || bufferevent_enable(session->channel, EV_READ | EV_WRITE))
		return -ENOMEM;
	for (size_t i = 0; i < KEEL_COUNT(handled_signals); i++) {
		session->signals[i] = evsignal_new(session->base, handled_signals[i], session_handle_signal, session);
		if (!session->signals[i] || event_add(session->signals[i], NULL))
			return -ENOMEM;
	}
	signal(SIGPIPE, SIG_IGN);
	return session_spawn(session, java, theirs);
}

/* Only this host knows its symbolic links, so a policy from a broker is checked here too. */
static void session_check_policy(struct session *session, const struct security_policy *policy)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer findings = { 0 };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	const struct policy *parsed;

	if (security_parse(policy, &arena, &parsed, &findings))
		return;
	security_check(parsed, "dvm-run: ", policy->name, SECURITY_CHECK_LINKS, &findings);
	/* Each revocation applies the policy again. */
	if (!strcmp(keel_buffer_text(&findings) ?: "", keel_buffer_text(&session->findings) ?: ""))
		return;
	fputs(keel_buffer_text(&findings) ?: "", stderr);
	keel_buffer_clear(&session->findings);
	keel_buffer_append(&session->findings, findings.data, findings.len);
}

int session_start(struct event_base *base, const struct session_options *options, const struct security_policy *policy,
		  struct session **out, struct keel_buffer *error)
{
	KEEL_CLEANUP(session_free) struct session *session = calloc(1, sizeof(*session));
	char java[PATH_MAX];
	int ret;

	if (!session) {
		keel_buffer_puts(error, "out of memory");
		return -ENOMEM;
	}
	*session = (struct session){ .base = base, .options = *options, .status = -1 };
	keel_buffer_init(&session->pending, 0);
	snprintf(java, sizeof(java), "%s/bin/java", options->jdk);
	ret = security_compile(policy, &session->pending, error);
	if (!ret)
		ret = jdk_check(options->jdk, java, error);
	if (ret)
		return ret;
	session_check_policy(session, policy);
	ret = session_connect(session, java);
	if (ret)
		keel_buffer_printf(error, "cannot start %s: %s", java, strerror(-ret));
	else
		*out = keel_take(session);
	return ret;
}

int session_set_policy(struct session *session, const struct security_policy *policy, struct keel_buffer *error)
{
	struct keel_buffer table;
	int ret;

	keel_buffer_init(&table, 0);
	ret = security_compile(policy, &table, error);
	if (ret) {
		keel_buffer_free(&table);
		return ret;
	}
	session_check_policy(session, policy);
	keel_buffer_free(&session->pending);
	session->pending = table;
	/* An idle JVM reads nothing; only the newest table waits for it. */
	if (!evbuffer_get_length(bufferevent_get_output(session->channel)))
		session_send_pending(session->channel, session);
	return 0;
}

pid_t session_pid(const struct session *session)
{
	return session->pid;
}

int session_wait(struct session *session)
{
	struct evbuffer *input = bufferevent_get_input(session->channel);
	int status;

	while (session->status < 0)
		if (event_base_loop(session->base, EVLOOP_ONCE) < 0)
			break;
	evbuffer_unfreeze(input, 0);
	while (evbuffer_read(input, bufferevent_getfd(session->channel), -1) > 0)
		session_read(session->channel, session);
	status = session->status < 0 ? EXIT_NOT_EXECUTED : session->status;
	session_free(&session);
	return status;
}
