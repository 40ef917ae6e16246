// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/defaults.h"

#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/defaults.h"

static const char *row_source(const struct node_configuration *configuration, const struct keel_setting *row)
{
	if (!configuration->settings.defaults.is_explicit[row - node_settings_table.rows])
		return "defaults";
	if (json_object_get(configuration->ignored, row->name))
		return "file";
	return json_object_get(configuration->stored, row->name) ? "cluster" : "file";
}

json_t *node_defaults_compare(const struct node_configuration *configuration)
{
	const struct keel_settings *table = &node_settings_table;
	json_auto_t *differences = json_array();

	for (const struct keel_setting *row = table->rows; row < table->rows + table->n; row++) {
		const char *recommended = keel_defaults_value(row, KEEL_LEVEL_NEWEST);
		json_auto_t *value = NULL;

		if (!keel_defaults_vary(row))
			continue;
		value = node_configuration_text(row, &configuration->settings);
		if (value && !strcmp(json_string_value(value), recommended))
			continue;
		if (json_array_append_new(differences, json_pack("{s:s, s:O, s:s, s:s}", "name", row->name, "value",
								 value, "recommended", recommended, "source",
								 row_source(configuration, row))))
			return NULL;
	}
	return json_incref(differences);
}

json_t *node_defaults_warning(const struct node_settings *settings)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (!keel_defaults_warn(&node_settings_table, settings, &text))
		return NULL;
	return json_string(keel_buffer_text(&text));
}
