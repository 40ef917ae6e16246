// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/loader.h"

#include <linux/fdtable.h>
#include <linux/filter.h>
#include <linux/nsproxy.h>
#include <linux/rtnetlink.h>
#include <net/xdp_sock.h>
#include <net/xdp_sock_drv.h>

#include "kmod/compat/redirect.h"
#include "kmod/spine/entry.h"
#include "kmod/spine/fallback.h"
#include "kmod/spine/freplace.h"
#include "kmod/spine/inspect.h"

/* ---- forwarders ------------------------------------------------------------------------------------------------ */

/*
 * A forwarder's map of ports has each device under its own index. bpf_fib_lookup() returns the index of a lower device,
 * so that one must be a port wherever its spine device is.
 */

/* xdp-forward's programs. It enters each device that it has attached to, and never deletes a port. */
#define FORWARDER_PREFIX "xdp_fwd_f"

/* A map takes an index for one in the namespace of the task that writes it. */
static bool device_is_visible(const struct net_device *dev)
{
	return net_eq(dev_net(dev), current->nsproxy->net_ns);
}

static bool map_has_port(struct bpf_map *map, const struct net_device *dev)
{
	u32 index = dev->ifindex;
	const struct bpf_devmap_val *port;
	bool found;

	if (!device_is_visible(dev))
		return false;
	rcu_read_lock();
	port = map->ops->map_lookup_elem(map, &index);
	found = port && port->ifindex == index;
	rcu_read_unlock();
	return found;
}

/* Returns whether @dev is a port afterwards. */
static bool map_add_port(struct bpf_map *map, const struct net_device *dev)
{
	struct bpf_devmap_val port = { .ifindex = dev->ifindex };

	if (map_has_port(map, dev))
		return true;
	if (!device_is_visible(dev) || READ_ONCE(map->frozen))
		return false;
	rcu_read_lock();
	map->ops->map_update_elem(map, &port.ifindex, &port, BPF_ANY);
	rcu_read_unlock();
	return map_has_port(map, dev);
}

static int map_lacks_lower_port(struct spine_device *device, void *map)
{
	return map_has_port(map, device->dev) && !map_has_port(map, device->lower);
}

/* Returns false if a lower device is missing. Other loaders may delete a port, and would not delete its lower device. */
static bool map_complete_ports(struct bpf_map *map, const struct bpf_prog *prog, const struct spine_device *device)
{
	if (str_has_prefix(prog->aux->name, FORWARDER_PREFIX))
		return map_add_port(map, device->lower);
	if (spine_device_each(map_lacks_lower_port, map))
		return false;
	/* The loader may add its ports later, and no hook reports that. */
	if (!map_has_port(map, device->lower) && net_ratelimit())
		netdev_notice(device->dev, "XDP program %s forwards only to ports that are lower devices, such as %s\n",
			      prog->aux->name, device->lower->name);
	return true;
}

static bool program_complete_ports(struct bpf_prog *prog, const struct spine_device *device)
{
	bool is_complete = true;
	u32 i;

	if (!spine_inspect_calls(prog, "bpf_xdp_fib_lookup"))
		return true;
	mutex_lock(&prog->aux->used_maps_mutex);
	for (i = 0; i < prog->aux->used_map_cnt && is_complete; i++) {
		struct bpf_map *map = prog->aux->used_maps[i];

		if (map->map_type == BPF_MAP_TYPE_DEVMAP || map->map_type == BPF_MAP_TYPE_DEVMAP_HASH)
			is_complete = map_complete_ports(map, prog, device);
	}
	mutex_unlock(&prog->aux->used_maps_mutex);
	return is_complete;
}

static int descriptor_successor(const void *data, struct file *file, unsigned int fd)
{
	return fd + 1;
}

/*
 * No exported function leads from libxdp's dispatcher to its members, but the loader has them open. Returns a reference
 * to the first one from descriptor *@next on, or NULL.
 */
static struct bpf_prog *member_get_next(int *next)
{
	while ((*next = iterate_fd(current->files, *next, descriptor_successor, NULL))) {
		struct bpf_prog *member = bpf_prog_get_type_dev(*next - 1, BPF_PROG_TYPE_EXT, false);

		if (!IS_ERR(member))
			return member;
	}
	return NULL;
}

static bool members_complete_ports(const struct spine_device *device)
{
	bool is_complete = true;
	struct bpf_prog *member;
	int next = 0;

	while (is_complete && (member = member_get_next(&next))) {
		is_complete = program_complete_ports(member, device);
		bpf_prog_put(member);
	}
	return is_complete;
}

/* ---- the device index ------------------------------------------------------------------------------------------ */

/* xdp-forward uses the index only for route lookups, which need the lower device's. */
static bool program_reads_index(const struct bpf_prog *prog)
{
	return !str_has_prefix(prog->aux->name, FORWARDER_PREFIX) && spine_inspect_reads_index(prog);
}

bool spine_loader_reads_index(const struct bpf_prog *prog)
{
	bool reads = program_reads_index(prog), has_members = false;
	struct bpf_prog *member;
	int next = 0;

	if (!spine_freplace_detect(prog))
		return reads;
	while ((member = member_get_next(&next))) {
		has_members = true;
		reads |= program_reads_index(member);
		bpf_prog_put(member);
	}
	/* A replacement in generic mode is installed by a worker, which cannot see the members. */
	return reads || !has_members;
}

