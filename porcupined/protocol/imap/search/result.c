// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/result.h"

#include <errno.h>

#include "porcupined/protocol/imap/string.h"

bool imap_result_options_take(struct imap_cursor *c, unsigned *options)
{
	static const char *const words[] = { "MIN", "MAX", "ALL", "COUNT", "SAVE" };

	if (!imap_take_word(c, "RETURN"))
		return true;
	if (!imap_take(c, ' ') || !imap_take(c, '('))
		return false;
	while (!imap_take(c, ')')) {
		size_t i = 0;

		while (!imap_take_word(c, words[i]))
			if (++i == sizeof(words) / sizeof(*words))
				return false;
		*options |= 1u << i;
		imap_take(c, ' ');
	}
	if (!*options)
		*options = IMAP_RESULT_ALL;
	return imap_take(c, ' ');
}

static const struct imap_entry *match_entry(const struct imap_session *s, uint32_t index)
{
	return imap_view_at(&s->view, index);
}

static uint32_t match_number(const struct imap_session *s, uint32_t index)
{
	return s->by_uid ? match_entry(s, index)->uid : index + 1;
}

/* With only MIN or MAX, MODSEQ and SAVE concern only those messages (RFC 4731 3.2, RFC 5182 2.4). */
static struct imap_result result_narrow(const struct imap_result *result, uint32_t ends[2])
{
	struct imap_result narrow = { .matches = ends };

	if (!result->count || !(result->options & (IMAP_RESULT_MIN | IMAP_RESULT_MAX)) ||
	    result->options & (IMAP_RESULT_ALL | IMAP_RESULT_COUNT))
		return *result;
	if (result->options & IMAP_RESULT_MIN)
		ends[narrow.count++] = result->matches[0];
	if (result->options & IMAP_RESULT_MAX)
		ends[narrow.count++] = result->matches[result->count - 1];
	return narrow;
}

static int result_save(struct imap_session *s, const struct imap_result *result)
{
	for (size_t i = 0; i < result->count; i++) {
		struct imap_uid_range range = { .first = match_entry(s, result->matches[i])->uid };

		while (i + 1 < result->count && result->matches[i + 1] == result->matches[i] + 1)
			i++;
		range.last = match_entry(s, result->matches[i])->uid;
		if (keel_buffer_append(&s->view.saved, &range, sizeof(range))) {
			keel_buffer_free(&s->view.saved);
			return -ENOMEM;
		}
	}
	return 0;
}

static void value_write(const char *name, uint64_t value, struct keel_buffer *out)
{
	keel_buffer_puts(out, name);
	keel_buffer_decimal(out, value);
}

static void extended_write(const struct imap_session *s, const struct imap_result *result, struct keel_buffer *out)
{
	struct imap_run run = { 0 };

	keel_buffer_puts(out, "* ESEARCH (TAG ");
	imap_string_append(out, s->tag, strlen(s->tag));
	keel_buffer_puts(out, s->by_uid ? ") UID" : ")");
	if (result->count && result->options & IMAP_RESULT_MIN)
		value_write(" MIN ", match_number(s, result->matches[0]), out);
	if (result->count && result->options & IMAP_RESULT_MAX)
		value_write(" MAX ", match_number(s, result->matches[result->count - 1]), out);
	if (result->options & IMAP_RESULT_COUNT)
		value_write(" COUNT ", result->count, out);
	if (!result->count || !(result->options & IMAP_RESULT_ALL))
		return;
	keel_buffer_puts(out, " ALL ");
	for (size_t i = 0; i < result->count; i++)
		imap_run_add(&run, match_number(s, result->matches[i]), out);
	imap_run_add(&run, 0, out);
}

int imap_result_report(struct imap_session *s, const struct imap_result *result, const char *verb,
		       struct keel_buffer *out)
{
	uint32_t ends[2];
	const struct imap_result narrow = result_narrow(result, ends);
	uint64_t modseq = 0;

	if (result->options & IMAP_RESULT_SAVE && result_save(s, &narrow))
		return -ENOMEM;
	if (result->options == IMAP_RESULT_SAVE)
		return 0;
	if (result->options) {
		extended_write(s, result, out);
	} else {
		keel_buffer_puts(out, "* ");
		keel_buffer_puts(out, verb);
		for (size_t i = 0; i < result->count; i++) {
			keel_buffer_putc(out, ' ');
			keel_buffer_decimal(out, match_number(s, result->matches[i]));
		}
	}
	for (size_t i = 0; result->modseq && i < narrow.count; i++)
		if (match_entry(s, narrow.matches[i])->modseq > modseq)
			modseq = match_entry(s, narrow.matches[i])->modseq;
	if (modseq)
		value_write(result->options ? " MODSEQ " : " (MODSEQ ", modseq, out);
	keel_buffer_puts(out, modseq && !result->options ? ")\r\n" : "\r\n");
	return 0;
}
