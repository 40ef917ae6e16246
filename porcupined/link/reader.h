/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The socket of LINK_READER, on which a thread of the core answers one request at a time. */
#ifndef PORCUPINED_LINK_READER_H
#define PORCUPINED_LINK_READER_H

#include <stdint.h>

#define LINK_READERS_MAX 16
#define LINK_READ_MESSAGES_MAX 65
#define LINK_READ_SIZE_MAX (256u << 10) /* of a message that is worth asking for */

/*
 * The reply is a frame with the first few of the messages, as request_code_whole() writes them. If it has none, the
 * front sends LINK_READ_OPEN, which also finds the cause.
 */
struct link_read {
	uint64_t watch;  /* names the account and the mailbox */
	uint32_t extent; /* enum message_extent_kind, but not a range */
	uint32_t count;
	uint64_t lsns[LINK_READ_MESSAGES_MAX];
};

#endif
