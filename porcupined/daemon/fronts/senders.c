// SPDX-License-Identifier: GPL-2.0-or-later
/* What a login needs besides its mail: its confirmation before it sends, and notices. */
#include <errno.h>
#include <string.h>

#include "porcupined/account/login/app_login.h"
#include "porcupined/account/login/login.h"
#include "porcupined/daemon/fronts/calls.h"
#include "porcupined/filter/junk/sender_rule.h"
#include "porcupined/jobs/feedback.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/notice/pop3_notice.h"
#include "porcupined/notice/sending_alert.h"
#include "tools/lib/keel/cleanup.h"

#define CONFIRM_TIMEOUT_MS 5000

bool front_has_submitter(const struct front *front, const char *address)
{
	const struct front_login *login = LIST_FIRST(&front->submitters);

	while (login && strcmp(login->attempt->account.address, address) != 0)
		login = LIST_NEXT(login, submitter_link);
	return login;
}

FRONT_HANDLER(junk_review)
{
	const struct front_login *login = front_login_code(call);
	const bool is_open = codec_flag(&call->in, false);

	if (!front_call_parsed(call) || !login || !login->account)
		return front_call_refuse(call, "an account without a login");
	if (login->is_valid)
		pop3_notice_review(&login->client, &login->account->account, is_open);
	return 0;
}

FRONT_HANDLER(recipients)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer addresses = { 0 };
	const struct fronts *fronts = call->front->fronts;
	const struct front_login *login = front_login_code(call);

	for (unsigned i = 0; i < SENDER_RECIPIENTS_MAX && codec_more(&call->in); i++) {
		char address[ADDRESS_MAX];
		const char *path = NULL;

		codec_text(&call->in, &path);
		if (codec_ok(&call->in) && !address_parse(path, true, address))
			keel_buffer_append(&addresses, address, strlen(address) + 1);
	}
	if (!front_call_parsed(call) || !login || !login->account)
		return front_call_refuse(call, "an account without a login");
	if (login->is_valid && !addresses.failed)
		feedback_note_recipients(fronts->node, fronts->rules, &login->account->account, &addresses);
	return 0;
}

FRONT_HANDLER(sending_alert)
{
	const struct front_login *login = front_login_code(call);
	uint64_t limit = 0;
	bool is_per_day;

	codec_u64(&call->in, &limit);
	is_per_day = codec_flag(&call->in, false);
	if (!front_call_parsed(call) || !login || !login->account)
		return front_call_refuse(call, "an account without a login");
	sending_alert_start(&login->client, &login->account->account, limit, is_per_day ? "day" : "hour");
	return 0;
}

static void confirmation_end(struct front_confirm_call *state, bool is_valid)
{
	struct login_client *c = &state->login->client;

	front_call_end(&state->call, is_valid ? (int64_t)state->account.flags : -EKEYREVOKED);
	login_client_drop(c);
}

static void app_password_found(void *state, int error)
{
	confirmation_end(state, error != -ENOENT && error != -EKEYREVOKED);
}

static bool account_has_changed(const struct store_account *now, const struct store_account *login)
{
	return now->flags & STORE_ACCOUNT_DISABLED || !account_is_same(now, login) ||
	       strcmp(now->hash, login->hash) != 0;
}

static void account_found(struct mail_call *call)
{
	struct front_confirm_call *state = KEEL_CONTAINER_OF(call, struct front_confirm_call, find.call);
	const struct login *attempt = state->login->attempt;
	const struct app_login_request request = { &state->account, attempt->digest, false, app_password_found, state };
	int ret = 0;

	/* A shard that cannot answer stops no mail, as it ends no session. */
	if (call->error)
		state->account = attempt->account;
	if (call->error == -ENOENT || account_has_changed(&state->account, &attempt->account))
		ret = -EKEYREVOKED;
	else if (attempt->is_app && state->account.lsn != attempt->account.lsn)
		ret = app_login_find(state->login->client.loop, &request);
	if (ret != -EINPROGRESS)
		app_password_found(state, ret);
}

FRONT_HANDLER(login_confirm)
{
	struct front_confirm_call *state = KEEL_CONTAINER_OF(call, struct front_confirm_call, call);
	const struct fronts *fronts = call->front->fronts;
	struct front_login *login = front_login_code(call);

	if (!front_call_parsed(call) || !login || !login->account || !front_login_submits(login))
		return front_call_refuse(call, "an account without a login");
	if (!login->is_valid)
		return -EKEYREVOKED;
	state->login = login;
	state->find = (struct mail_account){
		.call = { .box = fronts->box, .done = account_found, .timeout_ms = CONFIRM_TIMEOUT_MS },
		.address = login->attempt->account.address,
		.account = &state->account,
	};
	login_client_hold(&login->client);
	if (mail_account(fronts->node->mail, &state->find) != MAIL_PENDING)
		account_found(&state->find.call);
	return FRONT_PENDING;
}
