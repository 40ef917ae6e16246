// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/broker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "jvm-broker/wire/wire.h"
#include "tools/dvm-run/agent.h"
#include "tools/dvm-run/audit.h"
#include "tools/dvm-run/java_command.h"
#include "tools/dvm-run/local.h"
#include "tools/dvm-run/local_code.h"
#include "tools/dvm-run/race.h"
#include "tools/dvm-run/revocation.h"
#include "tools/dvm-run/session.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"

#define SITE_DEFAULT OSNC_SYSCONFDIR "/jvm-broker/site.json"
#define FAILOVER_SECONDS 5 /* of a stalled download, if another broker could take over */
#define REVOKED_ELSEWHERE \
	", but this broker has no record of that; run dvmctl revoke there, and unrevoke to withdraw it"

struct run {
	struct site site;
	struct cache cache;
	struct link link;
	struct view view; /* the agent's threads take it over */
	struct race race;
	bool last_round; /* no broker could replace one that failed, so each is asked again, with patience */
	struct java_command command;
	json_t *request, *launch, *state;
	struct keel_buffer sealed_launch; /* empty if the broker is down */
	char *launch_name;                /* in the cache */
	const char *local_jdk;            /* may be NULL */
	char *jdk, *jars, *class_list;
	char *jars_option, *archive_option, *class_path;
	char **arguments;
	enum landlock_scope landlock;
	struct event_base *base;
	struct event *hangup;
	struct session *session;
	struct agent *agent;
	struct keel_buffer error;
};

static void run_exit(struct run *run)
{
	void *const owned[] = { run->launch_name,    run->jdk,        run->jars,     run->class_list, run->jars_option,
				run->archive_option, run->class_path, run->arguments };

	if (run->class_list)
		unlink(run->class_list);
	for (size_t i = 0; i < KEEL_COUNT(owned); i++)
		free(owned[i]);
	session_free(&run->session);
	if (run->hangup)
		event_free(run->hangup);
	if (run->base)
		event_base_free(run->base);
	json_decref(run->request);
	json_decref(run->launch);
	json_decref(run->state);
	keel_buffer_free(&run->sealed_launch);
	keel_buffer_free(&run->error);
	view_exit(&run->view);
	link_exit(&run->link);
	cache_exit(&run->cache);
	site_exit(&run->site);
}

static __attribute__((format(printf, 2, 3))) int run_fail(struct run *run, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	keel_buffer_vprintf(&run->error, format, arguments);
	va_end(arguments);
	return -EINVAL;
}

static int request_build(struct run *run, const struct broker_options *options)
{
	json_t *files = json_array();
	int leading = java_command_files(&run->command, files);
	char nonce[WIRE_RANDOM_SIZE];

	for (size_t i = 0; options->fetch && options->fetch[i]; i++)
		if (json_array_append_new(files, json_string(options->fetch[i] + (*options->fetch[i] == '/'))))
			leading = -1;
	if (options->jdk && strchr(options->jdk, '/'))
		run->local_jdk = options->jdk;
	wire_random(nonce);
	run->request = json_pack("{s:s, s:o, s:i, s:s, s:b}", "jdk",
				 run->local_jdk || !options->jdk ? "" : options->jdk, "files", files, "class_path",
				 run->command.own_archive ? 0 : leading, "nonce", nonce, "aot",
				 run->command.allows_aot);
	return run->request && leading >= 0 ? 0 : run_fail(run, "the name of a JDK or a JAR is not UTF-8");
}

