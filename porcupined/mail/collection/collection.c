// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a collection. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/collection/calls.h"
#include "porcupined/mail/feature.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/worker.h"

#define STEP_MESSAGES_MAX 256u

void collection_init(struct collection *collection, struct mail *mail, const struct store_account *account,
		     const char *name)
{
	keel_assert(strlen(name) < COLLECTION_NAME_MAX && !strchr(name, MAIL_DELIMITER));
	*collection = (struct collection){ .mail = mail, .account = *account };
	snprintf(collection->name, sizeof(collection->name), "%s", name);
}

void collection_exit(struct collection *collection)
{
	collection_table_exit(&collection->table);
}

bool collections_are_available(struct mail *mail)
{
	return mail_version(mail) >= CLUSTER_VERSION_COLLECTIONS;
}

struct collection_names collection_names(const struct collection *collection)
{
	struct collection_names names;

	snprintf(names.mailbox, sizeof(names.mailbox), COLLECTION_PREFIX "%s", collection->name);
	snprintf(names.journal, sizeof(names.journal), COLLECTION_JOURNAL_KEY "%s", collection->name);
	return names;
}

/* ---- messages ---- */

int collection_message_read(const struct collection *collection, const struct store_message *message,
			    enum message_extent_kind extent, struct keel_buffer *out)
{
	struct mail_read read = { .call.synced = true,
				  .account = &collection->account,
				  .mailbox = message->mailbox,
				  .lsn = message->lsn,
				  .extent.kind = extent };

	/* A table has up to 100,000 headers, and other users' logins need the same threads. */
	if (!keel_worker_yield())
		return -ECANCELED;
	mail_read_open(collection->mail, &read);
	/* Another replica than that of the listing may have answered. */
	if (read.call.error == -ENOENT) {
		read.call = (struct mail_call){ 0 };
		mail_read_open(collection->mail, &read);
	}
	if (read.call.error)
		return read.call.error;
	while (mail_read_next(&read) == MAIL_DONE && read.len) {
		if (keel_buffer_append(out, read.data, read.len))
			break;
		if (extent == MESSAGE_EXTENT_HEADER && out->len >= RESOURCE_HEADER_MAX)
			break;
	}
	mail_read_close(&read);
	return read.call.error ? read.call.error : out->failed;
}

int collection_read(const struct collection *collection, const struct collection_row *row, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer whole = { 0 };
	const int ret = collection_message_read(collection, &row->message, MESSAGE_EXTENT_WHOLE, &whole);
	const size_t header_len = resource_header_length(whole.data, whole.len);

	if (ret)
		return ret;
	if (!header_len)
		return -EBADMSG;
	return keel_buffer_append(out, whole.data + header_len, whole.len - header_len);
}

/* ---- the table ---- */

/* Reads the journal and the mailbox's status. Every change of the collection changes *stamp. */
static int head_read(struct collection *collection, uint64_t *stamp)
{
	const struct collection_names names = collection_names(collection);
	struct mail_list list = { .account = &collection->account, .name = names.mailbox, .with_collections = true };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct store_mailbox mailbox = { 0 };
	int ret = property_read(properties_of(collection->mail, &collection->account), names.journal, &value,
				&collection->journal_lsn);

	if (ret)
		return ret;
	ret = mail_mailbox_find(collection->mail, &list, &mailbox);
	if (ret && ret != -ENOENT)
		return ret;
	collection_journal_parse(value.data, value.len, &collection->journal);
	collection->mailbox = mailbox.id;
	collection->messages = mailbox.usage.messages;
	collection->uidnext = mailbox.uidnext;
	*stamp = collection_hash(mailbox.highestmodseq, &mailbox.id, sizeof(mailbox.id));
	*stamp = collection_hash(*stamp, &mailbox.usage, sizeof(mailbox.usage));
	/* After a restore of the whole store, the mailbox's numbers can come again. */
	*stamp = collection_hash(*stamp, value.data, value.len) | 1;
	return 0;
}

/* After a restore the journal is behind the table. Such a token is still right until the stamp changes, and then unknown. */
int collection_peek(struct collection *collection, char token[COLLECTION_TOKEN_SIZE])
{
	struct collection_token present = { 0 };
	const int ret = head_read(collection, &present.stamp);

	if (ret)
		return ret;
	collection->peeked = present.stamp;
	if (collection->journal.n)
		present.state = collection->journal.states[0];
	collection_token_format(&present, token);
	return 0;
}

/* A damaged message is left out until a repair or a restore replaces it. */
static int row_load(const struct store_message *message, struct collection_row **out, void *collection)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };
	int ret = collection_message_read(collection, message, MESSAGE_EXTENT_HEADER, &bytes);

	if (!ret)
		ret = collection_row_new(message, bytes.data, bytes.len, out);
	return ret == -ENOENT || ret == -EBADMSG ? 0 : ret;
}

