// SPDX-License-Identifier: GPL-2.0-only
/*
 * Packets reach the dedicated CPU through threaded NAPI. The module pins the threads itself: user space can find them
 * only by a name that is not unique across network namespaces, and the pinning must outlast spined.
 */
#include "kmod/spine/cpu.h"

#include <linux/rtnetlink.h>
#include <linux/sched/isolation.h>
#include <linux/slab.h>

#include "kmod/compat/napi.h"
#include "kmod/spine/inbox.h"
#include "kmod/spine/outbox.h"

#define SPINE_DEFERRED_MAX 4096 /* messages of one device */

struct spine_deferred {
	struct llist_node node;
	struct spine_letter letter;
};

static LIST_HEAD(spine_dedicated_devices); /* under RTNL */

static void spine_threads_pin(struct net_device *lower, const struct cpumask *cpus)
{
	struct napi_struct *napi;

	compat_napi_lock(lower);
	list_for_each_entry(napi, &lower->napi_list, dev_list) if (napi->thread)
		set_cpus_allowed_ptr(napi->thread, cpus);
	compat_napi_unlock(lower);
}

static int spine_cpu_pin(const struct spine_device *device, int cpu)
{
	const int ret = compat_napi_set_threaded(device->lower, true);

	if (!ret)
		spine_threads_pin(device->lower, cpumask_of(cpu));
	return ret;
}

/* One work item serves all devices: a device's own could not be cancelled under RTNL, which it needs. */
static void spine_cpu_pin_all(struct work_struct *work)
{
	const struct spine_device *device;

	rtnl_lock();
	list_for_each_entry(device, &spine_dedicated_devices, dedicated) spine_cpu_pin(device, device->cpu);
	rtnl_unlock();
}

static DECLARE_WORK(spine_pin_work, spine_cpu_pin_all);

void spine_cpu_repin(const struct spine_device *device)
{
	if (READ_ONCE(device->cpu) >= 0)
		queue_work(system_highpri_wq, &spine_pin_work);
}

u32 spine_cpu_refuse(struct spine_device *device)
{
	dev_core_stats_rx_dropped_inc(device->dev);
	spine_cpu_repin(device);
	return OSNC_SPINE_CONSUME;
}

static void spine_cpu_deliver(struct work_struct *work)
{
	struct spine_device *device = container_of(work, struct spine_device, delivery);
	struct llist_node *all = llist_reverse_order(llist_del_all(&device->deferred));
	struct spine_deferred *deferred, *next;

	llist_for_each_entry_safe(deferred, next, all, node)
	{
		local_bh_disable();
		rcu_read_lock();
		if (spine_inbox_receive(device, &deferred->letter))
			spine_outbox_post(device, &deferred->letter);
		rcu_read_unlock();
		local_bh_enable();
		atomic_dec(&device->deferred_count);
		kfree(deferred);
		cond_resched();
	}
}

void spine_cpu_defer(struct spine_device *device, const struct spine_letter *letter)
{
	const int cpu = READ_ONCE(device->cpu);
	struct spine_deferred *deferred = NULL;

	if (atomic_inc_return(&device->deferred_count) <= SPINE_DEFERRED_MAX && cpu >= 0)
		deferred = kmalloc(sizeof(*deferred), GFP_ATOMIC | __GFP_NOWARN);
	if (!deferred) {
		atomic_dec(&device->deferred_count);
		atomic_long_inc(&device->drop[OSNC_SPINE_DROP_FULL]);
		return;
	}
	deferred->letter = *letter;
	llist_add(&deferred->node, &device->deferred);
	queue_work_on(cpu, system_highpri_wq, &device->delivery);
}

void spine_cpu_init(struct spine_device *device)
{
	device->cpu = -1;
	INIT_LIST_HEAD(&device->dedicated);
	INIT_WORK(&device->delivery, spine_cpu_deliver);
}

static int spine_cpu_check(const struct spine_device *device, u32 cpu, struct netlink_ext_ack *extack)
{
	const struct net_device *lower = device->lower;

	if (cpu >= nr_cpu_ids || !cpu_online(cpu)) {
		NL_SET_ERR_MSG(extack, "cpu: this CPU is not online");
		return -EINVAL;
	}
	if (device->cpu >= 0 && device->cpu != (int)cpu) {
		NL_SET_ERR_MSG(extack, "cpu: the device has another dedicated CPU; remove the device first");
		return -EBUSY;
	}
	if (!lower->netdev_ops->ndo_bpf || rcu_access_pointer(lower->xdp_prog) || netif_is_bond_master(lower)) {
		NL_SET_ERR_MSG(extack, "cpu: the lower device needs native XDP and receive queues of its own");
		return -EOPNOTSUPP;
	}
	return 0;
}

int spine_cpu_start(struct spine_device *device, u32 cpu, struct netlink_ext_ack *extack)
{
	const bool threaded = device->lower->threaded;
	int ret = spine_cpu_check(device, cpu, extack);

	if (ret)
		return ret;
	ret = spine_cpu_pin(device, cpu);
	if (ret) {
		NL_SET_ERR_MSG(extack, "cpu: cannot enable threaded NAPI on the lower device");
		return ret;
	}
	if (device->cpu < 0) {
		device->was_threaded = threaded;
		list_add(&device->dedicated, &spine_dedicated_devices);
		WRITE_ONCE(device->cpu, cpu);
	}
	return 0;
}

void spine_cpu_stop(struct spine_device *device)
{
	struct spine_deferred *deferred, *next;

	if (device->cpu < 0)
		return;
	list_del(&device->dedicated);
	WRITE_ONCE(device->cpu, -1);
	synchronize_net();
	cancel_work_sync(&device->delivery);
	llist_for_each_entry_safe(deferred, next, llist_del_all(&device->deferred), node) kfree(deferred);
	if (device->lower->reg_state != NETREG_REGISTERED)
		return;
	spine_threads_pin(device->lower, housekeeping_cpumask(HK_TYPE_DOMAIN));
	compat_napi_set_threaded(device->lower, device->was_threaded);
}

void spine_cpu_exit(void)
{
	cancel_work_sync(&spine_pin_work);
}
