// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The changes of an import go to the account in batches, each of them one MAIL_IMPORT. A thread makes the first attempt
 * of a batch while the import fills the next one.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/transfer/import.h"
#include "porcupined/mail/value/import.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define BATCH_DELIVERIES 512
#define BATCH_BYTES (4u << 20) /* new mail waits behind a batch; a larger message goes alone */
#define BATCH_RECEIPTS 16384   /* also of skipped messages; far below the records of a transaction */
#define PIECE_SIZE (64u << 10)

/* The memory of a delivery. */
struct batch_entry {
	struct import_target *target; /* NULL for a further delivery of a message */
	struct store_keyword_set keywords;
	char uidl[STORE_UIDL_MAX];
	char *return_path, *delivered_to;
};

struct import_batch {
	struct mail_body body;
	size_t n;
	struct store_delivery deliveries[BATCH_DELIVERIES];
	struct batch_entry entries[BATCH_DELIVERIES];
	struct keel_buffer receipts; /* struct import_digest */
	struct keel_buffer subscriptions;
	struct mail_import import;

	/* Set when the batch is submitted. */
	uint64_t number;
	struct keel_buffer receipt_rows;
	struct store_property_edit cursor_edit;
	struct store_message reports[BATCH_DELIVERIES];
	struct mail *mail;
	struct mail_submit request;
	pthread_t thread;
};

static void batch_free(struct import_batch **at)
{
	struct import_batch *batch = keel_take(*at);

	if (!batch)
		return;
	for (size_t i = 0; i < batch->n; i++) {
		free(batch->entries[i].return_path);
		free(batch->entries[i].delivered_to);
	}
	mail_body_close(&batch->body);
	keel_buffer_free(&batch->receipts);
	keel_buffer_free(&batch->subscriptions);
	keel_buffer_free(&batch->receipt_rows);
	free(batch);
}

/* ---- results ---- */

static int uid_compare(const void *uid, const void *message)
{
	const uint32_t a = *(const uint32_t *)uid, b = ((const struct store_message *)message)->uid;

	return (a > b) - (a < b);
}

/* Sets the UID in the report of each message of that target that has the one it has asked for. */
static int target_reports_rebuild(const struct transfer *t, struct import_batch *batch,
				  const struct import_target *target)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n = 0;
	const int ret = transfer_messages(t, &target->id, &list, &n, NULL);

	for (size_t i = 0; n && i < batch->n; i++) {
		const struct store_delivery *delivery = &batch->deliveries[i];
		const struct store_message *found = bsearch(&delivery->uid, list, n, sizeof(*list), uid_compare);

		if (batch->entries[i].target != target || !found || found->uid < target->first_uid)
			continue;
		if (found->size == delivery->size && found->date == delivery->date)
			batch->reports[i].uid = found->uid;
	}
	return ret;
}

/* The batch has taken effect, but its reply was lost. */
static int batch_reports_rebuild(const struct transfer *t, struct import_batch *batch)
{
	const struct import_target *listed = NULL;
	int ret = 0;

	memset(batch->reports, 0, sizeof(batch->reports));
	for (size_t i = 0; !ret && i < batch->n; i++) {
		if (!batch->deliveries[i].uid || batch->entries[i].target == listed)
			continue;
		listed = batch->entries[i].target;
		ret = target_reports_rebuild(t, batch, listed);
	}
	return ret;
}

static void batch_count(struct import *im, const struct import_batch *batch)
{
	for (size_t i = 0; i < batch->n; i++) {
		struct import_target *target = batch->entries[i].target;
		const uint32_t uid = batch->deliveries[i].uid;

		if (!target)
			continue;
		im->t->messages++;
		target->added++;
		if (uid && uid != batch->reports[i].uid) {
			target->renumbered++;
			target->overtaken |= uid >= target->first_uid;
		}
	}
}

/* ---- commands ---- */

