// SPDX-License-Identifier: GPL-2.0-or-later
/* Stores messages of the backup in batches. Those that shared a body share it again, within each shard. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/backup/restore.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define BATCH_BYTES (1u << 20)

/* The latest restored entry with a body of the backup. Accounts come by bucket, so one shard follows another. */
struct restore_source {
	struct store_id mailbox;
	uint64_t lsn; /* 0: none yet */
	uint16_t bucket;
};

/* ---- shared bodies ---- */

int restore_sources_init(struct restore *restore)
{
	const int ret = store_saved_shared_bodies(restore->saved, &restore->shared);

	if (ret)
		return ret;
	restore->sources = calloc(restore->shared.len / sizeof(struct store_id) + 1, sizeof(*restore->sources));
	return restore->sources ? 0 : -ENOMEM;
}

int restore_id_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct store_id));
}

/* Returns NULL for a body that is not shared. */
static struct restore_source *source_find(const struct restore *restore, const struct store_saved_body *body)
{
	const struct store_id *ids = (const void *)restore->shared.data, *found;

	if (!restore->shared.len)
		return NULL;
	found = bsearch(&body->id, ids, restore->shared.len / sizeof(*ids), sizeof(*ids), restore_id_compare);
	return found ? &restore->sources[found - ids] : NULL;
}

static struct store_origin origin_find(const struct restore_batch *batch, const struct store_saved_body *body)
{
	const struct restore_source *source = source_find(batch->restore, body);
	struct mail *mail = batch->restore->admin->mail;

	if (!source || mail_shard_last(mail, source->bucket) != mail_shard_last(mail, batch->owner.bucket))
		return (struct store_origin){ .lsn = 0 };
	return (struct store_origin){ .lsn = source->lsn, .reference = source->mailbox };
}

/* ---- keywords ---- */

static bool message_has_keyword(const struct store_saved_message *message, unsigned index)
{
	if (index < STORE_FLAG_KEYWORDS)
		return message->entry.flags >> (STORE_KEYWORD_SHIFT + index) & 1;
	return message->keywords && message->keywords->bits[index / 8] >> index % 8 & 1;
}

/* The account may have given the index to another name. One without a free index is marked with STORE_KEYWORDS. */
static int keyword_look_up(struct restore_batch *batch, unsigned index)
{
	struct mail_submit submit = { .command = MAIL_KEYWORD,
				      .account = batch->account,
				      .name = batch->saved->keywords[index] };
	const int ret = restore_submit(batch->restore, &submit);

	if (ret == -ENOSPC) {
		restore_note(batch->restore, "%s: the keyword %s is dropped, because the account has %d",
			     batch->account->address, submit.name, STORE_KEYWORDS);
		submit.keyword = STORE_KEYWORDS;
	} else if (ret) {
		return ret;
	}
	batch->keywords[index] = (uint16_t)(submit.keyword + 1);
	return 0;
}

static int keywords_translate(struct restore_batch *batch, const struct store_saved_message *message, uint32_t *flags,
			      struct store_keyword_set *set)
{
	const unsigned end = message->keywords ? STORE_KEYWORDS : STORE_FLAG_KEYWORDS;

	*set = (struct store_keyword_set){ 0 };
	*flags &= ~(((1u << STORE_FLAG_KEYWORDS) - 1) << STORE_KEYWORD_SHIFT);
	for (unsigned i = 0; batch->saved->keywords && i < end; i++) {
		unsigned index;
		int ret;

		if (!message_has_keyword(message, i) || !batch->saved->keywords[i])
			continue;
		ret = batch->keywords[i] ? 0 : keyword_look_up(batch, i);
		if (ret)
			return ret;
		index = batch->keywords[i] - 1u;
		if (index < STORE_FLAG_KEYWORDS)
			*flags |= 1u << (STORE_KEYWORD_SHIFT + index);
		else if (index < STORE_KEYWORDS)
			set->bits[index / 8] |= (uint8_t)(1u << index % 8);
	}
	return 0;
}

/* ---- batches ---- */

