// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/collector.h"

#include <errno.h>
#include <netdb.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define TEMPLATE_INTERVAL 1000 /* with data: a collector that restarts cannot read records until it has them */
#define IDLE_INTERVAL 60000
#define PROBE_INTERVAL 2000 /* during an outage; longer than the usual rate limit of ICMP errors */
#define RECOVERY_DELAY 5000 /* without an error; longer than neighbour discovery takes to fail */
#define PACE_NS 1000000

/* Returns 0 or -errno. The socket of an earlier address stays after a failure. */
static int collector_open(struct collector *collector, const struct keel_endpoint *endpoint)
{
	const int fd = socket(endpoint->address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -errno;
	keel_close_at(&collector->socket);
	collector->socket = fd;
	collector->endpoint = *endpoint;
	collector->connected = false;
	return 0;
}

/* Each call takes the next address of the host's name. Returns 0, or an error of getaddrinfo(). */
static int collector_resolve(struct collector *collector, struct keel_endpoint *endpoint)
{
	const struct addrinfo hints = { .ai_flags = AI_NUMERICSERV, .ai_socktype = SOCK_DGRAM };
	struct addrinfo *all, *chosen;
	const int ret = getaddrinfo(collector->host, strrchr(collector->name, ':') + 1, &hints, &all);

	if (ret)
		return ret;
	chosen = all;
	for (unsigned skip = collector->lookups++; skip; skip--)
		chosen = chosen->ai_next ? chosen->ai_next : all;
	*endpoint = (struct keel_endpoint){ .len = chosen->ai_addrlen };
	memcpy(&endpoint->address, chosen->ai_addr, chosen->ai_addrlen);
	freeaddrinfo(all);
	return 0;
}

/* Whether name is HOST:PORT with the name of a host, which is then copied. */
static bool collector_parse_host(struct collector *collector)
{
	const size_t length = strcspn(collector->name, ":");
	uint64_t port;

	if (!collector->name[length] || length >= sizeof(collector->host))
		return false;
	/* getaddrinfo() would take an incomplete address, such as 10.1, for another one. */
	if (strspn(collector->name, "0123456789.*") == length)
		return false;
	if (keel_number_parse(collector->name + length + 1, KEEL_DECIMAL, UINT16_MAX, &port) || !port)
		return false;
	memcpy(collector->host, collector->name, length);
	return true;
}

int collector_init(struct collector *collector, const char *name, struct keel_buffer *error)
{
	struct keel_endpoint endpoint;
	int ret;

	*collector = (struct collector){ .name = name, .socket = -1 };
	if (collector_parse_host(collector)) {
		ret = collector_resolve(collector, &endpoint);
		if (ret) {
			keel_buffer_printf(error, "cannot resolve the collector %s: %s", collector->host,
					   gai_strerror(ret));
			return -EHOSTUNREACH;
		}
	} else if (keel_endpoint_parse(name, &endpoint) || endpoint.wildcard ||
		   endpoint.address.any.sa_family == AF_UNIX) {
		keel_buffer_printf(error, "the collector '%s' is not NAME:PORT, IPV4:PORT or [IPV6]:PORT", name);
		return -EINVAL;
	}
	ret = collector_open(collector, &endpoint);
	if (ret)
		keel_buffer_printf(error, "cannot open a socket for %s: %s", name, strerror(-ret));
	return ret;
}

/* During an outage, the name may have got another address, or have several. Without an answer, the last one stays. */
static void collector_follow_name(struct collector *collector)
{
	struct keel_endpoint endpoint;

	if (!*collector->host || !collector->has_failed)
		return;
	collector->has_failed = false;
	if (!collector_resolve(collector, &endpoint) &&
	    memcmp(&endpoint.address, &collector->endpoint.address, endpoint.len) != 0)
		collector_open(collector, &endpoint);
	/* The delay of the recovery counts from the first message to the new address. */
	collector->failed_at = keel_clock_ms(CLOCK_MONOTONIC);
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
	collector->down = collector->has_failed = true;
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
	collector_follow_name(collector);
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
