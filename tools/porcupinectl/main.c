// SPDX-License-Identifier: GPL-2.0-or-later
/* porcupinectl: a client of porcupined's control socket, and with --store the same verbs on a store that no daemon has. */
#include <errno.h>
#include <grp.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/admin/admin.h"
#include "porcupined/admin/gate.h"
#include "porcupined/admin/transfer/backup.h"
#include "porcupined/mail/feature.h"
#include "porcupined/node/command/refusal.h"
#include "porcupined/store/local/local.h"
#include "porcupined/store/store.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/log.h"
#include "tools/porcupinectl/backup.h"
#include "tools/porcupinectl/command.h"
#include "tools/porcupinectl/listing.h"
#include "tools/porcupinectl/moves.h"
#include "tools/porcupinectl/progress.h"

#define EXIT_USAGE 2
#define EXIT_UNREACHED 3
/* The default of undelete.period, since --store reads no settings. A node with a shorter period then applies its own. */
#define OFFLINE_UNDELETE_SECONDS (14 * 86400)
#define NEEDS_NODE "this command needs a running node; omit --store"
#define STOP_SECONDS 60
#define MEMBER_POLL_US 100000
#define MEMBER_POLLS_PER_NOTE 100
/* A takeover may never begin: the node can lack room. */
#define MEMBER_POLLS_TAKEOVER 400

static volatile sig_atomic_t interrupted;
static json_t *failure; /* the answer for --json, if the node has given none */

static void on_interrupt(int number)
{
	interrupted = 1;
}

/* ---- progress ---------------------------------------------------------------------------------------- */

static void on_progress(json_t *value, void *arg)
{
	progress_show("", (uint64_t)json_integer_value(json_object_get(value, "done")),
		      (uint64_t)json_integer_value(json_object_get(value, "total")), false);
}

static int on_local_progress(uint64_t done, uint64_t total, void *arg)
{
	static uint64_t told;

	if (done < told || done - told > total / 200) {
		told = done;
		progress_show("", done, total, false);
	}
	return interrupted;
}

/* ---- asking -------------------------------------------------------------------------------------------- */

/* Prints why the command has failed, and returns status. error selects the code. */
__attribute__((format(printf, 3, 4))) static int failure_report(int status, int error, const char *format, ...)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	va_list arguments;

	va_start(arguments, format);
	keel_buffer_vprintf(&text, format, arguments);
	va_end(arguments);
	fprintf(stderr, "porcupinectl: %s\n", keel_buffer_text(&text) ?: format);
	json_decref(failure);
	failure = refusal_new(error, NULL, "%s", keel_buffer_text(&text) ?: format);
	return status;
}

/* True when the process is gone, or only waits for its parent to ask how it ended. */
static bool has_ended(pid_t pid)
{
	char path[64], line[512];
	const char *state;
	FILE *file;
	bool read;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	file = fopen(path, "re");
	if (!file)
		return kill(pid, 0) && errno == ESRCH;
	read = fgets(line, sizeof(line), file);
	fclose(file);
	state = read ? strrchr(line, ')') : NULL;
	return !state || !strncmp(state, ") Z", 3);
}

static int await_end(pid_t pid)
{
	for (int i = 0; i < STOP_SECONDS * 20; i++) {
		if (has_ended(pid))
			return 0;
		usleep(50000);
	}
	return failure_report(1, -ETIMEDOUT, "timed out waiting for the node to exit; it is still stopping");
}

int ask_daemon(const struct global *global, json_t *request, json_t **answer)
{
	const char *from = getenv("PORCUPINE_CONTROL");
	const char *path = global->socket ? global->socket : from && *from ? from : DEFAULT_SOCKET;
	struct delegate delegate;
	int ret;

	if (delegate_init(&delegate, global->command, request))
		json_object_set_new(request, "delegate", json_true());
	ret = keel_control_request_channel(path, request, on_progress, delegate_start, &delegate, 0, answer);
	delegate_exit(&delegate);
	progress_clear();
	if (!ret)
		return 0;
	return failure_report(
		EXIT_UNREACHED, -EAGAIN, "no answer from %s: %s%s", path, strerror(-ret),
		ret == -ENOENT || ret == -ECONNREFUSED
			? " (is porcupined running? --socket names another node, --store works without one)"
		: ret == -EACCES || ret == -ECONNRESET ? " (only root, the node's user and control.group have access)"
						       : "");
}

