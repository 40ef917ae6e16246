// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/settings.h"

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"

#define AT(field) offsetof(struct spined_settings, field)

static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "What is logged: error, warning, notice, info (a line for each change) or debug." },
	{ "pins", KEEL_SETTING_STRING, AT(pins), "/sys/fs/bpf/spine", .restart = true,
	  .help = "The folder, on a file system of type bpf, where the links of entry programs are pinned." },
	{ "load_time", KEEL_SETTING_SECONDS, AT(load_seconds), "1m", 1, 3600,
	  .help = "How long the kernel may take to read the programs of one object." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/spined/control", .restart = true,
	  .help = "The socket that spinectl talks to." },
	{ "control.group", KEEL_SETTING_STRING, AT(control_group), "", .restart = true,
	  .help = "The group whose members may install extensions, each his own; empty = none, only root." },
	{ "tenant.priority", KEEL_SETTING_NUMBER, AT(tenant_priority), "1000", 0, UINT32_MAX,
	  .help = "The lowest priority number that a member's extension may have: those of root come before." },
	{ "tenant.rate", KEEL_SETTING_NUMBER, AT(tenant_rate), "100000", 1, OSNC_SPINE_RATE_MAX,
	  .help = "The most weighted instructions a millisecond that one extension of a member gets." },
	{ "tenant.burst", KEEL_SETTING_NUMBER, AT(tenant_burst), "2000000", 1, UINT32_MAX,
	  .help = "The most that one of them may save up." },
	{ "tenant.memory", KEEL_SETTING_SIZE, AT(tenant_memory), "64M", 0, 1ull << 40,
	  .help = "The most that the maps of one of them may take when they are full." },
	{ "tenant.extensions", KEEL_SETTING_NUMBER, AT(tenant_extensions), "8", 1, OSNC_SPINE_EXTENSIONS_MAX,
	  .help = "How many extensions a member may have on one device, and how many of his objects are loaded at once." },
};
/* clang-format on */

const struct keel_settings spined_settings_table = { rows, KEEL_COUNT(rows), sizeof(struct spined_settings) };
