// SPDX-License-Identifier: GPL-2.0-or-later
/* The direct commands: each is one transaction, which is built without waiting. */
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/mail/backend.h"
#include "porcupined/store/local/local_command.h"
#include "porcupined/mail/spool.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/txn/handover.h"
#include "porcupined/store/replica/split.h"
#include "tools/lib/keel/cleanup.h"

static int body_piece_append(void *body, const void *data, size_t n)
{
	return store_body_append(body, data, n);
}

/* A routed body is copied, so that the command can be tried again at another replica. */
int local_body_take(struct store *store, struct mail_submit *request, struct store_body **out)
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
	if (!ret)
		store_body_exempt(*out); /* the node that received it has applied its own limit */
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

bool local_command_is_direct(const struct mail_submit *request)
{
	if (request->command == MAIL_FLAGS)
		return !request->call.mail->cluster && request->n_messages <= MAIL_MESSAGES_MAX;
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

int local_properties_edit(struct store_txn *txn, const struct store_account *account, const struct mail_submit *request)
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

	return request->n_properties || request->n_messages ? local_properties_edit(txn, account, request)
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

static int flags_build(struct store *store, struct mail_submit *request, struct store_txn **txn)
{
	const struct store_command_change change = { .how = request->how,
						     .flags = request->flags,
						     .keywords = request->keywords,
						     .unchanged_since = request->unchanged_since };
	const int ret = store_txn_change_new(store, request->account, request->messages, request->n_messages, &change,
					     request->outcomes, txn);

	if (!ret)
		store_txn_report(*txn, request->messages, request->n_messages);
	return ret;
}

int local_command_build(struct store *store, struct mail_submit *request, struct store_txn **txn)
{
	const bool delivers = request->n_deliveries || (request->body && request->command != MAIL_UPDATE);
	int ret = request->n_messages > MAIL_MESSAGES_MAX ? -E2BIG : 0;
	struct store_body *body = NULL;

	*txn = NULL;
	if (request->command == MAIL_FLAGS)
		return flags_build(store, request, txn);
	if (!ret)
		ret = store_txn_new(store, txn);
	if (!ret && delivers && request->body && !request->defers)
		ret = local_body_take(store, request, &body);
	if (!ret && delivers) {
		if (request->defers)
			ret = store_txn_handover_defer(*txn, request->source, request->deliveries,
						       request->n_deliveries);
		else if (request->command == MAIL_HANDOVER)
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
