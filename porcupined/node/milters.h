/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings milter.inbound and milter.submission: lists of filter sockets. */
#ifndef PORCUPINED_NODE_MILTERS_H
#define PORCUPINED_NODE_MILTERS_H

#include "tools/lib/keel/endpoint.h"

#define MILTERS_MAX 8

struct milter_socket {
	char text[288]; /* as in the settings */
	char host[256]; /* a name to look up, with port; "" if endpoint is set */
	unsigned port;
	struct keel_endpoint endpoint;
};

struct milters {
	struct milter_socket sockets[MILTERS_MAX];
	unsigned n;
};

/*
 * Takes HOST:PORT and unix:PATH, and the spellings of Postfix and OpenDKIM: inet:HOST:PORT, inet:PORT@HOST, local:PATH.
 * Returns 0, or -EINVAL with error, which may be NULL.
 */
int milters_parse(char *const *list, struct milters *out, const char *setting, struct keel_buffer *error);

/* Blocks. Returns a blocking socket whose calls time out, -ENXIO if the system cannot look up the host, or -errno. */
int milter_socket_connect(const struct milter_socket *filter, uint64_t seconds);

#endif
