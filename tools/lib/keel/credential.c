// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/credential.h"

#include <errno.h>

void keel_buffer_wipe(struct keel_buffer *b)
{
	if (b->data) {
		memset(b->data, 0, b->cap);
		/* the compiler must take the memory for read, or it drops the store before a free */
		__asm__ __volatile__("" : : "r"(b->data) : "memory");
	}
	keel_buffer_free(b);
}

int keel_buffer_reserve_secret(struct keel_buffer *b, size_t n)
{
	struct keel_buffer larger;

	if (!b->len || b->failed || n <= b->cap - b->len)
		return keel_buffer_reserve(b, n);
	keel_buffer_init(&larger, b->limit);
	b->failed = keel_buffer_reserve(&larger, b->len + n);
	if (b->failed)
		return b->failed;
	keel_buffer_append(&larger, b->data, b->len);
	keel_buffer_wipe(b);
	*b = larger;
	return 0;
}

bool keel_plain_split(const uint8_t *text, size_t len, struct keel_plain *out)
{
	const uint8_t *end = len ? text + len : text, *first, *second;

	first = len ? memchr(text, '\0', len) : NULL;
	second = first ? memchr(first + 1, '\0', (size_t)(end - first - 1)) : NULL;
	if (!second || second == first + 1 || second + 1 == end || memchr(second + 1, '\0', (size_t)(end - second - 1)))
		return false;
	*out = (struct keel_plain){
		.user = (size_t)(first + 1 - text),
		.password = (size_t)(second + 1 - text),
	};
	return true;
}
