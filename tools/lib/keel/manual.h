/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * For the build: completes a manual page with entries from a daemon's tables. These lines of the page's source each
 * become an mdoc list:
 *
 *   @settings before NAME   the settings that are not listed yet, up to NAME
 *   @settings               all remaining settings
 *   @LIST                   the entries of that list
 */
#ifndef KEEL_MANUAL_H
#define KEEL_MANUAL_H

#include "tools/lib/keel/setting.h"

struct keel_manual_entry {
	const char *list, *name, *text;
};

struct keel_manual {
	const struct keel_settings *settings;
	const char *(*setting_mark)(const struct keel_setting *row); /* optional: a word after the name, or NULL */
	const struct keel_manual_entry *entries;                     /* neighbours with one name are printed once */
	size_t entry_count;
};

/* Reads the source from standard input, and prints the page. Returns the exit status. */
int keel_manual_generate(const struct keel_manual *manual);

#endif
