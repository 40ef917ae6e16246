// SPDX-License-Identifier: GPL-2.0-or-later
/* The header page of a segment. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/log/segment.h"
#include "tools/lib/keel/disk.h"

#define HEADER_VERSION 1

/* The page's first bytes; the rest is zeros. */
struct header {
	char magic[8];
	uint32_t crc; /* of the page behind it */
	uint32_t version;
	struct store_id uuid;
	uint64_t id, salt, void_first, void_last;
};

_Static_assert(sizeof(struct header) == 64, "it has no padding");

static uint32_t page_crc(const uint8_t *page)
{
	const size_t start = offsetof(struct header, version);

	return crc32c(0, page + start, SEGMENT_HEADER - start);
}

static bool header_decode(const uint8_t *page, struct header *header)
{
	memcpy(header, page, sizeof(*header));
	return !memcmp(header->magic, SEGMENT_MAGIC, sizeof(header->magic)) && header->crc == page_crc(page);
}

void segment_header_encode(uint8_t page[SEGMENT_HEADER], const struct segment *segment, const struct store_id *uuid)
{
	struct header header = { .version = HEADER_VERSION,
				 .uuid = *uuid,
				 .id = segment->id,
				 .salt = segment->salt,
				 .void_first = segment->void_first,
				 .void_last = segment->void_last };

	memcpy(header.magic, SEGMENT_MAGIC, sizeof(header.magic));
	memset(page, 0, SEGMENT_HEADER);
	memcpy(page, &header, sizeof(header));
	header.crc = page_crc(page);
	memcpy(page, &header, sizeof(header));
}

int segment_header_decode(const uint8_t page[SEGMENT_HEADER], struct segment *segment, const struct store_id *uuid)
{
	struct header header;

	if (!header_decode(page, &header) || header.version != HEADER_VERSION)
		return -EBADMSG;
	if (memcmp(&header.uuid, uuid, sizeof(*uuid)) != 0 || header.id != segment->id)
		return -EBADMSG;
	segment->salt = header.salt;
	segment->void_first = header.void_first;
	segment->void_last = header.void_last;
	return 0;
}

/* A salt acts only through its CRC32C, so several are equivalent. */
static uint32_t salt_crc(uint64_t salt)
{
	return crc32c(0, &salt, sizeof(salt));
}

bool segment_header_matches(const uint8_t page[SEGMENT_HEADER], const struct segment *segment,
			    const struct store_id *uuid)
{
	struct segment found = { .id = segment->id };

	return !segment_header_decode(page, &found, uuid) && salt_crc(found.salt) == salt_crc(segment->salt);
}

/* Returns the salt with which these bytes, from 'start' on, have the checksum in front of them. */
static uint64_t salt_solve(const uint8_t *bytes, size_t start, size_t n)
{
	uint32_t crc;

	memcpy(&crc, bytes + start - sizeof(crc), sizeof(crc));
	crc = crc32c_undo(crc, bytes + start, n - start);
	/* The first four bytes of a message act like the initial value. */
	return crc32c_undo(crc, &(uint64_t){ 0 }, sizeof(uint64_t));
}

/* Two checksums must agree on the salt: that of the first record, and that of the second or of the trailer. */
static bool salt_find(const struct segment *segment, uint64_t *salt)
{
	uint8_t bytes[FOOTER_TRAILER];
	struct footer_trailer trailer;
	struct record record;

	if (keel_disk_pread(segment->fd, bytes, RECORD_HEADER, SEGMENT_HEADER))
		return false;
	*salt = salt_solve(bytes, 8, RECORD_HEADER);
	if (record_decode(bytes, *salt, &record))
		return false;
	if (!keel_disk_pread(segment->fd, bytes, RECORD_HEADER,
			     (off_t)(SEGMENT_HEADER + record_space(record.length))) &&
	    !record_decode(bytes, *salt, &record))
		return true;
	return !keel_disk_pread(segment->fd, bytes, FOOTER_TRAILER, (off_t)(segment->size - FOOTER_TRAILER)) &&
	       !footer_trailer_decode(bytes, *salt, segment->size, &trailer);
}

int segment_header_rebuild(struct segment *segment, const struct store_id *uuid)
{
	uint8_t page[SEGMENT_HEADER];
	struct header header;
	bool valid;
	int ret;

	segment_read_readable(segment->fd, page, sizeof(page), 0);
	valid = header_decode(page, &header);
	if (!salt_find(segment, &segment->salt))
		return -EBADMSG;
	if (salt_crc(header.salt) == salt_crc(segment->salt)) {
		/* The page belongs to these records, so the file is another store's or has been renamed. */
		if (valid)
			return -EBADMSG;
		segment->salt = header.salt;
	}
	segment_header_encode(page, segment, uuid);
	ret = segment_write(segment, page, sizeof(page), 0);
	if (ret)
		return ret;
	return fdatasync(segment->fd) ? -errno : 0;
}
