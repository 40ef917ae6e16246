/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A message's score, with the words that weigh most. Pure. */
#ifndef PORCUPINED_FILTER_JUNK_SCORE_H
#define PORCUPINED_FILTER_JUNK_SCORE_H

#include "porcupined/filter/junk/words.h"

#define JUNK_REASONS_MAX 5u

struct junk_reason {
	struct junk_word word;
	int weight; /* 0: there is no further reason */
};

/* The caller sets the model, which has weights, and zeroes the rest. */
struct junk_score {
	const struct junk_model *model;
	int64_t sum;
	size_t count;
	struct junk_reason worst[JUNK_REASONS_MAX], best[JUNK_REASONS_MAX]; /* the strongest first */
};

/* A junk_word_visitor. */
void junk_score_add(const struct junk_word *word, void *score);
/* Rounded down to a tenth, so that a printed score and its verdict agree. */
double junk_score_value(const struct junk_score *score);
/* Appends the field JUNK_FIELD. Either the score or the name of the block list may be NULL. */
void junk_field_append(struct keel_buffer *out, const struct junk_score *score, const char *block_list);
/* Appends that field for a message without a score that junk.suspect_unproven files in Junk. */
void junk_field_append_unproven(struct keel_buffer *out, const char *evidence);

enum junk_mark { JUNK_MARK_NONE, JUNK_MARK_SUSPECT, JUNK_MARK_UNPROVEN };

/* The verdict of the field that a node has written into the message. */
enum junk_mark junk_field_read(struct message_text message);
/* Whether a node has written that field into the message, with the verdict "yes". */
bool junk_field_says_junk(struct message_text message);

#endif
