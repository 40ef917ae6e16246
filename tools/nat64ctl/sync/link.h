/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The connection between two fail-over peers: typed frames over TLS 1.3, authenticated by a pre-shared key. */
#ifndef NAT64CTL_SYNC_LINK_H
#define NAT64CTL_SYNC_LINK_H

#include <event2/event.h>

#include "tools/lib/keel/buffer.h"

#define SYNC_FRAME_MAX 4096 /* bytes of payload */

struct sync_link;

struct sync_link_options {
	const char *address; /* ADDRESS:PORT of the listening router */
	const char *key_path;
	bool listens;
	void (*on_up)(void *arg);
	void (*on_down)(void *arg);
	/* payload is aligned for any type. Returns NULL, or the reason to close the connection. */
	const char *(*on_frame)(uint16_t type, const void *payload, size_t length, void *arg);
	void *arg;
};

/* Returns 0, or -errno with error. The caller frees *out in either case. */
int sync_link_open(struct event_base *base, const struct sync_link_options *options, struct sync_link **out,
		   struct keel_buffer *error);
void sync_link_free(struct sync_link *link);

/* Call once a second: reconnects, and closes a connection that has lost a frame. */
void sync_link_tick(struct sync_link *link);
/* Queues a frame. Does nothing without a connection. */
void sync_link_send(struct sync_link *link, uint16_t type, const void *payload, size_t length);
/* Closes the connection, if there is one, and calls on_down. Not from within on_frame. */
void sync_link_drop(struct sync_link *link, const char *reason);

/* Bytes that wait to be sent. */
size_t sync_link_backlog(const struct sync_link *link);
/* Why the last connection or attempt ended; empty if none has. */
const char *sync_link_failure(const struct sync_link *link);

#endif
