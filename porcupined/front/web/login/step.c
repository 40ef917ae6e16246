// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/login/step.h"

#include <event2/http.h>
#include <string.h>

#include "porcupined/front/web/remote.h"

/* The other verdicts refuse nothing, or lead to another page. */
static const struct refusal {
	int status;
	const char *text;
} refusals[VISIT_VERDICTS] = {
	[VISIT_UNAVAILABLE] = { HTTP_SERVUNAVAIL, EXCHANGE_UNAVAILABLE },
	[VISIT_DIRECTORY_UNAVAILABLE] = { HTTP_SERVUNAVAIL,
					  "The organisation's LDAP directory, which checks your login, does not answer. "
					  "Nothing has changed. Try again when the directory is back." },
	[VISIT_NO_SESSION] = { HTTP_FORBIDDEN, "Your session has ended. Log in again." },
	[VISIT_NO_ROLE] = { HTTP_FORBIDDEN,
			    "This account has no role in the console. An administrator assigns one on the page Roles." },
	[VISIT_NO_ACCOUNT] = { HTTP_FORBIDDEN, "Your user has no active mail account here." },
	[VISIT_OTHER_IDENTITY] = { HTTP_FORBIDDEN,
				   "The mail account of this address belongs to another user of the provider. "
				   "Sign in as your organisation's user, or ask an administrator, who finds the cause in the trace." },
	[VISIT_PASSWORD_WRONG] = { HTTP_FORBIDDEN, "The current password is wrong." },
	[VISIT_PASSWORD_FOREIGN] = { HTTP_FORBIDDEN,
				     "Application passwords and master logins work only in mail clients. Use the account's own password." },
	[VISIT_PASSWORD_LIMITED] = { HTTP_TOO_MANY_REQUESTS,
				     "There have been too many wrong passwords. Try again in a few minutes." },
	[VISIT_PASSWORD_UNSET] = { HTTP_FORBIDDEN, "Enter your address. The dashboard itself has no password yet." },
	[VISIT_PASSWORD_UNREADABLE] = { HTTP_FORBIDDEN,
					"This node cannot read its password file; its log has the cause." },
	[VISIT_CODE_WRONG] = { HTTP_FORBIDDEN,
			       "The code is wrong. If that happens again, check the clock of your device." },
	[VISIT_CODE_USED] = { HTTP_FORBIDDEN, "This code has been used. Wait for the next one." },
	[VISIT_CODE_LIMITED] = { HTTP_TOO_MANY_REQUESTS,
				 "There have been too many wrong codes. Try again in five minutes. If they were not "
				 "yours, ask your administrator for a new password." },
	[VISIT_FACTOR_ON] = { HTTP_BADREQUEST, "The second factor is already on." },
	[VISIT_FACTOR_OFF] = { HTTP_BADREQUEST, "The second factor is already off." },
	[VISIT_KEY_WRONG] = { HTTP_BADREQUEST, "This link is incomplete. Open the webmail again." },
	[VISIT_PROVIDER_ABSENT] = { HTTP_NOTFOUND, "This site has no single sign-on." },
	[VISIT_PROVIDER_REFUSES] = { HTTP_FORBIDDEN, "Single sign-on has failed. The server's log has the cause." },
	[VISIT_PROVIDER_UNAVAILABLE] = { HTTP_SERVUNAVAIL,
					 "Single sign-on is unavailable. The server's log has the cause." },
};

const char *step_explain(struct visit *visit, enum visit_verdict verdict)
{
	const struct refusal *refusal = &refusals[refusals[verdict].text ? verdict : VISIT_UNAVAILABLE];

	visit->status = refusal->status;
	return refusal->text;
}

enum visit_verdict step_take(struct exchange *exchange, struct visit_request request, struct keel_buffer *text)
{
	struct visit_reply reply;

	remote_visit_call(exchange->visit.number, request, &reply);
	if (reply.principal.role != ROLE_NONE) {
		exchange->visit.principal = reply.principal;
		exchange->visit.by_token = reply.by_token;
	}
	if (*reply.cookie)
		memcpy(exchange->cookie, reply.cookie, sizeof(exchange->cookie));
	if (text && reply.text.len)
		keel_buffer_append(text, reply.text.data, reply.text.len);
	keel_buffer_free(&reply.text);
	return reply.verdict;
}
