/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What an interrupted copy has left in its directory. ID.seg is verified and durable; ID.part is neither. */
#ifndef PORCUPINED_STORE_REPLICA_STREAM_RESUME_H
#define PORCUPINED_STORE_REPLICA_STREAM_RESUME_H

#include "porcupined/store/backup/snapshot.h"

#define STREAM_WHOLE UINT64_MAX /* in place of an offset: the receiver has the segment, and has verified it */

void stream_part_name(char name[32], uint64_t id);
/*
 * Sets the offset at which each of the snapshot's segments continues, and removes the files that it cannot use from the
 * directory log. A segment that is not whole is left as ID.part. Returns 0 or -errno.
 */
int stream_offsets_find(int log, const struct store_snapshot *snapshot, uint64_t *offsets);

#endif
