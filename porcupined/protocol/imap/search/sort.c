// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/sort.h"

/* clang-format off */
static const struct { const char *word; enum imap_item item; } words[] = {
	{ "ARRIVAL",     IMAP_ITEM_ARRIVAL },
	{ "CC",          IMAP_ITEM_CC },
	{ "DATE",        IMAP_ITEM_DATE },
	{ "DISPLAYFROM", IMAP_ITEM_DISPLAYFROM },
	{ "DISPLAYTO",   IMAP_ITEM_DISPLAYTO },
	{ "FROM",        IMAP_ITEM_FROM },
	{ "SIZE",        IMAP_ITEM_SIZE },
	{ "SUBJECT",     IMAP_ITEM_SUBJECT },
	{ "TO",          IMAP_ITEM_TO },
};
/* clang-format on */

static bool criterion_take(struct imap_cursor *c, struct imap_sort *sort)
{
	const bool reverse = imap_take_word(c, "REVERSE");
	size_t i = 0;

	if (reverse && !imap_take(c, ' '))
		return false;
	while (!imap_take_word(c, words[i].word))
		if (++i == sizeof(words) / sizeof(*words))
			return false;
	/* A repeated criterion cannot break a tie. */
	for (unsigned k = 0; k < sort->count; k++)
		if (sort->criteria[k].item == words[i].item)
			return true;
	sort->criteria[sort->count].item = (uint8_t)words[i].item;
	sort->criteria[sort->count++].reverse = reverse;
	return true;
}

bool imap_sort_take(struct imap_cursor *c, struct imap_sort *sort)
{
	if (!imap_take(c, '('))
		return false;
	do {
		if (!criterion_take(c, sort))
			return false;
	} while (imap_take(c, ' '));
	return imap_take(c, ')');
}

int imap_sort_key_append(const struct imap_sort *sort, struct imap_content *content, struct keel_buffer *out)
{
	for (unsigned i = 0; i < sort->count; i++) {
		const enum imap_item item = sort->criteria[i].item;
		const size_t start = out->len;
		const int ret = imap_item_append(content, item, out);

		if (imap_error_is_temporary(ret))
			return ret;
		content->damaged |= ret == -EBADMSG;
		if (item >= IMAP_ITEM_SUBJECT)
			keel_buffer_putc(out, '\0');
		else if (ret)
			keel_buffer_be64(out, 0);
		for (size_t k = start; sort->criteria[i].reverse && k < out->len; k++)
			out->data[k] = (uint8_t)~out->data[k];
	}
	return out->failed;
}