void restore_batch_init(struct restore_batch *batch, struct restore *restore, const struct store_saved_account *saved,
			const struct store_account *account, bool is_kept)
{
	batch->restore = restore;
	batch->saved = saved;
	batch->account = account;
	batch->owner = is_kept ? store_hidden_account(STORE_KEPT, account->bucket) : *account;
	batch->count = is_kept ? &restore->kept_messages : &restore->messages;
}

void restore_batch_exit(struct restore_batch *batch)
{
	mail_body_close(&batch->body);
}

/* A shared body is sent too, for a replica that does not find its source. */
static int batch_read(struct restore_batch *batch, size_t index)
{
	struct store_origin *origin = &batch->deliveries[index].origin;
	int ret = 0;

	if (!batch->body.spool)
		ret = mail_body_open_accepted(batch->restore->admin->mail, &batch->body);
	origin->start = batch->body.size;
	if (!ret)
		ret = store_saved_read(batch->restore->saved, batch->bodies[index], restore_body_append, &batch->body);
	origin->length = batch->body.size - origin->start;
	return ret;
}

static int batch_submit(struct restore_batch *batch)
{
	struct mail_submit submit = { .command = MAIL_RESTORE,
				      .account = &batch->owner,
				      .body = &batch->body,
				      .deliveries = batch->deliveries,
				      .n_deliveries = batch->n,
				      .reports = batch->reports };
	int ret = 0;

	if (batch->n)
		ret = restore_submit(batch->restore, &submit);
	mail_body_close(&batch->body);
	return ret;
}

static int batch_submit_unshared(struct restore_batch *batch)
{
	for (size_t i = 0; i < batch->n; i++) {
		const int ret = batch_read(batch, i);

		if (ret)
			return ret;
		batch->deliveries[i].origin.lsn = 0;
	}
	return batch_submit(batch);
}

int restore_batch_flush(struct restore_batch *batch)
{
	int ret = batch_submit(batch);

	/* A user has deleted a source, or a split has moved it to another shard. */
	if (ret == -ENOENT)
		ret = batch_submit_unshared(batch);
	if (ret)
		return ret;
	for (size_t i = 0; i < batch->n; i++) {
		struct restore_source *source = source_find(batch->restore, batch->bodies[i]);

		if (source)
			*source = (struct restore_source){ .mailbox = batch->reports[i].mailbox,
							   .lsn = batch->reports[i].lsn,
							   .bucket = batch->owner.bucket };
	}
	*batch->count += batch->n;
	batch->n = 0;
	return restore_progress(batch->restore);
}

static bool batch_accepts(const struct restore_batch *batch, const struct store_delivery *delivery)
{
	if (!batch->n)
		return true;
	/* A transaction that has bodies must begin with one. */
	if (batch->deliveries->origin.lsn && !delivery->origin.lsn)
		return false;
	return batch->n < RESTORE_BATCH_MESSAGES && batch->body.size + delivery->size <= BATCH_BYTES;
}

int restore_batch_add(struct restore_batch *batch, const struct store_saved_message *message,
		      struct store_delivery delivery)
{
	int ret = 0;

	if (batch->restore->selection.dry_run) {
		++*batch->count;
		return 0;
	}
	delivery.origin = origin_find(batch, &message->body);
	if (!batch_accepts(batch, &delivery))
		ret = restore_batch_flush(batch);
	if (!ret)
		ret = keywords_translate(batch, message, &delivery.flags, &batch->sets[batch->n]);
	if (ret)
		return ret;
	keel_assert(batch->n < RESTORE_BATCH_MESSAGES);
	/* The flush may have stored this body. */
	delivery.origin = origin_find(batch, &message->body);
	delivery.keywords = &batch->sets[batch->n];
	batch->deliveries[batch->n] = delivery;
	batch->bodies[batch->n] = &message->body;
	ret = batch_read(batch, batch->n);
	if (ret == -EBADMSG) {
		batch->restore->messages_damaged++;
		return 1;
	}
	batch->n += !ret;
	return ret;
}
