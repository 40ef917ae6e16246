// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/clat/probe.h"

#define CARES_NO_DEPRECATED /* the replacements of ares_query() and its parsers are missing in Debian 12 */
#include <ares.h>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <errno.h>
#include <netinet/icmp6.h>
#include <sys/param.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define ADVERTS_PER_ROUND 64
#define RECORDS_MAX (2 * CLAT_PREFIXES_MAX)
#define QUERY_TIMEOUT_MS 2000
#define QUERY_TRIES 2
#define CARES_WITH_SCOPES 0x011800 /* from this version, a link-local server needs its device */

_Static_assert(CLAT_PROBE_FDS_MAX >= ARES_GETSOCK_MAXNUM + 1, "the ICMPv6 socket and those of c-ares");

uint64_t clat_now(void)
{
	return keel_clock_ms(CLOCK_BOOTTIME);
}

int clat_probe_init(struct clat_probe *probe, const char *uplink, struct keel_buffer *error)
{
	static const int options[][2] = { { IPV6_RECVHOPLIMIT, 1 },
					  { IPV6_RECVPKTINFO, 1 },
					  { IPV6_RECVFRAGSIZE, 1 },
					  { IPV6_MULTICAST_HOPS, 255 } };
	struct icmp6_filter filter;
	int failed;

	*probe = (struct clat_probe){ .uplink = uplink };
	ICMP6_FILTER_SETBLOCKALL(&filter);
	ICMP6_FILTER_SETPASS(ND_ROUTER_ADVERT, &filter);
	probe->icmp = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
	failed = probe->icmp < 0 || setsockopt(probe->icmp, IPPROTO_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter));
	for (size_t i = 0; i < KEEL_COUNT(options) && !failed; i++)
		failed = setsockopt(probe->icmp, IPPROTO_IPV6, options[i][0], &options[i][1], sizeof(int));
	if (!failed)
		return 0;
	failed = errno;
	keel_buffer_printf(error, "cannot open an ICMPv6 socket: %s", strerror(failed));
	return -failed;
}

static void clat_resolver_close(struct clat_probe *probe)
{
	if (probe->resolver)
		ares_destroy(keel_take(probe->resolver));
}

void clat_probe_exit(struct clat_probe *probe)
{
	clat_resolver_close(probe);
	keel_close_at(&probe->icmp);
}

void clat_probe_reset(struct clat_probe *probe, unsigned link)
{
	clat_resolver_close(probe);
	probe->link = link;
	clat_discovery_init(&probe->discovery, clat_now());
}

static void clat_resolver_done(void *arg, int status, int timeouts, unsigned char *answer, int size)
{
	struct clat_discovery *discovery = arg;
	struct ares_addr6ttl found[RECORDS_MAX];
	struct in6_addr records[RECORDS_MAX];
	uint32_t ttl = UINT32_MAX;
	int count = RECORDS_MAX;

	if (status == ARES_SUCCESS)
		status = ares_parse_aaaa_reply(answer, size, NULL, found, &count);
	if (status != ARES_SUCCESS && status != ARES_ENODATA && status != ARES_ENOTFOUND) {
		clat_discovery_fail(discovery, clat_now());
		return;
	}
	if (status != ARES_SUCCESS)
		count = 0;
	for (int i = 0; i < count; i++) {
		memcpy(&records[i], &found[i].ip6addr, sizeof(records[i]));
		ttl = MIN(ttl, (uint32_t)MAX(found[i].ttl, 0));
	}
	clat_discovery_answer(discovery, records, count, ttl, clat_now());
}

/* RFC 8880 7.1: only the network's own servers know its prefix, so they replace those of resolv.conf. */
static int clat_resolver_set_servers(struct clat_probe *probe)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	char text[INET6_ADDRSTRLEN];

	for (size_t i = 0; i < probe->discovery.servers; i++) {
		const struct in6_addr *address = &probe->discovery.server[i].address;

		keel_buffer_printf(&list, "%s[%s]:53", i ? "," : "", inet_ntop(AF_INET6, address, text, sizeof(text)));
		if (ARES_VERSION >= CARES_WITH_SCOPES && IN6_IS_ADDR_LINKLOCAL(address))
			keel_buffer_printf(&list, "%%%s", probe->uplink);
	}
	ares_set_local_dev(probe->resolver, probe->uplink);
	return list.failed ? ARES_ENOMEM : ares_set_servers_ports_csv(probe->resolver, keel_buffer_text(&list));
}

