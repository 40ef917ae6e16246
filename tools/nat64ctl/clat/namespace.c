// SPDX-License-Identifier: GPL-2.0-or-later
/* Creates the CLAT's private network namespace and the sockets that lead into it. */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/rtnetlink.h>
#include <sched.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/rtnetlink.h"
#include "tools/nat64ctl/change.h"
#include "tools/nat64ctl/clat/path.h"

#define OWN_NAMESPACE "/proc/self/ns/net"
#define DRAIN_MESSAGES_MAX 4096

static int clat_fail(struct keel_buffer *error, const char *operation)
{
	const int code = errno;

	keel_buffer_printf(error, "cannot %s: %s%s", operation, strerror(code),
			   code == EPERM ? "; a CLAT needs CAP_NET_ADMIN, CAP_NET_RAW and CAP_SYS_ADMIN" : "");
	return -code;
}

static int clat_sockets_open(struct nl_sock **requests, int *events, struct keel_buffer *error)
{
	/* IPv4 routes disappear with their address, without an event of their own. */
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
					    .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
							 RTMGRP_IPV6_IFADDR | RTMGRP_IPV6_ROUTE };

	*requests = keel_rtnetlink_open();
	*events = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
	if (!*requests || *events < 0 || bind(*events, (const struct sockaddr *)&groups, sizeof(groups)))
		return clat_fail(error, "open rtnetlink");
	return 0;
}

/* The namespace forwards, but its devices stay hosts: their neighbour advertisements must not claim a router. */
static int clat_namespace_configure(struct keel_buffer *error)
{
	static const char *const settings[][2] = {
		{ "ipv4/ip_forward", "1" },
		{ "ipv4/conf/all/arp_ignore", "1" },
		{ "ipv4/conf/default/arp_ignore", "1" },
		{ "ipv6/conf/all/forwarding", "1" },
		{ "ipv6/conf/default/forwarding", "0" },
		{ "ipv6/conf/default/accept_ra", "0" },
		{ "ipv6/conf/default/accept_redirects", "0" },
		{ "ipv6/conf/default/disable_ipv6", "0" },
		{ "ipv6/conf/default/ndisc_notify", "1" }, /* each new macvlan has another MAC address */
	};

	for (size_t i = 0; i < KEEL_COUNT(settings); i++) {
		KEEL_AUTO_CLOSE int file = -1;
		char operation[80];

		snprintf(operation, sizeof(operation), "write /proc/sys/net/%s", settings[i][0]);
		file = open(strchr(operation, '/'), O_WRONLY | O_CLOEXEC);
		if (file < 0 || write(file, settings[i][1], 1) != 1)
			return clat_fail(error, operation);
	}
	return 0;
}

static int clat_namespace_populate(struct clat_path *path, struct keel_buffer *error)
{
	/* Whether private addresses are reachable through the well-known prefix is the NAT64's decision. */
	char *settings[] = { "hairpin=off", "wkp-non-global=1", "error-pool4=192.0.0.8" };
	int ret;

	path->namespace = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	if (path->namespace < 0)
		return clat_fail(error, "open " OWN_NAMESPACE);
	ret = clat_defrag_enable();
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot enable connection tracking; fragmented pings will fail", "why",
			 strerror(-ret), NULL);
	ret = clat_namespace_configure(error);
	if (!ret)
		ret = clat_sockets_open(&path->inner, &path->events[1], error);
	if (!ret)
		ret = keel_netlink_open(&path->translator, OSNC_NAT64_FAMILY, OSNC_NAT64_VERSION, error);
	return ret ? ret
		   : change_instance(&path->translator, OSNC_NAT64_CMD_INSTANCE_ADD, CLAT_INSTANCE, false, settings,
				     KEEL_COUNT(settings), error);
}

static int clat_capabilities_drop(struct keel_buffer *error)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct data[_LINUX_CAPABILITY_U32S_3] = { 0 };

	data[0].permitted = data[0].effective = CAP_TO_MASK(CAP_NET_ADMIN) | CAP_TO_MASK(CAP_NET_RAW);
	return syscall(SYS_capset, &header, data) ? clat_fail(error, "drop capabilities") : 0;
}

int clat_path_init(struct clat_path *path, const char *uplink, struct keel_buffer *error)
{
	KEEL_AUTO_CLOSE int host = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	int ret;

	*path = (struct clat_path){ .uplink = uplink, .namespace = -1, .events = { -1, -1 }, .sharing = -1 };
	if (host < 0)
		return clat_fail(error, "open " OWN_NAMESPACE);
	ret = clat_sockets_open(&path->host, &path->events[0], error);
	if (ret)
		return ret;
	if (unshare(CLONE_NEWNET))
		return clat_fail(error, "create a network namespace");
	ret = clat_namespace_populate(path, error);
	if (setns(host, CLONE_NEWNET) && !ret)
		ret = clat_fail(error, "return to the host's network namespace");
	return ret ? ret : clat_capabilities_drop(error);
}

void clat_path_exit(struct clat_path *path)
{
	/* The kernel would remove the devices too, but only after the process has ended. */
	clat_path_apply(path, CLAT_DESTROY, NULL, NULL);
	keel_netlink_close(&path->translator);
	nl_socket_free(path->host);
	nl_socket_free(path->inner);
	keel_close_at(&path->events[0]);
	keel_close_at(&path->events[1]);
	keel_close_at(&path->sharing);
	keel_close_at(&path->namespace);
}

void clat_path_drain(const struct clat_path *path)
{
	char byte;

	for (size_t i = 0; i < KEEL_COUNT(path->events); i++)
		for (int count = 0; count < DRAIN_MESSAGES_MAX; count++)
			if (recv(path->events[i], &byte, 1, 0) < 0 && errno != ENOBUFS)
				break;
}
