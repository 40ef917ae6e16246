// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/local_command.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/auth/address.h"
#include "porcupined/mail/quota.h"
#include "porcupined/mail/spool.h"
#include "porcupined/queue/queue.h"
#include "porcupined/store/handover.h"
#include "porcupined/store/split.h"
#include "tools/lib/keel/cleanup.h"

#define COPY_BATCH 20000u /* messages in one transaction; a move takes two of its 65536 records for each */

struct commit_waiter {
	sem_t ended;
	int error;
};

static void commit_ended(void *arg, int error)
{
	struct commit_waiter *waiter = arg;

	waiter->error = error;
	sem_post(&waiter->ended);
}

/* Commits *txn unless building it failed with error; frees it either way. */
static int txn_finish(struct store *store, struct store_txn **txn, int error)
{
	struct commit_waiter waiter;

	if (error) {
		store_txn_free(txn);
		return error;
	}
	sem_init(&waiter.ended, 0, 0);
	store_commit(store, txn, commit_ended, &waiter);
	while (sem_wait(&waiter.ended) && errno == EINTR)
		;
	sem_destroy(&waiter.ended);
	if (waiter.error)
		return waiter.error;
	/* A change that is durable but not visible is neither done nor refused. */
	return store_barrier(store) ? -ETIMEDOUT : 0;
}

static int body_piece_append(void *body, const void *data, size_t n)
{
	return store_body_append(body, data, n);
}

/* A routed body is copied, so that the command can be tried again at another replica. */
static int body_take(struct store *store, struct mail_submit *request, struct store_body **out)
{
	const size_t n = request->command == MAIL_APPEND ? request->n_deliveries : 1;
	uint64_t at = 0;
	int ret;

	if (!request->call.routed) {
		*out = keel_take(request->body->spool);
		return 0;
	}
	*out = NULL;
	ret = store_body_new(store, out);
	for (size_t i = 0; !ret && i < n; i++) {
		const uint64_t len = i + 1 < n ? request->deliveries[i].size : request->body->size - at;

		store_body_next(*out);
		ret = spool_each(request->body->spool, at, len, body_piece_append, *out);
		at += len;
	}
	if (ret)
		store_body_free(out);
	return ret;
}

/* ---- direct commands ---- */

bool local_command_is_direct(const struct mail_submit *request)
{
	return request->command == MAIL_DELIVER || request->command == MAIL_EXPUNGE || request->command == MAIL_MARK ||
	       request->command == MAIL_HANDOVER || request->command == MAIL_UPDATE;
}

/* Starts from the stored flags, which may be newer than the caller's. */
static int message_mark(struct store *store, struct store_txn *txn, const struct mail_submit *request,
			const struct store_message *message)
{
	struct store_message stored;
	const int ret = store_message_find(store, &message->mailbox, message->lsn, &stored);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return store_txn_flags(txn, request->account, &stored, stored.flags | request->flags);
}

static int message_change(struct store *store, struct store_txn *txn, const struct mail_submit *request,
			  const struct store_message *message)
{
	if (request->command == MAIL_MARK)
		return message_mark(store, txn, request, message);
	return (request->command == MAIL_UPDATE ? store_txn_expunge_present : store_txn_expunge)(txn, request->account,
												 message);
}

static int properties_edit(struct store_txn *txn, const struct store_account *account,
			   const struct mail_submit *request)
{
	const uint64_t now = (uint64_t)time(NULL);
	int ret = 0;

	for (size_t i = 0; !ret && i < request->n_properties; i++)
		ret = store_txn_property(txn, account, &request->properties[i], now);
	return ret;
}

/* Without an edit or an expunge, a counter that changes nothing has the commit check that the account exists. */
static int update_finish(struct store_txn *txn, const struct mail_submit *request)
{
	const struct store_account *account = request->account;

	return request->n_properties || request->n_messages ? properties_edit(txn, account, request)
							    : store_txn_mailbox_raise(txn, account, &account->id, 1);
}

static bool delivery_lacks_queue(const struct store_delivery *delivery)
{
	return delivery->queued && store_id_is_zero(&delivery->account);
}

