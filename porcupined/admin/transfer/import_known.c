// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Which messages an import skips: those that the mailbox has, and those for which an earlier import has left a receipt.
 * Both are multisets, so a source that has a message twice yields it twice.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/message/message.h"
#include "porcupined/admin/transfer/import.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"

/* A stored row is the base64 of a random digest, which makes it unique, and of up to this many receipts. */
#define ROW_RECEIPTS (STORE_RECEIPTS_MAX / 4 * 3 / sizeof(struct import_digest) - 1)

/* In an array sorted by digest. Equal ones are taken in order, and the first of them counts how many. */
struct known {
	struct import_digest digest;
	uint32_t taken;
};

struct import_present {
	struct known known; /* valid once read is set */
	bool read;
	uint64_t size, lsn;
};

static int known_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct import_digest));
}

/* Returns the index of the first of n sorted rows that is not below key. */
static size_t rows_search(const void *rows, size_t n, size_t stride, const void *key,
			  int (*compare)(const void *, const void *))
{
	size_t from = 0;

	while (from < n) {
		const size_t middle = from + (n - from) / 2;

		if (compare((const char *)rows + middle * stride, key) < 0)
			from = middle + 1;
		else
			n = middle;
	}
	return from;
}

static bool known_take(void *rows, size_t n, size_t stride, const struct import_digest *digest)
{
	const size_t at = rows_search(rows, n, stride, digest, known_compare);
	struct known *first = at < n ? (void *)((char *)rows + at * stride) : NULL;

	if (!first || at + first->taken >= n || known_compare((char *)first + first->taken * stride, digest))
		return false;
	first->taken++;
	return true;
}

int import_digest_end(EVP_MD_CTX *context, struct import_digest *out)
{
	uint8_t whole[EVP_MAX_MD_SIZE];

	if (!EVP_DigestFinal_ex(context, whole, NULL))
		return -ENOMEM;
	memcpy(out, whole, sizeof(*out));
	return 0;
}

static void context_free(EVP_MD_CTX **context)
{
	EVP_MD_CTX_free(*context);
}

/* ---- receipts ---- */

int import_receipt_make(const struct import_target *target, const char *origin, const struct import_digest *content,
			struct import_digest *out)
{
	KEEL_CLEANUP(context_free) EVP_MD_CTX *context = EVP_MD_CTX_new();

	if (!context || !EVP_DigestInit_ex(context, EVP_sha256(), NULL) ||
	    !EVP_DigestUpdate(context, &target->id, sizeof(target->id)) ||
	    !EVP_DigestUpdate(context, content, sizeof(*content)) || !EVP_DigestUpdate(context, origin, strlen(origin)))
		return -ENOMEM;
	return import_digest_end(context, out);
}

static int receipts_row_load(const char *text, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer row = { 0 };
	struct known receipt = { 0 };
	const size_t size = sizeof(receipt.digest);
	int ret = keel_base64_read(text, strlen(text), &row);

	for (size_t at = size; !ret && at + size <= row.len; at += size) {
		memcpy(&receipt.digest, row.data + at, size);
		ret = keel_buffer_append(arg, &receipt, sizeof(receipt));
	}
	return ret;
}

int import_receipts_load(struct import *im)
{
	const int ret = transfer_each_receipts(im->t, receipts_row_load, &im->receipts);

	if (im->receipts.len)
		qsort(im->receipts.data, im->receipts.len / sizeof(struct known), sizeof(struct known), known_compare);
	return ret;
}

bool import_receipt_take(struct import *im, const struct import_digest *receipt)
{
	return known_take(im->receipts.data, im->receipts.len / sizeof(struct known), sizeof(struct known), receipt);
}

int import_receipts_format(const struct keel_buffer *receipts, struct keel_buffer *rows)
{
	const size_t most = ROW_RECEIPTS * sizeof(struct import_digest);

	for (size_t at = 0; at < receipts->len; at += most) {
		const size_t left = receipts->len - at;
		struct import_digest unique;

		arc4random_buf(&unique, sizeof(unique));
		keel_base64_write(&unique, sizeof(unique), rows);
		keel_base64_write(receipts->data + at, left < most ? left : most, rows);
		keel_buffer_putc(rows, '\0');
	}
	return rows->failed;
}

/* ---- the mailbox's messages ---- */

static int present_compare(const void *one, const void *other)
{
	const struct import_present *a = one, *b = other;

	return (a->size > b->size) - (a->size < b->size);
}

int import_present_load(struct import *im, struct import_target *target)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n = 0;
	const int ret = transfer_messages(im->t, &target->id, &list, &n, NULL);

	if (ret || !n)
		return ret == -ENOENT ? -EIDRM : ret;
	target->present = calloc(n, sizeof(*target->present));
	if (!target->present)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		target->present[i] = (struct import_present){ .size = list[i].size, .lsn = list[i].lsn };
	target->n_present = n;
	qsort(target->present, n, sizeof(*target->present), present_compare);
	return 0;
}

static int present_read_once(const struct transfer *t, const struct store_id *mailbox, struct import_present *present)
{
	KEEL_CLEANUP(mail_read_close) struct mail_read reader = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	KEEL_CLEANUP(context_free) EVP_MD_CTX *context = EVP_MD_CTX_new();
	ssize_t n;
	int ret = transfer_read_open(t, mailbox, present->lsn, &reader);

	if (!ret)
		ret = message_front_append(&front, reader.return_path, reader.delivered_to);
	if (ret)
		return ret;
	if (!context || !EVP_DigestInit_ex(context, EVP_sha256(), NULL) ||
	    !EVP_DigestUpdate(context, front.data, front.len))
		return -ENOMEM;
	while ((n = transfer_read_next(&reader)) > 0)
		if (!EVP_DigestUpdate(context, reader.data, (size_t)n))
			return -ENOMEM;
	return n ? (int)n : import_digest_end(context, &present->known.digest);
}

static int present_read(const struct transfer *t, const struct store_id *mailbox, struct import_present *present)
{
	struct transfer_retry retry = { 0 };
	int ret;

	do {
		ret = present_read_once(t, mailbox, present);
	} while (transfer_retry(t, &retry, &ret));
	return ret;
}

/* Only messages of a size that the source has are ever read. */
int import_present_take(struct import *im, struct import_target *target, uint64_t size,
			const struct import_digest *content)
{
	struct import_present *rows = target->present, key = { .size = size }, above = { .size = size + 1 };
	const size_t first = rows_search(rows, target->n_present, sizeof(*rows), &key, present_compare);
	const size_t n = rows_search(rows, target->n_present, sizeof(*rows), &above, present_compare) - first;

	if (!n)
		return 0;
	rows += first;
	if (!rows->read) {
		for (size_t i = 0; i < n; i++) {
			const int ret = present_read(im->t, &target->id, &rows[i]);

			/* A removed or damaged message matches nothing. */
			if (ret && ret != -ENOENT && ret != -EBADMSG)
				return ret;
			rows[i].read = true;
		}
		qsort(rows, n, sizeof(*rows), known_compare);
	}
	if (!known_take(rows, n, sizeof(*rows), content))
		return 0;
	target->n_matched++;
	return 1;
}
