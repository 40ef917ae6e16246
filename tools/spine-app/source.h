/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where the cache gets its items: a memcached server, or blocks of the files below a directory. */
#ifndef SPINE_APP_SOURCE_H
#define SPINE_APP_SOURCE_H

#include <stdio.h>

#include "tools/lib/keel/buffer.h"
#include "tools/spine-app/app.h"

#define SOURCE_KEY_MAX 250 /* bytes, as in memcached */

struct source {
	int directory; /* -1 for memcached */
	struct sockaddr_in server;
	FILE *connection; /* NULL until needed, and after an error */
};

/* From --memcached or --directory. Ends the process on failure. */
void source_open(struct source *source, const struct options *options);

/*
 * Appends the "VALUE" block for @key, which has at most SOURCE_KEY_MAX bytes and no space or control character, and
 * lowers *@ttl to the seconds that the item has left. -ENOENT: there is no such item; after another -errno, @reply may
 * hold part of the block.
 */
int source_get(struct source *source, const char *key, struct keel_buffer *reply, uint64_t *ttl);

#endif
