// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/transfer.h"

#include "tools/lib/keel/number.h"

#define BLANKS_MAX 64 /* bits of tabs. More than that is text: a line has 76 octets at most */

enum {
	TEXT,
	EQUALS, /* then blanks may follow: a soft line break with padding */
	DIGIT,  /* "=" and a digit */
	SOFT,   /* "=" and CR: an LF belongs to it */
	CR,     /* blanks and CR: they count if no LF follows */
};

void message_transfer_init(struct message_transfer *t, const char *name)
{
	static const struct {
		const char *name;
		enum message_encoding encoding;
	} rows[] = {
		{ "7bit", MESSAGE_ENCODING_PLAIN },
		{ "8bit", MESSAGE_ENCODING_PLAIN },
		{ "binary", MESSAGE_ENCODING_PLAIN },
		{ "", MESSAGE_ENCODING_PLAIN },
		{ "quoted-printable", MESSAGE_ENCODING_QUOTED },
		{ "base64", MESSAGE_ENCODING_BASE64 },
	};

	*t = (struct message_transfer){ .known = !name };
	for (size_t i = 0; name && i < sizeof(rows) / sizeof(rows[0]); i++)
		if (!strcasecmp(name, rows[i].name)) {
			t->encoding = rows[i].encoding;
			t->known = true;
		}
}

static void release_blanks(struct message_transfer *t, struct keel_buffer *out)
{
	for (unsigned i = 0; i < t->blanks; i++)
		keel_buffer_putc(out, t->tabs >> i & 1 ? '\t' : ' ');
	t->blanks = 0;
	t->tabs = 0;
}

static void hold_blank(struct message_transfer *t, uint8_t octet, struct keel_buffer *out)
{
	if (t->blanks == BLANKS_MAX) {
		if (t->state == EQUALS) {
			t->broken = true;
			keel_buffer_putc(out, '=');
			t->state = TEXT;
		}
		release_blanks(t, out);
	}
	t->tabs |= (uint64_t)(octet == '\t') << t->blanks++;
}

/* What came behind '=' was no code: it is text. */
static void release_equals(struct message_transfer *t, struct keel_buffer *out)
{
	t->broken = true;
	keel_buffer_putc(out, '=');
	if (t->state == DIGIT)
		keel_buffer_putc(out, t->digit);
	t->state = TEXT;
	release_blanks(t, out);
}

static void release_cr(struct message_transfer *t, bool line_end, struct keel_buffer *out)
{
	if (line_end)
		t->blanks = 0;
	release_blanks(t, out);
	keel_buffer_putc(out, '\r');
	t->state = TEXT;
}

/* One octet behind what changed the state. False: it is still to be read, as text. */
static bool quoted_code(struct message_transfer *t, uint8_t octet, struct keel_buffer *out)
{
	const int value = keel_hex_digit(octet);

	if (t->state == SOFT) {
		t->state = TEXT;
		return octet == '\n';
	}
	if (t->state == CR) {
		release_cr(t, octet == '\n', out);
		return false;
	}
	if (t->state == DIGIT && value >= 0) {
		keel_buffer_putc(out, (uint8_t)(keel_hex_digit(t->digit) << 4 | value));
		t->state = TEXT;
		return true;
	}
	if (t->state == EQUALS) {
		if (octet == '\r' || octet == '\n') {
			t->state = octet == '\r' ? SOFT : TEXT;
			t->blanks = 0;
			t->tabs = 0;
			return true;
		}
		if (octet == ' ' || octet == '\t') {
			hold_blank(t, octet, out);
			return true;
		}
		if (value >= 0 && !t->blanks) {
			t->digit = octet;
			t->state = DIGIT;
			return true;
		}
	}
	release_equals(t, out);
	return false;
}

static void quoted(struct message_transfer *t, const uint8_t *at, const uint8_t *end, struct keel_buffer *out)
{
	while (at < end) {
		const uint8_t *run = at, *text;

		if (t->state != TEXT) {
			at += quoted_code(t, *at, out);
			continue;
		}
		while (at < end && *at != '=' && *at != '\r' && *at != '\n')
			at++;
		for (text = at; text > run && (text[-1] == ' ' || text[-1] == '\t');)
			text--;
		if (text > run) {
			release_blanks(t, out);
			keel_buffer_append(out, run, (size_t)(text - run));
		}
		for (; text < at; text++)
			hold_blank(t, *text, out);
		if (at == end)
			break;
		if (*at == '=') {
			release_blanks(t, out);
			t->state = EQUALS;
		} else if (*at == '\r' && t->blanks) {
			t->state = CR;
		} else {
			t->blanks = 0;
			t->tabs = 0;
			keel_buffer_putc(out, *at);
		}
		at++;
	}
}

/* 0 to 63, or what else an octet is. */
enum { PAD = 64, SPACE, OTHER };

static unsigned letter_value(uint8_t octet)
{
	if (octet >= 'A' && octet <= 'Z')
		return octet - 'A';
	if (octet >= 'a' && octet <= 'z')
		return octet - 'a' + 26u;
	if (octet >= '0' && octet <= '9')
		return octet - '0' + 52u;
	switch (octet) {
	case '+':
		return 62;
	case '/':
		return 63;
	case '=':
		return PAD;
	case ' ':
	case '\t':
	case '\r':
	case '\n':
		return SPACE;
	}
	return OTHER;
}

/* '=' ends a group; texts that were encoded one by one and joined go on behind it. */
static void base64_pad(struct message_transfer *t)
{
	if (t->letters >= 2) {
		t->pads = (uint8_t)(4 - t->letters);
		t->letters = 0;
	}
	if (t->pads)
		t->pads--;
	else
		t->broken = true;
}

static void base64(struct message_transfer *t, const uint8_t *at, const uint8_t *end, struct keel_buffer *out)
{
	for (; at < end; at++) {
		const unsigned value = letter_value(*at);

		if (value >= PAD) {
			if (value == PAD)
				base64_pad(t);
			t->broken |= value == OTHER;
			continue;
		}
		t->broken |= t->pads > 0;
		t->pads = 0;
		t->bits = t->bits << 6 | value;
		if (t->letters)
			keel_buffer_putc(out, (uint8_t)(t->bits >> (6 - 2 * t->letters)));
		t->letters = (t->letters + 1) & 3;
	}
}

int message_transfer_feed(struct message_transfer *t, const void *data, size_t n, struct keel_buffer *out)
{
	const uint8_t *at = data;

	if (!n)
		return out->failed;
	if (t->encoding == MESSAGE_ENCODING_PLAIN)
		return keel_buffer_append(out, data, n);
	if (t->encoding == MESSAGE_ENCODING_QUOTED)
		quoted(t, at, at + n, out);
	else
		base64(t, at, at + n, out);
	return out->failed;
}

int message_transfer_end(struct message_transfer *t, struct keel_buffer *out)
{
	if (t->state == DIGIT)
		release_equals(t, out);
	else if (t->state == CR)
		release_cr(t, false, out);
	else if (t->state == TEXT)
		release_blanks(t, out);
	t->broken |= t->letters || t->pads;
	*t = (struct message_transfer){ .encoding = t->encoding, .known = t->known, .broken = t->broken };
	return out->failed;
}
