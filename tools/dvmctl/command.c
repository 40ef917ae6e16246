// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/command.h"

#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct given, field)
/* clang-format off */
#define ROWS_SWEEP \
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print JSON: one object a class and one for the summary, each on a line of its own." }, \
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL, "Print what is refused and the summary, not the classes." }, \
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN", "Take only classes whose path, in an archive the entry's name, matches the shell pattern; * matches a slash too." }, \
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Work on N classes at once (default: one a processor)." }
#define ROWS_PROFILE \
	{ "profile", 'p', KEEL_OPTION_STRING, AT(profile), "hotspot17|jvms", "Judge as HotSpot 17 does (default), or as the specification says where that differs." }, \
	{ "release", 'r', KEEL_OPTION_NUMBER, AT(release), "N", "Take class files up to those of release N of Java, 1 to 25 (default: 17)." }, \
	{ "class-path", 'c', KEEL_OPTION_STRING, AT(class_path), "PATH", "Look into obligations, too: with the classes of PATH, elements with colons between, and of the operands." }
#define ROW_RUNTIME \
	{ "runtime", 0, KEEL_OPTION_STRING, AT(runtime), "PACKAGE", "The package of the classes that changed ones call (default: dvm)." }
/* clang-format on */

static const struct keel_option broker_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, AT(socket), "PATH",
	  "The broker's control socket (default: " BROKER_SOCKET ")." },
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the answer as JSON." },
};

static const struct keel_option dump_rows[] = {
	ROWS_SWEEP,
	{ "identity", 0, KEEL_OPTION_FLAG, AT(identity), NULL,
	  "Put every class together again from what was read of it, and refuse it if it differs." },
};

static const struct keel_option verify_rows[] = {
	ROWS_SWEEP,
	ROWS_PROFILE,
	{ "all", 'a', KEEL_OPTION_FLAG, AT(all), NULL, "List the sound classes of archives, too; JSON always does." },
};

static const struct keel_option explain_rows[] = {
	ROWS_PROFILE,
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL,
	  "Print what is wrong, not what is left for other classes to decide." },
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN",
	  "Take only classes whose path, in an archive the entry's name, matches the shell pattern; * matches a slash too." },
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Work on N classes at once (default: one a processor)." },
};

static const struct keel_option runtime_rows[] = {
	ROW_RUNTIME,
	{ "work", 0, KEEL_OPTION_NUMBER, AT(work), "N",
	  "Metered classes may call methods and go round loops N times (default of all four: no limit)." },
	{ "octets", 0, KEEL_OPTION_NUMBER, AT(octets), "N", "They may allocate N octets." },
	{ "threads", 0, KEEL_OPTION_NUMBER, AT(threads), "N", "They may start N threads." },
	{ "resources", 0, KEEL_OPTION_NUMBER, AT(resources), "N",
	  "They may open N files and connections, and start programs." },
};

static const struct keel_option diff_rows[] = {
	{ "only", 'o', KEEL_OPTION_STRING, AT(only), "PATTERN",
	  "Take only classes whose path, in an archive the entry's name, matches the shell pattern; * matches a slash too." },
};

