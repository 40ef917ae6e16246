// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/settings.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/paths.h"

#define AT(field) offsetof(struct policyd_settings, field)

static const char *const levels[] = { "error", "warning", "notice", "info", "debug", NULL };

/* clang-format off */
static const struct keel_setting rows[] = {
	{ "log_level", KEEL_SETTING_CHOICE, AT(log_level), "info", .choices = levels,
	  .help = "Log level: error, warning, notice, info or debug." },
	{ "policy", KEEL_SETTING_STRING, AT(policy), OSNC_SYSCONFDIR "/osnc/access.policy",
	  .help = "The policy file; SIGHUP reloads it." },
	{ "saved_policy", KEEL_SETTING_STRING, AT(saved_policy), "/run/osnc/saved.policy", .restart = true,
	  .help = "The file that keeps a policy from policyctl load FILE active across restarts; empty disables it." },
	{ "last_good_policy", KEEL_SETTING_STRING, AT(last_good_policy), "/var/lib/osnc/last-good.policy", .restart = true,
	  .help = "The copy of the configured policy that a start uses if the policy file is invalid; empty disables it." },
	{ "enforcement.load", KEEL_SETTING_BOOL, AT(enforce), "true", .restart = true,
	  .help = "Load the LSM programs; if false, policyd only validates the policy." },
	{ "enforcement.pins", KEEL_SETTING_STRING, AT(pins), "/sys/fs/bpf/osnc", .restart = true,
	  .help = "The bpffs directory that keeps programs and maps pinned while policyd is not running." },
	{ "enforcement.identifiers", KEEL_SETTING_NUMBER, AT(identifiers), "1024", 256, 4096, .restart = true,
	  .help = "Security identifiers in use at one time; the kernel uses 32 bytes for each pair." },
	{ "audit.path", KEEL_SETTING_STRING, AT(audit_path), "/var/log/osnc/audit", .restart = true,
	  .help = "The audit file; empty disables it." },
	{ "audit.key", KEEL_SETTING_STRING, AT(audit_key), "/var/lib/osnc/audit.key", .restart = true,
	  .help = "The PEM private key that signs checkpoints; if missing, it is created, with the public key in a .pub file next to it." },
	{ "audit.every", KEEL_SETTING_NUMBER, AT(audit_every), "1000", 1, 1000000, .restart = true,
	  .help = "Maximum number of records between two checkpoints." },
	{ "audit.seconds", KEEL_SETTING_SECONDS, AT(audit_seconds), "1m", 1, 86400, .restart = true,
	  .help = "Maximum time between a record and the checkpoint that signs it." },
	{ "audit.max_size", KEEL_SETTING_SIZE, AT(audit_max_size), "0", 0, UINT64_C(1) << 40, .restart = true,
	  .help = "The size at which the audit file is rotated; 0 disables rotation." },
	{ "audit.keep", KEEL_SETTING_NUMBER, AT(audit_keep), "15", 1, 10000, .restart = true,
	  .help = "The number of rotated audit files to keep; the oldest one is deleted." },
	{ "audit.distinct", KEEL_SETTING_BOOL, AT(audit_distinct), "true", .restart = true,
	  .help = "Record allowed and refused decisions once and count their repeats, as permitted ones always are." },
	{ "audit.repeat_seconds", KEEL_SETTING_SECONDS, AT(audit_repeat_seconds), "1h", 1, 31536000,
	  .help = "Maximum time until the repeats of a decision are written as a count." },
	{ "audit.journal", KEEL_SETTING_BOOL, AT(audit_journal), "true",
	  .help = "Also send audit records to the systemd journal, if it is running." },
	{ "control.path", KEEL_SETTING_STRING, AT(control_path), "/run/osnc/policyd", .restart = true,
	  .help = "The control socket for policyctl; empty disables it." },
};
/* clang-format on */

const struct keel_settings policyd_settings_table = { rows, KEEL_COUNT(rows), sizeof(struct policyd_settings) };