/* Asks the brokers; if they are down, takes the answer of the last start. A refusal is final. */
static int launch_obtain(struct run *run)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer causes = { 0 };
	WIRE_AUTO_JSON json_t *cached = cache_document_load(&run->cache, run->launch_name, "launch");
	enum race_outcome outcome;
	const char *cause;

	json_decref(keel_take(run->launch));
	keel_buffer_clear(&run->sealed_launch);
	run->race.request = run->request;
	run->race.cached = race_matches(run->request, cached);
	run->link.idle_seconds = 0;
	outcome = race_run(&run->race, &run->link, &run->view, &run->sealed_launch, &causes);
	if (outcome == RACE_ANSWERED) {
		run->launch = site_unseal(&run->site, &run->sealed_launch, "launch");
		return run->launch ? 0 : -ENOMEM;
	}
	cause = causes.len ? keel_buffer_text(&causes) : "every broker has failed";
	if (outcome == RACE_REFUSED)
		return run_fail(run, "%s", cause);
	if (!run->race.cached)
		return run_fail(run, "%s; the cache cannot start this application", cause);
	fprintf(stderr, "dvm-run: %s; starting from the cache\n", cause);
	run->launch = keel_take(cached);
	return 0;
}

static struct link *run_link(struct run *run)
{
	return run->sealed_launch.len ? &run->link : NULL;
}

static void state_report_older(struct run *run, const json_t *offered)
{
	if (wire_policy_serial(offered) == wire_policy_serial(run->state))
		fprintf(stderr, "dvm-run: %s offers the older serial %lld; keeping the revocations of serial %lld\n",
			link_url(&run->link), wire_number(offered, "serial"), wire_number(run->state, "serial"));
	else
		fprintf(stderr, "dvm-run: %s offers the older serial %lld; keeping the policy with serial %lld\n",
			link_url(&run->link), wire_policy_serial(offered), wire_policy_serial(run->state));
}

/* The state is at least as new as the launch document says, and as any that this cache has seen. */
static int state_obtain(struct run *run)
{
	KEEL_CLEANUP(link_request_exit) struct link_request request = { WIRE_PREFIX "state", NULL, RACE_SECONDS };
	const json_int_t announced = wire_number(run->launch, "serial");
	struct view *view = &run->view;
	json_t *const *offered = &view->offered[run->link.broker];
	json_int_t serial;

	/* A state that is older than the cache's can still revoke, or withdraw a revocation. */
	if (run_link(run) && wire_number(*offered ?: view->state, "serial") != announced) {
		if (link_run(&run->link, &request)) {
			if (!view_update(view, run->link.broker, &request.response))
				return run_fail(run, "no policy with the site's signature is available from %s",
						link_url(&run->link));
		} else if (wire_number(view->state, "serial") < announced) {
			return run_fail(run, "cannot download the policy: %s", link_request_cause(&request));
		}
	}
	json_decref(run->state);
	run->state = json_deep_copy(view->state);
	serial = wire_number(run->state, "serial");
	if (!run->state)
		return run_fail(run, "no policy with the site's signature is available");
	if (serial < announced)
		return run_fail(run, "refusing the policy with serial %lld: the site has published %lld", serial,
				announced);
	/* The serial numbers of several brokers differ all the time. */
	if (run->site.n == 1 && *offered && state_supersedes(run->state, *offered))
		state_report_older(run, *offered);
	return 0;
}

static bool file_is_revoked(const json_t *state, const json_t *file)
{
	const json_t *revoked = json_object_get(state, "revoked");

	return json_object_get(revoked, wire_text(file, "sha256")) ||
	       json_object_get(revoked, wire_text(file, "upstream_sha256"));
}

static int file_check_revocations(struct run *run, const json_t *file)
{
	json_t *nested = json_object_get(file, "nested");
	const char *sha256 = wire_nested_find(nested, json_object_get(run->state, "revoked"));
	const char *remedy = run_link(run) && run->site.n == 1 ? REVOKED_ELSEWHERE : "";

	if (file_is_revoked(run->state, file))
		return run_fail(run, "%s: the file is revoked%s", wire_text(file, "path"), remedy);
	if (sha256)
		return run_fail(run, "%s: the nested JAR with SHA-256 %s is revoked%s", wire_text(file, "path"), sha256,
				remedy);
	return 0;
}

