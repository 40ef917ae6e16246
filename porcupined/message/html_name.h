/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names of HTML's tags and character references. */
#ifndef PORCUPINED_MESSAGE_HTML_NAME_H
#define PORCUPINED_MESSAGE_HTML_NAME_H

#include "porcupined/message/field.h"

static inline bool message_html_is_letter(uint8_t byte)
{
	return (byte | 0x20) >= 'a' && (byte | 0x20) <= 'z';
}

/* Returns the position of a word in a list of words that each end in a space, or -1. */
int message_html_word_find(const char *list, struct message_text word);
/* Writes the UTF-8 of what stands between "&" and ";", and returns its length or 0. An accent may be a combining mark. */
size_t message_html_reference_decode(struct message_text name, uint8_t out[8]);

#endif
