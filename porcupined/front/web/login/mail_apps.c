// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/mail_apps.h"

#include <string.h>

#include "porcupined/front/web/view/view.h"

static const char *request_prepare(struct visit *visit, json_t *request)
{
	if (json_object_set_new(request, "address", json_string(visit->principal.name)))
		return "The server is out of memory. Try again later.";
	return NULL;
}

/* Every role may run it for its own account, so it is not subject to view_is_offered(). */
static const struct view_form confirmation = {
	.name = "confirm",
	.label = "Protect my mail now",
	.verb = "user.totp.confirm",
	.title = "Stop using your password in mail apps?",
	.text = "Apps that use your account's password are logged out, and need an app password to log in again.",
	.done = "The second factor now protects your mail.",
	.prepare = request_prepare,
};

static const struct view_table apps = {
	.key = "apps",
	.columns = VIEW_COLUMNS({ "Service", "protocol" }, { "IP address", "client", VIEW_CELL_CODE },
				{ "Last login with your password", "time", VIEW_CELL_TIME },
				{ "App password used there since", "has_changed" }),
	.empty = "No such login has been recorded in the last 30 days. Your site may have turned this list off.",
};

bool mail_apps_serve(struct visit *visit)
{
	if (strcmp(visit_field(visit, "action"), confirmation.name) != 0)
		return false;
	view_form_serve(visit, &confirmation);
	return true;
}

static void period_show(struct visit *visit, const json_t *factor)
{
	view_notice(visit, VIEW_WARNING, "Your password alone still opens your mail in mail apps.");
	view_facts(visit, VIEW_COLUMNS({ "Your password stops working in mail apps", "until", VIEW_CELL_TIME }),
		   factor);
	view_append(visit, "<p>These apps have logged in with it. Give each of them an ");
	view_append(visit, visit->is_portal ? "<a href=/app-passwords>app password</a>"
					    : "app password, which you create in the portal");
	view_append(visit, ", and then confirm. Several devices can share one address.</p>");
	view_table(visit, &apps, factor);
	view_append(visit, "<div class=toolbar><a class='button primary' href='%s?action=%s'>%s</a></div>", visit->path,
		    confirmation.name, confirmation.label);
}

void mail_apps_show(struct visit *visit)
{
	json_auto_t *factor =
		view_query(visit, json_pack("{s:s, s:s}", "verb", "user.totp.show", "address", visit->principal.name));

	if (view_holds(factor, "own_password=ending"))
		period_show(visit, factor);
	else if (view_holds(factor, "own_password=refused"))
		view_append(visit, "<p>Mail apps cannot log in with your password. Each needs an app password.</p>");
	else if (factor)
		view_append(visit, "<p>On this site, your password alone still opens your mail in mail apps.</p>");
}
