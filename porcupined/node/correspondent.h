/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses that the site's users have written to or answered. All nodes share their hashes. Core; any thread. */
#ifndef PORCUPINED_NODE_CORRESPONDENT_H
#define PORCUPINED_NODE_CORRESPONDENT_H

#include "porcupined/node/tally.h"

/* Case and a subaddress do not matter. An invalid address is never a correspondent. */
void correspondent_add(struct tally *tally, const char *address);
bool correspondent_exists(struct tally *tally, const char *address);

#endif
