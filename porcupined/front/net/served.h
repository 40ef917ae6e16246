/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The client that a thread is serving, for the report of a crash. */
#ifndef PORCUPINED_FRONT_NET_SERVED_H
#define PORCUPINED_FRONT_NET_SERVED_H

#include <string.h>

#include "tools/lib/keel/endpoint.h"

extern _Thread_local char served_client[KEEL_ENDPOINT_TEXT];
/* The socket of its session with another server, or 0. A crash writes a byte to it: no frame is that short. */
extern _Thread_local int served_session;

static inline void served_set(const char client[KEEL_ENDPOINT_TEXT])
{
	memcpy(served_client, client, sizeof(served_client));
}

#endif
