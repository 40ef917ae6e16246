// SPDX-License-Identifier: GPL-2.0-or-later
#include <endian.h>
#include <errno.h>
#include <openssl/evp.h>
#include <string.h>

#include "porcupined/filter/dkim/dkim.h"

typedef uint8_t vector __attribute__((vector_size(16)));

int dkim_body_init(struct dkim_body *body)
{
	*body = (struct dkim_body){ .context = EVP_MD_CTX_new() };
	body->failed = !body->context || !EVP_DigestInit_ex(body->context, EVP_sha256(), NULL);
	return body->failed ? -ENOMEM : 0;
}

void dkim_body_exit(struct dkim_body *body)
{
	EVP_MD_CTX_free(body->context);
	body->context = NULL;
}

static void body_hash(struct dkim_body *body, const uint8_t *bytes, size_t n)
{
	body->failed = body->failed || !EVP_DigestUpdate(body->context, bytes, n);
	body->length += n;
}

static void body_flush(struct dkim_body *body)
{
	body_hash(body, body->block, body->len);
	body->len = 0;
}

static void body_put(struct dkim_body *body, uint8_t octet)
{
	if (body->len == sizeof(body->block))
		body_flush(body);
	body->block[body->len++] = octet;
}

static void body_put_text(struct dkim_body *body, uint8_t octet)
{
	for (; body->line_ends; body->line_ends--) {
		body_put(body, '\r');
		body_put(body, '\n');
	}
	if (body->space)
		body_put(body, ' ');
	body->space = false;
	body->text = true;
	body_put(body, octet);
}

static void body_put_run(struct dkim_body *body, const uint8_t *run, size_t n)
{
	if (n > sizeof(body->block) - body->len) {
		body_flush(body);
		body_hash(body, run, n);
		return;
	}
	memcpy(body->block + body->len, run, n);
	body->len += n;
}

/* Counts the leading bytes of a vector that need no change, given the byte before each. Reads at[-1]. */
static size_t vector_span(const uint8_t *at, bool simple)
{
	vector previous, current, changes;
	uint64_t halves[2];

	memcpy(&previous, at - 1, sizeof(previous));
	memcpy(&current, at, sizeof(current));
	changes = (vector)((current == '\n') & (previous != '\r'));
	if (!simple)
		changes |= (vector)((current == '\t') | ((previous == ' ') & (current <= ' ')));
	memcpy(halves, &changes, sizeof(halves));
	if (halves[0])
		return (size_t)__builtin_ctzll(le64toh(halves[0])) / 8;
	if (halves[1])
		return 8 + (size_t)__builtin_ctzll(le64toh(halves[1])) / 8;
	return sizeof(vector);
}

/* Returns the length of a run that follows a byte of text and is canonical already, as most of a body is. */
static size_t run_length(const uint8_t *run, size_t n, bool simple)
{
	size_t len = 0, span = sizeof(vector);

	while (span == sizeof(vector) && n - len >= sizeof(vector)) {
		span = vector_span(run + len, simple);
		len += span;
	}
	/* White space at the end depends on what follows. None of it begins another run, so the time stays linear. */
	for (; len; len--) {
		const bool is_line_end = run[len - 1] == '\r' || run[len - 1] == '\n';

		if (!is_line_end && (simple || run[len - 1] != ' '))
			break;
	}
	return len;
}

void dkim_body_feed(struct dkim_body *body, const void *data, size_t n)
{
	const uint8_t *octets = data;

	for (size_t i = 0; i < n;) {
		const uint8_t octet = octets[i++];

		if (body->cr && octet != '\n')
			body_put_text(body, '\r');
		body->cr = octet == '\r';
		if (octet == '\n') {
			body->line_ends++;
			body->space = false;
		} else if ((octet == ' ' || octet == '\t') && !body->simple) {
			body->space = true;
		} else if (!body->cr) {
			const size_t len = run_length(octets + i, n - i, body->simple);

			body_put_text(body, octet);
			body_put_run(body, octets + i, len);
			i += len;
		}
	}
}

int dkim_body_finish(struct dkim_body *body, uint8_t hash[DKIM_HASH_SIZE])
{
	if (body->cr)
		body_put_text(body, '\r');
	if (body->text || body->simple) {
		body_put(body, '\r');
		body_put(body, '\n');
	}
	body_flush(body);
	return body->failed || !EVP_DigestFinal_ex(body->context, hash, NULL) ? -ENOMEM : 0;
}
