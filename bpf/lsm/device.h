/* SPDX-License-Identifier: GPL-2.0-only */
/* Decides an operation on a network device by the device's name. See OSNC_DEVICE_ENTRIES_MAX for the table. */
#ifndef OSNC_LSM_DEVICE_H
#define OSNC_LSM_DEVICE_H

#include "bpf/lsm/decision.h"
#include "bpf/lsm/loop.h"
#include "bpf/lsm/trial.h"

#define DEVICE_BUCKETS 256    /* NETDEV_HASHENTRIES */
#define DEVICE_CHAIN_MAX 4096 /* devices of one bucket that are searched */
#define DEVICE_ABSENT 0xffffffffu

struct device_request {
	struct osnc_access_state state; /* a copy, so that the table and the matrix are of one policy */
	const struct hlist_node *node;
	const struct net_device *device; /* NULL: not found */
	__u32 index, operation, verdict;
	char name[OSNC_DEVICE_NAME_SIZE];
};

/* Returns DEVICE_ABSENT if the table has no such entry. Global, so that it is verified only once. */
__noinline __u32 device_table_get(__u32 copy, __u32 kind, __u32 step, __u32 byte)
{
	struct osnc_module_key key = { .copy = copy, .kind = kind };
	const __u32 *value;

	key.step = (struct osnc_device_step){ step, byte };
	value = bpf_map_lookup_elem(&devices, &key);
	return value ? *value : DEVICE_ABSENT;
}

static long device_search_step(__u32 round, struct device_request *request)
{
	const struct hlist_node *node = request->node;
	const struct net_device *device = (void *)node - bpf_core_field_offset(struct net_device, index_hlist);

	if (!node)
		return 1;
	if ((__u32)BPF_CORE_READ(device, ifindex) == request->index) {
		request->device = device;
		return 1;
	}
	request->node = BPF_CORE_READ(node, next);
	return 0;
}

/* Global, so that it is verified only once. */
__noinline __u32 device_table_follow(__u32 copy, __u32 step, __u32 byte)
{
	__u32 next;

	if (!byte || step == DEVICE_ABSENT)
		return step;
	next = device_table_get(copy, OSNC_DEVICE_KEY_STEP, step, byte);
	return next == DEVICE_ABSENT ? device_table_get(copy, OSNC_DEVICE_KEY_STEP, step, 0) : next;
}

static __always_inline __u32 device_sid(const struct device_request *request)
{
	__u32 step = 0, sid;

	if (subject_is_on_trial(subject_get()))
		return trial_target(request->name, sizeof(request->name));
	for (__u32 i = 0; i < sizeof(request->name); i++)
		step = device_table_follow(request->state.copy, step, (__u8)request->name[i]);
	sid = device_table_get(request->state.copy, OSNC_DEVICE_KEY_LABEL, step, 0);
	return sid == DEVICE_ABSENT ? OSNC_SID_DEVICE : sid;
}

static long device_class_step(__u32 class, struct device_request *request)
{
	const __u32 sid = device_table_get(request->state.copy, OSNC_DEVICE_KEY_CLASS, class, 0);

	if (sid == DEVICE_ABSENT || verdict_refuses(request->verdict))
		return 1;
	request->verdict = decide(&request->state, subject_get(), sid, request->operation);
	return 0;
}

static __always_inline bool device_is_spine(const struct net_device *device)
{
	static const char spine[] = "spine";
	char kind[sizeof(spine) + 1] = "";

	bpf_probe_read_kernel_str(kind, sizeof(kind), BPF_CORE_READ(device, rtnl_link_ops, kind));
	return !bpf_strncmp(kind, sizeof(kind), spine);
}

/* Returns NULL for a spine device that is being created or removed. */
static __always_inline const struct net_device *device_lower(const struct net_device *device)
{
	const void *first = BPF_CORE_READ(device, adj_list.lower.next);
	const struct netdev_adjacent *adjacent = first - bpf_core_field_offset(struct netdev_adjacent, list);

	if (first == (const void *)device + bpf_core_field_offset(struct net_device, adj_list.lower))
		return NULL;
	return BPF_CORE_READ(adjacent, dev);
}

/* A @device of NULL has no name to read, and stands for all devices. */
static __always_inline __u32 device_decide_one(struct device_request *request, const struct net_device *device)
{
	__builtin_memset(request->name, 0, sizeof(request->name));
	bpf_core_read_str(request->name, sizeof(request->name), &device->name);
	if (request->name[0]) {
		const __u32 sid = device_sid(request);

		return decide_function(&request->state, subject_get(), sid, request->operation, request->name);
	}
	request->verdict = decide(&request->state, subject_get(), OSNC_SID_DEVICE, request->operation);
	loop_with_state(OSNC_DEVICE_ENTRIES_MAX, device_class_step, request);
	return request->verdict;
}

/*
 * @net is the address of the namespace. If @index is 0 or not found, the request could reach any device, and needs the
 * permission for all. Call current_subject() first.
 */
__noinline __u32 device_decide(__u64 net, __u32 index, __u32 operation)
{
	const struct hlist_head *buckets = BPF_CORE_READ((const struct net *)net, dev_index_head);
	const void *bucket = (const void *)buckets + index % DEVICE_BUCKETS * sizeof(struct hlist_head);
	struct device_request request = { .index = index, .operation = operation };
	const struct osnc_access_state *s = get_state();
	__u32 verdict;

	if (!s)
		return OSNC_ACCESS_ALLOWED;
	request.state = *s;
	barrier();
	bpf_probe_read_kernel(&request.node, sizeof(request.node), bucket);
	loop_with_state(DEVICE_CHAIN_MAX, device_search_step, &request);
	verdict = device_decide_one(&request, request.device);
	if (verdict_refuses(verdict) || !device_is_spine(request.device))
		return verdict;
	/* A program on a spine device gets the packets of its lower device. */
	return device_decide_one(&request, device_lower(request.device));
}

#endif