/* Replaces *answer with the cluster's status, once the node is a full member. Returns an exit status. */
static int membership_await(const struct global *global, bool waits, json_t **answer)
{
	json_t *request = json_pack("{s:s}", "verb", "cluster.status");
	int status = 0, progress = 0;

	for (unsigned poll = 1; !status && !progress; poll++) {
		const char *summary;

		usleep(MEMBER_POLL_US);
		json_decref(keel_take(*answer));
		status = ask_daemon(global, request, answer);
		summary = json_string_value(json_object_get(*answer, "summary"));
		progress = cluster_progress(*answer, poll <= MEMBER_POLLS_TAKEOVER);
		if (!status && !progress && join_lacks_space(*answer))
			status = 1;
		if (!status && (progress < 0 || poll % MEMBER_POLLS_PER_NOTE == 0))
			fprintf(stderr, "porcupinectl: %s: %s\n",
				progress ? "the node is not serving; see its log"
					 : "waiting (the other nodes must reach cluster.address)",
				summary ? summary : "it is stopping");
		if (!status && !progress)
			moves_show_joining(*answer, waits);
	}
	json_decref(request);
	if (!status && progress > 0)
		return 0;
	if (!failure)
		failure = refusal_new(status ? -ENOSPC : -EAGAIN, NULL, "the node is not serving: %s",
				      text_of(*answer, "summary"));
	return status ?: 1;
}

/* Replaces *status with the cluster's, until the moves have ended. Returns an exit status. */
static int moves_await(const struct global *global, struct moves *moves, json_t **status)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_t *request = json_pack("{s:s}", "verb", "cluster.status");
	enum moves_state state = MOVES_RUNNING;
	int exit_status = 0;

	while (!exit_status && state == MOVES_RUNNING) {
		usleep(MOVES_POLL_US);
		json_decref(keel_take(*status));
		exit_status = ask_daemon(global, request, status);
		if (!exit_status)
			state = moves_follow(moves, *status, &error);
	}
	json_decref(request);
	if (state == MOVES_FAILED)
		return failure_report(1, -EPERM, "%s", keel_buffer_text(&error));
	return exit_status;
}

/* The answer of a join is a status, so it gets the latest one. */
static int moves_wait(const struct global *global, json_t *request, json_t **answer)
{
	const char *name = json_string_value(json_object_get(request, "name"));
	struct moves moves = { .name = name, .draining = name && !member_is_given(request, "cancel") };
	json_t *status = NULL;
	const int exit_status = moves_await(global, &moves, name ? &status : answer);

	json_decref(status);
	return exit_status;
}

/* What root made in a store its owner could not write: become the owner. */
static int become_owner(const char *path)
{
	KEEL_AUTO_FREE char *parent = strdup(path);
	struct stat st;

	if (!parent)
		return -ENOMEM;
	/* restore creates the directory, for the owner of its parent */
	if (geteuid() || (stat(path, &st) && stat(dirname(parent), &st)) || !st.st_uid)
		return 0;
	return setgroups(0, NULL) || setgid(st.st_gid) || setuid(st.st_uid) ? -errno : 0;
}

/* Starts the delegate, if the verb has a path, while this process still has the caller's credentials. */
static int delegate_locally(struct delegate *delegate, const struct command *command, json_t *request, int *channel)
{
	int pair[2], ret;

	if (!delegate_init(delegate, command, request))
		return 0;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
		return -errno;
	*channel = pair[0];
	ret = delegate_start(pair[1], delegate);
	close(pair[1]);
	return ret;
}

static json_t *verb_answer(const struct admin_verb *verb, const struct admin *admin, json_t *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *result = NULL;
	int ret = interrupted ? -ECANCELED : 0;
	struct remedy remedy;

	remedy_begin(&remedy, NULL);
	if (!ret && admin->mail)
		ret = admin_gate_check(verb, request, mail_version(admin->mail), &error);
	if (!ret)
		ret = verb->run(admin, request, &result, &error);
	remedy_end();
	if (ret)
		return refusal_new(ret, &remedy, "%s", error.len ? keel_buffer_text(&error) : strerror(-ret));
	if (!result)
		result = json_object();
	verb_result_complete(verb, request, result);
	json_object_set_new(result, "ok", json_true());
	return keel_take(result);
}

