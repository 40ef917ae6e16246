// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/policyctl/command.h"

#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct given, field)

static const struct keel_option policy_rows[] = {
	{ "policy", 'p', KEEL_OPTION_STRING, AT(policy), "FILE", "Policy file (default: " DEFAULT_POLICY ")." },
};

static const struct keel_option socket_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, AT(socket), "PATH", "Control socket (default: " DEFAULT_SOCKET ")." },
};

static const struct keel_option inspect_rows[] = {
	{ "policy", 'p', KEEL_OPTION_STRING, AT(policy), "FILE", "Decide by this file, not by the active policy." },
	{ "socket", 's', KEEL_OPTION_STRING, AT(socket), "PATH", "Control socket (default: " DEFAULT_SOCKET ")." },
	{ "subject", 0, KEEL_OPTION_STRING, AT(subject), "SUBJECT", "The loading process (default: your user)." },
};

static const struct keel_option key_rows[] = {
	{ "key", 'k', KEEL_OPTION_STRING, AT(key), "FILE", "Public key (default: " DEFAULT_KEY ")." },
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, AT(json), NULL, "Print the result as JSON."
};

/* clang-format off */
static const struct command rows[] = {
	{ { "check", "FILE...", "Validate policy files.", NULL, 0, 1, -1,
	    .heading = "Policy files" },
	  run_check },
	{ { "explain", "SUBJECT OBJECT OPERATION", "Show an access decision and its rule.",
	    policy_rows, 1, 3, 3,
	    .details = "The command reads the policy file and does not know about revocations.",
	    .example = "policyctl explain 'process uid=1000' 'program type=xdp' load" },
	  run_explain },
	{ { "who-can", "OPERATION OBJECT", "List the subjects allowed an operation.", policy_rows, 1, 2, 2,
	    .example = "policyctl who-can load 'program type=lsm'" },
	  run_who_can },
	{ { "diff", "OLD NEW", "Compare two policies' decisions.", NULL, 0, 2, 2 }, run_diff },
	{ { "inspect", "FILE", "Examine a module or BPF object.", inspect_rows, 3, 1, 1 }, run_inspect },
	{ { "learn", "[AUDIT]...", "Derive a policy from a permissive run.", policy_rows, 1, 0, -1,
	    .details = "Prints the policy without its permissive rules, extended by the operations that the "
		       "audit file records as permitted." },
	  run_learn },
	{ { "status", "", "Show the enforcement status.", socket_rows, 1, 0, 0,
	    .heading = "Enforcement" },
	  run_status },
	{ { "selftest", "", "Test that the kernel enforces.", socket_rows, 1, 0, 0,
	    .details = "policyd attempts a forbidden and an allowed operation of each kind." },
	  run_selftest },
	{ { "load", "[FILE]", "Activate a policy.", socket_rows, 1, 0, 1,
	    .details = "All revocations are lost. The default FILE is policyd's policy setting." },
	  run_load },
	{ { "revoke", "SUBJECT OBJECT OPERATION", "Revoke a permission immediately.",
	    socket_rows, 1, 3, 3,
	    .details = "The revocation lasts until the next 'policyctl load' or reboot.",
	    .example = "policyctl revoke 'extension owner=1000' device install" },
	  run_revoke },
	{ { "audit follow", "", "Print new audit records.", socket_rows, 1, 0, 0,
	    .heading = "Audit" },
	  run_follow },
	{ { "audit verify", "[FILE]...", "Verify the audit file.", key_rows, 1, 0, -1,
	    .details = "Name rotated files oldest first. The default is the audit file with its rotated files." }, run_verify },
};
/* clang-format on */

static const struct keel_options global = {
	.program = "policyctl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Validate and query access policies, and control policyd.",
	.stop_at_first = true,
	.manual_section = 1,
};

const struct keel_subcommands commands = {
	.global = &global,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 success; 1 refused or different; 2 usage error; 3 no policyd.",
};
