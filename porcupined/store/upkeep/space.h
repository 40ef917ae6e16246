/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The size of a store's mail, and the disk space that it takes. The store measures both in the background. */
#ifndef PORCUPINED_STORE_UPKEEP_SPACE_H
#define PORCUPINED_STORE_UPKEEP_SPACE_H

#include "porcupined/store/replica/split.h"

/* X(field), which is also the key in JSON. */
#define STORE_SPACE_FIELDS(X) \
	X(mail_bytes) /* of the messages in the mailboxes, as clients get them; each copy counts */ \
	X(kept_bytes) /* likewise, of the deleted messages and removed accounts that can be undeleted */ \
	X(used_bytes) /* of the segments and the index, without preallocated space */ \
	X(dead_bytes) /* the part of used_bytes that compaction can reclaim */

struct store_space {
	struct store_range range;
#define X(field) uint64_t field;
	STORE_SPACE_FIELDS(X)
#undef X
};

/* Returns false if the store has not measured itself since its opening or its last split. Reads no file. */
bool store_space_get(struct store *store, struct store_space *out);

#endif