static const struct keel_option rewrite_rows[] = {
	{ "output", 'o', KEEL_OPTION_STRING, AT(output), "OUT",
	  "Write to OUT: a class file, a jar or jmod by its name, or a folder." },
	{ "entry-hook", 0, KEEL_OPTION_STRING, AT(entry_hook), "CLASS.METHOD",
	  "Have every method call this static method at its entry, once for each call." },
	{ "exit-hook", 0, KEEL_OPTION_STRING, AT(exit_hook), "CLASS.METHOD",
	  "Have every method call this static method before it returns; not if an exception leaves it." },
	{ "guard", 0, KEEL_OPTION_STRING, AT(guard), "CLASS.METHOD",
	  "Have calls of methods, and handles on them, go through guards, which call this static method first." },
	{ "calls", 0, KEEL_OPTION_STRING, AT(calls), "PATTERN[,PATTERN]...",
	  "Guard only calls of methods whose CLASS.METHOD matches one of the shell patterns: java.lang.System.exit." },
	{ "told", 0, KEEL_OPTION_FLAG, AT(told), NULL,
	  "Hooks take a String, and get owner.name:descriptor of the method, guards of the one that is called; else they take nothing." },
	{ "meter", 0, KEEL_OPTION_FLAG, AT(meter), NULL,
	  "Have classes count what they use, and throw once that is more than the runtime's limits." },
	{ "certify", 0, KEEL_OPTION_FLAG, AT(certify), NULL,
	  "Have classes ask, once and before it matters, whether other classes are what they must be." },
	{ "class-path", 'c', KEEL_OPTION_STRING, AT(class_path), "PATH",
	  "Certify nothing that holds with the classes of PATH, elements with colons between, and of the operand." },
	ROW_RUNTIME,
	{ "failing", 0, KEEL_OPTION_FLAG, AT(failing), NULL,
	  "Put a class that throws in the place of one that is unsound by its own octets when it is linked." },
	{ "verify-each", 0, KEEL_OPTION_FLAG, AT(verify_each), NULL,
	  "Judge a class after each pass, not only after the last." },
	{ "only", 0, KEEL_OPTION_STRING, AT(only), "PATTERN",
	  "Change only classes whose path, in an archive the entry's name, matches the shell pattern; * matches a slash too." },
	{ "except", 0, KEEL_OPTION_STRING, AT(except), "PATTERN", "Leave classes that match as they are." },
	{ "jobs", 'J', KEEL_OPTION_NUMBER, AT(jobs), "N", "Work on N classes at once (default: one a processor)." },
	{ "json", 'j', KEEL_OPTION_FLAG, AT(json), NULL,
	  "Print JSON: one object a class and one for the summary, each on a line of its own." },
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL,
	  "With --json, print only classes that could not be changed." },
};

static const struct keel_options global_table = {
	.program = "dvmctl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Look into class files, and into what they are delivered in; change them; ask a broker that does.",
	.stop_at_first = true,
};

static const struct command rows[] = {
	{ { "broker explain", "URL", "Tell what a broker made of a jar, and which classes it refused.", broker_rows,
	    KEEL_COUNT(broker_rows), 1, 1 },
	  run_broker_explain },
	{ { "broker flush", "", "Have a broker forget all that it has made.", broker_rows, KEEL_COUNT(broker_rows), 0,
	    0 },
	  run_broker_flush },
	{ { "broker policy", "", "Tell what a broker does to classes.", broker_rows, KEEL_COUNT(broker_rows), 0, 0 },
	  run_broker_policy },
	{ { "broker status", "", "Tell what a broker has served, and what its cache holds.", broker_rows,
	    KEEL_COUNT(broker_rows), 0, 0 },
	  run_broker_status },
	{ { "class diff", "BEFORE AFTER",
	    "Tell which fields and methods of two class files, archives or folders differ, whatever the numbers of their constants.",
	    diff_rows, KEEL_COUNT(diff_rows), 2, 2 },
	  run_class_diff },
	{ { "class dump", "PATH...",
	    "Print all that is in class files: of a file, jar, jmod, JDK image (lib/modules) or folder.", dump_rows,
	    KEEL_COUNT(dump_rows), 1, -1 },
	  run_class_dump },
	{ { "class explain", "PATH...",
	    "Tell what is wrong with a class and where in its code, and what it leaves for other classes to decide.",
	    explain_rows, KEEL_COUNT(explain_rows), 1, -1 },
	  run_class_explain },
	{ { "class rewrite", "PATH", "Write changed classes in the place of those of a file, archive or folder.",
	    rewrite_rows, KEEL_COUNT(rewrite_rows), 1, 1 },
	  run_class_rewrite },
	{ { "class runtime", "OUT",
	    "Write the classes that changed ones call, with their limits, into a jar or a folder.", runtime_rows,
	    KEEL_COUNT(runtime_rows), 1, 1 },
	  run_class_runtime },
	{ { "class verify", "PATH...",
	    "Say of each class whether it is sound: as HotSpot 17 would when it defines and links it.", verify_rows,
	    KEEL_COUNT(verify_rows), 1, -1 },
	  run_class_verify },
};

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.statuses = "0 done; 1 something was refused; 2 wrong usage; 3 something could not be read.",
};
