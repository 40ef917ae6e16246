/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The front's end of a session with another mail server: see link/session.h. */
#ifndef PORCUPINED_FRONT_OUTBOUND_DIALOGUE_H
#define PORCUPINED_FRONT_OUTBOUND_DIALOGUE_H

#include <stdint.h>

struct loop;

/* On the loop's thread. Takes over the connection to the server, and the socket of the session of that number. */
void dialogue_start(struct loop *loop, int server, int core, uint64_t number);

#endif
