// SPDX-License-Identifier: GPL-2.0-only
/*
 * The stand-in takes the lower device's slot for generic XDP, so it sees the packets before GRO, VLAN processing,
 * packet sockets and tc. No exported function attaches a program, so the slot is written here. The kernel runs it
 * because the spine device's own program has enabled generic XDP.
 */
#include "kmod/spine/fallback.h"

#include <linux/filter.h>
#include <linux/rtnetlink.h>
#include <net/xdp.h>

#include "kmod/compat/netdevice.h"
#include "kmod/spine/dispatch.h"
#include "kmod/spine/entry.h"
#include "kmod/spine/xdp_link.h"

/* An entry program without instructions, and without an ID, so that the kernel lists it nowhere. */
static struct bpf_prog *entry;

static unsigned int entry_run(const void *context, const struct bpf_insn *instructions)
{
	const struct xdp_buff *packet = context;
	const struct spine_device *device = spine_device_find(packet->rxq->dev);
	const struct bpf_prog *displaced = device ? READ_ONCE(device->fallback.displaced) : NULL;
	const u32 verdict = displaced ? bpf_prog_run(displaced, packet) : XDP_PASS;

	return verdict == XDP_PASS ? spine_dispatch((struct xdp_md *)packet) : verdict;
}

int spine_fallback_init(void)
{
	entry = bpf_prog_alloc(bpf_prog_size(0), 0);
	if (!entry)
		return -ENOMEM;
	entry->type = BPF_PROG_TYPE_XDP;
	entry->bpf_func = entry_run;
	bpf_prog_inc(entry); /* so that no bpf_prog_put() is the last */
	return 0;
}

void spine_fallback_exit(void)
{
	spine_xdp_link_exit();
	bpf_prog_free(entry);
}

bool spine_fallback_is_running(const struct spine_device *device)
{
	return rcu_access_pointer(device->lower->xdp_prog) == entry;
}

void spine_fallback_start(struct spine_device *device)
{
	struct net_device *lower = device->lower;

	if (device->fallback.is_started)
		return;
	if (spine_entry_is_attached(lower))
		return;
	/*
	 * The kernel would take the stand-in for a predecessor, and not enable generic XDP for a successor. It attaches
	 * nothing below a device that has a program, so the unused offload slot keeps one until the stand-in has left.
	 */
	device->dev->xdp_state[XDP_MODE_HW].prog = entry;
	device->fallback.link = spine_xdp_link_freeze(lower);
	device->fallback.is_started = true;
	WRITE_ONCE(device->fallback.displaced, rtnl_dereference(lower->xdp_prog));
	bpf_prog_inc(entry);
	rcu_assign_pointer(lower->xdp_prog, entry);
	compat_netdev_disable_hardware_gro(lower);
}

void spine_fallback_stop(struct spine_device *device)
{
	struct bpf_prog *displaced = device->fallback.displaced;

	if (!device->fallback.is_started)
		return;
	if (spine_fallback_is_running(device)) {
		rcu_assign_pointer(device->lower->xdp_prog, displaced);
		bpf_prog_put(entry);
		displaced = NULL;
	}
	synchronize_net(); /* packets in entry_run() must still find the displaced program */
	WRITE_ONCE(device->fallback.displaced, NULL);
	/* The lower device is being removed, and the kernel has released the stand-in in its place. */
	if (displaced)
		bpf_prog_put(displaced);
	if (device->fallback.link)
		spine_xdp_link_thaw(device->lower, device->fallback.link);
	device->fallback.link = NULL;
	device->fallback.is_started = false;
	device->dev->xdp_state[XDP_MODE_HW].prog = NULL;
}
