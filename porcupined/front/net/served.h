/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The client that a thread is serving, for the report of a crash. */
#ifndef PORCUPINED_FRONT_NET_SERVED_H
#define PORCUPINED_FRONT_NET_SERVED_H

#include <stdint.h>
#include <string.h>

#include "tools/lib/keel/endpoint.h"

extern _Thread_local char served_client[KEEL_ENDPOINT_TEXT];
/*
 * The number of the session with another server on which the front's one loop is working, or 0. It lies in the page
 * that the core sees too, and so outlasts every kind of death.
 */
extern _Atomic uint64_t *served_session;

static inline void served_set(const char client[KEEL_ENDPOINT_TEXT])
{
	memcpy(served_client, client, sizeof(served_client));
}

#endif
