/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to unpack.c: measures the memory that libarchive needs for an archive's directory, in a child process. */
#ifndef JVM_BROKER_BROKER_PROBE_H
#define JVM_BROKER_BROKER_PROBE_H

#include <archive.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

/*
 * Lists the members with a copy of the parser, which is open and has read no header, and charges the budget. Any thread.
 * Returns 0, -EBADMSG with the cause in why, or another error if the probe itself failed, which is no fault of the file.
 */
int probe_run(struct archive *parser, uint64_t *budget, struct keel_buffer *why);

#endif
