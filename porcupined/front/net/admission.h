/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The client's address, from the socket or a PROXY header, and its session's place within the limits. For a loop's thread. */
#ifndef PORCUPINED_FRONT_NET_ADMISSION_H
#define PORCUPINED_FRONT_NET_ADMISSION_H

#include "porcupined/front/net/connection.h"

enum admission {
	ADMISSION_GRANTED,
	ADMISSION_REFUSED, /* a limit was reached; the protocol may say so */
	ADMISSION_PENDING, /* call admission_continue() when the socket is readable */
	ADMISSION_QUEUED,  /* it waits for its turn, and connection_admit() follows */
	ADMISSION_FAILED,  /* close without a reply */
};

/* Returns 0 or -ENOMEM. */
int admission_init(struct loop *loop);
void admission_exit(struct loop *loop);
/* connection.c: opens or refuses the session. */
void connection_admit(struct connection *c, enum admission admission);
enum admission admission_start(struct connection *c);
enum admission admission_continue(struct connection *c);
/* Input has arrived. */
void admission_receive(struct connection *c, const uint8_t *input, size_t bytes);
void admission_end(struct connection *c);
/* Logs and traces the refusal of a whole connection. */
void admission_report(const struct connection *c, const char *reason);

#endif
