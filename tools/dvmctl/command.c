// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/command.h"

#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct given, field)
/* clang-format off */
#define ROWS_SWEEP \
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print JSON, one object per line." }, \
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL, "Print only failures and the summary." }, \
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN", "Select classes by path (shell pattern)." }, \
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Use N threads (default: one per CPU)." }
#define ROWS_PROFILE \
	{ "profile", 'p', KEEL_OPTION_STRING, AT(profile), "hotspot17|jvms", "Choose the rules (default: hotspot17)." }, \
	{ "release", 'r', KEEL_OPTION_NUMBER, AT(release), "N", "Accept class files up to Java N." }, \
	{ "class-path", 'c', KEEL_OPTION_STRING, AT(class_path), "PATH", "Run link checks against PATH." }
#define ROWS_BROKER \
	{ "socket", 's', KEEL_OPTION_STRING, AT(socket), "PATH", "Use this control socket." }, \
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the response as JSON." }
#define ROW_GROUP \
	{ "group", 'g', KEEL_OPTION_STRING, AT(group), "NAME", "Select a group of clients." }
#define ROW_RUNTIME \
	{ "runtime", 0, KEEL_OPTION_STRING, AT(runtime), "PACKAGE", "Name the runtime package (default: dvm)." }
/* clang-format on */

static const struct keel_option broker_rows[] = {
	ROWS_BROKER,
};

static const struct keel_option published_rows[] = {
	ROWS_BROKER,
	ROW_GROUP,
};

static const struct keel_option enroll_rows[] = {
	ROWS_BROKER,
	ROW_GROUP,
	{ "renew", 0, KEEL_OPTION_FLAG, AT(renew), NULL, "Replace the token; clients need the new site file." },
};

static const struct keel_option password_rows[] = {
	ROWS_BROKER,
	{ "remove", 0, KEEL_OPTION_FLAG, AT(remove), NULL, "Remove the console user." },
};

static const struct keel_option publish_rows[] = {
	ROWS_BROKER,
	ROW_GROUP,
	{ "learn", 0, KEEL_OPTION_FLAG, AT(learn), NULL, "Permit everything, and learn the group's policy." },
	{ "audit", 0, KEEL_OPTION_FLAG, AT(audit), NULL, "Record violations without refusing them." },
	{ "previous", 0, KEEL_OPTION_FLAG, AT(previous), NULL, "Return to the previous policy and mode." },
};

static const struct keel_option secure_rows[] = {
	{ "javac", 0, KEEL_OPTION_STRING, AT(javac), "JDK", "Take javac from this JDK, for a JRE or runtime." },
};

static const struct keel_option revoke_rows[] = {
	ROWS_BROKER,
	{ "reason", 0, KEEL_OPTION_STRING, AT(reason), "TEXT", "Record why the code is revoked." },
	{ "dry-run", 0, KEEL_OPTION_FLAG, AT(dry_run), NULL, "List the JARs and clients; change nothing." },
};

static const struct keel_option stop_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, AT(socket), "PATH", "Use this control socket." },
	{ "reason", 0, KEEL_OPTION_STRING, AT(reason), "TEXT", "Record why the code is revoked." },
	{ "dry-run", 0, KEEL_OPTION_FLAG, AT(dry_run), NULL, "List the JARs and clients; change nothing." },
	{ "host", 0, KEEL_OPTION_STRINGS, AT(hosts), "PATTERN", "Stop only the clients on these hosts." },
	{ "watch", 0, KEEL_OPTION_NUMBER, AT(watch), "SECONDS", "Look this long for restarts (default: 5)." },
};

static const struct keel_option import_rows[] = {
	{ "define", 'D', KEEL_OPTION_STRINGS, AT(properties), "NAME=VALUE", "Set a property that the file uses." },
};

static const struct keel_option dump_rows[] = {
	ROWS_SWEEP,
	{ "identity", 0, KEEL_OPTION_FLAG, AT(identity), NULL, "Check that each class is written back identically." },
};

static const struct keel_option verify_rows[] = {
	ROWS_SWEEP,
	ROWS_PROFILE,
	{ "all", 'a', KEEL_OPTION_FLAG, AT(all), NULL, "Also list archive entries that pass." },
};

