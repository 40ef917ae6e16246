// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/gzip.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#define GZIP_WRAPPER 16 /* added to the window's bits */

int gzip_init(struct gzip *gzip, const uint8_t *data, size_t len)
{
	*gzip = (struct gzip){ .data = data, .len = len };
	if (inflateInit2(&gzip->z, MAX_WBITS + GZIP_WRAPPER) != Z_OK)
		return -ENOMEM;
	/* Readers deliver the content before they see that its checksum is wrong. */
	inflateValidate(&gzip->z, 0);
	return 0;
}

void gzip_exit(struct gzip *gzip)
{
	inflateEnd(&gzip->z);
}

static bool member_follows(const struct gzip *gzip)
{
	const size_t magic_len = strlen(GZIP_MAGIC);

	return gzip->len - gzip->used >= magic_len && !memcmp(gzip->data + gzip->used, GZIP_MAGIC, magic_len);
}

ssize_t gzip_read(struct gzip *gzip, uint8_t *out, unsigned size)
{
	z_stream *z = &gzip->z;

	z->next_out = out;
	z->avail_out = size;
	while (z->avail_out && !gzip->ended) {
		const size_t left = gzip->len - gzip->used;
		int ret;

		z->next_in = gzip->data + gzip->used;
		z->avail_in = left < UINT_MAX ? (unsigned)left : UINT_MAX;
		ret = inflate(z, Z_NO_FLUSH);
		gzip->used = (size_t)(z->next_in - gzip->data);
		if (ret == Z_STREAM_END && member_follows(gzip)) {
			inflateReset(z);
		} else if (ret == Z_STREAM_END || ret == Z_BUF_ERROR) {
			gzip->ended = true;
			gzip->truncated = ret == Z_BUF_ERROR;
		} else if (ret != Z_OK) {
			return ret == Z_MEM_ERROR ? -ENOMEM : -EBADMSG;
		}
	}
	return size - z->avail_out;
}
