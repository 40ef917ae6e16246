/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How much of a stored message a read asks for. See Documentation/design/mail-interface.md. */
#ifndef PORCUPINED_MESSAGE_EXTENT_H
#define PORCUPINED_MESSAGE_EXTENT_H

#include <stdint.h>

/* The numbers are sent to other nodes. */
enum message_extent_kind {
	MESSAGE_EXTENT_WHOLE = 0,
	MESSAGE_EXTENT_HEADER = 1,  /* the bytes may end anywhere after the header's empty line */
	MESSAGE_EXTENT_OUTLINE = 2, /* the whole message as runs, which may omit lines of base64 */
	MESSAGE_EXTENT_RANGE = 3,   /* the bytes begin at 'from', and may end at 'to' or anywhere after it */
};

/* A zeroed one is the whole message. */
struct message_extent {
	enum message_extent_kind kind;
	uint64_t from, to; /* of a range */
};

/*
 * Each run of an outline begins with this, in little-endian. If lines is 0, size bytes of the message follow. Otherwise
 * size bytes are omitted: that many whole lines of base64, each with CRLF.
 */
struct message_run {
	uint32_t size, lines;
};

#endif