static const struct keel_option explain_rows[] = {
	ROWS_PROFILE,
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL, "Print only errors, not obligations." },
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN", "Select classes by path (shell pattern)." },
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Use N threads (default: one per CPU)." },
};

static const struct keel_option runtime_rows[] = {
	ROW_RUNTIME,
	{ "work", 0, KEEL_OPTION_NUMBER, AT(work), "N", "Limit method calls and loop iterations to N." },
	{ "octets", 0, KEEL_OPTION_NUMBER, AT(octets), "N", "Limit allocation to N bytes." },
	{ "threads", 0, KEEL_OPTION_NUMBER, AT(threads), "N", "Limit started threads to N." },
	{ "resources", 0, KEEL_OPTION_NUMBER, AT(resources), "N", "Limit opened files, sockets and processes to N." },
};

static const struct keel_option diff_rows[] = {
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN", "Select classes by path (shell pattern)." },
};

static const struct keel_option rewrite_rows[] = {
	{ "output", 'o', KEEL_OPTION_STRING, AT(output), "OUT", "Write to a class file, archive or directory." },
	{ "entry-hook", 0, KEEL_OPTION_STRING, AT(entry_hook), "CLASS.METHOD",
	  "Call this static method on method entry." },
	{ "exit-hook", 0, KEEL_OPTION_STRING, AT(exit_hook), "CLASS.METHOD",
	  "Call this static method before each return." },
	{ "guard", 0, KEEL_OPTION_STRING, AT(guard), "CLASS.METHOD", "Call this static method before calls." },
	{ "calls", 0, KEEL_OPTION_STRING, AT(calls), "PATTERN[,PATTERN]...",
	  "Guard only matching CLASS.METHOD calls." },
	{ "told", 0, KEEL_OPTION_FLAG, AT(told), NULL, "Pass the method name to hooks and guards." },
	{ "meter", 0, KEEL_OPTION_FLAG, AT(meter), NULL, "Enforce the runtime's resource limits." },
	{ "certify", 0, KEEL_OPTION_FLAG, AT(certify), NULL, "Insert deferred link checks." },
	{ "class-path", 'c', KEEL_OPTION_STRING, AT(class_path), "PATH", "Omit link checks that pass against PATH." },
	{ "release", 'r', KEEL_OPTION_NUMBER, AT(release), "N", "Accept class files up to Java N." },
	ROW_RUNTIME,
	{ "failing", 0, KEEL_OPTION_FLAG, AT(failing), NULL, "Make unverifiable classes throw the error." },
	{ "verify-each", 0, KEEL_OPTION_FLAG, AT(verify_each), NULL, "Verify after each pass, not only the last." },
	{ "only", 0, KEEL_OPTION_STRING, AT(only), "PATTERN", "Rewrite only matching classes." },
	{ "except", 0, KEEL_OPTION_STRING, AT(except), "PATTERN", "Do not rewrite matching classes." },
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Use N threads (default: one per CPU)." },
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print JSON, one object per line." },
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL, "With --json, print only failures." },
};

static const struct keel_options global_table = {
	.program = "dvmctl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Inspect, verify and rewrite class files and JARs, and control jvm-broker.",
	.stop_at_first = true,
	.manual_section = 1,
};