void spine_loader_report_index(const struct spine_device *device, const struct bpf_prog *prog)
{
	if (net_ratelimit())
		netdev_notice(device->dev, "XDP program %s sees %s as ingress_ifindex; rules for %s match no packet\n",
			      prog->aux->name, device->lower->name, device->dev->name);
}

bool spine_loader_has_index_reader(const struct spine_device *device)
{
	const struct spine_set *set;
	bool found = false;
	u32 i;

	rcu_read_lock();
	set = rcu_dereference(device->set);
	for (i = 0; set && i < set->count; i++)
		found |= set->extension[i]->reads_index;
	rcu_read_unlock();
	return found;
}

/* ---- refusals -------------------------------------------------------------------------------------------------- */

#define NO_ENTRY \
	"the lower device has no entry program, so no packet would arrive; start spined and see spinectl status"
#define NO_ROUTE "the program would forward nothing, as no route leads to a spine device; make the lower device a port"
#define SOCKET_DOWN \
	"an AF_XDP socket cannot poll or send while its spine device is down; ip link set DEVICE addrgenmode none up"

static bool device_has_socket(struct net_device *dev)
{
	u32 queue;

	for (queue = 0; queue < dev->real_num_rx_queues; queue++)
		if (xsk_get_pool_from_qid(dev, queue))
			return true;
	return false;
}

static int loader_refuse(const struct spine_device *device, const char *why, int error, struct netlink_ext_ack *extack)
{
	if (extack)
		extack->_msg = why;
	/* loaders other than ip(8) hide the extended acknowledgement */
	if (net_ratelimit())
		netdev_notice(device->dev, "XDP program refused: %s\n", why);
	return error;
}

int spine_loader_prepare(const struct spine_device *device, struct bpf_prog *prog, struct netlink_ext_ack *extack)
{
	if (!spine_entry_is_attached(device->lower) && !spine_fallback_is_running(device))
		return loader_refuse(device, NO_ENTRY, -ENOLINK, extack);
	/* libxdp binds the socket before it attaches its program. */
	if (!netif_running(device->dev) && device_has_socket(device->dev))
		return loader_refuse(device, SOCKET_DOWN, -ENETDOWN, extack);
	if (!program_complete_ports(prog, device))
		return loader_refuse(device, NO_ROUTE, -EXDEV, extack);
	if (spine_freplace_detect(prog) && !members_complete_ports(device))
		return loader_refuse(device, NO_ROUTE, -EXDEV, extack);
	return 0;
}

/* ---- AF_XDP ---------------------------------------------------------------------------------------------------- */

#ifdef CONFIG_XDP_SOCKETS
/*
 * The kernel delivers only to a socket of the packet's own device and queue, and the driver's buffer must keep those.
 * So the redirect is completed here, for a copy that arrives on the spine device.
 */
static int socket_deliver(const struct spine_handler *handler, const struct xdp_buff *packet)
{
	struct spine_device *device = handler->extension->device;
	const u32 metadata = packet->data_meta < packet->data ? packet->data - packet->data_meta : 0;
	const u32 length = packet->data_end - packet->data;
	const u32 size = SKB_DATA_ALIGN(metadata + length);
	struct xdp_rxq_info queue = { .dev = device->dev,
				      .queue_index = packet->rxq->queue_index,
				      .mem.type = MEM_TYPE_PAGE_SHARED };
	struct xdp_buff copy;
	void *memory;
	int ret;

	if (xdp_buff_has_frags((struct xdp_buff *)packet) || size > PAGE_SIZE)
		return -EMSGSIZE;
	memory = napi_alloc_frag(size);
	if (!memory)
		return -ENOMEM;
	memcpy(memory, packet->data - metadata, metadata + length);
	xdp_init_buff(&copy, size, &queue);
	xdp_prepare_buff(&copy, memory, metadata, length, true);
	copy.data_meta = memory;
	/* In generic mode several CPUs serve one queue, and the socket's ring has a single producer. */
	spin_lock(&device->socket_lock);
	ret = xdp_do_redirect(device->dev, &copy, handler->prog);
	xdp_do_flush();
	spin_unlock(&device->socket_lock);
	if (ret)
		page_frag_free(memory);
	return ret;
}

u32 spine_loader_redirect(const struct spine_handler *handler, const struct xdp_buff *packet)
{
	const struct spine_device *device = handler->extension->device;
	struct bpf_redirect_info *info = compat_redirect_info();
	const struct xdp_sock *socket = info->tgt_value;

	if (likely(info->map_type != BPF_MAP_TYPE_XSKMAP) || !socket || READ_ONCE(socket->dev) != device->dev)
		return XDP_REDIRECT;
	if (!netif_running(device->dev) && net_ratelimit())
		netdev_notice(device->dev, SOCKET_DOWN "\n");
	/* The socket's statistics count a full ring. */
	if (socket_deliver(handler, packet) == -EMSGSIZE && net_ratelimit())
		netdev_notice(device->dev, "packet dropped: for jumbo frames, bind the AF_XDP socket to %s\n",
			      device->lower->name);
	info->map_type = BPF_MAP_TYPE_UNSPEC;
	info->map_id = 0;
	return XDP_DROP;
}
#else
u32 spine_loader_redirect(const struct spine_handler *handler, const struct xdp_buff *packet)
{
	return XDP_REDIRECT;
}
#endif
