// SPDX-License-Identifier: GPL-2.0-or-later
/* dvm-run: runs a Java application on a secured JDK, under a policy. */
#include <errno.h>
#include <stdio.h>

#include "tools/dvm-run/broker.h"
#include "tools/dvm-run/local.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/option.h"

struct arguments {
	struct local_options local;
	struct broker_options broker;
	const char *mode, *landlock;
	bool serve;
	const char **policies; /* a list, so that a repetition is not overlooked */
};

#define AT(field) offsetof(struct arguments, field)

static const struct keel_option option_rows[] = {
	{ "jdk", 0, KEEL_OPTION_STRING, AT(local.jdk), "DIR", "Run this JDK, created by dvmctl jdk secure." },
	{ "policy", 'p', KEEL_OPTION_STRINGS, AT(policies), "FILE", "Apply this policy; SIGHUP reloads it." },
	{ "mode", 'm', KEEL_OPTION_STRING, AT(mode), "MODE", "Choose enforce (default), audit or learn." },
	{ "output", 'o', KEEL_OPTION_STRING, AT(local.output), "FILE", "Replace FILE with the learned policy." },
	{ "audit", 'a', KEEL_OPTION_STRING, AT(local.audit), "FILE", "Append audit records to FILE as JSON lines." },
	{ "revoke", 0, KEEL_OPTION_STRINGS, AT(local.revoked), "SHA256", "Deny the JAR with this digest every right." },
	{ "landlock", 0, KEEL_OPTION_STRING, AT(landlock), "SCOPE", "Confine the process too: all, or only files." },
	{ "serve", 0, KEEL_OPTION_FLAG, AT(serve), NULL, "Serve a JVM with DVM_POLICY or DVM_BROKER." },
	{ "broker", 'b', KEEL_OPTION_STRINGS, AT(broker.urls), "URL", "Get the JDK, policy and JARs from a broker." },
	{ "site", 0, KEEL_OPTION_STRING, AT(broker.site), "FILE", "Use this site file (dvmctl broker enroll)." },
	{ "cache", 0, KEEL_OPTION_STRING, AT(broker.cache), "DIR", "Cache the broker's files in DIR." },
	{ "fetch", 0, KEEL_OPTION_STRINGS, AT(broker.fetch), "PATH", "Also download this file from the broker." },
};

static const struct keel_options option_table = {
	.program = "dvm-run",
	.synopsis = "-- JAVA-ARGUMENT...",
	.summary = "Run a Java application under a security policy.",
	.rows = option_rows,
	.n = KEEL_COUNT(option_rows),
	.stop_at_first = true,
	.manual_section = 1,
};

static int usage_fail(const char *message)
{
	fprintf(stderr, "dvm-run: %s (see dvm-run --help)\n", message);
	return EXIT_LAUNCHER;
}

static int command_run_broker(struct arguments *arguments, char **java_arguments)
{
	const struct local_options *local = &arguments->local;

	if (local->policy || arguments->mode || local->output || local->audit || local->revoked)
		return usage_fail("--broker excludes --policy, --mode, --output, --audit and --revoke");
	arguments->broker.jdk = local->jdk;
	if (arguments->serve && !local->jdk)
		return usage_fail("--jdk is missing");
	if (arguments->serve)
		return broker_run(&arguments->broker, NULL);
	if (!*java_arguments)
		return usage_fail("the arguments for java are missing");
	return broker_run(&arguments->broker, java_arguments);
}

static int command_run(struct arguments *arguments, char **java_arguments)
{
	struct local_options *local = &arguments->local;
	const int mode = arguments->mode ? security_mode_parse(arguments->mode) : SECURITY_ENFORCE;
	const int landlock = arguments->landlock ? landlock_scope_parse(arguments->landlock) : LANDLOCK_OFF;

	if (landlock < 0)
		return usage_fail("--landlock must be all or files");
	local->landlock = arguments->broker.landlock = (enum landlock_scope)landlock;
	if (arguments->policies && arguments->policies[1])
		return usage_fail("--policy may be given only once");
	local->policy = arguments->policies ? arguments->policies[0] : NULL;
	if (arguments->serve && (arguments->broker.fetch || arguments->landlock || local->output || *java_arguments))
		return usage_fail("--serve excludes --fetch, --landlock, --output and arguments for java");
	if (arguments->broker.urls)
		return command_run_broker(arguments, java_arguments);
	if (arguments->broker.site || arguments->broker.cache || arguments->broker.fetch)
		return usage_fail("--site, --cache and --fetch need --broker");
	if (mode < 0)
		return usage_fail("--mode must be enforce, audit or learn");
	local->mode = (enum security_mode)mode;
	if (!local->jdk)
		return usage_fail("--jdk is missing");
	if (!local->policy && mode != SECURITY_LEARN)
		return usage_fail("--policy is missing");
	if (!local->output != (mode != SECURITY_LEARN))
		return usage_fail("--mode learn and --output require each other");
	if (arguments->serve)
		return local_run(local, NULL);
	if (!*java_arguments)
		return usage_fail("the arguments for java are missing");
	return local_run(local, java_arguments);
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message;
	struct arguments arguments = { 0 };
	int at, status;

	keel_buffer_init(&message, 0);
	at = keel_options_parse(&option_table, argc, argv, &arguments, &message);
	if (at == -ECANCELED) {
		fputs(keel_buffer_text(&message), stdout);
		return 0;
	}
	if (at < 0)
		return usage_fail(keel_buffer_text(&message));
	status = command_run(&arguments, argv + at);
	keel_options_free(&option_table, &arguments);
	return status;
}
