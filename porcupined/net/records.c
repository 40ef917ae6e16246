// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/net/records.h"

#define CARES_NO_DEPRECATED
#include <ares.h>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <ctype.h>
#include <errno.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/cursor.h"

struct response {
	const uint8_t *data;
	size_t len;
};

int records_type(const char *name)
{
	static const struct {
		const char *name;
		int number;
	} types[] = { { "A", ns_t_a },     { "AAAA", ns_t_aaaa }, { "CNAME", ns_t_cname }, { "MX", ns_t_mx },
		      { "PTR", ns_t_ptr }, { "SRV", ns_t_srv },   { "TXT", ns_t_txt } };
	int number = 0;

	for (size_t i = 0; i < KEEL_COUNT(types); i++)
		if (!strcmp(types[i].name, name))
			number = types[i].number;
	keel_assert(number);
	return number;
}

/* out may be NULL. */
static bool name_read(const struct response *response, struct keel_cursor *cursor, struct keel_buffer *out)
{
	const uint8_t *start = keel_cursor_take(cursor, 1);
	char *name;
	long len;

	if (!start || ares_expand_name(start, response->data, (int)response->len, &name, &len) != ARES_SUCCESS)
		return false;
	for (const char *at = name; out && *at; at++)
		keel_buffer_putc(out, *at > ' ' && *at <= '~' ? (uint8_t)tolower(*at) : '?');
	ares_free_string(name);
	return keel_cursor_skip(cursor, (size_t)len - 1);
}

static bool address_read(struct keel_cursor *data, int family, size_t size, struct keel_buffer *out)
{
	char text[INET6_ADDRSTRLEN];
	struct in6_addr address;

	if (!keel_cursor_copy(data, &address, size))
		return false;
	keel_buffer_puts(out, inet_ntop(family, &address, text, sizeof(text)));
	return true;
}

static bool strings_read(struct keel_cursor *data, struct keel_buffer *out)
{
	while (keel_cursor_left(data)) {
		for (unsigned left = keel_cursor_u8(data); left; left--) {
			const uint8_t byte = keel_cursor_u8(data);
			const bool is_space = byte == '\t' || byte == '\r' || byte == '\n';

			keel_buffer_putc(out, is_space || (byte >= ' ' && byte <= '~') ? byte : '?');
		}
	}
	return keel_cursor_ok(data);
}

static bool record_read(const struct response *response, struct keel_cursor *data, int type, struct keel_buffer *out)
{
	if (type == ns_t_a)
		return address_read(data, AF_INET, NS_INADDRSZ, out);
	if (type == ns_t_aaaa)
		return address_read(data, AF_INET6, NS_IN6ADDRSZ, out);
	if (type == ns_t_txt)
		return strings_read(data, out);
	for (int numbers = type == ns_t_srv ? 3 : type == ns_t_mx; numbers; numbers--)
		keel_buffer_printf(out, "%u ", keel_cursor_be16(data));
	return name_read(response, data, out);
}

int records_format(const uint8_t *bytes, size_t len, int type, struct keel_buffer *out)
{
	const struct response response = { bytes, len };
	struct keel_cursor cursor, data;
	unsigned questions, answers;

	keel_cursor_init(&cursor, bytes, len);
	keel_cursor_skip(&cursor, 4); /* ID and flags */
	questions = keel_cursor_be16(&cursor);
	answers = keel_cursor_be16(&cursor);
	if (!keel_cursor_skip(&cursor, 4)) /* the other counts */
		return -EBADMSG;
	for (; questions; questions--)
		if (!name_read(&response, &cursor, NULL) || !keel_cursor_skip(&cursor, NS_QFIXEDSZ))
			return -EBADMSG;
	for (; answers; answers--) {
		const uint8_t *start;
		uint16_t found, size;

		if (!name_read(&response, &cursor, NULL))
			return -EBADMSG;
		found = keel_cursor_be16(&cursor);
		keel_cursor_skip(&cursor, 6); /* class and TTL */
		size = keel_cursor_be16(&cursor);
		start = keel_cursor_take(&cursor, size);
		if (!keel_cursor_ok(&cursor))
			return -EBADMSG;
		if (found != type)
			continue;
		keel_cursor_init(&data, start, size);
		if (!record_read(&response, &data, type, out))
			return -EBADMSG;
		keel_buffer_putc(out, '\0');
	}
	return out->failed;
}
