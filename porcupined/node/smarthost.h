/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The setting queue.smarthost. */
#ifndef PORCUPINED_NODE_SMARTHOST_H
#define PORCUPINED_NODE_SMARTHOST_H

#include <stdbool.h>

struct smarthost {
	char name[256]; /* a host name, or an address in brackets */
	unsigned port;
};

/* Takes HOST:PORT, [HOST]:PORT and [HOST], where HOST is a name or an address. Returns whether text is valid. */
bool smarthost_parse(const char *text, struct smarthost *out);

#endif
