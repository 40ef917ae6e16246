// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <sys/param.h>

#include "porcupined/admin/transfer/transfer.h"
#include "tools/lib/keel/cleanup.h"

#define FILE_SLACK 2048 /* on average, in the last block of a message's file */

static uint64_t bytes_estimate(const struct transfer *t, struct store_usage usage)
{
	return usage.octets + (t->how->format == STORE_MAILDIR ? usage.messages * FILE_SLACK : 0);
}

static int space_require(struct transfer *t, uint64_t bytes)
{
	const uint64_t missing = free_space_missing(&t->space, bytes);

	if (!missing)
		return 0;
	transfer_refuse(t, -ENOSPC, "cannot export to %s: ", t->how->path);
	free_space_explain(&t->space, missing + t->pending - MIN(t->pending, bytes), true, t->error);
	keel_buffer_puts(t->error, "; add disk space, or use another file system");
	return -ENOSPC;
}

int export_space_begin(struct transfer *t, int fd, struct store_usage usage)
{
	if (fd < 0)
		return fd;
	free_space_init(&t->space, fd, &t->how->margin);
	t->pending = bytes_estimate(t, usage);
	return space_require(t, t->pending);
}

int export_space_claim(struct transfer *t, const struct store_message *message)
{
	const uint64_t bytes = bytes_estimate(t, (struct store_usage){ .messages = 1, .octets = message->size });
	const int r = space_require(t, bytes);

	t->pending -= MIN(t->pending, bytes);
	return r;
}

void export_space_end(struct transfer *t, int r)
{
	keel_close_at(&t->space.fd);
	if (r == -ENOSPC && !keel_files_discard(t->files))
		t->messages = 0;
}
