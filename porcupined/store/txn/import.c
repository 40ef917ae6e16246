// SPDX-License-Identifier: GPL-2.0-or-later
/* What only an import needs: many messages in a transaction, counters of another server, and receipts. */
#include <errno.h>
#include <time.h>

#include "porcupined/store/state.h"
#include "porcupined/store/txn/renew.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define MODSEQS_PER_MS 1000 /* more than a mailbox assigns; the result stays below 2^53 */

int store_txn_deliver_further(struct store_txn *txn, struct store_body **body, const struct store_delivery *deliveries,
			      size_t n)
{
	KEEL_CLEANUP(store_body_free) struct store_body *taken = keel_take(*body);

	/* The further messages may have UIDLs and mailboxes, and the index must find the end of each. */
	txn->extended = txn->modern = txn->filtering = true;
	return txn_message_append(txn, &taken, NULL, deliveries, n);
}

static int counter_append(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			  const struct record_counter *counter, enum txn_guard guard)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	struct txn_record row = {
		.record = { .type = RECORD_COUNTER,
			    .bucket = account->bucket,
			    .account = account->id,
			    .object = *mailbox },
		.guard = guard,
	};
	const int ret = record_put_counter(&payload, counter);

	row.record.length = (uint32_t)payload.len;
	return ret ? ret : txn_record_append(txn, &row, payload.data);
}

int store_txn_mailbox_raise(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			    uint32_t uidnext)
{
	if (uidnext > STORE_IMPORTED_MAX)
		return -EINVAL;
	return counter_append(txn, account, mailbox, &(struct record_counter){ .uidnext = uidnext }, TXN_GUARD_PLACE);
}

/* The mailbox may have been imported or restored before, so clients can know MODSEQs above any fixed number. */
int txn_mailbox_advance(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			uint32_t uidnext)
{
	const struct record_counter counter = { .uidnext = uidnext,
						.modseq = keel_clock_ms(CLOCK_REALTIME) * MODSEQS_PER_MS };

	return counter_append(txn, account, mailbox, &counter, TXN_GUARD_PLACE);
}

int txn_mailbox_start(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
		      uint32_t uidvalidity, uint32_t uidnext)
{
	const struct record_counter counter = { .uidvalidity = uidvalidity,
						.uidnext = uidnext,
						.modseq = keel_clock_ms(CLOCK_REALTIME) * MODSEQS_PER_MS };

	return counter_append(txn, account, mailbox, &counter, TXN_GUARD_NONE);
}

int store_txn_mailbox_restore(struct store_txn *txn, const struct store_account *account,
			      const struct store_id *mailbox, uint32_t uidvalidity)
{
	const int ret = store_txn_mailbox_import(txn, account, mailbox, uidvalidity, 1);

	return ret ? ret : txn_mailbox_advance(txn, account, mailbox, 1);
}

int store_txn_mailbox_renew(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox)
{
	const uint32_t now = (uint32_t)time(NULL);
	struct store_mailbox renewed;
	int ret = store_mailbox_status(txn->store, &account->id, mailbox, &renewed);

	if (ret)
		return ret;
	renewed.uidvalidity = now > renewed.uidvalidity ? now : renewed.uidvalidity + 1;
	ret = txn_mailbox_put(txn, account, &renewed);
	/* Its guard keeps the record above from reviving a removed mailbox. */
	return ret ? ret : store_txn_mailbox_raise(txn, account, mailbox, 1);
}

int store_txn_receipts(struct store_txn *txn, const struct store_account *account, const char *text)
{
	char name[STORE_NAME_MAX] = { RECORD_RECEIPTS };

	if (strlen(text) > STORE_RECEIPTS_MAX)
		return -EINVAL;
	strcpy(name + 1, text);
	txn->extended = true; /* 0.1.0 would show it to clients */
	return store_txn_subscribe(txn, account, name, true);
}
