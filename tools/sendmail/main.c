// SPDX-License-Identifier: GPL-2.0-or-later
/* porcupine-sendmail: the sendmail interface for programs on this host. It needs no privileges. */
#include <err.h>
#include <errno.h>
#include <getopt.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sysexits.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/sendmail/send.h"
#include "tools/sendmail/spool.h"

#define DEFAULT_SOCKET "/run/porcupine/sendmail"
#define DEFAULT_SPOOL "/run/porcupine-spool/socket"
#define DEFAULT_SPOOL_DIRECTORY "/var/lib/porcupine-spool"
#define DEFAULT_WAIT 30
#define WAIT_MAX 86400
#define INPUT_MAX (1u << 30) /* the greatest smtp.message_size */

enum { OPTION_SOCKET = 256, OPTION_WAIT, OPTION_SPOOL, OPTION_DIRECTORY, OPTION_SERVE, OPTION_HELP, OPTION_VERSION };

static const char help[] = "Usage: porcupine-sendmail [OPTION]... [RECIPIENT]...\n"
			   "Send the message on standard input through the local porcupined.\n"
			   "\n"
			   "Options:\n"
			   "  -t               Also send to the addresses in To, Cc and Bcc.\n"
			   "  -i, -oi          Do not end the message at a line with a single dot.\n"
			   "  -f, -r ADDRESS   Envelope sender (default: the user's login name).\n"
			   "  -F NAME          Display name for a missing From field.\n"
			   "  -N WHEN          Reports: never, or a list of success, failure, delay.\n"
			   "  -R hdrs|full     Part of the message that a bounce returns.\n"
			   "  -V ID            Envelope identifier for reports.\n"
			   "  -bs              Speak SMTP on standard input and output.\n"
			   "  -bp              List the spool and the outbound queue.\n"
			   "  -q               Send queued mail now.\n"
			   "  --socket=PATH    Socket of the node (default: " DEFAULT_SOCKET ").\n"
			   "  --wait=SECONDS   Time to wait for a node that is down (default: 30).\n"
			   "  --spool=PATH     Socket of the spool, which keeps mail until the node accepts\n"
			   "                   it (default: " DEFAULT_SPOOL ").\n"
			   "  --spool-directory=DIRECTORY\n"
			   "                   Spool that -bp lists (default: " DEFAULT_SPOOL_DIRECTORY ").\n"
			   "  --serve-spool=DIRECTORY\n"
			   "                   Run the spool, with its files in DIRECTORY.\n"
			   "  --help           Print this help.\n"
			   "  --version        Print the version.\n"
			   "\n"
			   "See porcupine-sendmail(8) for the full manual.\n";

struct invocation {
	struct job job;
	char mode; /* the letter of -b; q for -q; S for --serve-spool; h and v for help and version */
	bool extract, dot_ends;
	const char *from;
	const char *spool, *spool_directory; /* NULL without the option */
	struct keel_buffer sender, envid;
};

static void invocation_exit(struct invocation *in)
{
	job_exit(&in->job);
	keel_buffer_free(&in->sender);
	keel_buffer_free(&in->envid);
}

/* Returns whether the value is valid. Options that select what a full MTA would do differently are ignored. */
static bool option_take(struct invocation *in, int option, const char *value)
{
	struct job *job = &in->job;
	unsigned long number;
	char *end;

	switch (option) {
	case 'b':
		in->mode = *value;
		return strlen(value) == 1 && strchr("imps", *value);
	case 'I':
	case 'q':
		in->mode = option == 'q' ? 'q' : 'i';
		return true;
	case 'f':
	case 'r':
		in->from = value;
		return true;
	case 'F':
		job->author.name = value;
		return true;
	case 'i':
	case 'o':
		in->dot_ends &= option == 'o' && *value != 'i';
		return true;
	case 't':
		in->extract = true;
		return true;
	case 'N':
		job->dsn.notify = smtp_notify_parse(value, strlen(value));
		return job->dsn.notify;
	case 'R':
		job->dsn.ret = !strcasecmp(value, "full") ? SMTP_RET_FULL : SMTP_RET_HDRS;
		return job->dsn.ret == SMTP_RET_FULL || !strcasecmp(value, "hdrs");
	case 'V':
		keel_buffer_clear(&in->envid);
		smtp_xtext_encode(&in->envid, value);
		job->dsn.envid = keel_buffer_text(&in->envid);
		return *value;
	case OPTION_SOCKET:
		job->socket = value;
		return true;
	case OPTION_SPOOL:
		in->spool = value;
		return true;
	case OPTION_DIRECTORY:
		in->spool_directory = value;
		return true;
	case OPTION_SERVE:
		in->mode = 'S';
		in->spool_directory = value;
		return true;
	case OPTION_WAIT:
		number = strtoul(value, &end, 10);
		job->wait = (unsigned)number;
		return end > value && !*end && number <= WAIT_MAX;
	case OPTION_HELP:
	case OPTION_VERSION:
		in->mode = option == OPTION_HELP ? 'h' : 'v';
		return true;
	default:
		return true;
	}
}

