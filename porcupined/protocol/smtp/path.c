// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/smtp/path.h"

#include <string.h>
#include <strings.h>

#include "porcupined/protocol/smtp/mailbox.h"

#define LABEL_MAX 63 /* octets (RFC 1035 2.3.4) */

enum {
	LETDIG = 2, /* RFC 5321 4.1.2, and the underscore, which real hosts have */
	DIGIT = 4,
	HEX = 8,
};

/* clang-format off */
static const uint8_t classes[256] = {
	['0' ... '9'] = LETDIG | DIGIT | HEX,
	['A' ... 'F'] = LETDIG | HEX, ['G' ... 'Z'] = LETDIG,
	['a' ... 'f'] = LETDIG | HEX, ['g' ... 'z'] = LETDIG,
	['_'] = LETDIG,
};
/* clang-format on */

/* One parse: the bytes, where the result goes, and what is known of it. */
struct parse {
	const uint8_t *at, *end;
	enum smtp_reason reason; /* NONE: a plain error of grammar */
	bool utf8;
};

/* Octets of the well-formed UTF-8 sequence (RFC 3629) at at, which is not ASCII; 0 if there is none. */
static size_t utf8_sequence(const uint8_t *at, const uint8_t *end)
{
	const size_t left = (size_t)(end - at);
	const uint8_t lead = at[0];
	/* the second octet's range excludes overlong forms, surrogates and what is above U+10FFFF */
	const uint8_t least = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
	const uint8_t most = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
	size_t n;

	if (lead < 0xc2 || lead > 0xf4)
		return 0;
	n = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
	if (n > left || at[1] < least || at[1] > most)
		return 0;
	for (size_t i = 2; i < n; i++)
		if ((at[i] & 0xc0) != 0x80)
			return 0;
	return n;
}

static bool is(const struct parse *p, uint8_t octet)
{
	return p->at < p->end && *p->at == octet;
}

/* One character of a class, or a UTF-8 sequence: its octets, or 0. */
static size_t character(struct parse *p, uint8_t class)
{
	size_t n;

	if (p->at == p->end)
		return 0;
	if (*p->at < 0x80)
		return classes[*p->at] & class ? 1 : 0;
	n = utf8_sequence(p->at, p->end);
	if (n)
		p->utf8 = true;
	else
		p->reason = SMTP_REASON_NOT_UTF8;
	return n;
}

static bool ipv4(const uint8_t *at, const uint8_t *end)
{
	for (int part = 0; part < 4; part++) {
		unsigned value = 0, digits = 0;

		for (; at < end && classes[*at] & DIGIT && digits < 3; at++, digits++)
			value = value * 10 + (unsigned)(*at - '0');
		if (!digits || value > 255)
			return false;
		if (part < 3 && (at == end || *at++ != '.'))
			return false;
	}
	return at == end;
}

static bool ipv6(const uint8_t *at, const uint8_t *end)
{
	int groups = 0;
	bool gap = false;

	if (end - at >= 2 && at[0] == ':' && at[1] == ':') {
		gap = true;
		at += 2;
	}
	while (at < end) {
		const uint8_t *group = at;

		if (ipv4(at, end)) {
			groups += 2;
			break;
		}
		while (at < end && classes[*at] & HEX && at - group < 4)
			at++;
		if (at == group)
			return false;
		groups++;
		if (at == end)
			break;
		if (*at++ != ':' || at == end)
			return false;
		if (*at == ':') {
			if (gap)
				return false;
			gap = true;
			at++;
		}
	}
	return gap ? groups <= 7 : groups == 8;
}

/* RFC 5321 4.1.3, without the brackets. */
static bool literal(const uint8_t *at, const uint8_t *end)
{
	static const char tag[] = "IPv6:";
	const uint8_t *colon;

	if (end - at >= (ptrdiff_t)strlen(tag) && !strncasecmp((const char *)at, tag, strlen(tag)))
		return ipv6(at + strlen(tag), end);
	if (ipv4(at, end))
		return true;
	colon = memchr(at, ':', (size_t)(end - at));
	if (!colon || colon == at || colon + 1 == end)
		return false;
	for (const uint8_t *t = at; t < colon; t++)
		if (!(classes[*t] & LETDIG || *t == '-') || *t == '_')
			return false;
	if (colon[-1] == '-')
		return false;
	/* no tag but IPv6 is registered: what the grammar would let pass could only break out of a field */
	for (const uint8_t *t = colon + 1; t < end; t++)
		if (!(classes[*t] & LETDIG) && *t != '-' && *t != '.' && *t != ':')
			return false;
	return true;
}