static int files_check_revocations(struct run *run)
{
	json_t *file;
	size_t i;

	json_array_foreach(json_object_get(run->launch, "files"), i, file)
		if (file_check_revocations(run, file))
			return -EINVAL;
	return 0;
}

/* An archive only saves time, so the application starts without one that is unusable. */
static void archive_obtain(struct run *run)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const json_t *archive = json_object_get(run->launch, "archive");
	const bool aot = json_is_true(json_object_get(archive, "aot"));
	KEEL_AUTO_FREE char *path = NULL;

	/* A stored launch document may be from a start with other options. */
	if (aot && !run->command.allows_aot)
		return;
	if (archive)
		path = cache_archive(&run->cache, run_link(run), archive, &error);
	if (path) {
		run->archive_option = wire_printf("-XX:%s=%s", aot ? "AOTCache" : "SharedArchiveFile", path);
	} else if (archive) {
		fprintf(stderr, "dvm-run: %s; starting without the archive\n", keel_buffer_text(&error));
	} else if (run_link(run) && json_is_true(json_object_get(run->launch, "wants_classes"))) {
		run->class_list = wire_printf("%s/classes.%s", run->cache.path, wire_text(run->request, "nonce"));
		run->archive_option = wire_printf("-XX:DumpLoadedClassList=%s", run->class_list);
	}
}

static char *jdk_obtain(struct run *run)
{
	const json_t *jdk = json_object_get(run->launch, "jdk");

	if (run->local_jdk && cache_jdk_is_at(&run->cache, jdk, run->local_jdk))
		return wire_printf("%s", run->local_jdk);
	if (run->local_jdk)
		fprintf(stderr, "dvm-run: %s is not a copy of the broker's JDK %s; using the broker's\n",
			run->local_jdk, wire_text(jdk, "name"));
	return cache_jdk(&run->cache, run_link(run), jdk, &run->error);
}

static int files_obtain(struct run *run)
{
	const json_t *files = json_object_get(run->launch, "files");
	const json_int_t prune_after = wire_number(run->launch, "prune_after");
	KEEL_AUTO_CLOSE int directory = -1;

	cache_lock_launch(&run->cache, run->launch);
	/* Before the downloads, which may need the space; and not in an outage, when nothing could be replaced. */
	if (prune_after > 0 && run_link(run))
		prune_run(run->cache.path, prune_after);
	free(run->jdk);
	run->jdk = jdk_obtain(run);
	run->jars = run->jdk ? cache_jars(&run->cache, run_link(run), files, &run->error) : NULL;
	if (!run->jars)
		return -EIO;
	archive_obtain(run);
	if (run_link(run))
		cache_document_store(&run->cache, run->launch_name, &run->sealed_launch);
	/* without this descriptor the JVM ignores the archive */
	directory = open(run->jars, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fcntl(WIRE_JARS_FD, F_GETFD) < 0)
		dup2(directory, WIRE_JARS_FD);
	return 0;
}

static bool run_can_fail_over(const struct run *run)
{
	if (run->last_round)
		return false;
	for (size_t i = 0; i < run->site.n; i++)
		if (i != run->link.broker && !run->race.excluded[i])
			return true;
	return false;
}

/* A broker that was given up for being slow may be the only one that works. */
static bool run_begin_last_round(struct run *run)
{
	bool excluded = false;

	for (size_t i = 0; i < run->site.n; i++)
		excluded |= run->race.excluded[i];
	if (!excluded || run->last_round)
		return false;
	fprintf(stderr, "dvm-run: %s; asking all brokers again\n", keel_buffer_text(&run->error) ?: "");
	keel_buffer_clear(&run->error);
	memset(run->race.excluded, 0, sizeof(run->race.excluded));
	run->last_round = true;
	return true;
}

