// SPDX-License-Identifier: GPL-2.0-or-later
/* The second factor of the visitor's account. */
#include <errno.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/admin/change_log.h"
#include "porcupined/admin/own_password.h"
#include "porcupined/admin/session/session.h"
#include "porcupined/admin/session/totp.h"
#include "porcupined/admin/web_record.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

struct attempt {
	const char *code;
	bool removes;
	enum totp_verdict verdict;
	char form[KEEL_WEB_DIGEST_SIZE]; /* of the code and the browser's cookie */
};

struct enrolment {
	struct totp totp;
	bool protects_mail;
};

static const char *record_text(const json_t *record, const char *key)
{
	return json_string_value(json_object_get(record, key)) ?: "";
}

int second_factor_find(const struct visitor *visitor, bool *enabled)
{
	json_auto_t *record = NULL;
	const int ret = web_record_read(visitor->node->mail, &visitor->account, WEB_TOTP_KEY, &record);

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
	struct totp totp = { record_text(record, "secret"), json_integer_value(json_object_get(record, "step")),
			     json_integer_value(json_object_get(record, "debt")) };
	struct attempt *attempt = arg;

	if (!json_object_size(record))
		return -ENOENT;
	attempt->verdict = totp_verify(&totp, attempt->code, time(NULL));
	/* After a double click, the browser sees only the second answer. */
	if (attempt->verdict == TOTP_USED && !strcmp(attempt->form, record_text(record, "form")))
		attempt->verdict = TOTP_ACCEPTED;
	if (attempt->verdict == TOTP_USED || attempt->verdict == TOTP_LIMITED)
		return -EKEYREJECTED;
	if (attempt->verdict == TOTP_ACCEPTED && attempt->removes)
		return json_object_clear(record);
	if (attempt->verdict == TOTP_ACCEPTED && json_object_set_new(record, "form", json_string(attempt->form)))
		return -ENOMEM;
	return record_fill(record, &totp);
}

static int record_create(json_t *record, void *arg)
{
	const struct enrolment *enrolment = arg;

	if (json_object_size(record))
		return -EEXIST;
	if (enrolment->protects_mail && !own_password_period_add(record))
		return -ENOMEM;
	return record_fill(record, &enrolment->totp);
}

static enum visit_verdict failure_explain(int error)
{
	if (error == -EEXIST)
		return VISIT_FACTOR_ON;
	return error == -ENOENT ? VISIT_FACTOR_OFF : VISIT_UNAVAILABLE;
}

static enum visit_verdict code_use(struct visitor *visitor, const char *code, bool removes)
{
	static const struct {
		enum visit_verdict verdict;
		const char *logged;
	} refusals[] = {
		[TOTP_WRONG] = { VISIT_CODE_WRONG, "wrong code" },
		[TOTP_USED] = { VISIT_CODE_USED, "used code" },
		[TOTP_LIMITED] = { VISIT_CODE_LIMITED, "too many wrong codes" },
	};
	struct attempt attempt = { code, removes, TOTP_WRONG };
	int ret;

	visit_derive(code, visitor->cookie, attempt.form);
	ret = web_record_update(visitor->node->mail, &visitor->account, WEB_TOTP_KEY, record_attempt, &attempt);
	if (ret && ret != -EKEYREJECTED)
		return failure_explain(ret);
	if (attempt.verdict == TOTP_ACCEPTED)
		return VISIT_OK;
	web_login_note_refusal(&visitor->client, visitor->account.address, refusals[attempt.verdict].logged,
			       attempt.verdict == TOTP_WRONG);
	return refusals[attempt.verdict].verdict;
}

enum visit_verdict second_factor_verify(struct visitor *visitor, const char *code)
{
	return code_use(visitor, code, false);
}

static enum visit_verdict second_factor_enrol(struct visitor *visitor, const char *code, const char *secret)
{
	struct mail *mail = visitor->node->mail;
	struct enrolment enrolment = {
		.totp.secret = secret, .protects_mail = own_password_follows_factor(mail, visitor->rules->own_password)
	};
	int ret;

	if (totp_verify(&enrolment.totp, code, time(NULL)) != TOTP_ACCEPTED)
		return VISIT_CODE_WRONG;
	ret = web_record_update(mail, &visitor->account, WEB_TOTP_KEY, record_create, &enrolment);
	if (!ret)
		ret = session_end_others(visitor);
	return ret ? failure_explain(ret) : VISIT_OK;
}

VISITOR_OP(factor_change)
{
	const struct principal *principal = &visitor->principal;
	const struct admin admin = { .mail = visitor->node->mail,
				     .history_seconds = visitor->rules->history_seconds,
				     .author = principal->name };
	const char *code = arguments[1], *secret = arguments[2];
	enum visit_verdict verdict = visitor_prove(visitor, arguments, text);

	if (verdict != VISIT_OK)
		return verdict;
	if (*secret)
		verdict = second_factor_enrol(visitor, code, secret);
	else
		verdict = code_use(visitor, code, true);
	if (verdict != VISIT_OK)
		return verdict;
	/* After a failure, the job own-password repeats it. */
	if (!*secret)
		own_password_release(admin.mail, &visitor->account);
	keel_log(KEEL_LOG_NOTICE, *secret ? "second factor added" : "second factor removed", "user", principal->name,
		 "client", principal->client, NULL);
	change_log_note(&admin, &visitor->account, NULL, *secret ? "user.totp.add" : "user.totp.remove",
			principal->client);
	return VISIT_OK;
}

VISITOR_OP(factor_show)
{
	char bytes[TOTP_SECRET_BYTES], fresh[TOTP_SECRET_SIZE];
	bool enabled;

	if (second_factor_find(visitor, &enabled))
		return VISIT_UNAVAILABLE;
	if (enabled)
		return VISIT_FACTOR_ON;
	if (getentropy(bytes, sizeof(bytes)) || !totp_secret_format(bytes, fresh))
		return VISIT_UNAVAILABLE;
	keel_buffer_puts(text, totp_secret_is_valid(arguments[0]) ? arguments[0] : fresh);
	return VISIT_FACTOR_OFF;
}
