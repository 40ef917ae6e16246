/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An input of the fuzzer front_link: one byte that selects the front, then frames. A payload has a placeholder in place
 * of each value that differs between runs, so inputs stay valid.
 */
#ifndef TESTS_FUZZ_LINK_INPUT_H
#define TESTS_FUZZ_LINK_INPUT_H

#include "porcupined/link/link.h"

#define INPUT_IS_BARE 0x80 /* in the first byte: the front does not log in */
#define PASSWORD "correct-horse"

enum frame_flag {
	FRAME_NO_WAIT = 1,
	FRAME_NO_REPLY = 2,
	FRAME_NO_HEADER = 4,
	FRAME_MAY_FAIL = 8, /* of a sample whose counterpart is absent, or whose secret is a guess */
};

#define FRAME_LANE_SHIFT 4 /* the flags above those are the lane of the reply */
#define FRAME_LANES 16

struct frame_head {
	uint8_t kind, flags;
	uint16_t len;
};

struct frame {
	struct frame_head head;
	const uint8_t *payload;
};

/* The user logs in. The owner shares its account with the user. The third party is out of every front's reach. */
enum placeholder {
	PLACE_USER,
	PLACE_USER_BUCKET,
	PLACE_USER_MAILBOX,
	PLACE_USER_LSN,
	PLACE_LARGE_LSN,
	PLACE_OWNER,
	PLACE_OWNER_BUCKET,
	PLACE_OWNER_LSN,
	PLACE_THIRD,
	PLACE_THIRD_BUCKET,
	PLACE_THIRD_LSN,
	PLACE_QUEUE,
	PLACE_DOMAIN,
	PLACE_TICKET,
	PLACE_PROTOCOL,
	PLACE_TASK,
	PLACE_TOKEN,
	PLACE_MILTER,
	PLACE_COOKIE,
	PLACEHOLDERS
};

/* The front "search" has only the requests that all have. */
static inline enum link_front input_front(uint8_t first)
{
	const enum link_front front = (first & ~INPUT_IS_BARE) % LINK_FRONTS;

	return front == LINK_SEARCH ? LINK_ACCESS : front;
}

/* Returns false at the end. A last frame that is cut short gets the remaining bytes. */
bool input_frame_next(struct keel_cursor *in, struct frame *frame);
void frame_append(struct keel_buffer *out, const struct frame *frame);

/* A placeholder has the size of its value, which must not change. */
void placeholder_set(enum placeholder which, const void *value, size_t size);
size_t placeholder_size(enum placeholder which);
void placeholder_write(enum placeholder which, void *out);
void placeholders_replace(uint8_t *data, size_t size);

#endif
