// SPDX-License-Identifier: GPL-2.0-or-later
/* Accounts of other nodes, cached for the sessions that are logged in. The other node reports an account's next change. */
#include <stdio.h>

#include "porcupined/cluster/router/router_state.h"

/* The caller holds the router's lock. */
static struct router_hold *account_find(struct router *router, const struct mail_account *request)
{
	struct router_hold *hold = LIST_FIRST(&router->bindings[request->call.bucket].holds);

	while (hold && (hold->op != MAIL_OP_ACCOUNT || strcmp(hold->account.address, request->address) != 0))
		hold = LIST_NEXT(hold, link);
	return hold;
}

/* Address and bucket stay, since they are read without the hold's lock. */
static void account_update(struct router_hold *hold, const struct store_account *account)
{
	if (account->lsn < hold->account.lsn)
		return;
	hold->account.id = account->id;
	hold->account.flags = account->flags;
	hold->account.quota = account->quota;
	hold->account.created = account->created;
	hold->account.lsn = account->lsn;
	memcpy(hold->account.hash, account->hash, sizeof(account->hash));
}

/* Answers from the cache. A miss makes an entry, which is filled if the question comes again. */
static int account_answer(struct router *router, struct mail_account *request)
{
	struct store_account blank = { .bucket = request->call.bucket };
	struct router_hold *hold;
	int ret = -EAGAIN;

	request->cached = true;
	snprintf(blank.address, sizeof(blank.address), "%s", request->address);
	pthread_mutex_lock(&router->lock);
	hold = account_find(router, request);
	if (!hold && !router->halted && (hold = router_hold_new(router, MAIL_OP_ACCOUNT, &blank))) {
		hold->account_error = -EAGAIN;
		hold->linked = true;
		router_hold_link(hold);
	}
	if (hold) {
		pthread_mutex_lock(&hold->lock);
		hold->asked = mail_now();
		hold->wanted = hold->questioned;
		hold->questioned = true;
		ret = hold->account_error;
		if (!ret)
			*request->account = hold->account;
		pthread_mutex_unlock(&hold->lock);
	}
	pthread_mutex_unlock(&router->lock);
	return ret;
}

/* The cache must not contradict a login that has just read the account. */
static int account_accept(struct router_call *call)
{
	struct router_hold *hold;

	pthread_mutex_lock(&call->router->lock);
	hold = call->replica ? NULL : account_find(call->router, &call->request.account);
	if (hold) {
		pthread_mutex_lock(&hold->lock);
		account_update(hold, call->request.account.account);
		if (hold->account_error)
			hold->account_error = -EAGAIN;
		pthread_mutex_unlock(&hold->lock);
	}
	pthread_mutex_unlock(&call->router->lock);
	return 0;
}

int router_account_start(struct router *router, struct mail_account *request)
{
	static const struct router_call_ops ops = { .accept = account_accept };
	struct router_call *call = router_call_wrap(router, &request->call, &ops);
	const bool cached = request->call.nowait && request->call.synced;
	const int ret = call ? router_call_start(call) : -ENOMEM;

	return ret == -EAGAIN && cached ? account_answer(router, request) : ret;
}

static int account_fetched(struct router_call *call)
{
	struct router_hold *hold = call->arg;
	/* A local replica answers for itself, and would not report a change. */
	const bool local = call->replica;
	const int ret = local ? 0 : router_hold_attach(hold, call);

	if (ret || local)
		return ret;
	pthread_mutex_lock(&hold->lock);
	account_update(hold, &hold->local.account);
	hold->account_error = 0;
	pthread_mutex_unlock(&hold->lock);
	return 0;
}

static void account_restored(struct router_call *call, int error)
{
	struct router_hold *hold = call->arg;

	router_check_thread(call->router);
	hold->restoring = false;
	if (error == -ENOENT) {
		pthread_mutex_lock(&hold->lock);
		hold->account_error = error;
		pthread_mutex_unlock(&hold->lock);
	}
	router_hold_put(hold);
}

struct router_call *router_account_call(struct router_hold *hold)
{
	static const struct router_call_ops ops = { .accept = account_fetched, .done = account_restored };
	struct router_call *call;
	bool wanted;

	router_check_thread(hold->router);
	pthread_mutex_lock(&hold->lock);
	wanted = hold->wanted;
	pthread_mutex_unlock(&hold->lock);
	call = wanted ? router_hold_call(hold, MAIL_OP_ACCOUNT, &ops) : NULL;
	if (!call)
		return NULL;
	call->request.call.kept = true;
	call->request.account.address = hold->account.address;
	call->request.account.account = &hold->local.account;
	return call;
}
