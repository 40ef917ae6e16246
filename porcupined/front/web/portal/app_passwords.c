// SPDX-License-Identifier: GPL-2.0-or-later
/* The account's application passwords. */
#include "porcupined/front/web/portal/portal.h"

static void password_report(struct visit *visit, const json_t *answer)
{
	view_append(visit,
		    "<p>Enter it in your mail app, with the user name <b>%s</b>. It is shown only now.</p>"
		    "<p><code class=secret>%s</code></p>",
		    visit->principal.name, view_text(answer, "password"));
}

static const struct view_form forms[] = {
	{
		.name = "add",
		.label = "Create app password",
		.verb = "user.app_password.add",
		.title = "New app password",
		.fields = VIEW_FIELDS({ "name", "Name", VIEW_INPUT_TEXT, "The device or app, such as Work phone." }),
		.done = "The password for {name} is ready.",
		.prepare = portal_request_prepare,
		.report = password_report,
	},
	{
		.name = "remove",
		.label = "Remove",
		.verb = "user.app_password.remove",
		.title = "Remove this app password?",
		.text = "The app that uses the password \"{name}\" is logged out, and cannot log in with it again.",
		.fields = VIEW_FIELDS({ "name", .input = VIEW_INPUT_HIDDEN }),
		.done = "The password for {name} has been removed.",
		.per_row = true,
		.danger = true,
		.prepare = portal_request_prepare,
	},
	{ 0 },
};

static void row_derive(json_t *row)
{
	if (!view_holds(row, "last_used"))
		json_object_set_new(row, "last_used", json_string("Never"));
}

static const struct view_table table = {
	.key = "passwords",
	.columns = VIEW_COLUMNS({ "Name", "name" }, { "Created", "created", VIEW_CELL_TIME },
				{ "Last used", "last_used", VIEW_CELL_TIME }),
	.empty = "You have no app passwords.",
	.derive = row_derive,
	.forms = forms,
};

void portal_app_passwords_serve(struct visit *visit)
{
	json_auto_t *answer = NULL;

	if (view_forms_serve(visit, forms))
		return;
	view_begin(visit, "App passwords");
	view_append(visit,
		    "<p>Give each device a password of its own. If you lose the device, remove only that one.</p>"
		    "<div class=toolbar>");
	view_buttons(visit, forms, NULL, false);
	view_append(visit, "</div>");
	answer = portal_query(visit, "user.app_password.list", NULL);
	view_table(visit, &table, answer);
	view_end(visit);
}
