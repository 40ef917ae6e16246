// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/spinectl/element.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <netinet/ether.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

static const struct {
	const char *prefix;
	size_t size;
	bool big_endian;
} integers[] = {
	{ "u8:", 1, false },  { "u16:", 2, false }, { "u32:", 4, false }, { "u64:", 8, false },
	{ "be16:", 2, true }, { "be32:", 4, true }, { "be64:", 8, true },
};

static bool size_is_integer(size_t size)
{
	return size == 1 || size == 2 || size == 4 || size == 8;
}

/* The functions that append one field return NULL, or the reason why it is invalid. */
static const char *integer_append(struct keel_buffer *bytes, const char *text, size_t size, bool big_endian)
{
	uint64_t value;
	const int ret = keel_number_parse(text, KEEL_DECIMAL_OR_HEX, UINT64_MAX, &value);

	if (ret == -EINVAL)
		return "expected an unsigned number";
	if (ret || (size < 8 && value >> 8 * size))
		return "the number is too large for the field";
	for (size_t i = 0; i < size; i++)
		keel_buffer_putc(bytes,
				 (uint8_t)(value >> 8 * (big_endian || BYTE_ORDER == BIG_ENDIAN ? size - 1 - i : i)));
	return NULL;
}

static const char *hex_append(struct keel_buffer *bytes, const char *text)
{
	for (; *text; text += 2) {
		uint8_t byte;

		if (keel_hex_decode(text, 1, &byte))
			return "expected pairs of hexadecimal digits";
		keel_buffer_putc(bytes, byte);
	}
	return NULL;
}

/* A prefix becomes the key of an LPM trie: its length, then its address. */
static const char *address_append(struct keel_buffer *bytes, char *text)
{
	const bool ipv6 = strchr(text, ':');
	char *slash = strchr(text, '/');
	uint8_t address[16];

	if (slash)
		*slash = '\0';
	if (inet_pton(ipv6 ? AF_INET6 : AF_INET, text, address) == 1) {
		if (slash &&
		    (integer_append(bytes, slash + 1, 4, false) || strtoul(slash + 1, NULL, 0) > (ipv6 ? 128 : 32)))
			return "invalid prefix length";
		keel_buffer_append(bytes, address, ipv6 ? 16 : 4);
		return NULL;
	}
	if (slash || strlen(text) != 3 * ETH_ALEN - 1 || !ether_aton_r(text, (struct ether_addr *)address))
		return "expected a number, an address, a prefix, text:TEXT, hex:DIGITS, u8:N to u64:N, be16:N to be64:N or zero";
	keel_buffer_append(bytes, address, ETH_ALEN);
	return NULL;
}

static const char *field_append(struct keel_buffer *bytes, char *field, size_t size, bool last)
{
	const size_t left = size > bytes->len ? size - bytes->len : 0;
	const bool is_text = !strncmp(field, "text:", 5);

	if (is_text || !strcmp(field, "zero")) {
		keel_buffer_puts(bytes, is_text ? field + 5 : "");
		while (last && bytes->len < size && !bytes->failed)
			keel_buffer_putc(bytes, 0);
		return is_text || last ? NULL : "zero must be the last field";
	}
	if (!strncmp(field, "hex:", 4))
		return hex_append(bytes, field + 4);
	for (size_t i = 0; i < KEEL_COUNT(integers); i++)
		if (!strncmp(field, integers[i].prefix, strlen(integers[i].prefix)))
			return integer_append(bytes, field + strlen(integers[i].prefix), integers[i].size,
					      integers[i].big_endian);
	if (!isdigit((unsigned char)*field) || strpbrk(field, ".:"))
		return address_append(bytes, field);
	if (!last || !size_is_integer(left))
		return "the number's size is unknown; write u8:N, u16:N, u32:N or u64:N";
	return integer_append(bytes, field, left, false);
}

int element_parse(const char *text, uint8_t *out, size_t size, struct keel_buffer *error)
{
	return element_parse_for("map", text, out, size, error);
}

int element_parse_for(const char *what, const char *text, uint8_t *out, size_t size, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };
	char *copy = strdup(text);
	const char *reason = copy ? NULL : "out of memory";

	for (char *rest = copy; rest && !reason;) {
		char *field = strsep(&rest, ",");

		reason = field_append(&bytes, field, size, !rest);
	}
	free(copy);
	if (reason)
		keel_buffer_printf(error, "\"%s\": %s", text, reason);
	else if (bytes.len != size)
		keel_buffer_printf(error, "\"%s\" has %zu bytes, but the %s needs %zu", text, bytes.len, what, size);
	else if (size)
		memcpy(out, bytes.data, size);
	return reason || bytes.len != size ? -EINVAL : 0;
}

void element_format(const uint8_t *data, size_t size, bool number, struct keel_buffer *out)
{
	uint64_t value = 0;

	if (number && size_is_integer(size)) {
		for (size_t i = 0; i < size; i++)
			value = value << 8 | data[BYTE_ORDER == BIG_ENDIAN ? i : size - 1 - i];
		keel_buffer_printf(out, "%" PRIu64, value);
		return;
	}
	keel_buffer_puts(out, "hex:");
	for (size_t i = 0; i < size; i++)
		keel_buffer_printf(out, "%02x", data[i]);
}
