/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef POLICYD_SETTINGS_H
#define POLICYD_SETTINGS_H

#include "tools/lib/keel/setting.h"

struct policyd_settings {
	int log_level;
	char *policy, *saved_policy, *last_good_policy;
	bool enforce;
	char *pins;
	uint64_t identifiers;
	char *audit_path, *audit_key;
	uint64_t audit_every, audit_max_size, audit_keep, audit_seconds, audit_repeat_seconds;
	bool audit_journal, audit_distinct;
	char *control_path;
};

extern const struct keel_settings policyd_settings_table;

#endif
