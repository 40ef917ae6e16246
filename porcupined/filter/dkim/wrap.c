// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/dkim/dkim.h"

static bool octet_is_blank(uint8_t octet)
{
	return octet == ' ' || octet == '\t';
}

/* Returns the last place in a field where a list of addresses or message identifiers allows a space, or 0. */
static size_t field_find_gap(const uint8_t *line)
{
	size_t cut = DKIM_LINE_MAX;

	while (cut && line[cut - 1] != ',' && line[cut - 1] != ';' && !(line[cut - 1] == '>' && line[cut] == '<'))
		cut--;
	return cut;
}

/*
 * Breaks in front of white space, which leaves a field's value as it is. Otherwise a space is added: between the items
 * of a field (RFC 5322 2.2.3), or else between UTF-8 characters.
 * The new line thus never begins a field or a MIME boundary.
 */
static void line_fold(struct dkim_wrap *wrap, struct keel_buffer *out)
{
	size_t cut = DKIM_LINE_MAX, added = 0;

	while (cut && !(octet_is_blank(wrap->line[cut]) && !octet_is_blank(wrap->line[cut - 1])))
		cut--;
	if (!cut) {
		added = 1;
		cut = wrap->in_body ? 0 : field_find_gap(wrap->line);
	}
	/* A cut behind the first byte would not shorten the line. */
	if (cut <= added) {
		for (cut = DKIM_LINE_MAX; cut > DKIM_LINE_MAX - 3 && (wrap->line[cut] & 0xc0) == 0x80;)
			cut--;
		added = 1;
	}
	if (out) {
		keel_buffer_append(out, wrap->line, cut);
		keel_buffer_puts(out, "\r\n");
	}
	memmove(wrap->line + added, wrap->line + cut, wrap->len - cut);
	if (added)
		wrap->line[0] = ' ';
	wrap->len += added - cut;
	wrap->folded = true;
}

/* Counts the line so far, without what may be its end. */
static size_t line_length(const struct dkim_wrap *wrap)
{
	size_t len = wrap->len;

	len -= len && wrap->line[len - 1] == '\n';
	return len - (len && wrap->line[len - 1] == '\r');
}

static void line_flush(struct dkim_wrap *wrap, struct keel_buffer *out)
{
	if (out)
		keel_buffer_append(out, wrap->line, wrap->len);
	wrap->len = 0;
}

void dkim_wrap_feed(struct dkim_wrap *wrap, const void *data, size_t n, struct keel_buffer *out)
{
	const uint8_t *at = data;

	if (!n)
		line_flush(wrap, out);
	while (n) {
		const size_t room = sizeof(wrap->line) - wrap->len, most = n < room ? n : room;
		const uint8_t *lf = memchr(at, '\n', most);
		const size_t taken = lf ? (size_t)(lf + 1 - at) : most;

		memcpy(wrap->line + wrap->len, at, taken);
		wrap->len += taken;
		at += taken;
		n -= taken;
		while (line_length(wrap) > DKIM_LINE_MAX)
			line_fold(wrap, out);
		if (lf && !line_length(wrap))
			wrap->in_body = true;
		if (lf)
			line_flush(wrap, out);
	}
}