/* store_txn_deliver(), which gives queued deliveries without an account the queue's. */
static int deliveries_add(struct store *store, struct store_txn *txn, struct store_body **body,
			  const struct mail_submit *request)
{
	const size_t n = request->n_deliveries;
	struct store_delivery *copies;
	struct store_account queue;
	size_t i = 0;
	int ret;

	while (i < n && !delivery_lacks_queue(&request->deliveries[i]))
		i++;
	if (i == n)
		return store_txn_deliver(txn, body, request->deliveries, n);
	copies = malloc(n * sizeof(*copies));
	ret = !copies ? -ENOMEM : store_account_find(store, QUEUE_ADDRESS, &queue) ? -EAGAIN : 0;
	for (i = 0; !ret && i < n; i++) {
		copies[i] = request->deliveries[i];
		if (!delivery_lacks_queue(&copies[i]))
			continue;
		copies[i].account = queue.id;
		copies[i].bucket = queue.bucket;
	}
	if (!ret)
		ret = store_txn_deliver(txn, body, copies, n);
	store_body_free(body);
	free(copies);
	return ret;
}

int local_command_build(struct store *store, struct mail_submit *request, struct store_txn **txn)
{
	const bool delivers = request->n_deliveries || (request->body && request->command != MAIL_UPDATE);
	int ret = request->n_messages > MAIL_MESSAGES_MAX ? -E2BIG : 0;
	struct store_body *body = NULL;

	*txn = NULL;
	if (!ret)
		ret = store_txn_new(store, txn);
	if (!ret && delivers && request->body)
		ret = body_take(store, request, &body);
	if (!ret && delivers) {
		if (request->command == MAIL_HANDOVER)
			ret = store_txn_handover(*txn, &body, request->source, request->deliveries,
						 request->n_deliveries);
		else
			ret = deliveries_add(store, *txn, &body, request);
		if (request->reports)
			store_txn_report(*txn, request->reports, request->n_deliveries);
	}
	for (size_t i = 0; !ret && i < request->n_messages; i++)
		ret = message_change(store, *txn, request, &request->messages[i]);
	if (!ret && request->command == MAIL_UPDATE)
		ret = update_finish(*txn, request);
	/* A split may have hidden the messages that were to be marked. */
	if (!ret && request->call.routed && !store_range_has(store_range(store), request->call.bucket))
		ret = -EREMOTE;
	if (ret)
		store_txn_free(txn);
	return ret;
}

static int messages_append(struct store *store, struct mail_submit *request)
{
	struct store_body *body;
	struct store_txn *txn;
	int ret = store_txn_new(store, &txn);

	if (ret)
		return ret;
	ret = body_take(store, request, &body);
	if (!ret)
		ret = store_txn_deliver_each(txn, &body, request->deliveries, request->n_deliveries);
	if (request->reports)
		store_txn_report(txn, request->reports, request->n_deliveries);
	return txn_finish(store, &txn, ret);
}

/* ---- copy and move ---- */

static int messages_copy_batch(struct store *store, const struct mail_submit *request, size_t first, size_t n)
{
	const struct store_message *messages = request->messages + first;
	struct store_txn *txn;
	int ret = store_txn_new(store, &txn);

	if (ret)
		return ret;
	for (size_t i = 0; !ret && i < n; i++)
		ret = store_txn_copy(txn, request->account, &messages[i], &request->mailbox, messages[i].flags);
	for (size_t i = 0; !ret && i < n && request->command == MAIL_MOVE; i++)
		ret = store_txn_expunge(txn, request->account, &messages[i]);
	if (request->reports)
		store_txn_report(txn, request->reports + first, n);
	return txn_finish(store, &txn, ret);
}

static int messages_copy(struct store *store, struct mail_submit *request)
{
	const size_t n = request->n_messages;
	uint64_t bytes = 0;

	for (size_t i = 0; i < n; i++) {
		struct store_message *message = &request->messages[i];
		const struct store_id mailbox = message->mailbox;
		const int ret = store_message_find(store, &mailbox, message->lsn, message);

		if (ret)
			return ret;
		bytes += message->size;
	}
	if (request->command == MAIL_COPY && quota_exceeded(store, &request->account->id, request->quota, n, bytes))
		return -EDQUOT;
	/* Batches go in order, so that the UIDs of the copies rise. */
	for (size_t first = 0; first < n; first += COPY_BATCH) {
		const int ret =
			messages_copy_batch(store, request, first, n - first < COPY_BATCH ? n - first : COPY_BATCH);

		/* Earlier batches stay, so a later failure is not a refusal. */
		if (ret)
			return first ? -ETIMEDOUT : ret;
	}
	return 0;
}

