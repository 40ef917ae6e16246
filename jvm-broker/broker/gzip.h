/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads gzip data with zlib. libarchive withholds the last block of a truncated file, which gzip(1) delivers. */
#ifndef JVM_BROKER_BROKER_GZIP_H
#define JVM_BROKER_BROKER_GZIP_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#define ZLIB_CONST
#include <zlib.h>

#define GZIP_MAGIC "\x1f\x8b\x08"

struct gzip {
	z_stream z;
	const uint8_t *data; /* borrowed; NULL before gzip_init */
	size_t len, used;
	bool ended;
	bool truncated; /* the data ended inside a member */
};

/* Returns 0 or -ENOMEM. */
int gzip_init(struct gzip *gzip, const uint8_t *data, size_t len);
/* Also accepts a zeroed structure. */
void gzip_exit(struct gzip *gzip);
/* Returns size, less at the end of the last member or of the data, -EBADMSG or -ENOMEM. */
ssize_t gzip_read(struct gzip *gzip, uint8_t *out, unsigned size);

#endif
