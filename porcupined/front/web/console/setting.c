// SPDX-License-Identifier: GPL-2.0-or-later
/* The settings that the cluster stores for all nodes. */
#include "porcupined/front/web/console/page.h"
#include "porcupined/node/configuration.h"
#include "porcupined/node/settings.h"
#include "tools/lib/keel/cleanup.h"

#define NAME_FIELD \
	{ \
		"name", .input = VIEW_INPUT_HIDDEN \
	}
#define SETTING_HREF "/settings?q={name}"

static const char *setting_help(const char *name)
{
	for (size_t i = 0; i < node_settings_table.n; i++)
		if (!strcmp(node_settings_table.rows[i].name, name))
			return node_settings_table.rows[i].help;
	return "";
}

static void help_append(struct visit *visit, const json_t *setting)
{
	view_append(visit, "<div class=hint>%s</div>", setting_help(view_text(setting, "name")));
}

/* A link or a bookmark can name a setting that the listing does not offer. */
static bool storable_load(struct visit *visit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *name = visit_field(visit, "name");

	keel_buffer_puts(&text, "The console cannot change this setting: ");
	if (node_configuration_row(name, &text)) {
		if (!node_configuration_is_path(name))
			return true;
		keel_buffer_puts(&text, "it names a path on the server; run porcupinectl cluster set on a node");
	}
	keel_buffer_putc(&text, '.');
	view_notice(visit, VIEW_WARNING, keel_buffer_text(&text) ?: "");
	return false;
}

static bool setting_load(struct visit *visit)
{
	json_auto_t *answer = NULL;
	const json_t *setting;
	size_t i;

	if (!storable_load(visit))
		return false;
	answer = view_query(visit, page_request(visit, "cluster.settings", NULL));
	json_array_foreach(json_object_get(answer, "settings"), i, setting) {
		const char *key = json_is_string(json_object_get(setting, "stored")) ? "stored" : "value";

		if (!strcmp(view_text(setting, "name"), visit_field(visit, "name")))
			json_object_set_new(visit->fields, "value", json_string(view_text(setting, key)));
	}
	view_append(visit, "<p>%s</p>", setting_help(visit_field(visit, "name")));
	return answer != NULL;
}

/* A warning would come too late for an administrator whom the value locks out. */
static const char *setting_prepare(struct visit *visit, json_t *request)
{
	json_object_set_new(request, "refuse_unsafe", json_boolean(!view_holds(request, "force")));
	json_object_del(request, "force");
	return NULL;
}

static void change_report(struct visit *visit, const json_t *answer)
{
	page_warn_if(visit, answer, "restart", "The change needs a restart, one node at a time, of: {restart}.");
	page_warn_if(visit, answer, "unconfirmed",
		     "Not reached yet: {unconfirmed}. A node gets the change when it returns.");
	page_warn_if(visit, answer, "failed", "Not applied yet: {failed}. The overview has the cause.");
}

static const struct view_form forms[] = {
	{ "set", "Change", "cluster.set", "Setting {name}",
	  "The value applies to all nodes, and overrides their files.",
	  VIEW_FIELDS(NAME_FIELD,
		      { "value", "Value", .hint = "Separate the items of a list with commas.", .keep_empty = true },
		      { "force", "Store it even if it is unsafe", VIEW_INPUT_CHECK, .overrides = true }),
	  .load = setting_load, .prepare = setting_prepare, .report = change_report, .done = "Stored {name}.",
	  .next = SETTING_HREF, .when = "kind=plain", .per_row = true },
	{ "set-secret", "Change", "cluster.set", "Setting {name}",
	  "The value applies to all nodes, and is never shown.",
	  VIEW_FIELDS(NAME_FIELD, { "value", "Value", VIEW_INPUT_NEW_PASSWORD }), .load = storable_load,
	  .report = change_report, .done = "Stored {name}.", .next = SETTING_HREF, .when = "kind=secret",
	  .per_row = true },
	{ "unset", "Reset", "cluster.unset", "Reset {name}?",
	  "Each node then uses the value of its own file, or the default.",
	  VIEW_FIELDS(NAME_FIELD, { "force", "Reset it even if that is unsafe", VIEW_INPUT_CHECK, .overrides = true }),
	  .prepare = setting_prepare, .report = change_report, .done = "Reset {name}.", .next = SETTING_HREF,
	  .when = "source=cluster", .per_row = true, .danger = true },
	{ 0 },
};

static void setting_derive(json_t *setting)
{
	const bool is_hidden = json_is_null(json_object_get(setting, "value"));

	if (node_configuration_is_secret(view_text(setting, "name")))
		json_object_set_new(setting, "kind", json_string("secret"));
	else if (!is_hidden && !node_configuration_is_path(view_text(setting, "name")))
		json_object_set_new(setting, "kind", json_string("plain"));
	if (is_hidden)
		json_object_set_new(setting, "value", json_string("(hidden)"));
}

static void stored_append(struct visit *visit, const json_t *setting)
{
	const char *stored = json_string_value(json_object_get(setting, "stored"));

	if (stored && strcmp(stored, view_text(setting, "value")) != 0)
		view_append(visit, "<div class=hint>stored: %s</div>", stored);
}

static void settings_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Setting", "name", .detail = help_append },
		{ "Value", "value", .detail = stored_append },
		{ "Source", "source", VIEW_CELL_STATE },
		{ 0 },
	};
	static const struct view_listing listing = {
		.table = { "settings", columns, "No settings.", setting_derive, forms },
		.search = "Name or value",
		.filename = "settings.csv",
	};

	view_listing(visit, &listing, request);
}

const struct page settings_page = { "Cluster settings", "cluster.settings", .forms = forms, .show = settings_show };
