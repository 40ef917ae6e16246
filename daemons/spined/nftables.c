// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/nftables.h"

#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sys/socket.h>
#include <unistd.h>

#define DRAIN_MAX 1024 /* datagrams, so that a stream of changes cannot delay the caller */

int nftables_subscribe(void)
{
	const struct sockaddr_nl address = { .nl_family = AF_NETLINK, .nl_groups = 1u << (NFNLGRP_NFTABLES - 1) };
	const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
	int ret;

	if (fd < 0)
		return -errno;
	if (!bind(fd, (const struct sockaddr *)&address, sizeof(address)))
		return fd;
	ret = -errno;
	close(fd);
	return ret;
}

void nftables_drain(int fd)
{
	char byte;

	/* ENOBUFS reports lost notifications, and others may wait behind it. */
	for (int i = 0; i < DRAIN_MAX; i++)
		if (recv(fd, &byte, sizeof(byte), 0) < 0 && errno != ENOBUFS)
			return;
}
