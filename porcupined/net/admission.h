/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Before a protocol starts: the client's address, from the socket or a PROXY header, and the connection limits. */
#ifndef PORCUPINED_NET_ADMISSION_H
#define PORCUPINED_NET_ADMISSION_H

#include "porcupined/net/connection.h"

enum admission {
	ADMISSION_GRANTED,
	ADMISSION_REFUSED, /* a limit was reached; the protocol may say so */
	ADMISSION_PENDING, /* call admission_continue() when the socket is readable */
	ADMISSION_FAILED,  /* close without a reply */
};

enum admission admission_start(struct connection *c, const struct sockaddr *peer);
enum admission admission_continue(struct connection *c);
/* Logs and traces the refusal of a whole connection. */
void admission_report(const struct connection *c, const char *reason);

#endif
