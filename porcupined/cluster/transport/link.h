/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The standing connection between two nodes: frames in both directions, on an event loop. */
#ifndef PORCUPINED_CLUSTER_TRANSPORT_LINK_H
#define PORCUPINED_CLUSTER_TRANSPORT_LINK_H

#include "porcupined/cluster/transport/stream.h"

struct event_base;
struct peer_link;

struct peer_link_ops {
	/* Returns NULL, or the reason for which the link must close. It must not free the link. */
	const char *(*frame)(void *arg, const struct peer_frame *frame);
	/* The link is unusable, and the callback must free it. 'refused': the peer sent bad input. */
	void (*close)(void *arg, const char *why, bool refused);
};

/* Takes over the stream's connection. Returns NULL if out of memory. */
struct peer_link *peer_link_new(struct event_base *base, struct peer_stream *stream, const struct peer_link_ops *ops,
				void *arg);
/* Accepts NULL. */
void peer_link_free(struct peer_link *link);
/* The buffer to which frames are appended; NULL if the link is NULL or congested, and the frame must be dropped. */
struct keel_buffer *peer_link_output(struct peer_link *link);
/* Bytes that were appended and are not sent yet. */
size_t peer_link_backlog(const struct peer_link *link);
/* Sends what was appended. May call close(). */
void peer_link_flush(struct peer_link *link);

#endif
