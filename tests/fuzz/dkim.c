// SPDX-License-Identifier: GPL-2.0-or-later
/* Any message, split anywhere, has the digest that a line-by-line reading of RFC 6376 gives. Also the other parsers. */
#include <assert.h>
#include <openssl/evp.h>

#include "porcupined/filter/dkim/ring.h"
#include "tools/lib/keel/cleanup.h"

#define BUFFER KEEL_CLEANUP(keel_buffer_free) struct keel_buffer

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static bool buffers_equal(const struct keel_buffer *a, const void *b, size_t n)
{
	return a->len == n && (!n || !memcmp(a->data, b, n));
}

static void reference_hash(const uint8_t *at, const uint8_t *end, uint8_t hash[DKIM_HASH_SIZE])
{
	BUFFER body = { 0 };
	size_t used = 0;

	while (at < end) {
		const uint8_t *lf = memchr(at, '\n', (size_t)(end - at));
		const uint8_t *stop = !lf ? end : lf > at && lf[-1] == '\r' ? lf - 1 : lf;
		const size_t start = body.len;

		for (; at < stop; at++)
			if (*at != ' ' && *at != '\t')
				keel_buffer_putc(&body, *at);
			else if (body.len == start || body.data[body.len - 1] != ' ')
				keel_buffer_putc(&body, ' ');
		body.len -= body.len > start && body.data[body.len - 1] == ' ';
		keel_buffer_puts(&body, "\r\n");
		if (body.len > start + 2)
			used = body.len;
		at = lf ? lf + 1 : end;
	}
	assert(EVP_Digest(body.data, used, hash, NULL, EVP_sha256(), NULL));
}

static void message_process(const uint8_t *data, size_t n, size_t step, struct dkim_digest *digest,
			    struct keel_buffer *folded)
{
	struct dkim_wrap wrap = { 0 };
	struct dkim_reader reader;

	assert(!dkim_reader_init(&reader));
	for (size_t at = 0; at < n; at += step) {
		dkim_reader_feed(&reader, data + at, n - at < step ? n - at : step);
		dkim_wrap_feed(&wrap, data + at, n - at < step ? n - at : step, folded);
	}
	dkim_wrap_feed(&wrap, NULL, 0, folded);
	assert(!dkim_reader_finish(&reader, digest) && wrap.folded != buffers_equal(folded, data, n));
	dkim_reader_exit(&reader);
}

/* Folding only inserts white space, leaves no long line, and keeps the author. */
static void folded_check(const uint8_t *data, size_t n, const struct keel_buffer *folded)
{
	struct dkim_author before, after;
	size_t taken = 0, column = 0;

	for (size_t i = 0; i < folded->len; i++) {
		const uint8_t octet = folded->data[i];

		column = octet == '\n' ? 0 : column + 1;
		assert(column <= DKIM_LINE_MAX + (size_t)(octet == '\r'));
		if (strchr(" \r\n", octet))
			continue;
		while (strchr(" \r\n", data[taken]))
			taken++;
		assert(data[taken] == octet);
		taken++;
	}
	if (!dkim_author_find(data, n, &before))
		assert(!dkim_author_find(folded->data, folded->len, &after) && !strcmp(before.local, after.local) &&
		       !strcmp(before.domain, after.domain));
}

static void keys_check(const uint8_t *data, size_t n)
{
	static struct dkim_ring ring;
	BUFFER text = { 0 };

	keel_buffer_append(&text, data, n);
	dkim_key_matches(&(struct dkim_key){ .public_len = 3 }, keel_buffer_text(&text));
	if (dkim_ring_decode(&ring, data, n))
		return;
	dkim_ring_add(&ring, &(struct dkim_key){ .selector = "new" });
	dkim_ring_activate(&ring, dkim_ring_named(&ring, "new"), 0);
	text.len = 0;
	assert(!dkim_ring_encode(&ring, &text) && !dkim_ring_decode(&ring, text.data, text.len));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct dkim_digest whole = { 0 }, split = { 0 };
	BUFFER folded = { 0 }, split_folded = { 0 };
	struct message_header header;
	uint8_t hash[DKIM_HASH_SIZE];

	if (n < 2)
		return 0;
	message_process(data + 1, n - 1, n, &whole, &folded);
	message_process(data + 1, n - 1, *data + 1u, &split, &split_folded);
	message_header_init(&header);
	message_header_feed(&header, data + 1, n - 1);
	reference_hash(data + 1 + header.length, data + n, hash);
	assert(!memcmp(hash, whole.body_hash, sizeof(hash)) && !memcmp(hash, split.body_hash, sizeof(hash)));
	assert(buffers_equal(&whole.fields, split.fields.data, split.fields.len));
	assert(buffers_equal(&folded, split_folded.data, split_folded.len));
	folded_check(data + 1, n - 1, &folded);
	keys_check(data + 1, n - 1);
	keel_buffer_free(&whole.fields);
	keel_buffer_free(&split.fields);
	return 0;
}