static void clat_resolver_query(struct clat_probe *probe)
{
	struct ares_options options = { .timeout = QUERY_TIMEOUT_MS, .tries = QUERY_TRIES };

	clat_resolver_close(probe);
	if (ares_init_options(&probe->resolver, &options, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES) != ARES_SUCCESS)
		probe->resolver = NULL;
	if (probe->resolver && (!probe->discovery.servers || clat_resolver_set_servers(probe) == ARES_SUCCESS))
		ares_query(probe->resolver, "ipv4only.arpa", ns_c_in, ns_t_aaaa, clat_resolver_done, &probe->discovery);
	else
		clat_discovery_fail(&probe->discovery, clat_now());
}

void clat_probe_send(struct clat_probe *probe)
{
	const struct sockaddr_in6 routers = { .sin6_family = AF_INET6,
					      .sin6_addr.s6_addr = { 0xff, 0x02, [15] = 2 },
					      .sin6_scope_id = probe->link };
	const struct nd_router_solicit solicit = { .nd_rs_type = ND_ROUTER_SOLICIT };
	const unsigned actions = clat_discovery_step(&probe->discovery, clat_now());

	/* This fails while the link-local address is tentative; solicitations are repeated. */
	if (actions & CLAT_SOLICIT)
		sendto(probe->icmp, &solicit, sizeof(solicit), 0, (const struct sockaddr *)&routers, sizeof(routers));
	if (actions & CLAT_QUERY)
		clat_resolver_query(probe);
}

size_t clat_probe_fds(const struct clat_probe *probe, struct pollfd fds[CLAT_PROBE_FDS_MAX], uint64_t *deadline)
{
	ares_socket_t sockets[ARES_GETSOCK_MAXNUM];
	struct timeval timeout;
	size_t count = 0;
	unsigned mask;

	fds[count++] = (struct pollfd){ .fd = probe->icmp, .events = POLLIN };
	if (!probe->resolver)
		return count;
	mask = ares_getsock(probe->resolver, sockets, ARES_GETSOCK_MAXNUM);
	for (unsigned i = 0; i < ARES_GETSOCK_MAXNUM; i++) {
		const short events = (mask >> i & 1 ? POLLIN : 0) |
				     (mask >> (i + ARES_GETSOCK_MAXNUM) & 1 ? POLLOUT : 0);

		if (events)
			fds[count++] = (struct pollfd){ .fd = sockets[i], .events = events };
	}
	if (ares_timeout(probe->resolver, NULL, &timeout))
		*deadline = MIN(*deadline, clat_now() + timeout.tv_sec * 1000 + timeout.tv_usec / 1000 + 1);
	return count;
}

/* The hop limit of a message that arrived on link, or -1. Fragmented advertisements are invalid (RFC 6980 5). */
static int clat_message_hop_limit(struct msghdr *message, unsigned link)
{
	struct in6_pktinfo info = { 0 };
	int hop_limit = -1;

	for (struct cmsghdr *item = CMSG_FIRSTHDR(message); item; item = CMSG_NXTHDR(message, item)) {
		if (item->cmsg_type == IPV6_RECVFRAGSIZE)
			return -1;
		if (item->cmsg_type == IPV6_HOPLIMIT)
			memcpy(&hop_limit, CMSG_DATA(item), sizeof(hop_limit));
		if (item->cmsg_type == IPV6_PKTINFO)
			memcpy(&info, CMSG_DATA(item), sizeof(info));
	}
	return info.ipi6_ifindex == link && !(message->msg_flags & (MSG_TRUNC | MSG_CTRUNC)) ? hop_limit : -1;
}

static bool clat_probe_read_advert(struct clat_probe *probe)
{
	_Alignas(struct cmsghdr) char control[128];
	uint8_t data[UINT16_MAX];
	struct sockaddr_in6 source;
	struct iovec vector = { .iov_base = data, .iov_len = sizeof(data) };
	struct msghdr message = { .msg_name = &source,
				  .msg_namelen = sizeof(source),
				  .msg_iov = &vector,
				  .msg_iovlen = 1,
				  .msg_control = control,
				  .msg_controllen = sizeof(control) };
	const ssize_t size = recvmsg(probe->icmp, &message, 0);
	struct clat_advert advert;

	if (size < 0)
		return false;
	if (clat_advert_parse(&advert, data, size, &source.sin6_addr, clat_message_hop_limit(&message, probe->link)))
		clat_discovery_advert(&probe->discovery, &advert, clat_now());
	return true;
}

void clat_probe_receive(struct clat_probe *probe, const struct pollfd *fds, size_t count)
{
	for (int i = 0; i < ADVERTS_PER_ROUND && clat_probe_read_advert(probe);)
		i++;
	for (size_t i = 1; i < count && probe->resolver; i++)
		ares_process_fd(probe->resolver, fds[i].revents & ~POLLOUT ? fds[i].fd : ARES_SOCKET_BAD,
				fds[i].revents & POLLOUT ? fds[i].fd : ARES_SOCKET_BAD);
	if (!probe->discovery.querying)
		clat_resolver_close(probe);
}
