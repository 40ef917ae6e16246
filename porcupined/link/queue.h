/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames of the link that wait to be written or handled. A payload changes its owner, and is not copied. No I/O. */
#ifndef PORCUPINED_LINK_QUEUE_H
#define PORCUPINED_LINK_QUEUE_H

#include <sys/uio.h>

#include "porcupined/link/link.h"

#define LINK_QUEUE_PIECES 64 /* of one write */

struct link_frame {
	struct link_frame *next;
	struct link_header header;
	struct keel_buffer payload;
	int fd;         /* owned, or -1 */
	bool is_secret; /* the payload is wiped */
};

/* A zeroed one is empty. */
struct link_queue {
	struct link_frame *first, *last;
	size_t count;
	size_t bytes;   /* of the frames' memory */
	size_t written; /* of the first frame */
};

/* Takes over the payload and fd, unless it returns NULL for lack of memory. Completes the header. */
struct link_frame *link_frame_new(struct link_header header, struct keel_buffer *payload, int fd);
void link_frame_free(struct link_frame **frame);

void link_queue_append(struct link_queue *queue, struct link_frame *frame);
/* Returns NULL if the queue is empty. */
struct link_frame *link_queue_take(struct link_queue *queue);
void link_queue_clear(struct link_queue *queue);
/* Describes the next write, in which only the first frame has a descriptor. Returns the number of pieces. */
size_t link_queue_gather(const struct link_queue *queue, struct iovec pieces[LINK_QUEUE_PIECES]);
/* Frees the frames that a write of so many bytes has completed. */
void link_queue_advance(struct link_queue *queue, size_t bytes);

#endif