static int ask_store(const struct global *global, struct listing *listing, json_t *request, json_t **answer)
{
	const struct admin_verb *verb = admin_find(text_of(request, "verb"));
	struct admin admin = { .progress = on_local_progress,
			       .store_path = global->store,
			       .undelete_seconds = OFFLINE_UNDELETE_SECONDS };
	/* In this order: closing the channel ends the delegate, which its parent may no longer signal. */
	KEEL_CLEANUP(delegate_exit) struct delegate delegate = { 0 };
	KEEL_AUTO_CLOSE int channel = -1;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct store_config config;
	int ret;

	keel_buffer_init(&error, 0);
	if (!verb)
		return failure_report(EXIT_USAGE, -EINVAL, NEEDS_NODE);
	/* a store is closed in order also when its owner has had enough */
	signal(SIGINT, on_interrupt);
	signal(SIGTERM, on_interrupt);
	if (listing->key)
		signal(SIGPIPE, on_interrupt);
	ret = delegate_locally(&delegate, global->command, request, &channel);
	if (ret)
		return failure_report(1, ret, "cannot start a child process: %s", strerror(-ret));
	admin.channel = channel >= 0 ? &channel : NULL;
	ret = become_owner(global->store);
	if (ret)
		return failure_report(1, ret, "cannot become the owner of %s: %s", global->store, strerror(-ret));
	store_config_defaults(&config);
	config.create = false;
	config.background_compaction = false;
	config.compress = true;
	admin.backup_reserve = backup_reserve(config.reserve, config.segment_size);
	/* restore replaces the store, which may be absent or too damaged to open */
	ret = strcmp(verb->name, "restore") ? store_open(global->store, &config, &error, &admin.store) : 0;
	if (ret)
		return failure_report(1, ret, "%s: %s", global->store,
				      error.len ? keel_buffer_text(&error) : strerror(-ret));
	ret = admin.store ? mail_local_new(admin.store, NULL, &admin.mail) : 0;
	if (ret)
		*answer = refusal_new(ret, NULL, "%s", strerror(-ret));
	else
		*answer = verb_answer(verb, &admin, request);
	while (listing_advance(listing, request, answer))
		*answer = verb_answer(verb, &admin, request);
	progress_clear();
	mail_free(&admin.mail);
	store_close(&admin.store);
	return 0;
}

static int ask(const struct global *global, struct listing *listing, json_t *request, json_t **answer)
{
	int status;

	if (global->store)
		return ask_store(global, listing, request, answer);
	do {
		status = ask_daemon(global, request, answer);
	} while (!status && listing_advance(listing, request, answer));
	return status;
}

/* A long list comes in pages: an answer's "next" is the "after" of the request for further "entries". */
static int ask_pages(const struct global *global, struct listing *listing, json_t *request, json_t **answer)
{
	int status = ask(global, listing, request, answer);

	while (!status && json_is_array(json_object_get(*answer, "next"))) {
		json_t *entries = json_object_get(*answer, "entries"), *page = NULL;

		json_object_set(request, "after", json_object_get(*answer, "next"));
		json_object_del(*answer, "next");
		status = ask(global, listing, request, &page);
		if (status || !json_is_true(json_object_get(page, "ok"))) {
			json_decref(*answer);
			*answer = page;
			break;
		}
		json_array_extend(entries, json_object_get(page, "entries"));
		json_object_update_missing(*answer, page);
		json_object_set_new(*answer, "total", json_integer((json_int_t)json_array_size(entries)));
		json_decref(page);
	}
	return status;
}

/* ---- commands -------------------------------------------------------------------------------------------- */

static bool answer_is_good(const json_t *answer)
{
	return json_is_true(json_object_get(answer, "ok"));
}

static int stop_perform(const struct global *global, struct listing *listing, json_t *request, json_t **answer)
{
	json_auto_t *question = json_pack("{s:s}", "verb", "status"), *node = NULL;
	int status = ask_daemon(global, question, &node);
	const pid_t pid = (pid_t)json_integer_value(json_object_get(node, "pid"));

	if (!status)
		status = ask(global, listing, request, answer);
	if (status || !pid || !answer_is_good(*answer))
		return status;
	return await_end(pid);
}

static int command_ask(const struct global *global, struct listing *listing, json_t *request, json_t **answer)
{
	const struct command *command = global->command;

	if (command->perform && global->store)
		return failure_report(EXIT_USAGE, -EINVAL, NEEDS_NODE);
	if (command->perform)
		return command->perform(global, request, answer);
	if (!command->verb) {
		*answer = json_incref(request);
		return 0;
	}
	if (!strcmp(command->verb, "stop"))
		return stop_perform(global, listing, request, answer);
	return ask_pages(global, listing, request, answer);
}

/* Waits for the effects of a command that has succeeded. That can replace *answer with the cluster's status. */
static int command_await(const struct global *global, bool waits, json_t *request, json_t **answer)
{
	json_auto_t *changed = json_incref(json_object_get(*answer, "changed"));
	int status = 0;

	if (global->command->awaits && !json_object_get(*answer, "recovery"))
		status = membership_await(global, waits, answer);
	if (status || !answer_is_good(*answer))
		return status;
	if (waits)
		status = moves_wait(global, request, answer);
	else
		moves_hint(request, *answer);
	if (changed)
		json_object_set(*answer, "changed", changed);
	return status;
}

