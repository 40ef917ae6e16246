/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The words by which the junk model knows a message. Pure; only a confined process may call the functions. */
#ifndef PORCUPINED_FILTER_JUNK_WORDS_H
#define PORCUPINED_FILTER_JUNK_WORDS_H

#include "porcupined/filter/junk/model.h"
#include "porcupined/message/field.h"

#define JUNK_READ_MAX (64u << 10) /* bytes at the start of a message that count */
#define JUNK_WORDS_MAX 1500u      /* of a message */
#define JUNK_WORD_MAX 30u         /* bytes */

/* A word has another slot in each place. The numbers are part of the model's format. */
enum junk_place { JUNK_IN_TEXT, JUNK_IN_SUBJECT, JUNK_IN_FROM, JUNK_IN_HEADER, JUNK_IN_LINK, JUNK_PLACES };

struct junk_word {
	uint32_t slot;
	enum junk_place place;
	char text[JUNK_WORD_MAX + 1]; /* UTF-8 in lower case, without spaces and control characters */
};

typedef void junk_word_visitor(const struct junk_word *word, void *arg);

/* Visits one word for each slot that the message has. Returns 0 or -errno. */
int junk_words_each(struct message_text message, junk_word_visitor *visit, void *arg);

#endif
