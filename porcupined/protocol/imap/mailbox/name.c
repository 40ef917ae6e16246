// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/mailbox/name.h"

#include <strings.h>

#include "porcupined/protocol/imap/string.h"
#include "porcupined/message/utf7.h"
#include "porcupined/message/utf8.h"
#include "tools/lib/keel/utf8.h"

#define WIRE_MAX (4 * IMAP_NAME_MAX) /* octets on the wire: at worst 6 for a character of one and another behind it */

/* A buffer that fails at its end and never takes memory; it is not freed. */
static struct keel_buffer on_stack(uint8_t *octets, size_t n)
{
	return (struct keel_buffer){ .data = octets, .cap = n - 1, .limit = n - 1 };
}

/* ---- UTF-8 to the wire --------------------------------------------------------------------------------- */

static void put_wire(struct keel_buffer *out, const char *name)
{
	struct message_utf7_writer w = { .out = out };
	struct message_utf8 u = { 0 };
	uint32_t codes[2];

	for (; *name; name++)
		for (unsigned i = 0, n = message_utf8_take(&u, (uint8_t)*name, codes); i < n; i++)
			message_utf7_put(&w, codes[i], false);
	message_utf7_end(&w);
}

void imap_name_append(struct keel_buffer *out, const char *name, bool utf8)
{
	uint8_t octets[WIRE_MAX];
	struct keel_buffer wire = on_stack(octets, sizeof(octets));

	if (utf8) {
		(name[strcspn(name, "\r\n")] ? imap_string_append : imap_quoted_append)(out, name, strlen(name));
		return;
	}
	put_wire(&wire, name);
	imap_string_append(out, wire.data, wire.len);
}

/* ---- the wire to UTF-8 --------------------------------------------------------------------------------- */

/* What stands behind '&'. */
static bool take_shifted(const uint8_t **at, const uint8_t *end, struct keel_buffer *out)
{
	struct message_utf7_reader r = { .at = *at, .end = end };
	uint8_t octets[4];
	uint32_t code;
	int ret;

	while ((ret = message_utf7_next(&r, &code)) > 0)
		keel_buffer_append(out, octets, message_utf8_write(octets, code));
	*at = r.at;
	return !ret;
}

/* UTF-8, if the wire has it as it would be written here: so no two names on the wire are one mailbox. */
static bool take_wire(const struct imap_text *wire, struct keel_buffer *out)
{
	const uint8_t *at = wire->at, *end = at + wire->len;
	uint8_t octets[WIRE_MAX];
	struct keel_buffer again = on_stack(octets, sizeof(octets));

	while (at < end) {
		const uint8_t octet = *at++;

		if (octet < ' ' || octet >= 0x7f)
			return false;
		if (octet != '&')
			keel_buffer_putc(out, octet);
		else if (!take_shifted(&at, end, out))
			return false;
	}
	if (out->failed || memchr(out->data, '\0', out->len) || !keel_is_utf8(out->data, out->len))
		return false;
	put_wire(&again, keel_buffer_text(out));
	return again.len == wire->len && !memcmp(again.data, wire->at, wire->len);
}

static bool is_inbox(const char *name)
{
	return !strncasecmp(name, "INBOX", 5) && (!name[5] || name[5] == IMAP_DELIMITER);
}

void imap_name_fold_inbox(char *name)
{
	if (is_inbox(name))
		memcpy(name, "INBOX", 5);
}

static bool read_wire(const struct imap_text *wire, bool utf8, char out[IMAP_NAME_MAX])
{
	struct keel_buffer text = on_stack((uint8_t *)out, IMAP_NAME_MAX);

	if (!wire->len)
		return false;
	if (!utf8)
		return take_wire(wire, &text);
	return keel_is_utf8(wire->at, wire->len) && !keel_buffer_append(&text, wire->at, wire->len) &&
	       keel_buffer_text(&text);
}

bool imap_name_read(const struct imap_text *wire, bool utf8, char out[IMAP_NAME_MAX])
{
	char name[IMAP_NAME_MAX];
	size_t len;

	if (!read_wire(wire, utf8, name))
		return false;
	len = strlen(name);
	/* RFC 3501 6.3.3: a delimiter at the end only says that there will be levels below */
	if (name[len - 1] == IMAP_DELIMITER)
		name[--len] = '\0';
	if (!len || name[0] == IMAP_DELIMITER)
		return false;
	for (const char *at = name; *at; at++)
		if ((uint8_t)*at < ' ' || *at == 0x7f || (at[0] == IMAP_DELIMITER && at[1] == IMAP_DELIMITER))
			return false;
	imap_name_fold_inbox(name);
	memcpy(out, name, len + 1);
	return true;
}

bool imap_name_is_canonical(const char *name)
{
	char read[IMAP_NAME_MAX];

	return imap_name_read(&(struct imap_text){ (const uint8_t *)name, strlen(name) }, true, read) &&
	       !strcmp(read, name);
}

bool imap_pattern_read(const struct imap_text *reference, const struct imap_text *pattern, bool utf8,
		       char out[IMAP_NAME_MAX])
{
	char before[IMAP_NAME_MAX] = "", name[IMAP_NAME_MAX] = "";

	if ((reference->len && !read_wire(reference, utf8, before)) ||
	    (pattern->len && !read_wire(pattern, utf8, name)) || strlen(before) + strlen(name) >= IMAP_NAME_MAX)
		return false;
	memcpy(out, before, strlen(before) + 1);
	memcpy(out + strlen(out), name, strlen(name) + 1);
	return true;
}

/* ---- matching -------------------------------------------------------------------------------------------- */

bool imap_name_matches(const char *pattern, const char *name)
{
	const size_t n = strlen(name), inbox = is_inbox(name) ? 5 : 0;
	bool reach[IMAP_NAME_MAX + 1] = { true }; /* [i]: the pattern so far can stand for the first i octets */

	for (; *pattern; pattern++) {
		if (*pattern == '*' || *pattern == '%') {
			for (size_t i = 0; i < n; i++)
				reach[i + 1] |= reach[i] && (*pattern == '*' || name[i] != IMAP_DELIMITER);
			continue;
		}
		for (size_t i = n; i > 0; i--)
			reach[i] = reach[i - 1] &&
				   (i <= inbox ? !strncasecmp(&name[i - 1], pattern, 1) : name[i - 1] == *pattern);
		reach[0] = false;
	}
	return reach[n];
}

bool imap_name_is_below(const char *name, const char *parent)
{
	const size_t n = strlen(parent);

	return !strncmp(name, parent, n) && name[n] == IMAP_DELIMITER;
}
