/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sockets that take connections: bound from the settings, or inherited. The core accepts from them for its fronts. */
#ifndef PORCUPINED_NET_LISTENER_H
#define PORCUPINED_NET_LISTENER_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

struct node;

struct listener_kind {
	const char *name;    /* "imaps": also the FileDescriptorName= of its socket unit */
	const char *service; /* "imap": the name of its struct connection_kind */
	uint8_t front;       /* enum link_front */
	size_t list;         /* offset of the setting */
	bool secure;         /* TLS from the first octet */
	bool is_unannounced; /* in the log */
	bool is_webmail;     /* accepts passes, and no other login */
};

struct listener {
	const char *name;
	const struct listener_kind *kind;
	char *path; /* of a local socket that was bound here, to unlink, or NULL */
	int fd;
	uint8_t protocol; /* the index of its kind */
	uint8_t services; /* enum web_service */
	bool secure;
	bool inherited;
};

/* Fills node->listeners. 0, or -errno with error. */
int listeners_bind(struct node *node, const struct listener_kind *kinds, size_t n, struct keel_buffer *error);
/* Takes over the socket unless it is inherited. Returns 0 or -ENOMEM. */
int listeners_add(struct node *node, const struct listener *one);
/* Closes a socket that was bound here. The listener keeps its place in the array, with an fd of -1. */
void listener_close(struct listener *listener);
void listeners_free(struct node *node);
/* The first port of listeners of that name, 0 if none has one. */
unsigned listener_port(const struct node *node, const char *name);

#endif
