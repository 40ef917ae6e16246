// SPDX-License-Identifier: GPL-2.0-or-later
/* The login with the dashboard's password. Its sessions are in the front's memory, each with a credential of the core. */
#include "porcupined/front/web/login/login.h"
#include "porcupined/front/web/login/step.h"
#include "porcupined/front/web/remote.h"
#include "tools/lib/keel/cleanup.h"

bool overview_login_is_valid(const struct visit *visit, const struct keel_web_visit *web)
{
	struct visit_reply reply;

	if (!web->user)
		return false;
	remote_visit_call(visit->number, (struct visit_request){ VISIT_OVERVIEW_ADMIT, { web->credential } }, &reply);
	keel_buffer_free(&reply.text);
	return reply.verdict == VISIT_OK;
}

void overview_login_submit(struct exchange *exchange, struct keel_web_visit *web)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer credential = { 0 };
	const struct visit_request request = { VISIT_OVERVIEW_LOGIN, { visit_field(&exchange->visit, "password") } };
	const enum visit_verdict verdict = step_take(exchange, request, &credential);

	if (verdict == VISIT_PASSWORD_WRONG) {
		login_show(exchange, HTTP_FORBIDDEN, "The password is wrong.");
	} else if (verdict != VISIT_OK) {
		login_continue(exchange, verdict);
	} else {
		keel_web_login(web, "", keel_buffer_text(&credential) ?: "");
		exchange_redirect(exchange, "/");
	}
}
