/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Levels of defaults. The default of a setting never changes, so that an old settings file keeps its meaning. A release
 * that recommends another value adds it to the row's 'since'. The setting "defaults" names a release, and thereby
 * selects its recommendations for every setting that has no explicit value.
 */
#ifndef KEEL_DEFAULTS_H
#define KEEL_DEFAULTS_H

#include "tools/lib/keel/setting.h"

#define KEEL_DEFAULTS_NAME "defaults"

/* The choices of that setting, by enum keel_level. */
extern const char *const keel_level_names[KEEL_LEVEL_COUNT + 1];

/* Returns the text of a row's default at that level. */
const char *keel_defaults_value(const struct keel_setting *row, enum keel_level level);
/* Whether any release recommends another value than the row's first default. */
bool keel_defaults_vary(const struct keel_setting *row);

/* These two have no effect on a table without levels. */
void keel_defaults_mark_explicit(const struct keel_settings *table, void *settings, const struct keel_setting *row);
/* Gives each row without an explicit value its default at the level of the settings. Returns 0 or -errno. */
int keel_defaults_apply(const struct keel_settings *table, void *settings);

/* Appends a sentence and returns true if the settings name no level and lack a recommended value. */
bool keel_defaults_warn(const struct keel_settings *table, const void *settings, struct keel_buffer *out);

#endif
