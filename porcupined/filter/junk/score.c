// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/score.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/message.h"
#include "tools/lib/keel/base64.h"

#define FIELD_WORDS 3

static void reason_insert(struct junk_reason *reasons, const struct junk_word *word, int weight)
{
	size_t at = JUNK_REASONS_MAX - 1;

	for (; at && abs(reasons[at - 1].weight) < abs(weight); at--)
		reasons[at] = reasons[at - 1];
	reasons[at] = (struct junk_reason){ .word = *word, .weight = weight };
}

void junk_score_add(const struct junk_word *word, void *arg)
{
	struct junk_score *score = arg;
	const int weight = junk_model_weight(score->model, word->slot);

	score->sum += weight;
	score->count++;
	if (weight > score->worst[JUNK_REASONS_MAX - 1].weight)
		reason_insert(score->worst, word, weight);
	else if (weight < score->best[JUNK_REASONS_MAX - 1].weight)
		reason_insert(score->best, word, weight);
}

double junk_score_value(const struct junk_score *score)
{
	return floor(junk_model_score(score->model, score->sum, score->count) * 10) / 10;
}

/* The space is encoded too, because readers drop the one between two encoded words (RFC 2047 6.2). */
static void word_append(struct keel_buffer *out, const char *word)
{
	char spaced[JUNK_WORD_MAX + 2];

	if (!message_has_eight_bit(word, strlen(word))) {
		keel_buffer_printf(out, " %s", word);
		return;
	}
	snprintf(spaced, sizeof(spaced), "%s ", word);
	keel_buffer_puts(out, "\r\n =?utf-8?B?");
	keel_base64_write(spaced, strlen(spaced), out);
	keel_buffer_puts(out, "?=");
}

void junk_field_append(struct keel_buffer *out, const struct junk_score *score, const char *block_list)
{
	const bool has_junk_score = score && junk_score_value(score) >= JUNK_THRESHOLD;

	keel_buffer_printf(out, JUNK_FIELD ": %s", has_junk_score || block_list ? "yes" : "no");
	if (score)
		keel_buffer_printf(out, "; score=%.1f", junk_score_value(score));
	if (block_list)
		keel_buffer_printf(out, "; list=%s", block_list);
	if (has_junk_score)
		keel_buffer_puts(out, "; words:");
	for (size_t i = 0; has_junk_score && i < FIELD_WORDS && score->worst[i].weight; i++)
		word_append(out, score->worst[i].word.text);
	keel_buffer_puts(out, "\r\n");
}

void junk_field_append_unproven(struct keel_buffer *out, const char *evidence)
{
	keel_buffer_printf(out, JUNK_FIELD ": yes; unproven=%s\r\n", evidence);
}

static bool value_begins(struct message_text value, const char *prefix)
{
	return value.len >= strlen(prefix) && !memcmp(value.at, prefix, strlen(prefix));
}

static enum junk_mark value_read(struct message_text value)
{
	if (value_begins(value, " yes; score=") || value_begins(value, " yes; list="))
		return JUNK_MARK_SUSPECT;
	return value_begins(value, " yes; unproven=") ? JUNK_MARK_UNPROVEN : JUNK_MARK_NONE;
}

enum junk_mark junk_field_read(struct message_text message)
{
	struct message_field field;
	struct keel_cursor header;

	for (keel_cursor_init(&header, message.at, message.len); message_field_next(&header, &field);) {
		/* The sender may have written anything below the first Received field. */
		if (message_text_is(field.name, "Received"))
			break;
		if (message_text_is(field.name, JUNK_FIELD))
			return value_read(field.value);
	}
	return JUNK_MARK_NONE;
}

bool junk_field_says_junk(struct message_text message)
{
	return junk_field_read(message) != JUNK_MARK_NONE;
}
