// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/defaults.h"

#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/setting_row.h"

#define NAMES_SHOWN 4

const char *const keel_level_names[KEEL_LEVEL_COUNT + 1] = {
	[KEEL_LEVEL_NONE] = "",   [KEEL_LEVEL_0_1] = "0.1", [KEEL_LEVEL_0_2] = "0.2", [KEEL_LEVEL_0_3] = "0.3",
	[KEEL_LEVEL_0_4] = "0.4", [KEEL_LEVEL_0_5] = "0.5", [KEEL_LEVEL_0_6] = "0.6",
};

const char *keel_defaults_value(const struct keel_setting *row, enum keel_level level)
{
	for (; level > KEEL_LEVEL_NONE; level--)
		if (row->since[level])
			return row->since[level];
	return row->default_value;
}

bool keel_defaults_vary(const struct keel_setting *row)
{
	return keel_defaults_value(row, KEEL_LEVEL_NEWEST) != row->default_value;
}

static struct keel_defaults *defaults_find(const struct keel_settings *table, const void *settings)
{
	if (!table->defaults_row)
		return NULL;
	keel_assert(table->n <= KEEL_SETTINGS_MAX);
	return keel_setting_field(table->defaults_row, settings);
}

void keel_defaults_mark_explicit(const struct keel_settings *table, void *settings, const struct keel_setting *row)
{
	struct keel_defaults *defaults = defaults_find(table, settings);

	if (defaults)
		defaults->is_explicit[row - table->rows] = true;
}

int keel_defaults_apply(const struct keel_settings *table, void *settings)
{
	const struct keel_defaults *defaults = defaults_find(table, settings);

	for (size_t i = 0; defaults && i < table->n; i++) {
		const struct keel_setting *row = &table->rows[i];
		int err;

		if (defaults->is_explicit[i] || !keel_defaults_vary(row))
			continue;
		err = keel_setting_parse(row, settings, keel_defaults_value(row, (enum keel_level)defaults->level),
					 NULL);
		if (err)
			return err;
	}
	return 0;
}

/* An explicit value counts too, since a file that began as the output of --dump has one for every row. */
static bool row_is_outdated(const struct keel_setting *row, const void *settings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };

	if (!keel_defaults_vary(row))
		return false;
	keel_setting_format(row, settings, &value);
	return !strcmp(keel_buffer_text(&value) ?: "", row->default_value);
}

bool keel_defaults_warn(const struct keel_settings *table, const void *settings, struct keel_buffer *out)
{
	size_t count = 0;

	if (defaults_find(table, settings)->level != KEEL_LEVEL_NONE)
		return false;
	for (const struct keel_setting *row = table->rows; row < table->rows + table->n; row++) {
		if (!row_is_outdated(row, settings))
			continue;
		if (!count)
			keel_buffer_puts(out,
					 "the settings name no level of defaults, and lack the recommended value of ");
		if (count < NAMES_SHOWN)
			keel_buffer_printf(out, "%s%s", count ? ", " : "", row->name);
		count++;
	}
	if (count > NAMES_SHOWN)
		keel_buffer_printf(out, " and %zu more", count - NAMES_SHOWN);
	return count > 0;
}
