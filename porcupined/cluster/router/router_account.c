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

/* The key, which is address and bucket, stays, since it is read without the hold's lock. */
static void account_update(struct router_hold *hold, const struct store_account *account)
{
	char *key = hold->account.address;
	/* The link of an address may be older than the last record of the account that has left. */
	const bool same_kind = !((account->flags ^ hold->account.flags) & STORE_ACCOUNT_LINK);

	if (same_kind && account->lsn < hold->account.lsn)
		return;
	hold->home = account->bucket;
	/* A reference leaves room for the account's address behind it. */
	if (account_ref_is_valid(key))
		snprintf(key + ACCOUNT_REF_SIZE, STORE_ADDRESS_MAX - ACCOUNT_REF_SIZE, "%.*s",
			 STORE_ADDRESS_MAX - ACCOUNT_REF_SIZE - 1, account->address);
	hold->account.id = account->id;
	hold->account.flags = account->flags;
	hold->account.quota = account->quota;
	hold->account.created = account->created;
	hold->account.lsn = account->lsn;
	memcpy(hold->account.hash, account->hash, sizeof(account->hash));
}

static void account_copy(const struct router_hold *hold, struct store_account *out)
{
	*out = hold->account;
	out->bucket = hold->home;
	if (account_ref_is_valid(out->address))
		memmove(out->address, out->address + ACCOUNT_REF_SIZE, STORE_ADDRESS_MAX - ACCOUNT_REF_SIZE);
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
			account_copy(hold, request->account);
		pthread_mutex_unlock(&hold->lock);
	}
	pthread_mutex_unlock(&router->lock);
	return ret;
}

static bool account_is_elsewhere(const struct mail_account *request)
{
	return request->account->flags & STORE_ACCOUNT_LINK && !account_link_is_name(request->address);
}

/*
 * Directs the request to the bucket that its link names. The account there may have another address by now, so the
 * question stays the same. first: the bucket of the address. Returns 0, or -ENOENT if that bucket has been asked.
 */
static int account_follow(struct mail_account *request, uint16_t first)
{
	const uint16_t home = request->account->bucket;

	*request->account = (struct store_account){ 0 };
	if (request->call.bucket != first || home == first)
		return -ENOENT;
	request->call.bucket = home;
	return 0;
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
	if (call->outer->nowait || !account_is_elsewhere(&call->request.account))
		return 0;
	/* -EREMOTE has the call tried again, at its new bucket. */
	return account_follow(&call->request.account, call->outer->bucket) ? -ENOENT : -EREMOTE;
}

static int account_ask(struct router *router, struct mail_account *request)
{
	static const struct router_call_ops ops = { .accept = account_accept };
	struct router_call *call = router_call_wrap(router, &request->call, &ops);
	const bool cached = request->call.nowait && request->call.synced;
	const int ret = call ? router_call_start(call) : -ENOMEM;

	return ret == -EAGAIN && cached ? account_answer(router, request) : ret;
}

int router_account_start(struct router *router, struct mail_account *request)
{
	const uint16_t first = request->call.bucket;
	const bool nowait = request->call.nowait;
	int ret = account_ask(router, request);

	/* Such a call cannot be tried again later, and each of its two answers may come from the cache. */
	while (nowait && !ret && account_is_elsewhere(request)) {
		ret = account_follow(request, first);
		if (!ret)
			ret = account_ask(router, request);
	}
	return ret;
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
