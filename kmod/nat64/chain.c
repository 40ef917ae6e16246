// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/nat64/chain.h"

#include <linux/delay.h>
#include <net/inet_common.h>
#include <net/sock.h>

#include "kmod/compat/queue.h"

int nat64_chain_init(struct nat64_net *nn)
{
	if (nn->chain_socket)
		return 0;
	return inet_ctl_sock_create(&nn->chain_socket, PF_INET, SOCK_DGRAM, IPPROTO_UDP, nn->net);
}

void nat64_chain_exit(struct nat64_net *nn)
{
	if (!nn->chain_socket)
		return;
	while (refcount_read(&nn->chain_socket->sk_refcnt) > 1) {
		nf_queue_nf_hook_drop(nn->net);
		msleep(1);
	}
	inet_ctl_sock_destroy(nn->chain_socket);
}