static bool options_parse(struct invocation *in, int argc, char **argv)
{
	static const struct option names[] = { { "socket", required_argument, NULL, OPTION_SOCKET },
					       { "wait", required_argument, NULL, OPTION_WAIT },
					       { "spool", required_argument, NULL, OPTION_SPOOL },
					       { "spool-directory", required_argument, NULL, OPTION_DIRECTORY },
					       { "serve-spool", required_argument, NULL, OPTION_SERVE },
					       { "help", no_argument, NULL, OPTION_HELP },
					       { "version", no_argument, NULL, OPTION_VERSION },
					       { 0 } };
	int option;

	while ((option = getopt_long(argc, argv, "A:B:b:C:e:F:f:Gh:IiL:mN:nO:o:q::R:r:tUV:vX:", names, NULL)) != -1) {
		const char *value = optarg ? optarg : "";

		if (option == '?')
			return false;
		if (option_take(in, option, value))
			continue;
		if (option == OPTION_WAIT)
			warnx("--wait: \"%s\" is not a number of seconds up to %d", value, WAIT_MAX);
		else
			warnx("-%c: \"%s\" is not supported; see --help", option, value);
		return false;
	}
	return true;
}

static int input_read(struct invocation *in)
{
	struct draft *draft = &in->job.draft;
	KEEL_AUTO_FREE char *line = NULL;
	size_t size = 0;
	ssize_t n;

	keel_buffer_init(&draft->header, INPUT_MAX);
	keel_buffer_init(&draft->body, INPUT_MAX);
	while ((n = getline(&line, &size, stdin)) > 0 && draft_add_line(draft, line, (size_t)n, in->dot_ends)) {
		if (draft->header.failed || draft->body.failed) {
			warnx("the message is too large");
			return EX_DATAERR;
		}
	}
	if (n > 0 || feof(stdin))
		return EX_OK;
	warn("cannot read the message");
	return EX_IOERR;
}

static int sender_choose(struct invocation *in)
{
	const struct passwd *user = getpwuid(getuid());
	const char *login = user ? user->pw_name : "nobody";
	const char *sender;

	addresses_extract(in->from ? in->from : login, &in->sender);
	sender = keel_buffer_text(&in->sender);
	if (!sender || in->sender.len > strlen(sender) + 1) {
		warnx("the sender \"%s\" is not one address", in->from ? in->from : login);
		return EX_USAGE;
	}
	job_set_sender(&in->job, sender);
	return EX_OK;
}

/* The default spool delivers to the default socket, and must not get the mail for another node. */
static const char *spool_choose(const struct invocation *in)
{
	if (in->spool)
		return in->spool;
	return !strcmp(in->job.socket, DEFAULT_SOCKET) ? DEFAULT_SPOOL : "";
}

static int message_send(struct invocation *in, char **operands)
{
	struct job *job = &in->job;
	int status = sender_choose(in);

	for (; *operands; operands++)
		addresses_extract(*operands, &job->recipients);
	if (!status && (in->extract || job->recipients.len))
		status = input_read(in);
	if (status)
		return status;
	if (in->extract)
		draft_recipients(&job->draft, &job->recipients);
	if (job->recipients.len && !job->recipients.failed)
		return job_send(job, spool_choose(in));
	warnx("%s", job->recipients.failed ? "out of memory"
		    : in->extract          ? "the message names no recipient in To, Cc or Bcc"
					   : "no recipient: name one, or use -t");
	return in->extract ? EX_DATAERR : EX_USAGE;
}

static int queue_command(const char *verb, const char *operand)
{
	execlp("porcupinectl", "porcupinectl", "queue", verb, operand, (char *)NULL);
	warn("cannot run porcupinectl");
	return EX_UNAVAILABLE;
}

int main(int argc, char **argv)
{
	const char *socket = getenv("PORCUPINE_SENDMAIL"), *name = program_invocation_short_name;
	KEEL_CLEANUP(invocation_exit)
	struct invocation in = {
		.job = { .socket = socket && *socket ? socket : DEFAULT_SOCKET, .wait = DEFAULT_WAIT },
		.dot_ends = true,
	};

	if (!strcmp(name, "mailq"))
		in.mode = 'p';
	else if (!strcmp(name, "newaliases"))
		in.mode = 'i';
	if (!options_parse(&in, argc, argv))
		return EX_USAGE;
	switch (in.mode) {
	case 'h':
		return fputs(help, stdout) < 0;
	case 'v':
		return puts("porcupine-sendmail " OSNC_VERSION) < 0;
	case 'i':
		/* Packages run newaliases when they are installed, and must not fail. */
		warnx("porcupined does not read /etc/aliases: load it with porcupinectl alias import");
		return EX_OK;
	case 'p':
		spool_report(in.spool_directory ? in.spool_directory : DEFAULT_SPOOL_DIRECTORY);
		return queue_command("list", NULL);
	case 'q':
		return queue_command("retry", "all");
	case 's':
		return job_converse(&in.job);
	case 'S':
		return spool_serve(in.spool_directory, in.spool ? in.spool : DEFAULT_SPOOL, in.job.socket);
	default:
		return message_send(&in, argv + optind);
	}
}