static const struct command rows[] = {
	{ { "class verify", "PATH...", "Verify classes as HotSpot does.", verify_rows, KEEL_COUNT(verify_rows), 1, -1,
	    .heading = "Class files", .details = "PATH is a class file, JAR, jmod, JDK image or directory.",
	    .example = "dvmctl class verify --class-path $JAVA_HOME/lib/modules app.jar" },
	  run_class_verify },
	{ { "class explain", "PATH...", "Explain verification errors.", explain_rows, KEEL_COUNT(explain_rows), 1, -1 },
	  run_class_explain },
	{ { "class dump", "PATH...", "Print the contents of classes.", dump_rows, KEEL_COUNT(dump_rows), 1, -1 },
	  run_class_dump },
	{ { "class diff", "BEFORE AFTER", "Compare classes member by member.", diff_rows, KEEL_COUNT(diff_rows), 2, 2 },
	  run_class_diff },
	{ { "class rewrite", "PATH", "Instrument classes.", rewrite_rows, KEEL_COUNT(rewrite_rows), 1, 1,
	    .details = "--output is required. Existing files there are overwritten, and JAR signatures are dropped.",
	    .example = "dvmctl class rewrite --meter plugin.jar --output metered.jar" },
	  run_class_rewrite },
	{ { "class runtime", "OUT", "Write the runtime classes.", runtime_rows, KEEL_COUNT(runtime_rows), 1, 1,
	    .details = "OUT is a JAR or a directory. Existing files there are overwritten." },
	  run_class_runtime },
	{ { "broker status", "", "Show broker and cache counters.", broker_rows, KEEL_COUNT(broker_rows), 0, 0,
	    .heading = "Repository" },
	  run_broker_status },
	{ { "broker explain", "URL", "Show the report on a served JAR.", broker_rows, KEEL_COUNT(broker_rows), 1, 1 },
	  run_broker_explain },
	{ { "broker policy", "", "Show the verification and rewriting policy.", broker_rows, KEEL_COUNT(broker_rows), 0,
	    0 },
	  run_broker_policy },
	{ { "broker compare", "[URL]", "Compare kept releases with upstream.", broker_rows, KEEL_COUNT(broker_rows), 0,
	    1, .details = "URL names a file or a directory. The kept bytes do not change." },
	  run_broker_compare },
	{ { "broker drop", "URL", "Forget the first bytes of a release.", broker_rows, KEEL_COUNT(broker_rows), 1, 1,
	    .details = "URL names a file or a directory. Files that upstream no longer has are lost." },
	  run_broker_drop },
	{ { "broker flush", "", "Empty the broker's cache.", broker_rows, KEEL_COUNT(broker_rows), 0, 0,
	    .details = "Each file is fetched again at its next request, also a kept release. "
		       "Files that upstream no longer has are lost." },
	  run_broker_flush },
	{ { "policy check", "FILE", "Report rules that can never take effect.", NULL, 0, 1, 1,
	    .heading = "Security policies",
	    .details = "Grants of full trust are listed too. Run it on a host that applies the policy, because "
		       "symbolic links count. The exit status is 1 after a warning." },
	  run_policy_check },
	{ { "policy explain", "FILE CODE OPERATION TARGET", "Decide one access and name the rule.", NULL, 0, 4, 4,
	    .details = "CODE is a domain or the absolute path of a JAR. TARGET is the absolute path of a file, or an "
		       "object as in an audit record. The exit status is 1 if the access is refused.",
	    .example = "dvmctl policy explain app.policy shop connect 'socket host=db port=5432'" },
	  run_policy_explain },
	{ { "policy diff", "BEFORE AFTER", "Show which code loses or gains which rights.", NULL, 0, 2, 2,
	    .details = "One file may be - for standard input. The exit status is 1 if a right changes.",
	    .example = "dvmctl broker published | dvmctl policy diff - site.policy" },
	  run_policy_diff },
	{ { "policy import", "FILE", "Translate a java.policy file.", import_rows, KEEL_COUNT(import_rows), 1, 1,
	    .details = "The policy goes to standard output, and each entry without an equivalent to standard error.",
	    .example = "dvmctl policy import -Dapp.home=/opt/app java.policy >app.policy" },
	  run_policy_import },
	{ { "jdk secure", "JDK OUT", "Copy a JDK and add the checks for dvm-run.", secure_rows, KEEL_COUNT(secure_rows),
	    2, 2, .heading = "Central control",
	    .details = "JDK may be a JRE or the output of jlink. A secured JDK at OUT is replaced." },
	  run_jdk_secure },
	{ { "broker enroll", "", "Print the site file that clients need.", enroll_rows, KEEL_COUNT(enroll_rows), 0, 0,
	    .details =
		    "The file holds the clients' secret token. A new group is created. After --renew, running clients get no updates "
		    "until they restart with the new file." },
	  run_broker_enroll },
	{ { "broker publish", "[FILE]", "Send a security policy to all clients.", publish_rows,
	    KEEL_COUNT(publish_rows), 0, 1,
	    .details = "Only the policy that it replaces is kept. FILE may be a java.policy, and - "
		       "for standard input. Warnings and the rights that change go to standard error." },
	  run_broker_publish },
	{ { "broker published", "", "Show the security policy and revocations.", published_rows,
	    KEEL_COUNT(published_rows), 0, 0 },
	  run_broker_published },
	{ { "broker learned", "GROUP", "Print the policy that a group has learned.", broker_rows,
	    KEEL_COUNT(broker_rows), 1, 1,
	    .details =
		    "Learning begins afresh with each 'broker publish --learn'. Review the policy before you publish it." },
	  run_broker_learned },
	{ { "broker groups", "", "List the groups of clients.", broker_rows, KEEL_COUNT(broker_rows), 0, 0 },
	  run_broker_groups },
	{ { "broker unenroll", "GROUP", "Remove a group of clients.", broker_rows, KEEL_COUNT(broker_rows), 1, 1,
	    .details = "Its token and its policy are lost. Its running clients keep their policy and get no updates." },
	  run_broker_unenroll },
	{ { "broker clients", "", "List the clients and their JARs.", broker_rows, KEEL_COUNT(broker_rows), 0, 0,
	    .heading = "Audit and revocation" },
	  run_broker_clients },
	{ { "broker library", "LIBRARY|NAME|SHA256", "List the clients that run a JAR.", broker_rows,
	    KEEL_COUNT(broker_rows), 1, 1,
	    .details = "LIBRARY is GROUP:ARTIFACT[:VERSIONS]. NAME is any part of the JAR's path or coordinates. "
		       "Merged and nested JARs count.",
	    .example = "dvmctl broker library log4j-core" },
	  run_broker_library },
	{ { "broker advisories", "", "List the advisories that affect clients.", broker_rows, KEEL_COUNT(broker_rows),
	    0, 0 },
	  run_broker_advisories },
	{ { "broker jdks", "", "List the secured JDKs and their versions.", broker_rows, KEEL_COUNT(broker_rows), 0,
	    0 },
	  run_broker_jdks },
	{ { "broker use", "JDK", "Choose the JDK of clients that name none.", published_rows,
	    KEEL_COUNT(published_rows), 1, 1,
	    .details = "It applies from each client's next start. An empty name withdraws the choice." },
	  run_broker_use },
	{ { "broker audit", "", "Show the newest audit records of clients.", broker_rows, KEEL_COUNT(broker_rows), 0,
	    0 },
	  run_broker_audit },
	{ { "revoke", "CODE", "Deny a JAR or library every right, on all clients.", revoke_rows,
	    KEEL_COUNT(revoke_rows), 1, 1,
	    .details = "CODE is the SHA-256 of a served or upstream file, GROUP:ARTIFACT[:VERSIONS], or the ID of an "
		       "advisory. The broker also stops serving it. A JAR that has the library is revoked with it.",
	    .example = "dvmctl revoke 'org.example:parser:[1.0,1.3)'" },
	  run_revoke },
	{ { "stop", "CODE", "Revoke code, and stop the JVMs that have it.", stop_rows, KEEL_COUNT(stop_rows), 1, 1,
	    .details = "CODE is as for revoke, and is revoked on all hosts. The JVMs get SIGTERM, and SIGKILL after 10 "
		       "seconds, so they may lose unsaved data.",
	    .example = "dvmctl stop --dry-run CVE-2021-44228" },
	  run_stop },
	{ { "unrevoke", "CODE", "Withdraw a revocation.", broker_rows, KEEL_COUNT(broker_rows), 1, 1 }, run_unrevoke },
	{ { "broker password", "USER", "Generate a console user's password.", password_rows, KEEL_COUNT(password_rows),
	    1, 1, .details = "The user is created if necessary. Its old password and its sessions end." },
	  run_broker_password },
};

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.statuses = "0 success; 1 input rejected; 2 usage error; 3 I/O error.",
};
