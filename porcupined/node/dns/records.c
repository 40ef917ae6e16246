// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/records.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <ctype.h>
#include <errno.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

int records_type(const char *name)
{
	static const struct {
		const char *name;
		int number;
	} types[] = { { "A", ns_t_a },     { "AAAA", ns_t_aaaa },  { "CNAME", ns_t_cname },
		      { "MX", ns_t_mx },   { "PTR", ns_t_ptr },    { "SRV", ns_t_srv },
		      { "TXT", ns_t_txt }, { "CAA", RECORDS_CAA }, { "TLSA", RECORDS_TLSA } };
	int number = 0;

	for (size_t i = 0; i < KEEL_COUNT(types); i++)
		if (!strcmp(types[i].name, name))
			number = types[i].number;
	return number;
}

/* out may be NULL. */
static bool name_read(const struct records *records, struct keel_cursor *cursor, struct keel_buffer *out)
{
	const uint8_t *start = keel_cursor_take(cursor, 1), *end = records->response + records->len;
	char name[NS_MAXDNAME];
	const int len = start ? ns_name_uncompress(records->response, end, start, name, sizeof(name)) : -1;

	if (len < 1)
		return false;
	for (const char *at = strcmp(name, ".") ? name : ""; out && *at; at++)
		keel_buffer_putc(out, *at > ' ' && *at <= '~' ? (uint8_t)tolower(*at) : '?');
	return keel_cursor_skip(cursor, (size_t)len - 1);
}

static bool records_fail(struct records *records)
{
	records->left = 0;
	keel_cursor_skip(&records->cursor, records->len + 1);
	return false;
}

/* Returns the number of records in the authority section. */
static unsigned records_begin(struct records *records, const uint8_t *response, size_t len)
{
	struct keel_cursor *cursor = &records->cursor;
	unsigned questions, authorities;

	*records = (struct records){ .response = response, .len = len, .ttl = INT32_MAX };
	keel_cursor_init(cursor, response, len);
	if (!len)
		return 0;
	keel_cursor_skip(cursor, 4); /* ID and flags */
	questions = keel_cursor_be16(cursor);
	records->left = keel_cursor_be16(cursor);
	authorities = keel_cursor_be16(cursor);
	keel_cursor_skip(cursor, 2);
	for (; questions; questions--) {
		if (name_read(records, cursor, NULL) && keel_cursor_skip(cursor, NS_QFIXEDSZ))
			continue;
		records_fail(records);
		return 0;
	}
	return authorities;
}

void records_init(struct records *records, const uint8_t *response, size_t len)
{
	records_begin(records, response, len);
}

static void ttl_read(struct records *records, struct keel_cursor *cursor)
{
	const uint32_t ttl = keel_cursor_be32(cursor);

	if (ttl > INT32_MAX) /* RFC 2181 8 */
		records->ttl = 0;
	else if (ttl < records->ttl)
		records->ttl = ttl;
}

bool records_next(struct records *records, int type, struct keel_cursor *data)
{
	struct keel_cursor *cursor = &records->cursor;

	while (records->left) {
		const uint8_t *start;
		uint16_t found, size;

		records->left--;
		if (!name_read(records, cursor, NULL))
			return records_fail(records);
		found = keel_cursor_be16(cursor);
		keel_cursor_skip(cursor, 2); /* class */
		ttl_read(records, cursor);
		size = keel_cursor_be16(cursor);
		start = keel_cursor_take(cursor, size);
		if (!keel_cursor_ok(cursor))
			return records_fail(records);
		if (found != type)
			continue;
		keel_cursor_init(data, start, size);
		return true;
	}
	return false;
}

bool records_have_signature(const uint8_t *response, size_t len)
{
	struct records records;
	struct keel_cursor data;
	const unsigned authorities = records_begin(&records, response, len);

	records.left += authorities;
	return records_next(&records, RECORDS_RRSIG, &data);
}

uint32_t records_ttl(const uint8_t *response, size_t len, int type)
{
	struct records records;
	struct keel_cursor data;
	const unsigned authorities = records_begin(&records, response, len);
	bool has_answer = false;

	while (records_next(&records, type, &data))
		has_answer = true;
	if (!keel_cursor_ok(&records.cursor))
		return 0;
	if (has_answer)
		return records.ttl;
	/* An absence lasts no longer than the SOA record and its last field, and not at all without one (RFC 2308 5). */
	records.left = authorities;
	if (!records_next(&records, ns_t_soa, &data) || keel_cursor_left(&data) < NS_INT32SZ)
		return 0;
	keel_cursor_skip(&data, keel_cursor_left(&data) - NS_INT32SZ);
	ttl_read(&records, &data);
	return records.ttl;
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

static void text_read(struct keel_cursor *data, size_t len, struct keel_buffer *out)
{
	for (; len; len--) {
		const uint8_t byte = keel_cursor_u8(data);
		const bool is_space = byte == '\t' || byte == '\r' || byte == '\n';

		keel_buffer_putc(out, is_space || (byte >= ' ' && byte <= '~') ? byte : '?');
	}
}

static bool strings_read(struct keel_cursor *data, struct keel_buffer *out)
{
	while (keel_cursor_left(data))
		text_read(data, keel_cursor_u8(data), out);
	return keel_cursor_ok(data);
}

/* RFC 8659 4.1 */
static bool caa_read(struct keel_cursor *data, struct keel_buffer *out)
{
	keel_buffer_printf(out, "%u ", keel_cursor_u8(data));
	text_read(data, keel_cursor_u8(data), out);
	keel_buffer_putc(out, ' ');
	text_read(data, keel_cursor_left(data), out);
	return keel_cursor_ok(data);
}

/* RFC 6698 2.1 */
static bool tlsa_read(struct keel_cursor *data, struct keel_buffer *out)
{
	for (int numbers = 3; numbers; numbers--)
		keel_buffer_printf(out, "%u ", keel_cursor_u8(data));
	while (keel_cursor_left(data))
		keel_buffer_printf(out, "%02x", keel_cursor_u8(data));
	return keel_cursor_ok(data);
}

static bool record_read(const struct records *records, struct keel_cursor *data, int type, struct keel_buffer *out)
{
	if (type == ns_t_a)
		return address_read(data, AF_INET, NS_INADDRSZ, out);
	if (type == ns_t_aaaa)
		return address_read(data, AF_INET6, NS_IN6ADDRSZ, out);
	if (type == ns_t_txt)
		return strings_read(data, out);
	if (type == RECORDS_CAA)
		return caa_read(data, out);
	if (type == RECORDS_TLSA)
		return tlsa_read(data, out);
	for (int numbers = type == ns_t_srv ? 3 : type == ns_t_mx; numbers; numbers--)
		keel_buffer_printf(out, "%u ", keel_cursor_be16(data));
	return name_read(records, data, out);
}

int records_format(const uint8_t *response, size_t len, int type, struct keel_buffer *out)
{
	struct records records;
	struct keel_cursor data;

	records_init(&records, response, len);
	while (records_next(&records, type, &data)) {
		if (!record_read(&records, &data, type, out))
			return -EBADMSG;
		keel_buffer_putc(out, '\0');
	}
	return keel_cursor_ok(&records.cursor) ? out->failed : -EBADMSG;
}