static bool address_literal(struct parse *p)
{
	const uint8_t *start = p->at, *close = memchr(p->at, ']', (size_t)(p->end - p->at));

	if (!close || !literal(start + 1, close))
		return false;
	p->at = close + 1;
	return true;
}

static bool domain(struct parse *p)
{
	if (is(p, '['))
		return address_literal(p);
	for (;;) {
		const uint8_t *label = p->at;

		for (;;) {
			const size_t n = character(p, LETDIG);

			if (p->reason)
				return false;
			if (!n && !is(p, '-'))
				break;
			p->at += n ? n : 1;
		}
		/* a U-label may be longer than the A-label that the limit is about */
		if (p->at == label || *label == '-' || p->at[-1] == '-' || (p->at - label > LABEL_MAX && !p->utf8))
			return false;
		if (!is(p, '.'))
			return true;
		p->at++;
	}
}

static bool local_part(struct parse *p)
{
	while (p->at < p->end) {
		const size_t n = *p->at < 0x80 ? *p->at >= ' ' && *p->at != 0x7f : character(p, 0);

		if (!n)
			return false;
		p->at += n;
	}
	return true;
}

enum smtp_reason smtp_path_parse(struct keel_cursor *c, enum smtp_path_kind kind, struct keel_buffer *store,
				 struct smtp_path *path)
{
	const enum smtp_reason bad = kind == SMTP_PATH_REVERSE ? SMTP_REASON_BAD_SENDER : SMTP_REASON_BAD_RECIPIENT;
	struct keel_cursor rest = *c;
	struct parse p;
	size_t local_len;
	const bool scanned = smtp_mailbox_scan(&rest, store, &local_len);

	if (store->failed || !keel_buffer_text(store))
		return SMTP_REASON_NO_MEMORY;
	if (!scanned || (!store->len && kind == SMTP_PATH_FORWARD))
		return bad;
	if (!store->len) {
		*path = (struct smtp_path){ .local = "", .domain = "" };
		*c = rest;
		return SMTP_REASON_NONE;
	}
	if (local_len > SMTP_PATH_LOCAL)
		return SMTP_REASON_PATH_TOO_LONG;
	p = (struct parse){ .at = store->data, .end = store->data + local_len };
	if (!local_part(&p))
		return p.reason ? p.reason : bad;
	if (local_len < store->len) {
		if (store->data[store->len - 1] == '.')
			store->data[--store->len] = '\0';
		p.at++;
		p.end = store->data + store->len;
		if (p.end - p.at > SMTP_PATH_DOMAIN)
			return SMTP_REASON_PATH_TOO_LONG;
		if (!domain(&p) || p.at != p.end)
			return p.reason ? p.reason : bad;
		store->data[local_len++] = '\0';
	}
	*path = (struct smtp_path){ (const char *)store->data, (const char *)store->data + local_len, p.utf8 };
	*c = rest;
	return SMTP_REASON_NONE;
}

int smtp_path_hello(const uint8_t *text, size_t len, struct keel_buffer *out)
{
	const uint8_t *last;

	if (len > SMTP_PATH_DOMAIN)
		len = SMTP_PATH_DOMAIN;
	last = text + len - 1;
	if (*text == '[' && *last == ']' && (literal(text + 1, last) || ipv6(text + 1, last)))
		keel_buffer_append(out, text, len);
	else
		for (; text <= last; text++)
			keel_buffer_putc(out,
					 *text <= ' ' || *text > '~' || strchr("()<>@,;\"\\[]", *text) ? '?' : *text);
	return keel_buffer_putc(out, '\0');
}