static struct mail_import_texts texts_of(const struct keel_buffer *buffer)
{
	return (struct mail_import_texts){ .data = buffer->data, .len = buffer->len };
}

/* Prepares an attempt. Returns 1 if an earlier one has taken effect, 0 or -errno. */
static int batch_prepare(struct import *im, struct import_batch *batch)
{
	const int ret = import_cursor_read(im->t, &im->cursor, batch->number);

	if (ret)
		return ret;
	batch->cursor_edit = import_cursor_advance(&im->cursor, batch->number);
	batch->import.receipts = texts_of(&batch->receipt_rows);
	batch->import.subscriptions = texts_of(&batch->subscriptions);
	batch->mail = im->t->mail;
	batch->request = (struct mail_submit){ .command = MAIL_IMPORT,
					       .account = im->t->account,
					       .body = batch->n ? &batch->body : NULL,
					       .deliveries = batch->deliveries,
					       .n_deliveries = batch->n,
					       .reports = batch->n ? batch->reports : NULL,
					       .properties = &batch->cursor_edit,
					       .n_properties = 1,
					       .import = &batch->import };
	return 0;
}

static void *batch_attempt(void *arg)
{
	struct import_batch *batch = arg;

	mail_submit(batch->mail, &batch->request);
	return NULL;
}

/* Follows the first attempt, and makes further ones until the outcome is known. */
static int batch_settle(struct import *im, struct import_batch *batch)
{
	struct transfer_retry retry = { 0 };

	for (;;) {
		int ret = batch->request.call.error;

		/* -ESTALE: an earlier attempt has taken effect after all, or another run has invalidated the cursor. */
		if (ret != -ESTALE && !transfer_retry(im->t, &retry, &ret))
			return ret;
		ret = batch_prepare(im, batch);
		if (ret)
			return ret < 0 ? ret : batch_reports_rebuild(im->t, batch);
		batch_attempt(batch);
	}
}

static int batch_wait(struct import *im)
{
	KEEL_CLEANUP(batch_free) struct import_batch *batch = keel_take(im->committing);
	int ret;

	if (!batch)
		return 0;
	pthread_join(batch->thread, NULL);
	ret = batch_settle(im, batch);
	if (!ret)
		batch_count(im, batch);
	return ret;
}

static int batch_start(struct import *im, struct import_batch *batch)
{
	int ret = import_receipts_format(&batch->receipts, &batch->receipt_rows);

	batch->number = ++im->batches;
	if (!ret)
		ret = batch_prepare(im, batch);
	keel_assert(ret <= 0);
	return ret ? ret : keel_thread_start(&batch->thread, "import", batch_attempt, batch);
}

/* Passes a result on. After a failure, later messages would take the UIDs past those that were lost. */
static int batch_check(struct import *im, int ret)
{
	if (ret)
		batch_free(&im->filling);
	if (ret == -ENOENT)
		return -EIDRM;
	/* The readers would take it for the fault of one message, and continue. */
	return ret == -EFBIG ? -EMSGSIZE : ret;
}

static int batch_submit(struct import *im)
{
	int ret = batch_wait(im);

	if (!ret && im->filling)
		ret = batch_start(im, im->filling);
	if (!ret)
		im->committing = keel_take(im->filling);
	return batch_check(im, ret);
}

/* ---- filling ---- */

static bool batch_accepts(const struct import_batch *batch, size_t deliveries, uint64_t bytes)
{
	if (batch->receipts.len / sizeof(struct import_digest) >= BATCH_RECEIPTS)
		return false;
	if (!batch->n || !deliveries)
		return true;
	return batch->n + deliveries <= BATCH_DELIVERIES && batch->body.size + bytes <= BATCH_BYTES;
}

/* Ensures that im->filling has capacity for a change. */
static int batch_reserve(struct import *im, size_t deliveries, uint64_t bytes)
{
	int ret = 0;

	if (im->filling && !batch_accepts(im->filling, deliveries, bytes))
		ret = batch_submit(im);
	if (ret || im->filling)
		return ret;
	im->filling = calloc(1, sizeof(*im->filling));
	return im->filling ? 0 : -ENOMEM;
}

