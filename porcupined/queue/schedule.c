// SPDX-License-Identifier: GPL-2.0-or-later
/* The format of a record is in Documentation/abi/store.md. */
#include "porcupined/queue/schedule.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/queue/claim.h"
#include "porcupined/queue/intake.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define KEY_SIZE 48
#define VALUE_SIZE 768
#define BATCH_MAX 1000
#define CALL_TIMEOUT_MS 10000
#define STORE_AGAIN_SECONDS 5

/* The numbers that begin a record, in order. Times are Unix seconds. */
enum field { FIELD_ARRIVED, FIELD_MODSEQ, FIELD_ATTEMPTS, FIELD_DUE, FIELD_CLAIM_END, FIELD_COUNT };

/* A load or a store of one queue's records. A queue has one at a time. */
struct transfer {
	struct outbound *outbound;
	struct outbound_queue *queue;
	void (*start)(struct transfer *transfer); /* runs once the account is known */
	struct mail_account find;
	struct store_account account;
	char prefix[KEY_SIZE];

	struct mail_list list;
	uint64_t term;           /* the queue's, at the start of the load */
	struct keel_buffer rows; /* for each record its key's LSN, a space, its value and a NUL */

	struct mail_submit submit;
	struct store_property_edit *edits;
	struct record {
		uint64_t lsn;
		char key[KEY_SIZE], value[VALUE_SIZE];
	} * records;
};

static void transfer_free(struct transfer *transfer)
{
	transfer->queue->transferring = false;
	dispatch_soon(transfer->outbound);
	keel_buffer_free(&transfer->rows);
	free(transfer->edits);
	free(transfer->records);
	free(transfer);
}

static uint64_t queue_number(const struct outbound_queue *queue, uint64_t lsn)
{
	return mail_queue_number(&(struct store_message){ .mailbox = queue->account.id, .lsn = lsn });
}

static uint64_t unix_from_monotonic(uint64_t due)
{
	const uint64_t now = dispatch_now();

	return (uint64_t)time(NULL) + (due > now ? due - now : 0);
}

/* The limit keeps a wrong clock, here or on the node that wrote the record, from delaying mail further. */
static uint64_t monotonic_from_unix(uint64_t due, uint64_t limit)
{
	const uint64_t now = (uint64_t)time(NULL);
	const uint64_t left = due > now ? due - now : 0;

	return dispatch_now() + (left < limit ? left : limit);
}

/* ---- loading ---- */

/* Advances *text to the last reply. */
static bool record_parse(const char **text, uint64_t fields[FIELD_COUNT])
{
	for (size_t i = 0; i < FIELD_COUNT; i++) {
		if (keel_number_read(text, KEEL_DECIMAL, INT64_MAX, &fields[i]) || **text != ' ')
			return false;
		++*text;
	}
	return true;
}

static void record_apply(const struct rules_queue *rules, struct item *item, const char *text)
{
	uint64_t fields[FIELD_COUNT];
	uint64_t due = item->due;

	item->schedule.exists = true;
	/* After a restore, an entry can have the number of an earlier one. */
	if (!record_parse(&text, fields) || fields[FIELD_ARRIVED] != item->message.date)
		return;
	/* This node has made the last attempt itself. */
	if (item->busy || item->schedule.changed || fields[FIELD_ATTEMPTS] < item->attempts)
		return;
	item->attempts = item->schedule.attempts = (unsigned)fields[FIELD_ATTEMPTS];
	item->schedule.modseq = item->message.modseq;
	free(item->said);
	item->said = strdup(text);
	/* A later change of the entry may be a retry that no node has seen. */
	if (item->attempts && fields[FIELD_MODSEQ] < item->message.modseq)
		due = 0;
	else if (item->attempts)
		due = monotonic_from_unix(fields[FIELD_DUE], rules->retry_most);
	if (fields[FIELD_CLAIM_END] && fields[FIELD_MODSEQ] == item->message.modseq && claim_is_foreign(item)) {
		item->clear_due = monotonic_from_unix(fields[FIELD_CLAIM_END], rules->claim_timeout + 1);
		item->schedule.has_claim = true;
	}
	dispatch_release(item, due);
}

