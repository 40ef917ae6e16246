/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The resolvers to which DNS queries are forwarded. */
#ifndef PORCUPINED_NODE_DNS_NAME_SERVERS_H
#define PORCUPINED_NODE_DNS_NAME_SERVERS_H

#include <stdbool.h>

#define NAME_SERVERS_MAX 8
#define NAME_SERVER_SIZE 80

/* Unused bytes are zero, so that two lists can be compared with memcmp(). */
struct name_servers {
	char address[NAME_SERVERS_MAX][NAME_SERVER_SIZE]; /* ADDRESS or ADDRESS@PORT, in the order of preference */
	unsigned n;
	bool is_upstream; /* of systemd-resolved */
};

/* setting: queue.dns, which has been validated; may be NULL. */
void name_servers_parse(struct name_servers *servers, char *const *setting);
/* Reads /etc/resolv.conf. The list has at least one server. */
void name_servers_read(struct name_servers *servers);
/* Replaces the stub of systemd-resolved with the servers behind it: its denials of a name cannot be validated. */
void name_servers_bypass_stub(struct name_servers *servers);

#endif
