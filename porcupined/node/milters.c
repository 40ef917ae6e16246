// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/milters.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

#include "porcupined/node/smarthost.h"
#include "tools/lib/keel/cleanup.h"

static bool prefix_skip(const char **text, const char *prefix)
{
	const bool found = !strncasecmp(*text, prefix, strlen(prefix));

	if (found)
		*text += strlen(prefix);
	return found;
}

static bool inet_parse(const char *text, struct milter_socket *out)
{
	const char *at = strchr(text, '@');
	char spelled[sizeof(out->text) + 8];
	struct smarthost host;

	if (at)
		snprintf(spelled, sizeof(spelled), "%s:%.*s", at + 1, (int)(at - text), text);
	else
		snprintf(spelled, sizeof(spelled), "%s", text);
	/* A filter has no default port. */
	if (!*spelled || spelled[strlen(spelled) - 1] == ']' || !smarthost_parse(spelled, &host))
		return false;
	out->port = host.port;
	if (*host.name != '[')
		return snprintf(out->host, sizeof(out->host), "%s", host.name) > 0;
	if (strchr(host.name, ':'))
		snprintf(spelled, sizeof(spelled), "%s:%u", host.name, host.port);
	else
		snprintf(spelled, sizeof(spelled), "%.*s:%u", (int)strlen(host.name) - 2, host.name + 1, host.port);
	return !keel_endpoint_parse(spelled, &out->endpoint);
}

static bool socket_parse(const char *text, struct milter_socket *out)
{
	char spelled[sizeof(out->text) + 8];

	*out = (struct milter_socket){ 0 };
	if (snprintf(out->text, sizeof(out->text), "%s", text) >= (int)sizeof(out->text))
		return false;
	if (prefix_skip(&text, "unix:") || prefix_skip(&text, "local:") || *text == '/') {
		snprintf(spelled, sizeof(spelled), "unix:%s", text);
		return *text == '/' && !keel_endpoint_parse(spelled, &out->endpoint);
	}
	if (!prefix_skip(&text, "inet:"))
		prefix_skip(&text, "inet6:");
	return inet_parse(text, out);
}

int milters_parse(char *const *list, struct milters *out, const char *setting, struct keel_buffer *error)
{
	for (out->n = 0; list && list[out->n]; out->n++) {
		if (out->n < MILTERS_MAX && socket_parse(list[out->n], &out->sockets[out->n]))
			continue;
		if (error && out->n == MILTERS_MAX)
			keel_buffer_printf(error, "%s: more than %d filters", setting, MILTERS_MAX);
		else if (error)
			keel_buffer_printf(error, "%s: \"%s\" is not HOST:PORT, [IPV6]:PORT or unix:/PATH", setting,
					   list[out->n]);
		return -EINVAL;
	}
	return 0;
}

static int address_connect(const struct sockaddr *address, socklen_t len, uint64_t seconds)
{
	const struct timeval timeout = { .tv_sec = (time_t)seconds };
	KEEL_AUTO_CLOSE int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) || connect(fd, address, len))
		return errno == EINPROGRESS || errno == EAGAIN ? -ETIMEDOUT : -errno;
	return keel_take_fd(fd);
}

int milter_socket_connect(const struct milter_socket *filter, uint64_t seconds)
{
	struct addrinfo *found;
	char port[8];
	int fd = -ENXIO;

	if (!*filter->host)
		return address_connect(&filter->endpoint.address.any, filter->endpoint.len, seconds);
	snprintf(port, sizeof(port), "%u", filter->port);
	if (getaddrinfo(filter->host, port, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &found))
		return fd;
	for (const struct addrinfo *at = found; at && fd < 0; at = at->ai_next)
		fd = address_connect(at->ai_addr, at->ai_addrlen, seconds);
	freeaddrinfo(found);
	return fd;
}
