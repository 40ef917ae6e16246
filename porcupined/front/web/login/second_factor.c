// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/second_factor.h"

#include <event2/http.h>

#include "porcupined/front/web/login/mail_apps.h"
#include "porcupined/front/web/login/qr.h"
#include "porcupined/front/web/login/step.h"
#include "porcupined/front/web/view/view.h"
#include "tools/lib/keel/cleanup.h"

#define FORM_BEGIN "<form class=card method=post action=" SECOND_FACTOR_PATH ">%f"
#define FORM_INPUTS \
	SECOND_FACTOR_INPUT "></div><div class=field><label for=password>Current password</label>" \
			    "<input id=password type=password name=password autocomplete=current-password required></div>"

/* Returns NULL with a reply, or the cause of a refusal. */
static const char *second_factor_change(struct visit *visit)
{
	const char *secret = visit_field(visit, "secret");
	const struct visit_request request = { VISIT_FACTOR_CHANGE,
					       { visit_field(visit, "password"), visit_field(visit, "code"), secret } };
	const enum visit_verdict verdict = step_take(exchange_of(visit), request, NULL);

	if (verdict != VISIT_OK)
		return step_explain(visit, verdict);
	view_redirect(visit, SECOND_FACTOR_PATH, NULL,
		      *secret ? "The second factor is on, and your other browsers are logged out."
			      : "The second factor is off.");
	return NULL;
}

/* After a mistake, the secret that the user has scanned stays. A link must not choose it. Returns false with a reply. */
static bool second_factor_load(struct visit *visit, bool *enabled, struct keel_buffer *secret)
{
	const struct visit_request request = { VISIT_FACTOR_SHOW, { visit->post ? visit_field(visit, "secret") : "" } };
	const enum visit_verdict verdict = step_take(exchange_of(visit), request, secret);

	*enabled = verdict == VISIT_FACTOR_ON;
	if (*enabled || (verdict == VISIT_FACTOR_OFF && keel_buffer_text(secret)))
		return true;
	view_error_page(visit, HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE);
	return false;
}

static void enrolment_show(struct visit *visit, const char *secret)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer buffer = { 0 };
	json_auto_t *row = json_pack("{s:s, s:s}", "label", visit->principal.name, "key", secret);
	const char *uri;

	if (!row)
		return;
	uri = view_url(&buffer, visit, "otpauth://totp/Mail:{label}?secret={key}&issuer=Mail", row);
	view_append(visit,
		    "<p>With a second factor, a login to these pages also needs a code from your phone. After the "
		    "set-up, this page explains what changes for your mail apps.</p>" FORM_BEGIN
		    "<input type=hidden name=secret value=%s>"
		    "<p>Scan this with an authenticator app, or <a href='%s'>open the app on this device</a>.</p>",
		    secret, uri);
	qr_append(&visit->body, uri);
	view_append(visit,
		    "<p>Or enter the key <code>%s</code></p>" FORM_INPUTS
		    "<div class=actions><button class=primary>Turn on</button></div></form>",
		    secret);
}

void second_factor_serve(struct visit *visit)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer secret = { 0 };
	const char *error = NULL;
	bool enabled;

	if (mail_apps_serve(visit))
		return;
	if (visit->post)
		error = second_factor_change(visit);
	if (visit->post && !error)
		return;
	if (!second_factor_load(visit, &enabled, &secret))
		return;
	view_begin(visit, "Second factor");
	if (error)
		view_notice(visit, VIEW_ERROR, error);
	if (!enabled && exchange_of(visit)->needs_factor)
		view_notice(visit, VIEW_WARNING,
			    "This site requires a second factor. Set it up to open the other pages.");
	if (visit->by_token && !enabled)
		view_notice(visit, VIEW_WARNING,
			    "This needs the password of your mail account. If you use only single sign-on, "
			    "set up a second factor there instead.");
	if (enabled)
		mail_apps_show(visit);
	if (enabled)
		view_append(visit, "<p>A login to these pages needs a code from your authenticator app. To move to "
				   "another device, turn the second factor off and on again, and then protect "
				   "your mail again on this page.</p>" FORM_BEGIN FORM_INPUTS
				   "<div class=actions><button class=danger>Turn off</button></div></form>");
	else
		enrolment_show(visit, keel_buffer_text(&secret));
	view_end(visit);
}