/* Brokers need not have the same JDK, so a start that loses its broker asks the others from the beginning. */
static int run_prepare(struct run *run)
{
	char digest[WIRE_SHA256_SIZE];

	wire_launch_digest(run->request, digest);
	run->launch_name = wire_printf("launches/%s", digest);
	view_init(&run->view, &run->cache);
	for (;;) {
		int ret = launch_obtain(run);

		if (ret && run_begin_last_round(run))
			continue;
		if (ret)
			return ret;
		run->link.idle_seconds = run_can_fail_over(run) ? FAILOVER_SECONDS : 0;
		ret = state_obtain(run);
		if (!ret && files_check_revocations(run))
			return -EINVAL;
		if (!ret)
			ret = files_obtain(run);
		if (!ret || run->site.n == 1 || !run_link(run))
			return ret;
		/* Another broker's files would not fit either. */
		if (run->link.disk_full && !run->race.cached)
			return ret;
		fprintf(stderr, "dvm-run: %s; going on without that broker\n", keel_buffer_text(&run->error));
		keel_buffer_clear(&run->error);
		run->race.excluded[run->link.broker] = true;
	}
}

static int local_code_check(struct run *run)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer found = { 0 };
	const char *action = wire_text(run->launch, "local_code");

	if (!*action)
		return 0;
	local_code_find(&run->command, json_object_get(run->launch, "files"), run->jars, &found);
	if (!found.len)
		return found.failed;
	if (strcmp(action, "warn") != 0)
		return run_fail(run, "the broker's central.local_code refuses code that it has not verified: %s",
				keel_buffer_text(&found) ?: "");
	fprintf(stderr, "dvm-run: the JVM may load code that the broker has not verified: %s\n",
		keel_buffer_text(&found) ?: "");
	return 0;
}

static int arguments_build(struct run *run)
{
	char *const *given = run->command.arguments;
	size_t n = 0, at = 0;

	while (given[n])
		n++;
	run->arguments = calloc(n + 3, sizeof(*run->arguments));
	if (!run->arguments)
		return -ENOMEM;
	run->arguments[at++] = run->jars_option = wire_printf("-Ddvm.jars=%s", run->jars);
	if (run->archive_option)
		run->arguments[at++] = run->archive_option;
	memcpy(run->arguments + at, given, n * sizeof(*given));
	if (run->command.class_path) {
		run->class_path = java_command_localize(&run->command, run->jars);
		run->arguments[at + run->command.class_path_at] = run->class_path;
	}
	return 0;
}

static void run_on_record(void *context, const struct security_record *record)
{
	struct run *run = context;

	if (record->verdict == SECURITY_REFUSED)
		audit_print(record);
	if (run->agent)
		agent_record(run->agent, record);
}

/* The revoked digests as the JVM knows them: those of rewritten JARs are the ones of what was served. */
static void revoked_list(const struct run *run, const json_t *state, struct keel_buffer *digests)
{
	json_t *revoked = json_object_get(state, "revoked"), *file, *value;
	const char *sha256, *served;
	size_t i;

	json_object_foreach(revoked, sha256, value)
		keel_buffer_append(digests, &sha256, sizeof(sha256));
	json_array_foreach(json_object_get(run->launch, "files"), i, file) {
		served = wire_text(file, "sha256");
		if (file_is_revoked(state, file))
			keel_buffer_append(digests, &served, sizeof(served));
		json_object_foreach(json_object_get(file, "nested"), sha256, value) {
			served = wire_text(value, "sha256");
			if (json_object_get(revoked, sha256))
				keel_buffer_append(digests, &served, sizeof(served));
		}
	}
}

