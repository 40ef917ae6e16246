/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to unpacker.c and unpacker_child.c, which take turns on a stream socket: the child's standard input. */
#ifndef JVM_BROKER_BROKER_UNPACKER_MESSAGE_H
#define JVM_BROKER_BROKER_UNPACKER_MESSAGE_H

#include <stdint.h>

#define UNPACKER_TEXT_MAX (64 << 10)

enum unpacker_message_type {
	/* From the broker */
	UNPACKER_WALK, /* data: a container; during the visit of a member, this starts a nested walk */
	UNPACKER_CONTINUE,
	UNPACKER_STOP,
	/* From the child */
	UNPACKER_READY,
	UNPACKER_MEMBER, /* text: its name; data: its content */
	UNPACKER_DONE,
	UNPACKER_UNREADABLE, /* text: the cause */
	UNPACKER_REFUSED,    /* text: the cause */
};

/* The text and the data follow. */
struct unpacker_message {
	uint32_t type;
	uint32_t text_len;
	uint64_t data_len;
	uint64_t budget;
};

#endif
