// SPDX-License-Identifier: GPL-2.0-or-later
/* A row is its name, then the rest as a slice, so that rows of any kind can be sorted and skipped. */
#include "porcupined/mail/wire/rows.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/mail/codec.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

struct row {
	const char *name;
	const uint8_t *rest;
	size_t len;
};

bool rows_are_directory(enum mail_list_kind kind)
{
	return kind == MAIL_LIST_DOMAINS || kind == MAIL_LIST_ACCOUNTS || kind == MAIL_LIST_ALIASES;
}

bool rows_are_visited(enum mail_list_kind kind)
{
	return kind == MAIL_LIST_MAILBOXES || kind == MAIL_LIST_SUBSCRIPTIONS || kind >= MAIL_LIST_PROPERTY ||
	       rows_are_directory(kind);
}

/* Returns the offset at which the rest begins. */
static size_t row_begin(struct codec *c, const char *name)
{
	codec_text(c, &name);
	codec_count(c, 0, 1);
	return c->out->len;
}

static int row_end(const struct codec *c, size_t start)
{
	const uint32_t len = htole32((uint32_t)(c->out->len - start));

	if (!c->out->failed)
		memcpy(c->out->data + start - sizeof(len), &len, sizeof(len));
	return c->out->failed;
}

static int mailbox_collect(const struct store_mailbox *mailbox, void *rows)
{
	struct codec c = codec_writer(rows);
	const size_t start = row_begin(&c, "");

	codec_mailbox(&c, (struct store_mailbox *)mailbox);
	return row_end(&c, start);
}

static int name_collect(const char *name, void *rows)
{
	struct codec c = codec_writer(rows);

	return row_end(&c, row_begin(&c, name));
}

static int account_collect(const struct store_account *account, const struct store_usage *usage, void *rows)
{
	struct codec c = codec_writer(rows);
	const size_t start = row_begin(&c, account->address);

	codec_account(&c, (struct store_account *)account);
	codec_usage(&c, (struct store_usage *)usage);
	return row_end(&c, start);
}

static int alias_collect(const char *alias, const char *targets, void *rows)
{
	struct codec c = codec_writer(rows);
	const size_t start = row_begin(&c, alias);

	codec_text(&c, &targets);
	return row_end(&c, start);
}

static int property_collect(const struct store_property *property, void *rows)
{
	struct codec c = codec_writer(rows);
	const size_t start = row_begin(&c, "");

	codec_property(&c, (struct store_property *)property);
	return row_end(&c, start);
}

void rows_collect(struct mail_list *request, struct keel_buffer *rows)
{
	request->each_mailbox = mailbox_collect;
	request->each_name = name_collect;
	request->each_account = account_collect;
	request->each_alias = alias_collect;
	request->each_property = property_collect;
	request->arg = request->rows = rows;
}

static bool row_read(struct codec *c, struct row *row)
{
	if (!codec_more(c))
		return false;
	codec_text(c, &row->name);
	codec_slice(c, &row->rest, &row->len);
	return codec_ok(c);
}

static int row_visit(const struct mail_list *request, const struct row *row)
{
	struct codec c = codec_reader(row->rest, row->len, NULL);
	struct store_mailbox mailbox;
	struct store_account account;
	struct store_property property = { 0 };
	struct store_usage usage;
	const char *targets;

	switch (request->kind) {
	case MAIL_LIST_MAILBOXES:
		codec_mailbox(&c, &mailbox);
		return codec_finish(&c) ? -EPROTO : request->each_mailbox(&mailbox, request->arg);
	case MAIL_LIST_ACCOUNTS:
		codec_account(&c, &account);
		codec_usage(&c, &usage);
		return codec_finish(&c) ? -EPROTO : request->each_account(&account, &usage, request->arg);
	case MAIL_LIST_ALIASES:
		codec_text(&c, &targets);
		return codec_finish(&c) ? -EPROTO : request->each_alias(row->name, targets, request->arg);
	case MAIL_LIST_PROPERTY:
	case MAIL_LIST_PROPERTIES:
	case MAIL_LIST_KEYS:
		codec_property(&c, &property);
		codec_require(&c, property.value || request->kind == MAIL_LIST_KEYS);
		return codec_finish(&c) ? -EPROTO : request->each_property(&property, request->arg);
	default:
		return request->each_name(row->name, request->arg);
	}
}

