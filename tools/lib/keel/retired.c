// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/retired.h"

#include <string.h>

#include "tools/lib/keel/assert.h"

static struct keel_retired_use *use_get(const struct keel_settings *table, const void *settings)
{
	keel_assert(table->n_retired && table->n_retired <= KEEL_RETIRED_MAX);
	return (struct keel_retired_use *)((const char *)settings + table->offset_retired);
}

static uint32_t row_bit(const struct keel_settings *table, const struct keel_retired *row)
{
	return UINT32_C(1) << (row - table->retired);
}

const struct keel_retired *keel_retired_find(const struct keel_settings *table, const char *name)
{
	for (size_t i = 0; i < table->n_retired; i++)
		if (!strcmp(table->retired[i].name, name))
			return &table->retired[i];
	return NULL;
}

bool keel_retired_agrees(const struct keel_retired *row, const char *value)
{
	return value && !strcmp(row->value, value);
}

void keel_retired_note(const struct keel_settings *table, void *settings, const struct keel_retired *row,
		       const char *value)
{
	struct keel_retired_use *use = use_get(table, settings);
	const uint32_t bit = row_bit(table, row);

	use->named |= bit;
	if (keel_retired_agrees(row, value))
		use->overruled &= ~bit;
	else
		use->overruled |= bit;
}

void keel_retired_copy(const struct keel_settings *table, void *to, const void *from)
{
	if (table->n_retired)
		*use_get(table, to) = *use_get(table, from);
}

bool keel_retired_is_named(const struct keel_settings *table, const void *settings, const struct keel_retired *row)
{
	return use_get(table, settings)->named & row_bit(table, row);
}

bool keel_retired_is_overruled(const struct keel_settings *table, const void *settings, const struct keel_retired *row)
{
	return use_get(table, settings)->overruled & row_bit(table, row);
}

void keel_retired_explain(const struct keel_retired *row, struct keel_buffer *out)
{
	keel_buffer_printf(out, "The setting %s is retired, and its value does not apply. %s", row->name,
			   row->sentence);
}

bool keel_retired_describe(const struct keel_settings *table, const void *settings, struct keel_buffer *out)
{
	bool is_found = false;

	for (size_t i = 0; i < table->n_retired; i++) {
		if (!keel_retired_is_overruled(table, settings, &table->retired[i]))
			continue;
		if (is_found)
			keel_buffer_putc(out, ' ');
		keel_retired_explain(&table->retired[i], out);
		is_found = true;
	}
	return is_found;
}
