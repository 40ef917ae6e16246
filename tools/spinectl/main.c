// SPDX-License-Identifier: GPL-2.0-or-later
/* spinectl: a client of spined's control socket. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/spinectl/command.h"

#define DEFAULT_SOCKET "/run/spined/control"
#define EXIT_REFUSED 1
#define EXIT_USAGE 2
#define EXIT_UNREACHED 3

static int complain(const char *what, int status)
{
	fprintf(stderr, "spinectl: %s\n", what);
	return status;
}

int ask(const struct global *global, json_t *request, json_t **answer)
{
	const char *from = getenv("SPINED_CONTROL"), *why;
	const char *path = global->socket ? global->socket : from && *from ? from : DEFAULT_SOCKET;
	json_t *said = NULL;
	const int ret = keel_control_request(path, request, NULL, NULL, 0, &said);
	int status = 0;

	json_decref(request);
	if (ret) {
		fprintf(stderr, "spinectl: no answer from %s: %s%s\n", path, strerror(-ret),
			ret == -ENOENT || ret == -ECONNREFUSED ? " (is spined running in this network namespace?)"
			: ret == -EACCES || ret == -ECONNRESET
				? " (only root and the members of control.group have access)"
				: "");
		return EXIT_UNREACHED;
	}
	if (!json_is_true(json_object_get(said, "ok"))) {
		why = json_string_value(json_object_get(said, "error"));
		status = complain(why ? why : "refused", EXIT_REFUSED);
	}
	if (answer)
		*answer = said;
	else
		json_decref(said);
	return status;
}

static int ask_once(const struct global *global, const struct command *command, const struct given *given,
		    char **operands, int n, json_t **answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	json_t *request = json_pack("{s:s}", "verb", given->prometheus ? "metrics" : command->verb);

	keel_buffer_init(&error, 0);
	if (!command->fill(given, operands, n, request, &error))
		return ask(global, request, answer);
	json_decref(request);
	return complain(error.len ? keel_buffer_text(&error) : "out of memory", EXIT_USAGE);
}

static int run_command(const struct global *global, const struct command *command, const struct given *given,
		       char **operands, int n)
{
	json_t *answer = NULL;
	const int status = command->run ? command->run(global, given, operands, n, &answer)
					: ask_once(global, command, given, operands, n, &answer);

	if (answer && (global->json || given->json)) {
		json_dumpf(answer, stdout, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
		putchar('\n');
	} else if (!status && command->show) {
		command->show(given, answer, stdout);
	}
	if (!global->json && !given->json && !fflush(stdout))
		show_warnings(answer, stderr);
	json_decref(answer);
	return (fflush(stdout) || ferror(stdout)) && !status ? EXIT_REFUSED : status;
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer said;
	struct global global = { 0 };
	struct given given = { .priority = UNSET,
			       .rate = UNSET,
			       .burst = UNSET,
			       .tick = UNSET,
			       .owner = UNSET,
			       .limit = UNSET,
			       .port = UNSET,
			       .cpu = UNSET };
	const void *row;
	int at, status;

	keel_buffer_init(&said, 0);
	at = keel_subcommands_parse(&commands, argc, argv, &global, &given, &row, &said);
	if (at < 0) {
		fputs(keel_buffer_text(&said), at == -ECANCELED ? stdout : stderr);
		return at == -ECANCELED ? 0 : EXIT_USAGE;
	}
	status = run_command(&global, row, &given, argv + at, argc - at);
	free(given.set);
	return status;
}
