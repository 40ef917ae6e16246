// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/queue_settings.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/node/settings.h"
#include "porcupined/node/smarthost.h"
#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/endpoint.h"

static int smarthost_check(const char *text, struct keel_buffer *error)
{
	struct smarthost smarthost;

	if (!*text || smarthost_parse(text, &smarthost))
		return 0;
	keel_buffer_printf(error, "queue.smarthost: \"%s\" is not HOST:PORT, [HOST]:PORT or [HOST]", text);
	return -EINVAL;
}

int queue_exception_parse(const char *text, char out[QUEUE_EXCEPTION_SIZE])
{
	const size_t len = strlen(QUEUE_EXCEPTION_HOST);

	if (strncasecmp(text, QUEUE_EXCEPTION_HOST, len) != 0)
		return address_domain(text, out);
	return address_domain(text + len, stpcpy(out, QUEUE_EXCEPTION_HOST));
}

static int tls_exceptions_check(char *const *list, struct keel_buffer *error)
{
	char exception[QUEUE_EXCEPTION_SIZE];

	for (size_t i = 0; list && list[i]; i++) {
		if (!queue_exception_parse(list[i], exception))
			continue;
		keel_buffer_printf(error, "queue.tls_exceptions: \"%s\" is not a domain or mx:HOST", list[i]);
		return -EINVAL;
	}
	return 0;
}

/* ADDRESS, or as an endpoint. */
static int servers_check(char *const *list, struct keel_buffer *error)
{
	struct keel_endpoint endpoint;
	char text[128];

	for (size_t i = 0; list && list[i]; i++) {
		snprintf(text, sizeof(text), strchr(list[i], ':') ? "[%s]:53" : "%s:53", list[i]);
		if (strncmp(list[i], "unix:", 5) != 0 &&
		    (!keel_endpoint_parse(text, &endpoint) || !keel_endpoint_parse(list[i], &endpoint)))
			continue;
		keel_buffer_printf(error, "queue.dns: \"%s\" is not ADDRESS or ADDRESS:PORT", list[i]);
		return -EINVAL;
	}
	return 0;
}

int queue_settings_check(const struct node_settings *settings, struct keel_buffer *error)
{
	if (smarthost_check(settings->smarthost, error))
		return -EINVAL;
	if (servers_check(settings->queue_dns, error))
		return -EINVAL;
	return tls_exceptions_check(settings->queue_tls_exceptions, error);
}
