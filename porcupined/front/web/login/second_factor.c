// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/second_factor.h"

#include <errno.h>
#include <event2/http.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/change_log.h"
#include "porcupined/admin/web_record.h"
#include "porcupined/front/web/login/qr.h"
#include "porcupined/front/web/login/session.h"
#include "porcupined/front/web/login/totp.h"
#include "porcupined/front/web/view/view.h"
#include "porcupined/node/rules.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WRONG_CODE "The code is wrong. If that happens again, check the clock of your device."
#define FORM_BEGIN "<form class=card method=post action=" SECOND_FACTOR_PATH ">%f"
#define FORM_INPUTS \
	SECOND_FACTOR_INPUT "></div><div class=field><label for=password>Current password</label>" \
			    "<input id=password type=password name=password autocomplete=current-password required></div>"

struct attempt {
	const char *code;
	bool removes;
	enum totp_verdict verdict;
	char form[KEEL_WEB_DIGEST_SIZE]; /* of the code and the browser's cookie */
};

bool second_factor_is_required(const struct visit *visit)
{
	const enum second_factor setting = visit->rules->second_factor;

	if (visit->by_token)
		return false;
	return setting == SECOND_FACTOR_ALWAYS || (setting == SECOND_FACTOR_CONSOLE && !visit->is_portal);
}

int second_factor_find(const struct exchange *exchange, bool *enabled)
{
	json_auto_t *record = NULL;
	const int ret = web_record_read(exchange->visit.node->mail, &exchange->account, WEB_TOTP_KEY, &record);

	*enabled = json_object_size(record) > 0;
	return ret;
}

static int record_fill(json_t *record, const struct totp *totp)
{
	json_t *members = json_pack("{s:s, s:I, s:I}", "secret", totp->secret, "step", (json_int_t)totp->step, "debt",
				    (json_int_t)totp->debt);

	return json_object_update_new(record, members) ? -ENOMEM : 0;
}

/* Right and wrong codes both change the record, so the attempts on all nodes take turns. */
static int record_attempt(json_t *record, void *arg)
{
	struct totp totp = { view_text(record, "secret"), view_integer(record, "step"), view_integer(record, "debt") };
	struct attempt *attempt = arg;

	if (!json_object_size(record))
		return -ENOENT;
	attempt->verdict = totp_verify(&totp, attempt->code, time(NULL));
	/* After a double click, the browser sees only the second answer. */
	if (attempt->verdict == TOTP_USED && !strcmp(attempt->form, view_text(record, "form")))
		attempt->verdict = TOTP_ACCEPTED;
	if (attempt->verdict == TOTP_USED || attempt->verdict == TOTP_LIMITED)
		return -EKEYREJECTED;
	if (attempt->verdict == TOTP_ACCEPTED && attempt->removes)
		return json_object_clear(record);
	if (attempt->verdict == TOTP_ACCEPTED && json_object_set_new(record, "form", json_string(attempt->form)))
		return -ENOMEM;
	return record_fill(record, &totp);
}

static int record_create(json_t *record, void *totp)
{
	return json_object_size(record) ? -EEXIST : record_fill(record, totp);
}

static const char *failure_explain(struct visit *visit, int error)
{
	if (error == -EEXIST || error == -ENOENT) {
		visit->status = HTTP_BADREQUEST;
		return error == -EEXIST ? "The second factor is already on." : "The second factor is already off.";
	}
	visit->status = HTTP_SERVUNAVAIL;
	return EXCHANGE_UNAVAILABLE;
}

static const char *code_use(struct exchange *exchange, bool removes)
{
	static const struct {
		int status;
		const char *logged, *shown;
	} refusals[] = {
		[TOTP_WRONG] = { HTTP_FORBIDDEN, "wrong code", WRONG_CODE },
		[TOTP_USED] = { HTTP_FORBIDDEN, "used code", "This code has been used. Wait for the next one." },
		[TOTP_LIMITED] = { HTTP_TOO_MANY_REQUESTS, "too many wrong codes",
				   "There have been too many wrong codes. Try again in five minutes. If they were not "
				   "yours, ask your administrator for a new password." },
	};
	struct visit *visit = &exchange->visit;
	struct attempt attempt = { visit_field(visit, "code"), removes, TOTP_WRONG };
	int ret;

	exchange_derive(attempt.code, exchange->cookie, attempt.form);
	ret = web_record_update(visit->node->mail, &exchange->account, WEB_TOTP_KEY, record_attempt, &attempt);
	if (ret && ret != -EKEYREJECTED)
		return failure_explain(visit, ret);
	if (attempt.verdict == TOTP_ACCEPTED)
		return NULL;
	web_login_note_refusal(&exchange->client, exchange->account.address, refusals[attempt.verdict].logged,
			       attempt.verdict == TOTP_WRONG);
	visit->status = refusals[attempt.verdict].status;
	return refusals[attempt.verdict].shown;
}

