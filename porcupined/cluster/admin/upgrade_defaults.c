// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb upgrade.defaults. The files of the nodes may differ, so each node reports its own differences. */
#include <errno.h>
#include <string.h>

#include "porcupined/cluster/admin/settings.h"
#include "porcupined/cluster/admin/upgrade.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/defaults.h"

static bool difference_equals(json_t *difference, json_t *row)
{
	const char *key;
	json_t *value;

	json_object_foreach(difference, key, value)
		if (!json_equal(value, json_object_get(row, key)))
			return false;
	return true;
}

/* Nodes with the same difference share a row. Returns nonzero if memory is short. */
static int difference_add(json_t *answer, json_t *difference, const char *node)
{
	const char *source = json_string_value(json_object_get(difference, "source")) ?: "";
	json_t *rows = json_object_get(answer, strcmp(source, "defaults") ? "overrides" : "changes"), *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (difference_equals(difference, row))
			return json_array_append_new(json_object_get(row, "nodes"), json_string(node));
	row = json_copy(difference);
	if (json_array_append_new(rows, row))
		return -1;
	return json_object_set_new(row, "nodes", json_pack("[s]", node));
}

static int differences_gather(struct node *node, const char *level, json_t *answer)
{
	json_auto_t *reports = settings_reports_gather(node);
	json_t *report, *difference;
	const char *name;
	size_t i;

	json_object_foreach(reports, name, report) {
		json_t *differences = json_object_get(json_object_get(report, "level_differences"), level);

		/* The node is down, or runs another release. */
		if (!differences)
			json_array_append_new(json_object_get(answer, "not_compared"), json_string(name));
		json_array_foreach(differences, i, difference)
			if (difference_add(answer, difference, name))
				return -ENOMEM;
	}
	return reports ? 0 : -ENOMEM;
}

int upgrade_defaults_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error)
{
	const bool dry_run = json_is_true(json_object_get(request, "dry_run"));
	const char *level = keel_level_names[KEEL_LEVEL_NEWEST];
	json_auto_t *answer = json_pack("{s:s, s:b, s:[], s:[], s:[], s:[], s:[], s:[]}", "level", level, "dry_run",
					dry_run, "changes", "overrides", "not_compared", "restart", "unconfirmed",
					"failed");
	int err;

	if (!answer || differences_gather(admin->node, level, answer))
		return -ENOMEM;
	if (!dry_run) {
		keel_buffer_printf(error, "cannot adopt the defaults of %s: ", level);
		err = settings_store(admin->node, KEEL_DEFAULTS_NAME, level, answer, error);
		if (err)
			return err;
	}
	*result = json_incref(answer);
	return 0;
}
