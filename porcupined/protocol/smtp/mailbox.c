// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/mailbox.h"

struct scan {
	struct keel_cursor *c;
	struct keel_buffer *out;
	size_t at_sign; /* offset of the last unquoted '@', or SIZE_MAX */
	unsigned depth; /* of angle brackets */
	bool route;     /* the text began with '@' */
	bool gap;       /* white space or a comment precedes the next octet */
	bool phrase;    /* the text has several words: it can only be a display name */
	bool ended;     /* only punctuation may follow */
};

static void scan_restart(struct scan *scan)
{
	scan->out->len = 0;
	scan->at_sign = SIZE_MAX;
	scan->route = scan->gap = scan->phrase = false;
}

static bool scan_follows_at_sign(const struct scan *scan)
{
	return scan->out->len && scan->at_sign == scan->out->len - 1;
}

/* Reads past the octet close; a comment nests, and is dropped. */
static bool scan_enclosed(struct scan *scan, uint8_t close)
{
	struct keel_cursor *c = scan->c;
	unsigned depth = 1;

	while (c->at < c->end) {
		uint8_t octet = *c->at++;

		if (octet == close && !--depth)
			return true;
		depth += close == ')' && octet == '(';
		if (octet == '\\' && c->at < c->end)
			octet = *c->at++;
		if (close != ')')
			keel_buffer_putc(scan->out, octet);
	}
	return false;
}

static bool scan_text(struct scan *scan, uint8_t octet)
{
	struct keel_cursor *c = scan->c;

	scan->phrase |= scan->gap && scan->out->len && octet != '@' && !scan_follows_at_sign(scan);
	scan->gap = false;
	switch (octet) {
	case '"':
		return scan_enclosed(scan, '"');
	case '[':
		return scan_follows_at_sign(scan) && !keel_buffer_putc(scan->out, '[') && scan_enclosed(scan, ']') &&
		       !keel_buffer_putc(scan->out, ']');
	case ']':
	case ')':
		return false;
	case '\\':
		return c->at < c->end && !keel_buffer_putc(scan->out, *c->at++);
	case '@':
		scan->route |= !scan->out->len;
		scan->at_sign = scan->out->len;
		break;
	case ':':
		if (!scan->route)
			break;
		/* RFC 5321 appendix C */
		scan_restart(scan);
		return c->at < c->end && *c->at != '>';
	default:
		break;
	}
	return !keel_buffer_putc(scan->out, octet);
}

static bool scan_octet(struct scan *scan, uint8_t octet)
{
	if (octet == ' ' || octet == '\t' || octet == '(') {
		scan->gap = true;
		return octet != '(' || scan_enclosed(scan, ')');
	}
	if (octet == '>' || octet == ';' || (octet == ',' && !scan->route)) {
		scan->depth -= octet == '>' && scan->depth;
		scan->ended = true;
		return true;
	}
	if (scan->ended)
		return false;
	if (octet != '<')
		return scan_text(scan, octet);
	scan->depth++;
	scan_restart(scan);
	return true;
}

bool smtp_mailbox_scan(struct keel_cursor *c, struct keel_buffer *out, size_t *local_len)
{
	struct scan scan = { .c = c, .out = out, .at_sign = SIZE_MAX };
	const uint8_t *start = c->at;

	keel_buffer_clear(out);
	while (c->at < c->end && (scan.depth || (*c->at != ' ' && *c->at != '\t')))
		if (!scan_octet(&scan, *c->at++))
			return false;
	*local_len = scan.at_sign == SIZE_MAX ? out->len : scan.at_sign;
	return c->at > start && !scan.depth && !scan.phrase;
}