/* ---- mailboxes ---- */

static int mailbox_create(struct store *store, struct mail_submit *request)
{
	struct store_mailbox mailbox = { 0 };
	struct store_txn *txn;
	int ret;

	if (snprintf(mailbox.name, sizeof(mailbox.name), "%s", request->name) >= (int)sizeof(mailbox.name))
		return -ENAMETOOLONG;
	ret = store_txn_new(store, &txn);
	if (ret)
		return ret;
	ret = store_txn_mailbox(txn, request->account, &mailbox);
	if (!ret && request->uses)
		ret = store_txn_attribute(txn, request->account, &mailbox.id, STORE_ATTRIBUTE_USES, request->uses);
	request->mailbox = mailbox.id;
	return txn_finish(store, &txn, ret);
}

struct rename {
	const struct mail_submit *request;
	struct store_txn *txn;
	bool found;
};

static int mailbox_rename_one(const struct store_mailbox *mailbox, void *arg)
{
	struct rename *rename = arg;
	const struct mail_submit *request = rename->request;
	const size_t len = strlen(request->name);
	struct store_mailbox renamed = *mailbox;

	if (strncmp(mailbox->name, request->name, len) != 0 ||
	    (mailbox->name[len] && mailbox->name[len] != MAIL_DELIMITER))
		return 0;
	if (snprintf(renamed.name, sizeof(renamed.name), "%s%s", request->new_name, mailbox->name + len) >=
	    (int)sizeof(renamed.name))
		return -ENAMETOOLONG;
	rename->found = true;
	return store_txn_mailbox(rename->txn, request->account, &renamed);
}

static int mailbox_rename(struct store *store, const struct mail_submit *request)
{
	struct rename rename = { .request = request };
	int ret = store_txn_new(store, &rename.txn);

	if (ret)
		return ret;
	ret = store_each_mailbox(store, &request->account->id, mailbox_rename_one, &rename);
	return txn_finish(store, &rename.txn, ret || rename.found ? ret : -ENOENT);
}

static int mailbox_remove(struct store *store, const struct mail_submit *request)
{
	struct store_txn *txn;
	const int ret = store_txn_new(store, &txn);

	return ret ? ret : txn_finish(store, &txn, store_txn_mailbox_remove(txn, request->account, &request->mailbox));
}

static int mailbox_set_recent(struct store *store, const struct mail_submit *request)
{
	struct store_txn *txn;
	int ret = store_txn_new(store, &txn);

	if (ret)
		return ret;
	ret = store_txn_attribute(txn, request->account, &request->mailbox, STORE_ATTRIBUTE_FIRST_RECENT, request->uid);
	return txn_finish(store, &txn, ret);
}

/* ---- subscriptions and keywords ---- */

struct subscription_count {
	const char *except;
	size_t n;
};

static int subscription_count_one(const char *name, void *arg)
{
	struct subscription_count *count = arg;

	return strcmp(name, count->except) != 0 && ++count->n == STORE_MAILBOXES ? -EMLINK : 0;
}

static int subscription_set(struct store *store, const struct mail_submit *request, bool on)
{
	struct subscription_count count = { .except = request->name };
	struct store_txn *txn;
	int ret = on ? store_each_subscription(store, &request->account->id, subscription_count_one, &count) : 0;

	if (!ret)
		ret = store_txn_new(store, &txn);
	return ret ? ret : txn_finish(store, &txn, store_txn_subscribe(txn, request->account, request->name, on));
}

/* Returns -EEXIST if another session took the name or the free index first. */
static int keyword_try(struct store *store, struct mail_submit *request)
{
	char names[STORE_KEYWORDS][STORE_KEYWORD_MAX];
	struct store_txn *txn;
	int ret = store_keywords(store, &request->account->id, names);

	if (ret)
		return ret;
	request->keyword = STORE_KEYWORDS;
	for (unsigned i = 0; i < STORE_KEYWORDS; i++) {
		if (!strcasecmp(names[i], request->name)) {
			request->keyword = i;
			return 0;
		}
		if (!*names[i] && request->keyword == STORE_KEYWORDS)
			request->keyword = i;
	}
	if (request->keyword == STORE_KEYWORDS)
		return -ENOSPC;
	ret = store_txn_new(store, &txn);
	if (ret)
		return ret;
	return txn_finish(store, &txn, store_txn_keyword(txn, request->account, request->keyword, request->name));
}

