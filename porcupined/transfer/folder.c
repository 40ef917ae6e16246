/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/transfer/folder.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "porcupined/message/utf7.h"
#include "porcupined/message/utf8.h"
#include "tools/lib/keel/cleanup.h"

#define DIVISION_SLASH 0x2215u

/* One character; an octet that begins none counts as Latin-1, so that every name can be read. */
static uint32_t take_point(const uint8_t **at)
{
	static const uint32_t least[] = { 0, 0x80, 0x800, 0x10000 };
	const uint8_t lead = *(*at)++;
	const unsigned more = lead < 0xc2 || lead > 0xf4 ? 0 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
	uint32_t point = more ? lead & (0x3fu >> more) : lead;

	for (unsigned i = 0; i < more; i++) {
		if (((*at)[i] & 0xc0) != 0x80)
			return lead;
		point = point << 6 | ((*at)[i] & 0x3f);
	}
	if (point < least[more] || point > 0x10ffff || (point >= 0xd800 && point < 0xe000))
		return lead;
	*at += more;
	return point;
}

/* ---- to a folder ----------------------------------------------------------------------------------- */

int folder_name_append(struct keel_buffer *out, const char *mailbox)
{
	const uint8_t *at = (const uint8_t *)mailbox;
	struct message_utf7_writer w = { .out = out };

	while (*at) {
		const uint32_t code = take_point(&at);

		message_utf7_put(&w, code == '/' ? '.' : code, code == '.');
	}
	message_utf7_end(&w);
	return out->failed;
}

/* ---- from a folder --------------------------------------------------------------------------------- */

/* A character of a level, as UTF-8. */
static void put_point(struct keel_buffer *out, uint32_t point)
{
	uint8_t octets[4];

	if (point == '/')
		point = DIVISION_SLASH;
	if (point < ' ' || point == 0x7f || point == '%' || point == '*')
		point = '_';
	keel_buffer_append(out, octets, message_utf8_write(octets, point));
}

/* What stands behind '&'. False: that is no modified UTF-7. */
static bool take_shifted(const uint8_t **at, struct keel_buffer *out)
{
	struct message_utf7_reader r = { .at = *at, .end = *at + strlen((const char *)*at) };
	uint32_t code;
	int ret;

	while ((ret = message_utf7_next(&r, &code)) > 0)
		put_point(out, code);
	*at = r.at;
	return !ret;
}

/* False: shifted, and name is no modified UTF-7. */
static bool read_levels(const char *name, bool shifted, struct keel_buffer *out)
{
	const uint8_t *at = (const uint8_t *)name;

	keel_buffer_clear(out);
	while (*at) {
		if (*at == '.') {
			at++;
			if (out->len && out->data[out->len - 1] != '/')
				keel_buffer_putc(out, '/');
		} else if (shifted && *at == '&') {
			at++;
			if (!take_shifted(&at, out))
				return false;
		} else if (shifted && *at >= 0x80) {
			return false;
		} else {
			put_point(out, take_point(&at));
		}
	}
	if (out->len && out->data[out->len - 1] == '/')
		out->len--;
	return true;
}

int folder_name_read(const char *name, char out[STORE_NAME_MAX])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;

	keel_buffer_init(&text, STORE_NAME_MAX - 1);
	if (!read_levels(name, true, &text))
		read_levels(name, false, &text);
	if (text.failed)
		return text.failed == -EMSGSIZE ? -ENAMETOOLONG : text.failed;
	if (!text.len)
		return -EINVAL;
	if (text.len >= 5 && !strncasecmp((const char *)text.data, "INBOX", 5) &&
	    (text.len == 5 || text.data[5] == '/'))
		memcpy(text.data, "INBOX", 5);
	memcpy(out, text.data, text.len);
	out[text.len] = '\0';
	return 0;
}
