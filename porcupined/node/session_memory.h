/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory that a front's IMAP sessions account for, in bytes. It lies in the page that the core shares. */
#ifndef PORCUPINED_NODE_SESSION_MEMORY_H
#define PORCUPINED_NODE_SESSION_MEMORY_H

#include <stdint.h>

struct session_memory {
	_Atomic uint64_t limit;       /* from the core; 0 = none */
	_Atomic uint64_t bytes, peak; /* from the front */
};

#endif
