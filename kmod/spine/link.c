// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/link.h"

#include <linux/etherdevice.h>
#include <linux/filter.h>

#include "kmod/spine/inbox.h"

static __always_inline void address_frame(struct ethhdr *frame, const u8 *to, const u8 *from)
{
	memcpy(frame->h_dest, to, ETH_ALEN);
	memcpy(frame->h_source, from, ETH_ALEN);
	frame->h_proto = htons(OSNC_SPINE_AM_ETHERTYPE);
}

/* Whether nobody wants to queue, delay or drop what leaves by it: then a frame may go straight to the driver, without an skb. */
static __always_inline bool is_straight(const struct net_device *lower)
{
	return lower->netdev_ops->ndo_xdp_xmit && netif_running(lower) &&
	       !rcu_dereference_bh(netdev_get_tx_queue(lower, 0)->qdisc)->enqueue;
}

/*
 * The spine device at the other end of a pair, if a frame would reach it with nobody looking: as nothing queues on either side, and as in this very tick frames
 * with messages have reached both of them. So a program that is put in front of one is obeyed from the next tick on.
 */
static struct spine_device *find_peer(const struct spine_device *device, const struct spine_address *address)
{
	const struct net_device_ops *driver = device->lower->netdev_ops;
	struct net_device *lower = driver->ndo_get_peer_dev ? driver->ndo_get_peer_dev(device->lower) : NULL;
	struct spine_device *peer;

	if (!lower || READ_ONCE(device->heard) != (u32)jiffies || !ether_addr_equal(address->octets, lower->dev_addr) ||
	    !is_straight(lower) || !is_straight(device->lower))
		return NULL;
	peer = spine_device_find(lower);
	if (!peer || READ_ONCE(peer->heard) != (u32)jiffies)
		return NULL;
	/* only a frame reaches a dedicated CPU */
	return READ_ONCE(peer->cpu) < 0 && READ_ONCE(device->cpu) < 0 ? peer : NULL;
}

static noinline void link_exchange(struct spine_device *device, struct spine_device *peer, struct spine_letter *letter)
{
	const struct spine_address there = letter->other;

	memcpy(letter->other.octets, device->lower->dev_addr, ETH_ALEN);
	if (spine_inbox_receive(peer, letter)) {
		letter->other = there;
		spine_inbox_receive(device, letter);
	}
}

bool spine_link_hand_over(struct spine_device *device, struct spine_letter *letter)
{
	struct spine_device *peer = find_peer(device, &letter->other);

	if (peer)
		link_exchange(device, peer, letter);
	return peer;
}

/* false: the driver, or that at the other end, takes no such frames. */
static __always_inline bool send_straight(struct net_device *lower, const struct spine_letter *letter)
{
	const u32 size = spine_letter_size(letter);
	const u32 room = SKB_DATA_ALIGN(XDP_PACKET_HEADROOM + ETH_HLEN + SPINE_LETTER_MAX) +
			 SKB_DATA_ALIGN(sizeof(struct skb_shared_info));
	static struct xdp_rxq_info queue = { .mem.type = MEM_TYPE_PAGE_SHARED }; /* only read */
	void *memory = napi_alloc_frag(room);
	struct xdp_frame *frame;
	struct xdp_buff packet __uninitialized;

	if (!memory)
		return false;
	xdp_init_buff(&packet, room, &queue);
	xdp_prepare_buff(&packet, memory, XDP_PACKET_HEADROOM, ETH_HLEN + size, false);
	address_frame(packet.data, letter->other.octets, lower->dev_addr);
	memcpy(packet.data + ETH_HLEN, letter->octets, size);
	frame = xdp_convert_buff_to_frame(&packet);
	if (frame && lower->netdev_ops->ndo_xdp_xmit(lower, 1, &frame, XDP_XMIT_FLUSH) == 1)
		return true;
	page_frag_free(memory);
	return false;
}

static noinline enum osnc_spine_drop link_send_skb(const struct spine_device *device, const struct spine_letter *letter)
{
	/* with the room that a program of XDP at the other side of a veth wants: it would copy the frame */
	const u32 room = max_t(u32, XDP_PACKET_HEADROOM, LL_RESERVED_SPACE(device->lower));
	const u32 size = spine_letter_size(letter);
	struct sk_buff *skb = alloc_skb(room + ETH_HLEN + size, GFP_ATOMIC | __GFP_NOWARN);

	if (!skb)
		return OSNC_SPINE_DROP_LINK;
	skb_reserve(skb, room);
	skb_reset_mac_header(skb);
	address_frame(skb_put(skb, ETH_HLEN), letter->other.octets, device->lower->dev_addr);
	skb_set_network_header(skb, ETH_HLEN);
	skb_put_data(skb, letter->octets, size);
	skb->protocol = htons(OSNC_SPINE_AM_ETHERTYPE);
	skb->dev = device->lower;
	return dev_queue_xmit(skb) == NET_XMIT_SUCCESS ? OSNC_SPINE_DROP_NONE : OSNC_SPINE_DROP_LINK;
}

enum osnc_spine_drop spine_link_send(const struct spine_device *device, const struct spine_letter *letter)
{
	if (is_straight(device->lower) && send_straight(device->lower, letter))
		return OSNC_SPINE_DROP_NONE;
	return link_send_skb(device, letter);
}

/* The answer takes the place of the frame, which may have to grow. */
static u32 answer(struct spine_device *device, struct xdp_buff *packet, const struct spine_letter *letter)
{
	const u32 size = spine_letter_size(letter);
	u8 *octets = packet->data + ETH_HLEN;

	if (octets + size > (u8 *)xdp_data_hard_end(packet)) {
		atomic_long_inc(&device->drop[OSNC_SPINE_DROP_LINK]);
		return OSNC_SPINE_CONSUME;
	}
	address_frame(packet->data, letter->other.octets, device->lower->dev_addr);
	memcpy(octets, letter->octets, size);
	packet->data_end = octets + size;
	return OSNC_SPINE_REPLY;
}

u32 spine_link_receive(struct spine_device *device, struct xdp_buff *packet)
{
	const struct ethhdr *frame = packet->data;
	const u32 size = packet->data_end - packet->data;
	enum osnc_spine_drop drop;
	struct spine_letter letter __uninitialized;

	if (!ether_addr_equal(frame->h_dest, device->lower->dev_addr))
		return OSNC_SPINE_PASS;
	memcpy(letter.octets, packet->data + ETH_HLEN, min_t(u32, size - ETH_HLEN, sizeof(letter.octets)));
	drop = xdp_buff_has_frags(packet) /* no message is as long */
		       ? OSNC_SPINE_DROP_LENGTH
		       : spine_message_parse(letter.octets, min_t(u32, size - ETH_HLEN, sizeof(letter.octets)),
					     &letter.message);
	if (drop) {
		atomic_long_inc(&device->drop[drop]);
		return OSNC_SPINE_CONSUME;
	}
	WRITE_ONCE(device->heard, (u32)jiffies);
	letter.other = (struct spine_address){ .family = OSNC_SPINE_FAMILY_LINK };
	memcpy(letter.other.octets, frame->h_source, ETH_ALEN);
	return spine_inbox_receive(device, &letter) ? answer(device, packet, &letter) : OSNC_SPINE_CONSUME;
}
