/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rising LSNs as their differences, each in groups of 7 bits with the lowest first (LEB128). */
#ifndef PORCUPINED_MAIL_VALUE_LSN_LIST_H
#define PORCUPINED_MAIL_VALUE_LSN_LIST_H

#include "tools/lib/keel/buffer.h"

/* *last is 0 at first. An LSN that does not rise is left out. */
static inline void lsn_list_append(struct keel_buffer *list, uint64_t *last, uint64_t lsn)
{
	uint64_t step = lsn - *last;

	if (lsn <= *last)
		return;
	for (; step >= 0x80; step >>= 7)
		keel_buffer_putc(list, (uint8_t)(step | 0x80));
	keel_buffer_putc(list, (uint8_t)step);
	*last = lsn;
}

/* Appends the LSNs as uint64_t. Returns the error of out. */
static inline int lsn_list_expand(const struct keel_buffer *list, struct keel_buffer *out)
{
	uint64_t lsn = 0;
	unsigned shift = 0;

	for (size_t i = 0; i < list->len; i++) {
		lsn += (uint64_t)(list->data[i] & 0x7f) << shift;
		shift = list->data[i] & 0x80 ? (shift + 7) % 64 : 0;
		if (!(list->data[i] & 0x80))
			keel_buffer_append(out, &lsn, sizeof(lsn));
	}
	return out->failed;
}

#endif
