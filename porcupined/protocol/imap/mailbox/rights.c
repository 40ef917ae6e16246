// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/mailbox/rights.h"

#include <string.h>

/* The last two are the rights of RFC 2086, which stand for groups of newer ones (RFC 4314 2.1.1). */
static const struct {
	char letter;
	uint32_t rights;
} letters[] = {
	{ 'l', IMAP_RIGHT_LOOKUP },
	{ 'r', IMAP_RIGHT_READ },
	{ 's', IMAP_RIGHT_SEEN },
	{ 'w', IMAP_RIGHT_WRITE },
	{ 'i', IMAP_RIGHT_INSERT },
	{ 'p', IMAP_RIGHT_POST },
	{ 'k', IMAP_RIGHT_CREATE },
	{ 'x', IMAP_RIGHT_DELETE_MAILBOX },
	{ 't', IMAP_RIGHT_DELETE_MESSAGES },
	{ 'e', IMAP_RIGHT_EXPUNGE },
	{ 'a', IMAP_RIGHT_ADMINISTER },
	{ 'c', IMAP_RIGHT_CREATE | IMAP_RIGHT_DELETE_MAILBOX },
	{ 'd', IMAP_RIGHT_DELETE_MESSAGES | IMAP_RIGHT_EXPUNGE },
};
#define LETTERS (sizeof(letters) / sizeof(*letters))

bool imap_rights_read(const struct imap_text *text, uint32_t *rights)
{
	*rights = 0;
	for (size_t at = 0; at < text->len; at++) {
		size_t i = 0;

		while (i < LETTERS && (uint8_t)letters[i].letter != text->at[at])
			i++;
		if (i == LETTERS)
			return false;
		*rights |= letters[i].rights;
	}
	return true;
}

void imap_rights_append(struct keel_buffer *out, uint32_t rights)
{
	if (!rights)
		keel_buffer_puts(out, "\"\"");
	for (size_t i = 0; i < LETTERS; i++)
		if (rights & letters[i].rights)
			keel_buffer_putc(out, letters[i].letter);
}

void imap_rights_append_each(struct keel_buffer *out, uint32_t rights)
{
	/* RFC 4314 3.7: a right that is always granted appears in no later string. */
	for (size_t i = 0; i < LETTERS; i++)
		if ((rights & letters[i].rights) == letters[i].rights)
			keel_buffer_printf(out, " %c", letters[i].letter);
}

uint32_t imap_rights_flags(uint32_t rights)
{
	uint32_t bits = 0;

	if (rights & IMAP_RIGHT_SEEN)
		bits |= IMAP_SEEN;
	if (rights & IMAP_RIGHT_DELETE_MESSAGES)
		bits |= IMAP_DELETED;
	if (rights & IMAP_RIGHT_WRITE)
		bits |= (((uint32_t)IMAP_KEYWORD_FIRST << IMAP_FLAG_KEYWORDS) - 1) &
			~(uint32_t)(IMAP_SEEN | IMAP_DELETED);
	return bits;
}

void imap_flags_restrict(struct imap_flags *flags, uint32_t rights)
{
	flags->bits &= imap_rights_flags(rights);
	if (!(rights & IMAP_RIGHT_WRITE))
		memset(flags->keywords, 0, sizeof(flags->keywords));
}
