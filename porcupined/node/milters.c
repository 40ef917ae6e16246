// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/milters.h"

#include <errno.h>
#include <stdio.h>
#include <strings.h>

#include "porcupined/node/smarthost.h"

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
