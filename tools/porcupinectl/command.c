// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/porcupinectl/command.h"

#include "porcupined/admin/transfer/backup.h"
#include "tools/lib/keel/cleanup.h"

static const struct keel_option global_rows[] = {
	{ "socket", 's', KEEL_OPTION_STRING, offsetof(struct global, socket), "PATH",
	  "Control socket (default: " DEFAULT_SOCKET ")." },
	{ "store", 0, KEEL_OPTION_STRING, offsetof(struct global, store), "PATH",
	  "Open the store in PATH while no node is running." },
	{ "json", 'j', KEEL_OPTION_FLAG, offsetof(struct global, json), NULL, "Print the result as JSON." },
};

static const struct keel_options global_table = {
	.program = "porcupinectl",
	.synopsis = "COMMAND [ARGUMENT]...",
	.summary = "Manage a porcupined mail node.",
	.rows = global_rows,
	.n = KEEL_COUNT(global_rows),
	.stop_at_first = true,
	.manual_section = 1,
};

static const struct keel_option json_row = {
	"json", 'j', KEEL_OPTION_FLAG, offsetof(struct given, json), NULL, "Print the result as JSON."
};

static const struct command rows[] = {
#include "commands/client_rows.h"
};

const struct keel_subcommands commands = {
	.global = &global_table,
	.rows = rows,
	.stride = sizeof(*rows),
	.n = KEEL_COUNT(rows),
	.all = &json_row,
	.all_n = 1,
	.statuses = "0 success; 1 failure; 2 usage; 3 node unreachable; 4 damage found.",
};