static void rows_apply(const struct transfer *transfer)
{
	struct outbound_queue *queue = transfer->queue;
	const char *rows = (const char *)transfer->rows.data;

	for (size_t at = 0; at < transfer->rows.len; at += strlen(rows + at) + 1) {
		const char *text = rows + at;
		struct item *item;
		uint64_t lsn;

		if (keel_number_read(&text, KEEL_DECIMAL, INT64_MAX, &lsn) || *text != ' ')
			continue;
		item = dispatch_find(transfer->outbound, queue_number(queue, lsn));
		if (item)
			record_apply(&transfer->outbound->rules->queue, item, text + 1);
		else if (lsn < queue->newest) /* its entry has left while no node kept the schedule */
			keel_buffer_append(&queue->changed, &lsn, sizeof(lsn));
	}
}

static int row_collect(const struct store_property *property, void *arg)
{
	struct transfer *transfer = arg;

	keel_buffer_printf(&transfer->rows, "%s %.*s", property->key + strlen(transfer->prefix), (int)property->len,
			   (const char *)property->value);
	return keel_buffer_putc(&transfer->rows, '\0');
}

static void load_done(struct mail_call *call)
{
	struct transfer *transfer = KEEL_CONTAINER_OF(call, struct transfer, list.call);
	struct outbound_queue *queue = transfer->queue;

	if (transfer->term == queue->term && call->error != -ECANCELED && !transfer->outbound->halted) {
		/* The account may be in another shard, whose outage must not stop this queue. */
		if (call->error)
			keel_log(KEEL_LOG_WARNING, "cannot read the queue's schedule; deferred mail is sent now", "why",
				 strerror(-call->error), NULL);
		else
			rows_apply(transfer);
		dispatch_park(transfer->outbound, queue, false);
	}
	transfer_free(transfer);
}

static void load_start(struct transfer *transfer)
{
	struct mail_list *list = &transfer->list;

	*list = (struct mail_list){
		.call = { .box = transfer->outbound->box, .done = load_done, .timeout_ms = CALL_TIMEOUT_MS },
		.kind = MAIL_LIST_PROPERTIES,
		.account = &transfer->account,
		.key = transfer->prefix,
		.each_property = row_collect,
		.arg = transfer
	};
	list->call.error = transfer->find.call.error;
	if (list->call.error || mail_list(transfer->outbound->node->mail, list) != MAIL_PENDING)
		load_done(&list->call);
}

/* ---- storing ---- */

static void store_done(struct mail_call *call)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	struct transfer *transfer = KEEL_CONTAINER_OF(call, struct transfer, submit.call);
	struct outbound_queue *queue = transfer->queue;

	if (call->error && call->error != -ECANCELED) {
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot store the queue's schedule", "why",
				 strerror(-call->error), NULL);
		queue->store_due = dispatch_now() + STORE_AGAIN_SECONDS;
		/* A repeat by a former owner could replace newer records. */
		for (size_t i = 0; queue->owned && i < transfer->submit.n_properties; i++)
			keel_buffer_append(&queue->changed, &transfer->records[i].lsn, sizeof(uint64_t));
	}
	transfer->outbound->settling--;
	transfer_free(transfer);
}

static struct store_property_edit record_build(const struct transfer *transfer, struct record *record)
{
	struct item *item = dispatch_find(transfer->outbound, queue_number(transfer->queue, record->lsn));
	struct store_property_edit edit = { .property = { .key = record->key, .value = record->value } };

