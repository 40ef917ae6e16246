/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The header of HAProxy's PROXY protocol, versions 1 and 2, by which a load balancer names its client. No I/O. */
#ifndef PORCUPINED_FRONT_NET_PROXY_H
#define PORCUPINED_FRONT_NET_PROXY_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROXY_HEADER_MAX 4096 /* with the type-length-value fields of version 2, which are skipped */

enum proxy_result { PROXY_OK, PROXY_INCOMPLETE, PROXY_INVALID };

struct proxy_header {
	size_t size;
	/* The family is AF_UNSPEC if the balancer speaks for itself, as in a health check. The port is not set. */
	union {
		struct sockaddr any;
		struct sockaddr_in in;
		struct sockaddr_in6 in6;
	} client;
};

/* Parses the header at the start of 'data'. After PROXY_INCOMPLETE, all of 'data' belongs to the header. */
enum proxy_result proxy_header_parse(const uint8_t *data, size_t len, struct proxy_header *header);
/* Whether the data starts as a header does, valid or not. */
bool proxy_header_begins(const uint8_t *data, size_t len);

#endif
