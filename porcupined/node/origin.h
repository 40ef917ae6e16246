/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The origin of a connection. An IPv4 client that arrives through a translator is identified by its IPv4 address. */
#ifndef PORCUPINED_NODE_ORIGIN_H
#define PORCUPINED_NODE_ORIGIN_H

#include "porcupined/node/rules.h"
#include "tools/lib/keel/endpoint.h"

struct origin {
	char text[KEEL_ENDPOINT_TEXT]; /* for logs, Received fields and milters; "" for a Unix socket */
	struct in6_addr address;       /* as on the socket, for the settings that grant a right */
	struct in6_addr client;        /* that the limits count; see keel_networks_client() */
	uint64_t key;                  /* the same for limits.h */
	bool local;
};

struct origin origin_identify(const struct rules *rules, const struct sockaddr *peer);
/* Whether limits.trusted_networks contains the address, or the IPv4 address that it stands for. */
bool origin_is_trusted(const struct rules *rules, const struct in6_addr *address);

#endif
