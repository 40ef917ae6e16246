/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sockets that take connections: bound from the settings, or inherited; every loop accepts from all of them. */
#ifndef PORCUPINED_FRONT_NET_LISTENER_H
#define PORCUPINED_FRONT_NET_LISTENER_H

#include <event2/util.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

struct connection_kind;
struct loop;
struct node;

struct listener {
	const char *name;                   /* "smtp": also the FileDescriptorName= of its socket unit */
	const struct connection_kind *kind; /* NULL: the inbound front serves it */
	char *path;                         /* of a local socket that was bound here, to unlink, or NULL */
	int fd;
	uint8_t protocol; /* the index of its struct listener_kind */
	bool inherited;
	bool secure; /* TLS from the first octet */
};

struct listener_kind {
	const char *name;
	const struct connection_kind *kind;
	size_t list; /* offset of the setting */
	bool secure;
};

/* Fills node->listeners. 0, or -errno with error. */
int listeners_bind(struct node *node, const struct listener_kind *kinds, size_t n, struct keel_buffer *error);
void listeners_free(struct node *node);
/* The first port of listeners of that name, 0 if none has one. */
unsigned listener_port(const struct node *node, const char *name);
/* Event callback of a loop, arg: struct listening. Out of descriptors, the loop rests until its next tick. */
struct listening {
	struct loop *loop;
	const struct listener *listener;
};
void listener_accept(evutil_socket_t fd, short what, void *arg);

#endif
