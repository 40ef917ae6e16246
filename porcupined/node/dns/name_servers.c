// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/name_servers.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RESOLV_CONF "/etc/resolv.conf"
#define UPSTREAM_CONF "/run/systemd/resolve/resolv.conf"

void name_servers_parse(struct name_servers *servers, char *const *setting)
{
	memset(servers, 0, sizeof(*servers));
	for (; setting && *setting && servers->n < NAME_SERVERS_MAX; setting++) {
		const char *server = *setting, *colon = strrchr(server, ':');
		char *out = servers->address[servers->n++];
		struct in6_addr address;

		if (!colon || inet_pton(AF_INET6, server, &address) == 1)
			snprintf(out, NAME_SERVER_SIZE, "%s", server);
		else if (*server == '[')
			snprintf(out, NAME_SERVER_SIZE, "%.*s@%s", (int)(colon - server) - 2, server + 1, colon + 1);
		else
			snprintf(out, NAME_SERVER_SIZE, "%.*s@%s", (int)(colon - server), server, colon + 1);
	}
}

static void conf_read(struct name_servers *servers, const char *path)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, address[NAME_SERVER_SIZE];
	size_t size = 0;

	memset(servers, 0, sizeof(*servers));
	if (!file)
		return;
	while (servers->n < NAME_SERVERS_MAX && getline(&line, &size, file) > 0)
		if (sscanf(line, " nameserver %79[^ \t\r\n#;]", address) == 1)
			memcpy(servers->address[servers->n++], address, strlen(address));
	free(line);
	fclose(file);
}

void name_servers_read(struct name_servers *servers)
{
	conf_read(servers, RESOLV_CONF);
	/* resolv.conf(5) */
	if (!servers->n)
		snprintf(servers->address[servers->n++], NAME_SERVER_SIZE, "127.0.0.1");
}

void name_servers_bypass_stub(struct name_servers *servers)
{
	const char *first = servers->address[0];
	struct name_servers upstream;

	if (strcmp(first, "127.0.0.53") != 0 && strcmp(first, "127.0.0.54") != 0)
		return;
	conf_read(&upstream, UPSTREAM_CONF);
	if (!upstream.n)
		return;
	memcpy(servers, &upstream, sizeof(upstream));
	servers->is_upstream = true;
}
