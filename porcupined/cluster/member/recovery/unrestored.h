/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mail that nodes have and the site may lack, until restore --lost has returned it. For any thread but the member's. */
#ifndef PORCUPINED_CLUSTER_MEMBER_RECOVERY_UNRESTORED_H
#define PORCUPINED_CLUSTER_MEMBER_RECOVERY_UNRESTORED_H

#include "porcupined/cluster/member/member.h"

/* Identifies a backup wherever it is copied to. It is above every index of the map, which is the mark of a recovery. */
static inline uint64_t member_backup_mark(uint64_t time, uint64_t bytes)
{
	return time << 30 | (bytes & ((1u << 30) - 1));
}

/* Returns an object with a text for each such node, by NAME, or NAME/ID if it is removed. Never waits for the member's thread. */
json_t *member_unrestored_list(struct member *member);
/* Records that restore --lost has returned the mail of that backup. Returns 0, or -errno with a message. [blocks] */
int member_unrestored_end(struct member *member, uint64_t mark, struct keel_buffer *error);

#endif
