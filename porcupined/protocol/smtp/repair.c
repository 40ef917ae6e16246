// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/repair.h"

#include <string.h>

static const char spaces[] = "                                ";

#define HELD_MAX (sizeof(spaces) - 1)

static struct smtp_piece repair_emit(struct smtp_lines *lines, const char *text, enum smtp_text state)
{
	*lines = (struct smtp_lines){ .state = (uint8_t)state, .held = state == SMTP_TEXT_CR };
	return (struct smtp_piece){ .data = (const uint8_t *)text, .len = strlen(text) };
}

static struct smtp_piece repair_line(struct smtp_lines *lines, const uint8_t **at, const uint8_t *end, bool dots)
{
	const uint8_t *start = *at;
	const size_t n = smtp_text_span(start, (size_t)(end - start), (enum smtp_text)lines->state, dots);

	*at += n ? n : 1;
	if (!n && *start == '\n')
		return repair_emit(lines, "\r\n", dots ? SMTP_TEXT_LF : SMTP_TEXT_START);
	if (!n)
		return repair_emit(lines, "", SMTP_TEXT_DOT);
	repair_emit(lines, "", smtp_text_after(start, n));
	return (struct smtp_piece){ .data = start, .len = n - lines->held };
}

static struct smtp_piece repair_cr(struct smtp_lines *lines, const uint8_t **at)
{
	if (**at == '\n') {
		++*at;
		return repair_emit(lines, "\r\n", SMTP_TEXT_START);
	}
	if (**at != '\r' || lines->held == HELD_MAX)
		return repair_emit(lines, spaces + HELD_MAX - lines->held, SMTP_TEXT_MIDDLE);
	++*at;
	lines->held++;
	return (struct smtp_piece){ .len = 0 };
}

struct smtp_piece smtp_repair_next(struct smtp_lines *lines, const uint8_t **at, const uint8_t *end, bool dots)
{
	const uint8_t octet = **at;

	switch ((enum smtp_text)lines->state) {
	case SMTP_TEXT_CR:
		return repair_cr(lines, at);
	case SMTP_TEXT_DOT:
		/* A dot alone on its line was not stuffed, so it stays. */
		*at += octet == '\r';
		return repair_emit(lines, octet == '\n' ? "." : "",
				   octet == '\r' ? SMTP_TEXT_DOT_CR : SMTP_TEXT_MIDDLE);
	case SMTP_TEXT_DOT_CR:
		if (octet != '\n')
			return repair_emit(lines, ".", SMTP_TEXT_CR);
		++*at;
		lines->state = SMTP_TEXT_START;
		return (struct smtp_piece){ .last = true };
	case SMTP_TEXT_LF:
		/* Some clients stuff dots after a bare LF and some do not: only a doubled dot loses one. */
		*at += octet == '.';
		return octet == '.' ? repair_emit(lines, ".", SMTP_TEXT_LF_DOT)
				    : repair_emit(lines, "", SMTP_TEXT_MIDDLE);
	case SMTP_TEXT_LF_DOT:
		*at += octet == '.';
		return repair_emit(lines, "", SMTP_TEXT_MIDDLE);
	default:
		return repair_line(lines, at, end, dots);
	}
}

struct smtp_piece smtp_repair_finish(struct smtp_lines *lines)
{
	return repair_emit(lines, lines->held ? "\r\n" : "", SMTP_TEXT_START);
}
