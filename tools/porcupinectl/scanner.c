// SPDX-License-Identifier: GPL-2.0-or-later
/* `scanner enable` and `scanner disable` edit the site's two lists of milters, and keep the other filters in them. */
#include <errno.h>

#include "porcupined/node/command/refusal.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

#define SCANNER_PATH "/run/clamav/porcupined-clamav.ctl"
#define DEBIAN_PATH "/run/clamav/clamav-milter.ctl" /* of the milter that the package replaces */

static bool member_is_true(json_t *object, const char *name)
{
	return json_is_true(json_object_get(object, name));
}

static const char *setting_find(json_t *settings, const char *name)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(settings, "settings"), i, row)
		if (!strcmp(text_of(row, "name"), name))
			return text_of(row, "value");
	return "";
}

static bool entry_names(const char *entry, size_t len, const char *path)
{
	return memmem(entry, len, path, strlen(path));
}

/* The scanner comes first, so that other filters do not work on infected mail. Returns NULL if memory is short. */
static json_t *list_edit(const char *list, bool enables)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer edited = { 0 };

	if (enables)
		keel_buffer_puts(&edited, "unix:" SCANNER_PATH);
	while (*list) {
		const size_t len = strcspn(list, ",");

		if (!entry_names(list, len, SCANNER_PATH) && !(enables && entry_names(list, len, DEBIAN_PATH)))
			keel_buffer_printf(&edited, "%s%.*s", edited.len ? "," : "", (int)len, list);
		list += len + strspn(list + len, ",");
	}
	return edited.failed ? NULL : json_string(keel_buffer_text(&edited));
}

/* Collects what the two changes report in one answer. */
static void answer_merge(json_t *result, json_t *answer)
{
	json_auto_t *warnings = json_incref(json_object_get(result, "warnings"));
	const bool has_changed = member_is_true(result, "changed") || member_is_true(answer, "changed");
	json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(answer, "warnings"), i, warning)
		if (!strstr(text_of(warning, "text"), "no longer uses unix:" SCANNER_PATH))
			json_array_append(warnings, warning);
	json_object_update(result, answer);
	json_object_set(result, "warnings", warnings);
	json_object_set_new(result, "changed", json_boolean(has_changed));
	json_object_del(result, "name");
	json_object_del(result, "value");
}

int scanner_run(const struct global *global, json_t *request, json_t **answer)
{
	static const char *const names[] = { "milter.inbound", "milter.submission" };
	const bool enables = member_is_true(request, "enabled");
	json_auto_t *question = json_pack("{s:s}", "verb", "cluster.settings"), *settings = NULL;
	json_auto_t *result =
		json_pack("{s:b, s:b, s:b, s:[]}", "ok", true, "changed", false, "enabled", enables, "warnings");
	int status = ask_daemon(global, question, answer);

	if (status || !member_is_true(*answer, "ok"))
		return status;
	settings = keel_take(*answer);
	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		const char *list = setting_find(settings, names[i]);
		json_auto_t *change = json_pack("{s:s, s:s, s:o}", "verb", "cluster.set", "name", names[i], "value",
						list_edit(list, enables));

		if (!change) {
			*answer = refusal_new(-ENOMEM, NULL, "%s", strerror(ENOMEM));
			return 0;
		}
		/* A stored list would hide the filters that the settings files name later. */
		if (!enables && !strstr(list, SCANNER_PATH))
			continue;
		status = ask_daemon(global, change, answer);
		if (status)
			return status;
		if (!member_is_true(*answer, "ok")) {
			if (enables)
				json_object_set_new(
					*answer, "error",
					json_sprintf("%s\nEach server needs the package porcupined-clamav. Its "
						     "scanner starts once clamav-freshclam has downloaded "
						     "the signatures; then repeat this command.",
						     text_of(*answer, "error")));
			return 0;
		}
		answer_merge(result, *answer);
		json_decref(keel_take(*answer));
	}
	*answer = keel_take(result);
	return 0;
}

int scanner_show(json_t *answer, FILE *out)
{
	fprintf(out, "The virus scanner is %s.\n", member_is_true(answer, "enabled") ? "enabled" : "disabled");
	return settings_show_change(answer, out);
}
