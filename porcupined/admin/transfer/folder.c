/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/admin/transfer/folder.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "porcupined/message/utf7.h"
#include "porcupined/message/utf8.h"
#include "tools/lib/keel/cleanup.h"

#define DIVISION_SLASH 0x2215u
#define ONE_DOT_LEADER 0x2024u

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

		if (code == '.')
			message_utf7_put(&w, ONE_DOT_LEADER, false);
		else
			message_utf7_put(&w, code == '/' ? '.' : code, false);
	}
	message_utf7_end(&w);
	return out->failed;
}

/* ---- from a folder --------------------------------------------------------------------------------- */

struct reading {
	struct keel_buffer *out;
	char separator;
	bool renamed;
};

/* A character of a level, as UTF-8. */
static void put_point(struct reading *to, uint32_t point)
{
	uint32_t put = point == '/' ? DIVISION_SLASH : point < ' ' || point == 0x7f ? '_' : point;
	uint8_t octets[4];

	to->renamed |= put != point;
	if (point == ONE_DOT_LEADER && to->separator == '.')
		put = '.';
	keel_buffer_append(to->out, octets, message_utf8_write(octets, put));
}

/* What stands behind '&'. False: that is no modified UTF-7. */
static bool take_shifted(const uint8_t **at, struct reading *to)
{
	struct message_utf7_reader r = { .at = *at, .end = *at + strlen((const char *)*at) };
	uint32_t code;
	int ret;

	while ((ret = message_utf7_next(&r, &code)) > 0)
		put_point(to, code);
	*at = r.at;
	return !ret;
}

/* False: shifted, and name is no modified UTF-7. */
static bool read_levels(const char *name, bool shifted, struct reading *to)
{
	const uint8_t *at = (const uint8_t *)name;
	struct keel_buffer *out = to->out;

	keel_buffer_clear(out);
	to->renamed = false;
	while (*at) {
		if (*at == to->separator) {
			at++;
			if (out->len && out->data[out->len - 1] != '/')
				keel_buffer_putc(out, '/');
			else
				to->renamed = true;
		} else if (shifted && *at == '&') {
			at++;
			if (!take_shifted(&at, to))
				return false;
		} else if (shifted && *at >= 0x80) {
			return false;
		} else {
			const uint8_t *start = at;

			put_point(to, take_point(&at));
			to->renamed |= *start >= 0x80 && at == start + 1; /* Latin-1 is a guess */
		}
	}
	if (out->len && out->data[out->len - 1] == '/') {
		out->len--;
		to->renamed = true;
	}
	return true;
}

int folder_name_read(const char *name, char out[STORE_NAME_MAX])
{
	return folder_path_read(name, '.', out, &(bool){ false });
}

int folder_path_read(const char *name, char separator, char out[STORE_NAME_MAX], bool *renamed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct reading to = { &text, separator };

	keel_buffer_init(&text, STORE_NAME_MAX - 1);
	if (!read_levels(name, true, &to))
		read_levels(name, false, &to);
	*renamed = to.renamed;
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
