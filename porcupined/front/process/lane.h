/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sockets of the link. A lane carries frames from the core to one thread, which saves a wake-up for each reply;
 * lane 0 is the main thread's. To keep the order of a single socket, each frame says how many frames the main thread
 * must have handled first, and the instruction to close a session comes on the lane that carried its admission.
 */
#ifndef PORCUPINED_FRONT_PROCESS_LANE_H
#define PORCUPINED_FRONT_PROCESS_LANE_H

#include "porcupined/link/queue.h"

/* It belongs to the thread that reads it. Zeroed but for fd, it is empty. */
struct lane_input {
	int fd;
	struct link_queue frames;   /* complete, and not yet handled */
	struct link_frame *partial; /* its payload is incomplete */
	struct keel_buffer bytes;   /* between two reads, less than a header */
	struct keel_buffer fds;     /* of int, for the frames that have one; -1 if this process had no room for it */
};

/* lane.c. Both append to input->frames. The first waits until there is a frame. The link's end ends the process. */
void lane_input_await(struct lane_input *input);
void lane_input_collect(struct lane_input *input);

/*
 * outbox.c: the requests that have not been written. All threads share one queue and one socket, so the core sees the
 * requests in the order in which they were made. Returns the bytes that wait.
 */
size_t outbox_append(struct link_frame *frame);
/* The number of all requests up to the calling thread's last one. */
uint64_t outbox_position(void);
/* Writes as much as the socket takes. Returns whether all requests of the calling thread have been written. */
bool outbox_write(void);
/* Writes all requests of the calling thread. Meanwhile it collects the input of that thread's lane, if not NULL. */
void outbox_flush(struct lane_input *input);

#endif
