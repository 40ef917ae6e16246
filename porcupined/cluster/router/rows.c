// SPDX-License-Identifier: GPL-2.0-or-later
/* A row is its name, then the rest as a slice, so that rows of any kind can be sorted and skipped. */
#include "porcupined/cluster/router/rows.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/auth/address.h"
#include "porcupined/mail/codec.h"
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

/* A renamed account is not in the bucket of its address. */
static uint16_t row_bucket(enum mail_list_kind kind, const struct row *row)
{
	struct codec c = codec_reader(row->rest, row->len, NULL);
	struct store_account account = { 0 };

	if (kind != MAIL_LIST_ACCOUNTS)
		return address_bucket(row->name);
	codec_account(&c, &account);
	return codec_ok(&c) ? account.bucket : address_bucket(row->name);
}

int rows_merge(const struct mail_list *request, const struct rows_shard *shards, size_t n)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer all = { 0 };
	struct row row, *rows;
	int ret = 0;

	if (n == 1)
		return rows_visit(request, &shards->rows);
	for (const struct rows_shard *shard = shards; !ret && shard < shards + n; shard++) {
		struct codec c = codec_reader(shard->rows.data, shard->rows.len, NULL);

		while (row_read(&c, &row)) {
			const uint16_t bucket = row_bucket(request->kind, &row);

			if (bucket >= shard->first && bucket <= shard->last)
				keel_buffer_append(&all, &row, sizeof(row));
		}
		ret = all.failed ? all.failed : codec_finish(&c);
	}
	rows = (struct row *)(void *)all.data;
	if (!ret && rows)
		qsort(rows, all.len / sizeof(row), sizeof(row), row_compare);
	for (size_t i = 0; !ret && rows && i < all.len / sizeof(row); i++)
		ret = row_visit(request, &rows[i]);
	return ret;
}
