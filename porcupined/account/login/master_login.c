// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/master_login.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/account/login/login.h"
#include "porcupined/account/login/login_recorder.h"
#include "porcupined/account/login/user.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

struct master_login {
	struct login *login;
	struct mail_account find;
	struct store_account account;
};

static void master_login_refuse(struct login *l, const char *why)
{
	static struct keel_log_limit limit = { .burst = 60, .interval = 60 };
	const struct login_client *c = l->client;
	const char *client = *c->origin.text ? c->origin.text : "local";

	keel_count(&node_metric.master_logins_refused);
	keel_log_limited(&limit, KEEL_LOG_NOTICE, "master login refused", "protocol", c->kind->name, "client", client,
			 "master", l->user, "user", l->identity, "why", why, NULL);
	trace_login(c->loop->node->trace, &(struct trace_event){ .kind = "login-failed",
								 .protocol = c->kind->name,
								 .client = client,
								 .mailbox = l->identity,
								 .account = l->user,
								 .reason = why });
	l->done(l->client, -ENOKEY);
}

/* Never rate-limited: this is the audit record. */
static void master_login_record(const struct login *l, const struct store_account *account)
{
	const struct login_client *c = l->client;
	const char *client = *c->origin.text ? c->origin.text : "local";
	char master_ref[ACCOUNT_REF_SIZE], ref[ACCOUNT_REF_SIZE];

	account_ref_format(&l->account, master_ref);
	account_ref_format(account, ref);
	keel_count(&node_metric.master_logins);
	/* With a second factor, the master user needs the list of the programs that have its password. */
	if (login_uses_own_password(l))
		login_recorder_note(&l->account, c->kind->name, client, "password");
	keel_log(KEEL_LOG_NOTICE, "master login", "protocol", c->kind->name, "client", client, "master", l->user,
		 "user", l->identity, NULL);
	trace_event(c->loop->node->trace, &(struct trace_event){ .kind = "master-login",
								 .protocol = c->kind->name,
								 .client = client,
								 .mailbox = l->identity,
								 .account = l->user,
								 .account_ref = master_ref,
								 .mailbox_ref = ref });
}

static int account_enter(struct login *l, const struct store_account *account)
{
	const int ret = user_attach(l, account);

	if (ret)
		return ret;
	master_login_record(l, account);
	l->is_master = true;
	l->account = *account;
	memcpy(l->user, l->identity, sizeof(l->user));
	/* The application password is the master user's. */
	l->is_app = false;
	return 0;
}

/* Support reads a suspended account. Any other disabled one is incomplete, as during a restore. */
static bool account_is_open(const struct store_account *account, const struct login_client *c)
{
	if (!(account->flags & STORE_ACCOUNT_DISABLED))
		return true;
	return account->flags & STORE_ACCOUNT_SUSPENDED && strcmp(c->kind->name, "submission") != 0;
}

static void account_found(struct mail_call *call)
{
	struct master_login *master = KEEL_CONTAINER_OF(call, struct master_login, find.call);
	struct login *l = master->login;
	const int error = call->error;

	if (l->client->dead || (error && error != -ENOENT))
		l->done(l->client, -EAGAIN);
	else if (error || !login_account_is_user(&master->account))
		master_login_refuse(l, "account not found");
	else if (!account_is_open(&master->account, l->client))
		master_login_refuse(l, "the account is suspended or disabled");
	else
		l->done(l->client, account_enter(l, &master->account));
	free(master);
}

void master_login_start(struct login *l)
{
	const struct loop *loop = l->client->loop;
	struct master_login *master;

	if (!(l->account.flags & STORE_ACCOUNT_MASTER)) {
		master_login_refuse(l, "not a master user");
		return;
	}
	if (!*l->identity) {
		master_login_refuse(l, "the requested name is not an address");
		return;
	}
	master = malloc(sizeof(*master));
	if (!master) {
		l->done(l->client, -EAGAIN);
		return;
	}
	master->login = l;
	master->find = (struct mail_account){ .call = { .box = loop->box, .done = account_found },
					      .address = l->identity,
					      .account = &master->account,
					      .current = true };
	if (mail_account(loop->node->mail, &master->find) != MAIL_PENDING)
		account_found(&master->find.call);
}
