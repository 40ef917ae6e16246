/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One operation on a keel_files tree, and its form on a channel (SOCK_SEQPACKET, one host). */
#ifndef KEEL_FILES_REQUEST_H
#define KEEL_FILES_REQUEST_H

#include <limits.h>

#include "tools/lib/keel/files.h"

/* The numbers are shared between programs of different releases. Operations from FILES_CREATE on modify the tree. */
enum files_operation {
	FILES_OPEN = 1,
	FILES_STAT,
	FILES_LIST, /* the names come in an unnamed file */
	FILES_CREATE,
	FILES_MKDIR,
	FILES_UNLINK,
	FILES_RENAME,
	FILES_SET_TIME,
	FILES_SYNC,
	FILES_REMOVE, /* a file or an empty directory; the root only if the peer has created it */
};

struct files_request {
	int64_t operation;
	int64_t seconds;
	char to[NAME_MAX * 2 + 2];
	char name[PATH_MAX];
};

struct files_reply {
	int32_t error; /* 0 or -errno */
	uint32_t type;
	uint64_t size;
};

/* Performs a request in this process. Returns 0 or -errno; *fd receives the descriptor of operations that have one. */
int files_request_perform(struct keel_files *files, const struct files_request *request, struct files_reply *reply,
			  int *fd);

#endif