int rows_visit(const struct mail_list *request, const struct keel_buffer *rows)
{
	struct codec c = codec_reader(rows->data, rows->len, NULL);
	struct row row;
	int ret = 0;

	while (!ret && row_read(&c, &row))
		ret = row_visit(request, &row);
	return ret ? ret : codec_finish(&c);
}

static int row_compare(const void *a, const void *b)
{
	return strcmp(((const struct row *)a)->name, ((const struct row *)b)->name);
}

static int row_compare_position(const void *a, const void *b)
{
	char one[STORE_ADDRESS_MAX], other[STORE_ADDRESS_MAX];

	return strcmp(query_name_position(((const struct row *)a)->name, one),
		      query_name_position(((const struct row *)b)->name, other));
}

static bool row_is_selected(const struct mail_list *request, const struct rows_shard *shard, const struct row *row)
{
	struct codec c = codec_reader(row->rest, row->len, NULL);
	struct store_account account = { 0 };
	uint16_t bucket;

	if (request->kind != MAIL_LIST_ACCOUNTS) {
		bucket = address_bucket(row->name);
		return bucket >= shard->first && bucket <= shard->last;
	}
	/* A renamed account is not in the bucket of its address. */
	codec_account(&c, &account);
	if (!codec_ok(&c))
		return true; /* row_visit() reports it */
	return account.bucket >= shard->first && account.bucket <= shard->last;
}

struct merge {
	struct keel_buffer rows; /* struct row */
	struct row bound;        /* the least last row of the shards that have reached their limit; no name: none has */
};

static void merge_exit(struct merge *merge)
{
	keel_buffer_free(&merge->rows);
}

static int merge_add(struct merge *merge, const struct mail_list *request, const struct rows_shard *shard)
{
	struct codec c = codec_reader(shard->rows.data, shard->rows.len, NULL);
	struct row row;

	/* Rows of other buckets count too: a replica that has yet to split spends its limit on them. */
	for (size_t count = 1; row_read(&c, &row); count++) {
		if (row_is_selected(request, shard, &row))
			keel_buffer_append(&merge->rows, &row, sizeof(row));
		if (count != shard->limit)
			continue;
		if (!merge->bound.name || row_compare_position(&row, &merge->bound) < 0)
			merge->bound = row;
	}
	if (merge->rows.failed)
		return merge->rows.failed;
	return codec_finish(&c);
}

int rows_merge(const struct mail_list *request, const struct rows_shard *shards, size_t n, struct rows_rest *rest)
{
	KEEL_CLEANUP(merge_exit) struct merge merge = { 0 };
	const uint32_t limit = request->query ? request->query->limit : 0;
	char position[STORE_ADDRESS_MAX];
	size_t count, visited = 0;
	struct row *rows;
	int ret = 0;

	rest->limit = 0;
	if (n == 1 && !request->query)
		return rows_visit(request, &shards->rows);
	for (size_t i = 0; !ret && i < n; i++)
		ret = merge_add(&merge, request, &shards[i]);
	if (ret)
		return ret;
	rows = (struct row *)(void *)merge.rows.data;
	count = merge.rows.len / sizeof(*rows);
	if (count)
		qsort(rows, count, sizeof(*rows), request->query ? row_compare_position : row_compare);
	if (limit && count > limit)
		count = limit;
	for (; !ret && visited < count; visited++) {
		if (merge.bound.name && row_compare_position(&rows[visited], &merge.bound) > 0)
			break;
		ret = row_visit(request, &rows[visited]);
	}
	if (ret || !merge.bound.name)
		return ret;
	rest->limit = limit - (uint32_t)visited;
	snprintf(rest->after, sizeof(rest->after), "%s", query_name_position(merge.bound.name, position));
	return 0;
}
