// SPDX-License-Identifier: GPL-2.0-or-later
/* Stored values of retired settings. Nodes of the previous release still use them, so they stay until the finish. */
#include <errno.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/mail/feature.h"

static const char *stored_get(const json_t *report, const struct keel_retired *row)
{
	return json_string_value(json_object_get(json_object_get(report, "stored"), row->name));
}

int settings_retired_check(const struct keel_retired *row, const char *value, struct keel_buffer *error)
{
	if (keel_retired_agrees(row, value))
		return 0;
	keel_buffer_printf(error, "it is retired. %s", row->sentence);
	return -EINVAL;
}

const char *settings_retired_value(struct node *node, const struct keel_retired *row, bool is_set)
{
	json_auto_t *report = settings_report_get();

	if (mail_version(node->mail) >= CLUSTER_VERSION_LATEST)
		return NULL;
	/* Without a stored level, a node of the previous release would lose its protections. */
	return is_set || stored_get(report, row) ? row->value : NULL;
}

int settings_retired_remove(struct node *node, struct keel_buffer *error)
{
	const struct keel_settings *table = &node_settings_table;
	json_auto_t *report = settings_report_get(), *outcome = json_object();
	int err = 0;

	for (size_t i = 0; !err && i < table->n_retired; i++) {
		const struct keel_retired *row = &table->retired[i];

		if (keel_retired_agrees(row, stored_get(report, row)))
			err = settings_store(node, row->name, NULL, outcome, error);
	}
	return err;
}