const char *second_factor_verify(struct exchange *exchange)
{
	return code_use(exchange, false);
}

static const char *second_factor_enrol(struct exchange *exchange)
{
	struct visit *visit = &exchange->visit;
	struct totp totp = { .secret = visit_field(visit, "secret") };
	int ret;

	if (totp_verify(&totp, visit_field(visit, "code"), time(NULL)) != TOTP_ACCEPTED) {
		visit->status = HTTP_FORBIDDEN;
		return WRONG_CODE;
	}
	ret = web_record_update(visit->node->mail, &exchange->account, WEB_TOTP_KEY, record_create, &totp);
	if (!ret)
		ret = session_end_others(exchange);
	return ret ? failure_explain(visit, ret) : NULL;
}

static const char *second_factor_change(struct visit *visit)
{
	const struct admin admin = { .mail = visit->node->mail,
				     .history_seconds = visit->rules->history_seconds,
				     .author = visit->principal.name };
	const bool enrols = *visit_field(visit, "secret");
	const char *error = visit_password_verify(visit, visit_field(visit, "password"));

	if (error)
		return error;
	if (enrols)
		error = second_factor_enrol(exchange_of(visit));
	else
		error = code_use(exchange_of(visit), true);
	if (error)
		return error;
	keel_log(KEEL_LOG_NOTICE, enrols ? "second factor added" : "second factor removed", "user",
		 visit->principal.name, "client", visit->principal.client, NULL);
	change_log_note(&admin, &exchange_of(visit)->account, NULL, enrols ? "user.totp.add" : "user.totp.remove",
			visit->principal.client);
	view_redirect(visit, SECOND_FACTOR_PATH, NULL,
		      enrols ? "The second factor is on, and your other browsers are logged out."
			     : "The second factor is off.");
	return NULL;
}

/* After a mistake, the secret that the user has scanned stays. A link must not choose it. */
static bool secret_choose(const struct visit *visit, char secret[TOTP_SECRET_SIZE])
{
	char bytes[TOTP_SECRET_BYTES];

	if (visit->post && totp_secret_is_valid(visit_field(visit, "secret"))) {
		snprintf(secret, TOTP_SECRET_SIZE, "%s", visit_field(visit, "secret"));
		return true;
	}
	return !getentropy(bytes, sizeof(bytes)) && totp_secret_format(bytes, secret);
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
		    "<p>With a second factor, a login to these pages also needs a code from your phone. Mail clients "
		    "are not affected.</p>" FORM_BEGIN "<input type=hidden name=secret value=%s>"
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
	char secret[TOTP_SECRET_SIZE];
	const char *error = NULL;
	bool enabled;

	if (visit->post)
		error = second_factor_change(visit);
	if (visit->post && !error)
		return;
	if (second_factor_find(exchange_of(visit), &enabled) || !secret_choose(visit, secret)) {
		view_error_page(visit, HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE);
		return;
	}
	view_begin(visit, "Second factor");
	if (error)
		view_notice(visit, VIEW_ERROR, error);
	if (!enabled && second_factor_is_required(visit))
		view_notice(visit, VIEW_WARNING,
			    "This site requires a second factor. Set it up to open the other pages.");
	if (visit->by_token && !enabled)
		view_notice(visit, VIEW_WARNING,
			    "This needs the password of your mail account. If you use only single sign-on, "
			    "set up a second factor there instead.");
	if (enabled)
		view_append(visit, "<p>A login to these pages needs a code from your authenticator app. To move to "
				   "another device, turn the second factor off and on again.</p>" FORM_BEGIN FORM_INPUTS
				   "<div class=actions><button class=danger>Turn off</button></div></form>");
	else
		enrolment_show(visit, secret);
	view_end(visit);
}