/* With --json, the text is dropped, but it still decides the exit status. */
static int answer_show(const struct global *global, bool generates, json_t *answer)
{
	FILE *nowhere;
	int status = 0;

	if (!answer_is_good(answer)) {
		fprintf(stderr, "porcupinectl: %s\n", member_text(answer, "error") ?: "refused");
		return 1;
	}
	nowhere = global->json ? fopen("/dev/null", "we") : NULL;
	if (global->command->show)
		status = global->command->show(answer, nowhere ?: stdout);
	else if (generates)
		fprintf(nowhere ?: stdout, "password %s\n", text_of(answer, "password"));
	if (nowhere)
		fclose(nowhere);
	return status;
}

/* A node keeps the name of --hostname only if the command succeeds. */
static int command_ask_renamed(const struct global *global, const char *hostname, struct listing *listing,
			       json_t *request, json_t **answer)
{
	KEEL_CLEANUP(hostname_change_exit) struct hostname_change change = { .global = global };

	if (!hostname || global->store)
		return command_ask(global, listing, request, answer);
	if (!hostname_change_apply(&change, hostname, answer))
		return change.status;
	json_decref(keel_take(*answer));
	change.status = command_ask(global, listing, request, answer);
	/* A node that has not answered may have joined under its new name. */
	change.is_kept = change.status || answer_is_good(*answer);
	return change.status;
}

static int command_run(const struct global *global, const struct given *given, char **operands, struct listing *listing,
		       json_t **answer)
{
	json_auto_t *request = json_pack("{s:s*}", "verb", global->command->verb), *local = json_object();
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	bool has_steps;
	int ret, status;

	if (global->socket && global->store)
		return failure_report(EXIT_USAGE, -EINVAL, "--socket and --store exclude each other");
	ret = request_build(global->command, given, operands, request, local, &error);
	if (ret)
		return failure_report(EXIT_USAGE, -EINVAL, "%s", error.len ? keel_buffer_text(&error) : strerror(-ret));
	if (global->store && (member_is_given(local, "then") || member_is_given(request, "every")))
		return failure_report(EXIT_USAGE, -EINVAL, "--then and --every need a running node; omit --store");
	ret = backup_steps_plan(global, request, local);
	if (ret < 0)
		return failure_report(EXIT_USAGE, ret, "%s", strerror(-ret));
	has_steps = ret > 0;
	listing_init(listing, global->command, global->json, request);
	status = command_ask_renamed(global, member_text(local, "hostname"), listing, request, answer);
	if (!status && answer_is_good(*answer) && has_steps)
		status = backup_steps_run(global, local, request, answer);
	if (!status && answer_is_good(*answer))
		status = command_await(global, member_is_given(local, "wait"), request, answer);
	if (status)
		return status;
	if (member_is_given(local, "generate") && answer_is_good(*answer))
		json_object_set(*answer, "password", json_object_get(request, "password"));
	return answer_show(global, member_is_given(local, "generate"), *answer);
}

/* The parser stops at a mistake, which may precede the option. */
static bool arguments_request_json(char **argv)
{
	for (; *argv && strcmp(*argv, "--") != 0; argv++)
		if (!strcmp(*argv, "--json") || !strcmp(*argv, "-j"))
			return true;
	return false;
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer said = { 0 };
	static struct given given; /* its arrays last until the exit */
	struct listing listing = { 0 };
	struct global global = { 0 };
	json_auto_t *answer = NULL;
	int at, status = EXIT_USAGE;
	const char *text;
	const void *row;

	keel_log_open("porcupinectl");
	keel_log_set_level(KEEL_LOG_WARNING);
	at = keel_subcommands_parse(&commands, argc, argv, &global, &given, &row, &said);
	text = keel_buffer_text(&said) ?: "";
	if (at == -ECANCELED) {
		fputs(text, stdout);
		return 0;
	}
	if (at < 0) {
		fputs(text, stderr);
		global.json = arguments_request_json(argv);
		answer = refusal_new(-EINVAL, NULL, "%.*s", (int)strcspn(text, "\n"), text);
	} else {
		global.command = row;
		global.json |= given.json;
		status = command_run(&global, &given, argv + at, &listing, &answer);
	}
	if (global.json)
		listing_finish_json(&listing, failure ?: answer);
	fflush(stdout);
	return ferror(stdout) && !status ? 1 : status;
}
