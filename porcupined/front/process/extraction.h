/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sessions of the front "search"; see node/confined_search.h. Main thread. */
#ifndef PORCUPINED_FRONT_PROCESS_EXTRACTION_H
#define PORCUPINED_FRONT_PROCESS_EXTRACTION_H

#include "porcupined/node/node.h"

/* Takes over fd, which may be -1. The core notices a session that this process has no room for by its end. */
void extraction_start(struct node *node, int fd);
/* Once a second. Returns true if a session has been busy for too long without progress. */
bool extractions_tick(void);

#endif