static int keyword_add(struct store *store, struct mail_submit *request)
{
	int ret;

	do {
		ret = keyword_try(store, request);
	} while (ret == -EEXIST);
	return ret;
}

/* ---- the directory ---- */

static int account_put(struct store_txn *txn, struct mail_edit *edit)
{
	static const struct store_id none;
	const bool fresh = !memcmp(&edit->account.id, &none, sizeof(none));
	const int ret = store_txn_account(txn, &edit->account);

	return ret || !fresh || !edit->mailboxes ? ret
						 : store_txn_account_mailboxes(txn, &edit->account, edit->mailboxes);
}

static int edit_add(struct store_txn *txn, struct mail_edit *edit)
{
	struct store_account *account = &edit->account;

	account->bucket = address_bucket(account->address);
	switch (edit->kind) {
	case MAIL_EDIT_ACCOUNT:
		return account_put(txn, edit);
	case MAIL_EDIT_ACCOUNT_REMOVE:
		return store_txn_account_remove(txn, account);
	case MAIL_EDIT_ALIAS:
		return store_txn_alias(txn, account->address, account->bucket, edit->targets);
	case MAIL_EDIT_ALIAS_REMOVE:
		return store_txn_alias(txn, account->address, account->bucket, NULL);
	case MAIL_EDIT_DOMAIN:
	case MAIL_EDIT_DOMAIN_REMOVE:
		return store_txn_domain(txn, account->address, edit->kind == MAIL_EDIT_DOMAIN_REMOVE);
	}
	return -EINVAL;
}

/* A refusal leaves the edits as they were, so that they can be submitted again. */
static int directory_edit(struct store *store, const struct mail_submit *request)
{
	struct store_id *ids = calloc(request->n_edits + 1, sizeof(*ids));
	struct store_txn *txn = NULL;
	int ret = ids ? store_txn_new(store, &txn) : -ENOMEM;
	size_t n = 0;

	for (; !ret && n < request->n_edits; n++) {
		ids[n] = request->edits[n].account.id;
		ret = edit_add(txn, &request->edits[n]);
	}
	if (!ret && request->n_properties)
		ret = n == 1 && request->edits->kind == MAIL_EDIT_ACCOUNT
			      ? properties_edit(txn, &request->edits->account, request)
			      : -EINVAL;
	ret = txn_finish(store, &txn, ret);
	for (size_t i = 0; ret && i < n; i++)
		request->edits[i].account.id = ids[i];
	free(ids);
	return ret;
}

int local_command_run(struct store *store, struct mail_submit *request)
{
	struct store_txn *txn;

	switch (request->command) {
	case MAIL_DELIVER:
	case MAIL_EXPUNGE:
	case MAIL_MARK:
	case MAIL_HANDOVER:
	case MAIL_UPDATE:
		return txn_finish(store, &txn, local_command_build(store, request, &txn));
	case MAIL_APPEND:
		return messages_append(store, request);
	case MAIL_FLAGS:
		return store_change_keywords(store, request->account, request->messages, request->n_messages,
					     request->how, request->flags, request->keywords, request->unchanged_since,
					     request->outcomes);
	case MAIL_PURGE:
		return store_expunge_flagged(store, request->account, request->messages, request->n_messages,
					     request->flags);
	case MAIL_COPY:
	case MAIL_MOVE:
		return messages_copy(store, request);
	case MAIL_MAILBOX_CREATE:
		return mailbox_create(store, request);
	case MAIL_MAILBOX_RENAME:
		return mailbox_rename(store, request);
	case MAIL_MAILBOX_REMOVE:
		return mailbox_remove(store, request);
	case MAIL_MAILBOX_RECENT:
		return mailbox_set_recent(store, request);
	case MAIL_SUBSCRIBE:
	case MAIL_UNSUBSCRIBE:
		return subscription_set(store, request, request->command == MAIL_SUBSCRIBE);
	case MAIL_KEYWORD:
		return keyword_add(store, request);
	case MAIL_DIRECTORY:
		return directory_edit(store, request);
	}
	return -EINVAL;
}
