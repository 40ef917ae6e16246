// SPDX-License-Identifier: GPL-2.0-or-later
/* The page of a reset link. A GET changes nothing, since mail filters and chat programs open links. */
#include <event2/http.h>

#include "porcupined/front/web/command.h"
#include "porcupined/front/web/login/login.h"
#include "porcupined/front/web/view/view.h"
#include "porcupined/node/command/refusal.h"

/* Without a password, it only checks the key. Returns the HTTP status. */
static int command_run(struct visit *visit, const char *password, json_t **answer)
{
	const struct visit_request request = { password ? VISIT_RESET_USE : VISIT_RESET_CHECK,
					       { visit_field(visit, "key"), password } };

	return refusal_status(console_op_run(visit->number, request, answer));
}

static void form_show(struct visit *visit, const char *address, const char *error)
{
	static const struct view_field fields[] = {
		{ "key", .input = VIEW_INPUT_HIDDEN },
		{ "password", "New password", VIEW_INPUT_NEW_PASSWORD, VIEW_PASSWORD_HINT },
		{ "repeat", "New password again", VIEW_INPUT_NEW_PASSWORD },
		{ 0 },
	};

	visit->status = error ? HTTP_BADREQUEST : HTTP_OK;
	view_begin(visit, "Choose a password");
	if (error)
		view_notice(visit, VIEW_ERROR, error);
	view_append(visit,
		    "<form class=card method=post action=" LOGIN_RESET_PATH ">%f"
		    "<p>This sets the password of <b>%s</b>. The link works once.</p>",
		    address);
	view_fields(visit, fields);
	view_append(visit, "<div class=actions><button class=primary>Set password</button></div></form>");
	view_end(visit);
}

static void failure_show(struct visit *visit, int status)
{
	login_show_error(
		exchange_of(visit), status,
		status == HTTP_FORBIDDEN
			? "This link has expired, has been used, or is incomplete. Ask your help desk for a new one."
			: EXCHANGE_UNAVAILABLE);
}

static void password_submit(struct visit *visit, const char *address)
{
	const char *password = visit_field(visit, "password");
	json_auto_t *answer = NULL;
	int status;

	if (strcmp(password, visit_field(visit, "repeat")) != 0) {
		form_show(visit, address, "The two passwords differ. Type them again.");
		return;
	}
	status = command_run(visit, password, &answer);
	if (status == HTTP_BADREQUEST) {
		form_show(visit, address, view_text(answer, "error"));
		return;
	}
	if (status != HTTP_OK) {
		failure_show(visit, status);
		return;
	}
	view_begin(visit, "Password set");
	view_notice(visit, VIEW_GOOD, "Your new password has been set.");
	if (!view_password_warn(visit, password))
		view_append(visit, "<p>It works here and in your mail apps.</p>");
	view_append(visit, "<div class=actions><a class='button primary' href=/login>Log in</a></div>");
	view_end(visit);
}

void reset_serve(struct visit *visit)
{
	json_auto_t *link = NULL;
	const int status = command_run(visit, NULL, &link);

	if (status != HTTP_OK)
		failure_show(visit, status);
	else if (visit->post)
		password_submit(visit, view_text(link, "address"));
	else
		form_show(visit, view_text(link, "address"), NULL);
}