/* Starts the JVM, or updates it, with the policy of one state and the revocations of another. */
static int policy_apply(struct run *run, const json_t *state, const json_t *revocations)
{
	const struct session_options options = { run->jdk, run->arguments, run_on_record, run, run->landlock };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer digests = { 0 };
	const int mode = security_mode_parse(wire_mode(state));
	struct security_policy policy = {
		.name = "the broker's policy",
		.text = wire_text(state, "policy"),
		.len = strlen(wire_text(state, "policy")),
		.mode = mode < 0 ? SECURITY_ENFORCE : (enum security_mode)mode,
	};

	revoked_list(run, revocations, &digests);
	if (digests.failed)
		return -ENOMEM;
	policy.revoked = (const char *const *)digests.data;
	policy.n_revoked = digests.len / sizeof(*policy.revoked);
	return run->session ? session_set_policy(run->session, &policy, &run->error)
			    : session_start(run->base, &options, &policy, &run->session, &run->error);
}

static void run_on_state(void *context, const json_t *state)
{
	struct run *run = context;

	if (!policy_apply(run, state, state)) {
		json_decref(run->state);
		run->state = json_deep_copy(state);
		return;
	}
	/* a newer broker may accept a policy that this release does not */
	fprintf(stderr, "dvm-run: %s; applying only the new revocations\n", keel_buffer_text(&run->error));
	policy_apply(run, run->state, state);
	keel_buffer_clear(&run->error);
}

static void run_on_hangup(evutil_socket_t signal, short events, void *context)
{
	const struct run *run = context;

	kill(session_pid(run->session), SIGHUP);
}

static bool run_start_agent(struct run *run, pid_t pid)
{
	run->agent = agent_start(run->base, &(struct agent_options){ &run->view, run->command.application, pid,
								     run->link.broker, run->launch, run->request,
								     run->class_list, run->jdk, run_on_state, run });
	return run->agent != NULL;
}

/* The keeper is a client of its own, so that detached JVMs get policies and revocations. */
static void run_keep(struct run *run)
{
	free(keel_take(run->class_list));
	event_del(run->hangup);
	signal(SIGHUP, SIG_IGN);
	/* The first agent may have stopped before it passed this on. */
	run_on_state(run, run->view.state);
	if (!run_start_agent(run, getpid()))
		return;
	session_keep(run->session);
	agent_stop(keel_take(run->agent), 0);
}

static int jvm_start(struct run *run)
{
	int ret;

	run->base = event_base_new();
	run->hangup = run->base ? evsignal_new(run->base, SIGHUP, run_on_hangup, run) : NULL;
	if (!run->hangup)
		return -ENOMEM;
	ret = policy_apply(run, run->state, run->state);
	if (ret)
		return ret;
	/* after the fork, so that the JVM inherits nohup's disposition */
	event_add(run->hangup, NULL);
	if (run_start_agent(run, session_pid(run->session)))
		return 0;
	kill(session_pid(run->session), SIGKILL);
	session_wait(run->session);
	return run_fail(run, "cannot start the threads that communicate with the broker");
}

int broker_run(const struct broker_options *options, char *const *arguments)
{
	struct run run = { .link = { &run.site, -1 } };
	int ret, status;

	run.landlock = options->landlock;
	signal(SIGPIPE, SIG_IGN);
	java_command_parse(&run.command, arguments);
	ret = site_init(&run.site, options->urls, options->site ?: SITE_DEFAULT, &run.error);
	ret = ret ?: cache_init(&run.cache, &run.site, options->cache, &run.error);
	ret = ret ?: request_build(&run, options) ?: run_prepare(&run);
	link_exit(&run.link);
	if (!ret)
		ret = local_code_check(&run);
	ret = ret ?: arguments_build(&run) ?: jvm_start(&run);
	if (ret) {
		fprintf(stderr, "dvm-run: %s\n", run.error.len ? keel_buffer_text(&run.error) : strerror(-ret));
		run_exit(&run);
		return EXIT_LAUNCHER;
	}
	status = session_wait(run.session);
	agent_stop(keel_take(run.agent), status);
	if (session_detach(run.session))
		run_keep(&run);
	run_exit(&run);
	return status;
}