static int table_load(struct collection *collection, bool *is_whole)
{
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES,
				  .account = &collection->account,
				  .mailbox = collection->mailbox };
	int ret;

	collection->stamp = 0;
	if (!store_id_is_zero(&list.mailbox) && mail_list(collection->mail, &list) != MAIL_DONE)
		return list.call.error;
	ret = collection_table_update(&collection->table, list.messages, list.n, row_load, collection);
	free(list.messages);
	*is_whole = collection->table.n == list.n;
	return ret;
}

static bool table_is_at_head(const struct collection *collection)
{
	return collection->table.n == collection->messages &&
	       collection_state_equals(collection->table.state, collection->journal.states[0]);
}

/*
 * Follows a few changes of clients by their messages alone, so that a change costs no listing of all. Returns whether
 * that has led to the state of the journal. Otherwise a restore or a sweep has happened too, or another writer is ahead.
 */
static bool table_step(struct collection *collection)
{
	const struct collection_journal *journal = &collection->journal;
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES,
				  .account = &collection->account,
				  .mailbox = collection->mailbox,
				  .until = collection->uidnext - collection->table_uidnext };
	int ret = 0;

	if (!collection->stamp || memcmp(&collection->mailbox, &collection->table_mailbox, sizeof(list.mailbox)) != 0)
		return false;
	if (!list.until || list.until > STEP_MESSAGES_MAX || !journal->n)
		return false;
	if (!collection_journal_leads(journal, collection->table.state, journal->states[0]))
		return false;
	if (mail_list(collection->mail, &list) != MAIL_DONE)
		return false;
	for (size_t i = 0; !ret && i < list.n; i++) {
		struct collection_row *row = NULL;

		if (list.messages[i].uid < collection->table_uidnext)
			continue;
		ret = row_load(&list.messages[i], &row, collection);
		if (row)
			ret = collection_table_replace(&collection->table, row);
	}
	free(list.messages);
	return !ret && table_is_at_head(collection);
}

static int table_mark(struct collection *collection, uint64_t stamp)
{
	collection->stamp = stamp;
	collection->table_mailbox = collection->mailbox;
	collection->table_uidnext = collection->uidnext;
	return 0;
}

/* stamp is from head_read(). The table and the journal belong together once a listing has passed without a change. */
static int table_follow(struct collection *collection, uint64_t stamp)
{
	if (stamp == collection->stamp)
		return 0;
	if (table_step(collection))
		return table_mark(collection, stamp);
	for (unsigned i = 0; i < COLLECTION_ATTEMPTS_MAX; i++) {
		const uint64_t before = stamp;
		bool is_whole = false;
		int ret = table_load(collection, &is_whole);

		if (!ret)
			ret = head_read(collection, &stamp);
		if (ret)
			return ret;
		if (stamp != before)
			continue;
		/* A repair changes no number, so the next call tries the damaged messages again. */
		return table_mark(collection, is_whole ? stamp : 0);
	}
	return -EAGAIN;
}

/* In a cluster, each reading of the head is a round trip to the shard's leader. */
static int head_take(struct collection *collection, uint64_t *stamp)
{
	*stamp = collection->peeked;
	collection->peeked = 0;
	return *stamp ? 0 : head_read(collection, stamp);
}

int collection_refresh(struct collection *collection)
{
	uint64_t stamp;
	const int ret = head_take(collection, &stamp);

	return ret ? ret : table_follow(collection, stamp);
}

/* ---- changes since a token ---- */

static int resources_visit(const struct collection_table *table, const struct collection_sync *sync)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < table->n; i++)
		if (!table->rows[i]->resource.is_deletion && collection_table_counts(table, i))
			ret = sync->visit(&table->rows[i]->resource, sync->arg);
	return ret;
}

static int changes_visit(const struct collection_table *table, const struct collection_sync *sync, uint64_t since)
{
	int ret = 0;

	for (size_t i = collection_table_seek_after(table, since); !ret && i < table->n; i++)
		if (collection_row_counts(table, table->by_version[i]))
			ret = sync->visit(&table->by_version[i]->resource, sync->arg);
	return ret;
}

int collection_sync(struct collection *collection, struct collection_sync *sync)
{
	const struct collection_table *table = &collection->table;
	struct collection_token known = { 0 };
	const bool has_token = collection_token_parse(sync->token, &known);
	uint64_t stamp;
	int ret = head_take(collection, &stamp);

	if (ret)
		return ret;
	sync->is_full = false;
	if (has_token && known.stamp == stamp) {
		collection_token_format(&known, sync->next);
		return 0;
	}
	ret = table_follow(collection, stamp);
	if (ret)
		return ret;
	sync->is_full = !has_token || !collection_journal_leads(&collection->journal, known.state, table->state);
	collection_token_format(&(struct collection_token){ .state = table->state, .stamp = collection->stamp },
				sync->next);
	return sync->is_full ? resources_visit(table, sync) : changes_visit(table, sync, known.state.top);
}
