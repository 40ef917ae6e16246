// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/datagram.h"

#include <linux/ipv6.h>
#include <linux/net.h>
#include <linux/udp.h>
#include <net/ipv6.h>
#include <net/sock.h>
#include <net/udp.h>

#include "kmod/spine/cpu.h"
#include "kmod/spine/inbox.h"

/* ---- sending --------------------------------------------------------------------------------------------------- */

/*
 * The socket's own way out: it finds the route, waits for the neighbour and owns the packet from there on. One socket serves both families, as IPv4 addresses have
 * a form among those of IPv6. It does not sleep, as it does not collect and takes memory as an interrupt does.
 */
enum osnc_spine_drop spine_datagram_send(const struct spine_device *device, struct spine_letter *letter)
{
	struct socket *socket = rcu_dereference(device->socket);
	struct sockaddr_in6 to = { .sin6_family = AF_INET6, .sin6_port = letter->other.port };
	struct msghdr message = { .msg_name = &to,
				  .msg_namelen = sizeof(to),
				  .msg_flags = MSG_DONTWAIT | MSG_NOSIGNAL };
	struct kvec octets = { .iov_base = letter->octets, .iov_len = spine_letter_size(letter) };

	if (!socket)
		return OSNC_SPINE_DROP_LINK;
	if (letter->other.family == OSNC_SPINE_FAMILY_IPV4)
		ipv6_addr_set_v4mapped(get_unaligned((__be32 *)letter->other.octets), &to.sin6_addr);
	else
		memcpy(&to.sin6_addr, letter->other.octets, sizeof(to.sin6_addr));
	return kernel_sendmsg(socket, &message, &octets, 1, octets.iov_len) < 0 ? OSNC_SPINE_DROP_LINK
										: OSNC_SPINE_DROP_NONE;
}

/* ---- receiving ------------------------------------------------------------------------------------------------- */

static void read_sender(const struct sk_buff *skb, struct spine_address *from)
{
	*from = (struct spine_address){ .port = udp_hdr(skb)->source };
	if (ip_hdr(skb)->version == 4) {
		from->family = OSNC_SPINE_FAMILY_IPV4;
		memcpy(from->octets, &ip_hdr(skb)->saddr, sizeof(ip_hdr(skb)->saddr));
	} else {
		from->family = OSNC_SPINE_FAMILY_IPV6;
		memcpy(from->octets, &ipv6_hdr(skb)->saddr, sizeof(ipv6_hdr(skb)->saddr));
	}
}

/* The checksum was looked at before. The packet is ours. */
static int receive(struct sock *sock, struct sk_buff *skb)
{
	const u32 size = min_t(u32, skb->len - sizeof(struct udphdr), SPINE_LETTER_MAX);
	struct spine_device *device;
	enum osnc_spine_drop drop;
	struct spine_letter letter __uninitialized;

	local_bh_disable();
	rcu_read_lock();
	device = rcu_dereference_sk_user_data(sock);
	if (device && !skb_copy_bits(skb, sizeof(struct udphdr), letter.octets, size)) {
		drop = spine_message_parse(letter.octets, size, &letter.message);
		read_sender(skb, &letter.other);
		if (drop)
			atomic_long_inc(&device->drop[drop]);
		else if (spine_cpu_is_elsewhere(device))
			spine_cpu_defer(device, &letter);
		else if (spine_inbox_receive(device, &letter))
			spine_datagram_send(device, &letter);
	}
	rcu_read_unlock();
	local_bh_enable();
	consume_skb(skb);
	return 0;
}

/* ---- the port -------------------------------------------------------------------------------------------------- */

static int open(struct spine_device *device, u16 port, struct socket **out)
{
	struct sockaddr_in6 at = { .sin6_family = AF_INET6, .sin6_port = htons(port) };
	static bool enabled;
	struct socket *socket;
	int ret = sock_create_kern(dev_net(device->lower), AF_INET6, SOCK_DGRAM, IPPROTO_UDP, &socket);

	if (ret)
		return ret;
	socket->sk->sk_ipv6only = 0;
	socket->sk->sk_allocation = GFP_ATOMIC;
	ret = kernel_bind(socket, (void *)&at, sizeof(at));
	if (ret) {
		sock_release(socket);
		return ret;
	}
	rcu_assign_sk_user_data(socket->sk, device);
	udp_sk(socket->sk)->encap_rcv = receive;
	smp_store_release(&udp_sk(socket->sk)->encap_type, 1);
	if (!enabled) { /* for good: the kernel counts, and costs a branch a datagram */
		udp_encap_enable();
		udpv6_encap_enable();
		enabled = true;
	}
	*out = socket;
	return 0;
}

int spine_datagram_listen(struct spine_device *device, u16 port, struct netlink_ext_ack *extack)
{
	struct socket *old = rtnl_dereference(device->socket), *come = NULL;
	int ret;

	if (port == device->port)
		return 0;
	ret = port ? open(device, port, &come) : 0;
	if (ret) {
		NL_SET_ERR_MSG(extack, "port: already in use, or IPv6 is unavailable");
		return ret;
	}
	rcu_assign_pointer(device->socket, come);
	WRITE_ONCE(device->port, port);
	if (old) {
		rcu_assign_sk_user_data(old->sk, NULL);
		synchronize_net();
		sock_release(old);
	}
	return 0;
}