/* The first message may be large, so its spool becomes that of the batch. */
static int batch_body_append(struct import_batch *batch, struct mail_body *body)
{
	uint8_t piece[PIECE_SIZE];
	int ret = 0;

	if (!batch->body.spool) {
		batch->body = *body;
		body->spool = NULL;
		return 0;
	}
	mail_body_next(&batch->body);
	for (uint64_t done = 0; !ret && done < body->size; done += PIECE_SIZE) {
		const size_t n = body->size - done < PIECE_SIZE ? body->size - done : PIECE_SIZE;

		ret = mail_body_read(body, done, piece, n);
		if (!ret)
			ret = mail_body_append(&batch->body, piece, n);
	}
	return ret;
}

static int batch_delivery_append(struct import_batch *batch, const struct store_delivery *given,
				 struct store_origin place, struct import_target *target)
{
	struct batch_entry *entry = &batch->entries[batch->n];
	struct store_delivery *delivery = &batch->deliveries[batch->n];

	keel_assert(batch->n < BATCH_DELIVERIES);
	batch->n++;
	*entry = (struct batch_entry){ .target = target,
				       .keywords = *given->keywords,
				       .return_path = strdup(given->return_path),
				       .delivered_to = strdup(given->delivered_to) };
	*delivery = *given;
	delivery->origin = place;
	delivery->keywords = &entry->keywords;
	delivery->return_path = entry->return_path;
	delivery->delivered_to = entry->delivered_to;
	if (given->uidl) {
		snprintf(entry->uidl, sizeof(entry->uidl), "%s", given->uidl);
		delivery->uidl = entry->uidl;
	}
	return entry->return_path && entry->delivered_to ? 0 : -ENOMEM;
}

static int batch_message_append(struct import_batch *batch, const struct import_change *change)
{
	const struct store_origin place = { .start = batch->body.size, .length = change->body->size };
	int ret = batch_body_append(batch, change->body);

	for (size_t i = 0; !ret && i < change->n_deliveries; i++)
		ret = batch_delivery_append(batch, &change->deliveries[i], place, i ? NULL : change->target);
	return ret;
}

int import_batch_add(struct import *im, const struct import_change *change)
{
	int ret;

	if (!change->n_deliveries && !change->n_receipts)
		return 0;
	ret = batch_reserve(im, change->n_deliveries, change->body->size);
	if (!ret && change->n_deliveries)
		ret = batch_message_append(im->filling, change);
	if (!ret)
		ret = keel_buffer_append(&im->filling->receipts, change->receipts,
					 change->n_receipts * sizeof(*change->receipts));
	return batch_check(im, ret);
}

int import_batch_raise(struct import *im, const struct import_target *target, const struct import_digest *receipt)
{
	int ret = batch_reserve(im, 0, 0);

	if (!ret && receipt)
		ret = keel_buffer_append(&im->filling->receipts, receipt, sizeof(*receipt));
	if (ret)
		return batch_check(im, ret);
	im->filling->import.mailbox = target->id;
	im->filling->import.uidnext = target->uidnext;
	/* The old server's clients have seen these messages, so they are not \Recent. */
	if (target->first_uid == 1)
		im->filling->import.first_recent = target->uidnext;
	/* The command raises after its deliveries, so later messages need another. */
	return batch_submit(im);
}

int import_batch_subscribe(struct import *im, const char *name)
{
	int ret = batch_reserve(im, 0, 0);

	if (!ret)
		ret = keel_buffer_append(&im->filling->subscriptions, name, strlen(name) + 1);
	return batch_check(im, ret);
}

int import_batch_flush(struct import *im)
{
	const int ret = batch_submit(im);

	return ret ? ret : batch_submit(im);
}
