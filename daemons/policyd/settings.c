// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/settings.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"

#define AT(field) offsetof(struct policyd_settings, field)

static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "What is logged: error, warning, notice, info or debug." },
	{ "policy", KEEL_SETTING_STRING, AT(policy), OSNC_SYSCONFDIR "/osnc/access.policy",
	  .help = "The policy; SIGHUP reads it again." },
	{ "enforcement.load", KEEL_SETTING_BOOL, AT(enforce), "true", .restart = true,
	  .help = "Load the enforcement manager into the kernel; without it policyd only says whether the policy is good." },
	{ "enforcement.pins", KEEL_SETTING_STRING, AT(pins), "/sys/fs/bpf/osnc", .restart = true,
	  .help = "The folder, on a file system of type bpf, that keeps programs and decisions when policyd ends." },
	{ "enforcement.identifiers", KEEL_SETTING_NUMBER, AT(identifiers), "1024", 256, 4096, .restart = true,
	  .help = "How many different subjects and objects can be told apart in one boot; the kernel keeps 32 octets for each pair." },
	{ "audit.path", KEEL_SETTING_STRING, AT(audit_path), "/var/log/osnc/audit", .restart = true,
	  .help = "The file of audit records; empty = none." },
	{ "audit.key", KEEL_SETTING_STRING, AT(audit_key), "/var/lib/osnc/audit.key", .restart = true,
	  .help = "The private key that signs checkpoints, PEM; it is made if it is missing, and its public half beside it as .pub." },
	{ "audit.every", KEEL_SETTING_NUMBER, AT(audit_every), "1000", 1, 1000000, .restart = true,
	  .help = "Records between two checkpoints." },
	{ "audit.seconds", KEEL_SETTING_SECONDS, AT(audit_seconds), "1m", 1, 86400, .restart = true,
	  .help = "The most time between a record and the checkpoint that signs it." },
	{ "audit.journal", KEEL_SETTING_BOOL, AT(audit_journal), "true",
	  .help = "Send audit records to the systemd journal, too, where it runs." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/osnc/policyd", .restart = true,
	  .help = "The control socket of policyctl; empty = none." },
};
/* clang-format on */

const struct keel_settings policyd_settings_table = { rows, KEEL_COUNT(rows), sizeof(struct policyd_settings) };
