/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For segment.c. The caller holds the table's lock, or is the table's only user. */
#ifndef PORCUPINED_STORE_LOG_SEGMENT_FD_H
#define PORCUPINED_STORE_LOG_SEGMENT_FD_H

#include "porcupined/store/log/segment.h"

/* Returns 0 or -errno. */
int segment_reopen(struct segment_table *t, struct segment *s);
void segment_close(struct segment_table *t, struct segment *s);
/* Counts the descriptor of a new segment. */
void segment_fd_count(void);
/* Whether an idle segment should be closed. */
bool segment_fds_are_many(void);

#endif
