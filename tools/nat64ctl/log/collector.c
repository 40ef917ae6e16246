// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/collector.h"

#include <errno.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define TEMPLATE_INTERVAL 1000 /* with data: a collector that restarts cannot read records until it has them */
#define IDLE_INTERVAL 60000
#define PROBE_INTERVAL 2000 /* during an outage; longer than the usual rate limit of ICMP errors */
#define RECOVERY_DELAY 5000 /* without an error; longer than neighbour discovery takes to fail */
#define PACE_NS 1000000

int collector_init(struct collector *collector, const char *name, struct keel_buffer *error)
{
	struct keel_endpoint *endpoint = &collector->endpoint;
	int code;

	*collector = (struct collector){ .name = name, .socket = -1 };
	if (keel_endpoint_parse(name, endpoint) || endpoint->wildcard || endpoint->address.any.sa_family == AF_UNIX) {
		keel_buffer_printf(error, "the collector '%s' is not IPV4:PORT or [IPV6]:PORT", name);
		return -EINVAL;
	}
	collector->socket = socket(endpoint->address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (collector->socket >= 0)
		return 0;
	code = errno;
	keel_buffer_printf(error, "cannot open a socket for %s: %s", name, strerror(code));
	return -code;
}

void collector_exit(struct collector *collector)
{
	collector_flush(collector);
	keel_close_at(&collector->socket);
}

static void collector_fail(struct collector *collector, int code)
{
	/* The next connect() chooses the source address again, which may have changed. */
	if (code != ECONNREFUSED) {
		(void)!connect(collector->socket, &(const struct sockaddr){ .sa_family = AF_UNSPEC },
			       sizeof(struct sockaddr));
		collector->connected = false;
	}
	collector->failed_at = keel_clock_ms(CLOCK_MONOTONIC);
	if (!collector->down)
		keel_log(KEEL_LOG_WARNING, "the collector is unreachable; events are lost", "collector",
			 collector->name, "why", strerror(code), NULL);
	collector->down = true;
}

void collector_flush(struct collector *collector)
{
	size_t size;

	if (!collector->message.size)
		return;
	size = ipfix_message_end(&collector->message, keel_clock_read(CLOCK_REALTIME).tv_sec);
	if (!collector->connected)
		collector->connected =
			!connect(collector->socket, &collector->endpoint.address.any, collector->endpoint.len);
	if (!collector->connected || send(collector->socket, collector->message.data, size, 0) < 0)
		collector_fail(collector, errno);
	if (collector->paced)
		nanosleep(&(const struct timespec){ .tv_nsec = PACE_NS }, NULL);
}

static void collector_begin(struct collector *collector)
{
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);
	const bool with_templates = !collector->templates_at || now - collector->templates_at >= TEMPLATE_INTERVAL;

	if (with_templates)
		collector->templates_at = now;
	ipfix_message_begin(&collector->message, with_templates);
}

void collector_put(struct collector *collector, const struct ipfix_event *event)
{
	if (collector->message.size && ipfix_message_add(&collector->message, event))
		return;
	collector_flush(collector);
	collector_begin(collector);
	ipfix_message_add(&collector->message, event);
}

bool collector_tick(struct collector *collector)
{
	const uint64_t interval = collector->down ? PROBE_INTERVAL : IDLE_INTERVAL;
	socklen_t size = sizeof(int);
	int code = 0;

	if (!getsockopt(collector->socket, SOL_SOCKET, SO_ERROR, &code, &size) && code)
		collector_fail(collector, code);
	if (!collector->message.size &&
	    (!collector->templates_at || keel_clock_ms(CLOCK_MONOTONIC) - collector->templates_at >= interval))
		collector_begin(collector);
	collector_flush(collector);
	if (!collector->down || keel_clock_ms(CLOCK_MONOTONIC) - collector->failed_at < RECOVERY_DELAY)
		return false;
	collector->down = false;
	collector->templates_at = 0;
	keel_log(KEEL_LOG_INFO, "the collector is reachable again", "collector", collector->name, NULL);
	return true;
}
