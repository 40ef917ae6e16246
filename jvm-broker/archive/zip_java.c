// SPDX-License-Identifier: GPL-2.0-or-later
/* Where the JDK's readers, which accept more than zip.c, find entries. Checked against Java 17 and 25. */
#include <string.h>

#include "jvm-broker/archive/zip.h"
#include "tools/lib/keel/cursor.h"

#define END_SEARCH_MAX (END_SIZE + COMMENT_MAX + 128) /* ZipFile searches in blocks of 128 bytes */
#define ZIP64_SIZE 0xffffffff
#define ZIP64_COUNT 0xffff
#define FLAG_DESCRIPTOR 0x0008

static uint64_t number_at(const uint8_t *at, unsigned len)
{
	uint64_t value = 0;

	while (len--)
		value = value << 8 | at[len];
	return value;
}

/* A record that does not end the file counts if it leads to a central and a local header. */
static bool end_is_accepted(const uint8_t *data, uint64_t size, const struct end *end)
{
	if (end->at + END_SIZE + number_at(data + end->at + 20, 2) == size)
		return true;
	if (end->size + end->offset > end->at)
		return false;
	return number_at(data + end->at - end->size, 4) == CENTRAL_SIGNATURE &&
	       number_at(data + end->at - end->size - end->offset, 4) == LOCAL_SIGNATURE;
}

static bool field_agrees(uint64_t narrow, uint64_t wide, uint64_t escape)
{
	return narrow == wide || narrow == escape;
}

/* A ZIP64 record that is misplaced or disagrees is ignored. */
static void end_widen(const uint8_t *data, uint64_t size, struct end *end)
{
	struct end wide;

	if (end->at < LOCATOR_SIZE || number_at(data + end->at - LOCATOR_SIZE, 4) != LOCATOR_SIGNATURE)
		return;
	wide.at = number_at(data + end->at - LOCATOR_SIZE + 8, 8);
	if (size < END64_SIZE || wide.at > size - END64_SIZE || number_at(data + wide.at, 4) != END64_SIGNATURE)
		return;
	wide.entries = number_at(data + wide.at + 32, 8);
	wide.size = number_at(data + wide.at + 40, 8);
	wide.offset = number_at(data + wide.at + 48, 8);
	if (field_agrees(end->entries, wide.entries, ZIP64_COUNT) && field_agrees(end->size, wide.size, ZIP64_SIZE) &&
	    field_agrees(end->offset, wide.offset, ZIP64_SIZE))
		*end = wide;
}

bool zip_java_find_end(const uint8_t *data, uint64_t size, struct end *end)
{
	const uint8_t *first = data + (size > END_SEARCH_MAX ? size - END_SEARCH_MAX : 0), *at;

	if (size < END_SIZE)
		return false;
	for (at = data + size - END_SIZE + 1; (at = memrchr(first, 'P', (size_t)(at - first)));) {
		if (number_at(at, 4) != END_SIGNATURE)
			continue;
		*end = (struct end){ .entries = number_at(at + 10, 2),
				     .size = number_at(at + 12, 4),
				     .offset = number_at(at + 16, 4),
				     .at = (uint64_t)(at - data) };
		if (end_is_accepted(data, size, end)) {
			end_widen(data, size, end);
			return true;
		}
	}
	return false;
}

bool zip_java_end_differs(const struct archive *a, const struct end *end)
{
	struct end java;

	if (!zip_java_find_end(a->data, a->size, &java) || java.size > java.at)
		return false;
	if (java.at == end->at && java.size == end->size && java.offset == end->offset)
		return false;
	/* Otherwise java cannot open the file at all. */
	return number_at(a->data + java.at - java.size, 4) == CENTRAL_SIGNATURE;
}

/* Android's tools fill gaps with headers that have neither a name nor content, only an extra field. */
static bool header_is_padding(const uint8_t *header, uint64_t room)
{
	static const uint8_t zeros[10];

	if (room < LOCAL_SIZE || number_at(header + 6, 2) & FLAG_DESCRIPTOR)
		return false;
	return !memcmp(header + 18, zeros, sizeof(zeros)) && number_at(header + 28, 2) <= room - LOCAL_SIZE;
}

bool zip_java_gap_has_entry(const struct archive *a, uint64_t from, uint64_t to)
{
	const uint8_t *at = a->data + from, *end = a->data + to;

	/* The reader gives up on a prefix that is not a header, and a launcher's code may contain the signature. */
	if (!from && (to < 4 || number_at(at, 4) != LOCAL_SIGNATURE))
		return false;
	for (; (at = memmem(at, (size_t)(end - at), "PK\3\4", 4)); at += 4)
		if (!header_is_padding(at, (uint64_t)(end - at)))
			return true;
	return false;
}

bool zip_java_sizes_differ(const struct archive *a, const struct archive_entry *e)
{
	const uint8_t *fields = a->data + e->at - e->extra_len, *header = fields - e->name_len - LOCAL_SIZE;
	struct keel_cursor extra;

	if (number_at(header + 6, 2) & FLAG_DESCRIPTOR)
		return false;
	if (number_at(header + 18, 4) != ZIP64_SIZE && number_at(header + 22, 4) != ZIP64_SIZE)
		return false;
	keel_cursor_init(&extra, fields, e->extra_len);
	while (keel_cursor_left(&extra) >= 4) {
		const unsigned id = keel_cursor_le16(&extra), len = keel_cursor_le16(&extra);
		const uint8_t *field = keel_cursor_take(&extra, len);

		if (!field)
			break;
		if (id != EXTRA_ZIP64 || len < 16)
			continue;
		if (number_at(field, 8) != e->size || number_at(field + 8, 8) != e->packed)
			return true;
	}
	return false;
}
