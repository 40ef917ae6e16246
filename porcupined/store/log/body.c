/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message body while it comes in: in memory while small, in an unnamed file when it is large or memory is short. */
#include "porcupined/store/log/body.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/sha256.h"

#define BODY_FIRST 7936u         /* first allocation: most messages fit */
#define BODY_PRESSED (64u << 10) /* memory a body may keep once all of them hold total_memory */
#define BODY_PIECE (64u << 10)   /* of a copy */

/* One budget for all stores of the process. */
static _Atomic uint64_t body_bytes;

static void charge(struct store_body *b)
{
	uint64_t now = b->memory.cap + b->table.cap;

	if (now == b->charged)
		return;
	atomic_fetch_add_explicit(&body_bytes, now - b->charged, memory_order_relaxed);
	keel_gauge_add(&store_metric.body_memory, (int64_t)(now - b->charged));
	b->charged = now;
}

int store_body_new(struct store *store, struct store_body **out)
{
	struct store_body *b = calloc(1, sizeof(*b));

	if (!b)
		return -ENOMEM;
	b->store = store;
	b->spill = -1;
	keel_buffer_init(&b->memory, 0);
	if (keel_buffer_reserve(&b->memory, BODY_FIRST)) {
		free(b);
		return -ENOMEM;
	}
	b->memory.len = RECORD_HEADER;
	charge(b);
	*out = b;
	return 0;
}

void store_body_free(struct store_body **body)
{
	struct store_body *b = keel_take(*body);

	if (!b)
		return;
	keel_buffer_free(&b->memory);
	keel_buffer_free(&b->table);
	charge(b);
	if (b->spill >= 0)
		close(b->spill);
	EVP_MD_CTX_free(b->digest);
	free(b);
}

static int spill_open(struct store_body *b)
{
	b->spill = openat(b->store->dir, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (b->spill < 0 && (errno == EOPNOTSUPP || errno == EISDIR)) {
		char name[32];

		/* A file system without O_TMPFILE: a name that goes at once. */
		snprintf(name, sizeof(name), "spill-%p", (void *)b);
		b->spill = openat(b->store->dir, name, O_CREAT | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
		if (b->spill >= 0)
			unlinkat(b->store->dir, name, 0);
	}
	if (b->spill < 0)
		return -errno;
	b->digest = EVP_MD_CTX_new();
	if (!b->digest || !EVP_DigestInit_ex(b->digest, keel_sha256(), NULL))
		return -ENOMEM;
	keel_count(&store_metric.spilled);
	return 0;
}

/* Moves what memory holds to the file. */
static int spill(struct store_body *b)
{
	const uint8_t *at = b->memory.data + RECORD_HEADER;
	size_t n = b->memory.len - RECORD_HEADER;
	int r = b->spill < 0 ? spill_open(b) : 0;

	if (r)
		return r;
	b->crc = crc32c(b->crc, at, n);
	if (!EVP_DigestUpdate(b->digest, at, n))
		return -EIO;
	r = keel_disk_pwrite(b->spill, at, n, (off_t)b->spilled);
	if (r)
		return r;
	b->spilled += n;
	b->memory.len = RECORD_HEADER;
	return 0;
}

int store_body_append(struct store_body *b, const void *data, size_t n)
{
	const struct store_config *c = &b->store->config;
	const uint64_t most = b->exempt ? STORE_MESSAGE_MAX : c->message_size;
	uint64_t limit = c->body_memory;

	if (b->failed)
		return b->failed;
	if (n > most || b->size - b->message_start > most - n)
		return b->failed = -EFBIG;
	if (atomic_load_explicit(&body_bytes, memory_order_relaxed) > c->total_memory && limit > BODY_PRESSED)
		limit = BODY_PRESSED;
	if (b->memory.len - RECORD_HEADER + n > limit && b->memory.len > RECORD_HEADER)
		b->failed = spill(b);
	if (!b->failed)
		b->failed = keel_buffer_append(&b->memory, data, n);
	if (!b->failed)
		b->size += n;
	charge(b);
	return b->failed;
}

static int spill_copy(struct store_body *to, const struct store_body *from)
{
	uint8_t piece[BODY_PIECE];
	int ret = spill_open(to);

	for (uint64_t at = 0; !ret && at < from->spilled; at += BODY_PIECE) {
		const size_t n = from->spilled - at < BODY_PIECE ? from->spilled - at : BODY_PIECE;

		ret = store_body_read(from, at, piece, n);
		if (!ret)
			ret = keel_disk_pwrite(to->spill, piece, n, (off_t)at);
	}
	if (ret)
		return ret;
	to->size = to->spilled = from->spilled;
	to->crc = from->crc;
	return EVP_MD_CTX_copy_ex(to->digest, from->digest) ? 0 : -ENOMEM;
}

int body_copy(struct store_body *to, const struct store_body *from)
{
	keel_assert(!to->size);
	to->failed = from->failed;
	if (!to->failed && from->spill >= 0)
		to->failed = spill_copy(to, from);
	return store_body_append(to, from->memory.data + RECORD_HEADER, from->memory.len - RECORD_HEADER);
}

int body_finish(struct store_body *b, struct record *r)
{
	static const uint8_t zeros[8];
	uint8_t digest[RECORD_DIGEST];
	unsigned got = 0;
	uint64_t stored;
	int error;

	if (b->failed)
		return b->failed;
	if (b->spill >= 0) {
		error = spill(b);
		if (error)
			return b->failed = error;
		if (!EVP_DigestFinal_ex(b->digest, digest, &got))
			return b->failed = -EIO;
	} else {
		if (!EVP_Digest(b->memory.data + RECORD_HEADER, b->size, digest, &got, keel_sha256(), NULL))
			return b->failed = -EIO;
	}
	error = body_pack(b, r);
	if (error)
		return b->failed = error;
	keel_buffer_append(&b->memory, digest, sizeof(digest));
	stored = b->table.len + b->spilled + b->memory.len - RECORD_HEADER;
	if (stored > RECORD_PAYLOAD_MAX)
		return b->failed = -EFBIG;
	r->payload_crc = crc32c(b->crc, b->memory.data + RECORD_HEADER, b->memory.len - RECORD_HEADER);
	r->length = (uint32_t)stored;
	r->raw = (uint32_t)(b->size + RECORD_DIGEST);
	keel_buffer_append(&b->memory, zeros, record_space(r->length) - RECORD_HEADER - r->length);
	charge(b);
	return b->failed = b->memory.failed;
}