	snprintf(record->key, sizeof(record->key), "%.24s%" PRIu64, transfer->prefix, record->lsn);
	if (!item) {
		edit.remove = true;
		return edit;
	}
	item->schedule.changed = false;
	snprintf(record->value, sizeof(record->value), "%" PRIu64 " %" PRIu64 " %u %" PRIu64 " %" PRIu64 " %.600s",
		 item->message.date, item->message.modseq, item->attempts, unix_from_monotonic(item->due),
		 claim_is_foreign(item) ? unix_from_monotonic(item->clear_due) : 0, item->said ? item->said : "");
	edit.property.len = strlen(record->value);
	return edit;
}

static void store_start(struct transfer *transfer)
{
	struct keel_buffer *changed = &transfer->queue->changed;
	const size_t waiting = changed->len / sizeof(uint64_t);
	const size_t n = waiting < BATCH_MAX ? waiting : BATCH_MAX;
	struct mail_submit *submit = &transfer->submit;

	transfer->edits = calloc(n, sizeof(*transfer->edits));
	transfer->records = calloc(n, sizeof(*transfer->records));
	*submit = (struct mail_submit){
		.call = { .box = transfer->outbound->box, .done = store_done, .timeout_ms = CALL_TIMEOUT_MS },
		.command = MAIL_UPDATE,
		.account = &transfer->account,
		.properties = transfer->edits
	};
	if (!transfer->edits || !transfer->records) {
		submit->call.error = -ENOMEM;
		store_done(&submit->call);
		return;
	}
	for (size_t i = 0; i < n; i++) {
		memcpy(&transfer->records[i].lsn, changed->data + i * sizeof(uint64_t), sizeof(uint64_t));
		transfer->edits[i] = record_build(transfer, &transfer->records[i]);
	}
	keel_buffer_drop(changed, n * sizeof(uint64_t));
	if (!changed->len)
		keel_buffer_free(changed);
	submit->n_properties = n;
	submit->call.error = transfer->find.call.error;
	if (submit->call.error || mail_submit(transfer->outbound->node->mail, submit) != MAIL_PENDING)
		store_done(&submit->call);
}

/* ---- both ---- */

static void account_found(struct mail_call *call)
{
	struct transfer *transfer = KEEL_CONTAINER_OF(call, struct transfer, find.call);

	if (!call->error)
		transfer->outbound->account = transfer->account;
	transfer->start(transfer);
}

static void transfer_start(struct outbound *outbound, struct outbound_queue *queue,
			   void (*start)(struct transfer *transfer))
{
	struct transfer *transfer = malloc(sizeof(*transfer));

	/* The next tick tries again. */
	if (!transfer)
		return;
	*transfer = (struct transfer){
		.outbound = outbound, .queue = queue, .start = start, .account = outbound->account, .term = queue->term
	};
	snprintf(transfer->prefix, sizeof(transfer->prefix), QUEUE_SCHEDULE_KEY "%" PRIu64 "/",
		 queue_number(queue, 0) >> MAIL_QUEUE_SHIFT);
	queue->transferring = true;
	/* A shutdown waits for the records. */
	outbound->settling += start == store_start;
	transfer->find =
		(struct mail_account){ { .box = outbound->box, .done = account_found, .timeout_ms = CALL_TIMEOUT_MS },
				       QUEUE_ADDRESS,
				       &transfer->account };
	/* A member may have had no replica of the account at its start. */
	if (!store_id_is_zero(&transfer->account.id) ||
	    mail_account(outbound->node->mail, &transfer->find) != MAIL_PENDING)
		account_found(&transfer->find.call);
}

void schedule_run(struct outbound *outbound)
{
	for (struct outbound_queue *queue = &outbound->queue; queue; queue = queue->next) {
		const bool gained = queue->owned && queue->parked && intake_is_loaded(queue->intake);

		if (queue->transferring)
			continue;
		if (gained && !queue->items_n)
			dispatch_park(outbound, queue, false);
		else if (gained)
			transfer_start(outbound, queue, load_start);
		else if (queue->changed.len && queue->store_due <= dispatch_now())
			transfer_start(outbound, queue, store_start);
	}
}
