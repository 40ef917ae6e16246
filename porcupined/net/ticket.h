/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The core's record of an accepted socket's peer. A login shows it, so a front cannot make up its clients. */
#ifndef PORCUPINED_NET_TICKET_H
#define PORCUPINED_NET_TICKET_H

#include <netinet/in.h>
#include <stdint.h>

struct connection_ticket {
	union {
		struct sockaddr any;
		struct sockaddr_in6 in6;
	} peer;
	uint16_t protocol;
	uint16_t is_webmail; /* it has come through one of the webmail's sockets; as wide as the padding that it fills */
	uint64_t code;       /* over the others */
};

#endif
