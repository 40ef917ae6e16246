// SPDX-License-Identifier: GPL-2.0-or-later
/* The records of people, and counters. */
#include <errno.h>

#include "porcupined/filter/list/list.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/utf8.h"

#define BOUNCE_MEMORY_DAYS 45 /* a monthly list must be able to suspend a member */
#define LOCAL_MAX 64
#define DOMAIN_MAX 253

const char *const list_role_names[LIST_ROLES] = { "member", "owner", "moderator", "poster", "pending" };

/* Returns the length of the dot-atom (RFC 5322 3.2.3, RFC 6532) that ends at stop, or 0. */
static size_t dot_atom_length(const char *text, char stop)
{
	bool dot = true;
	size_t n = 0;

	for (; text[n] != stop; n++) {
		if (text[n] == '.' ? dot
				   : (uint8_t)text[n] <= ' ' || text[n] == 0x7f || strchr("()<>[]:;@\\,\"", text[n]))
			return 0;
		dot = text[n] == '.';
	}
	return dot ? 0 : n;
}

bool list_address_is_plain(const char *address)
{
	const size_t local = dot_atom_length(address, '@');
	const size_t domain = local ? dot_atom_length(address + local + 1, '\0') : 0;

	return domain && local <= LOCAL_MAX && domain <= DOMAIN_MAX &&
	       keel_is_utf8((const uint8_t *)address, local + 1 + domain);
}

int list_person_encode(const struct list_person *person, struct keel_buffer *out)
{
	keel_buffer_le64(out, person->since);
	keel_buffer_le32(out, person->bounce_day);
	keel_buffer_putc(out, person->bounces);
	return keel_buffer_puts(out, person->address);
}

int list_person_decode(struct list_person *person, const void *data, size_t n)
{
	struct keel_cursor cursor;

	keel_cursor_init(&cursor, data, n);
	person->since = keel_cursor_le64(&cursor);
	person->bounce_day = keel_cursor_le32(&cursor);
	person->bounces = keel_cursor_u8(&cursor);
	n = keel_cursor_left(&cursor);
	if (!n || n >= sizeof(person->address))
		return -EBADMSG;
	keel_cursor_copy(&cursor, person->address, n);
	person->address[n] = '\0';
	return list_address_is_plain(person->address) ? 0 : -EBADMSG;
}

bool list_person_bounce(struct list_person *person, uint32_t day)
{
	if (list_person_is_suspended(person) || day <= person->bounce_day || day < person->since / LIST_DAY)
		return false;
	person->bounces = day - person->bounce_day > BOUNCE_MEMORY_DAYS ? 1 : person->bounces + 1;
	person->bounce_day = day;
	return true;
}

bool list_counter_raise(uint8_t counter[LIST_COUNTER_SIZE], uint64_t now, uint32_t period, uint32_t limit)
{
	struct keel_cursor cursor;
	uint64_t start;
	uint32_t count;

	keel_cursor_init(&cursor, counter, LIST_COUNTER_SIZE);
	start = keel_cursor_le64(&cursor);
	count = keel_cursor_le32(&cursor);
	/* Another node's clock may be a little ahead; one that was far ahead must not block the counter. */
	if ((now > start ? now - start : start - now) >= period) {
		start = now;
		count = 0;
	}
	if (count >= limit)
		return false;
	start = htole64(start);
	count = htole32(count + 1);
	memcpy(counter, &start, sizeof(start));
	memcpy(counter + sizeof(start), &count, sizeof(count));
	return true;
}
