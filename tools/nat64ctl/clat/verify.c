// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/clat/verify.h"

#include <string.h>
#include <sys/socket.h>
#include <time.h>

#include <linux/errqueue.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/clat/probe.h"

#define PROBE_PORT 33434 /* traceroute's */

static int clat_verify_read_counter(uint8_t command, struct nlattr **attrs, void *arg)
{
	struct nlattr *fields[OSNC_NAT64_COUNTER_MAX + 1] = { NULL };
	uint64_t *received = arg;

	if (!attrs[OSNC_NAT64_ATTR_COUNTER] ||
	    nla_parse_nested(fields, OSNC_NAT64_COUNTER_MAX, attrs[OSNC_NAT64_ATTR_COUNTER], NULL) ||
	    !fields[OSNC_NAT64_COUNTER_NAME] || !fields[OSNC_NAT64_COUNTER_VALUE])
		return 0;
	if (!nla_strcmp(fields[OSNC_NAT64_COUNTER_NAME], "packets_64"))
		*received = nla_get_u64(fields[OSNC_NAT64_COUNTER_VALUE]);
	return 0;
}

/* The counter also shows an answer that the host's firewall or reverse path filter keeps from the socket. */
static uint64_t clat_verify_count(struct clat_path *path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	struct keel_netlink *translator = &path->translator;
	uint64_t received = 0;

	keel_netlink_ask(translator, instance_message(translator, OSNC_NAT64_CMD_STATS_GET, NLM_F_DUMP, CLAT_INSTANCE),
			 OSNC_NAT64_ATTR_MAX, clat_verify_read_counter, &received, &ignored);
	return received;
}

/* Returns the socket, or -1. */
static int clat_verify_open(int family, const char *device, int hops)
{
	const int level = family == AF_INET ? IPPROTO_IP : IPPROTO_IPV6, on = 1;
	int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, device, strlen(device)) ||
	    setsockopt(fd, level, family == AF_INET ? IP_TTL : IPV6_UNICAST_HOPS, &hops, sizeof(hops)) ||
	    setsockopt(fd, level, family == AF_INET ? IP_RECVERR : IPV6_RECVERR, &on, sizeof(on)))
		keel_close_at(&fd);
	return fd;
}

/* Empties the socket's error queue. Returns whether it held an ICMPv6 error. */
static bool clat_verify_drain(int fd)
{
	_Alignas(struct cmsghdr) char control[128];
	bool answered = false;

	for (;;) {
		struct msghdr message = { .msg_control = control, .msg_controllen = sizeof(control) };
		struct sock_extended_err report;

		if (recvmsg(fd, &message, MSG_ERRQUEUE) < 0)
			return answered;
		if (!CMSG_FIRSTHDR(&message))
			continue;
		memcpy(&report, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof(report));
		answered |= report.ee_origin == SO_EE_ORIGIN_ICMP6;
	}
}

/* The CLAT's probe goes first, so that a rate limit of the router does not favour the host's. */
static void clat_verify_send(const struct clat_verify *verify, const struct clat_prefix *prefix)
{
	const struct sockaddr_in to4 = { .sin_family = AF_INET,
					 .sin_port = htons(PROBE_PORT),
					 .sin_addr.s_addr = htonl(CLAT_PROBE_ADDRESS4) };
	const struct sockaddr_in6 to6 = { .sin6_family = AF_INET6,
					  .sin6_port = htons(PROBE_PORT),
					  .sin6_addr = clat_prefix_embed(prefix, (const uint8_t *)&to4.sin_addr) };

	/* If the host's firewall refuses the first probe, an answer to the second would prove nothing. */
	if (sendto(verify->through_clat, "", 0, 0, (const struct sockaddr *)&to4, sizeof(to4)) == 0)
		sendto(verify->from_host, "", 0, 0, (const struct sockaddr *)&to6, sizeof(to6));
}

static void clat_verify_close(struct clat_verify *verify)
{
	keel_close_at(&verify->through_clat);
	keel_close_at(&verify->from_host);
}

enum clat_reach_result clat_verify_step(struct clat_verify *verify, struct clat_path *path,
					const struct clat_prefix *prefix)
{
	bool host_answered;

	if (!verify->started) {
		verify->started = true;
		verify->received = clat_verify_count(path);
		/* The CLAT is one hop, and a host that forwards for it is another. */
		verify->through_clat = clat_verify_open(AF_INET, path->device, path->routed ? 3 : 2);
		verify->from_host = clat_verify_open(AF_INET6, path->uplink, 1);
		clat_reach_start(&verify->reach, clat_now());
	}
	if (verify->reach.result == CLAT_REACH_PASSES)
		return CLAT_REACH_PASSES;
	clat_verify_drain(verify->through_clat);
	host_answered = clat_verify_drain(verify->from_host);
	if (clat_reach_step(&verify->reach, clat_verify_count(path) > verify->received, host_answered, clat_now()))
		clat_verify_send(verify, prefix);
	if (verify->reach.result == CLAT_REACH_PASSES)
		clat_verify_close(verify);
	return verify->reach.result;
}

void clat_verify_reset(struct clat_verify *verify)
{
	clat_verify_close(verify);
	*verify = (struct clat_verify){ .through_clat = -1, .from_host = -1 };
}
