// SPDX-License-Identifier: GPL-2.0-or-later
/* Security identifiers: interned facts. The fixed ones are those of kmod/include/uapi/linux/osnc_access.h. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "daemons/policyd/access/access.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define KINDS 64 /* numbers that each kernel enumeration has room for */

/* By number, in the words of the kernel's <linux/bpf.h>. A number that is not here is its own name. */
static const char *const commands[] = {
	"map_create",        "map_lookup_elem",
	"map_update_elem",   "map_delete_elem",
	"map_get_next_key",  "prog_load",
	"obj_pin",           "obj_get",
	"prog_attach",       "prog_detach",
	"prog_test_run",     "prog_get_next_id",
	"map_get_next_id",   "prog_get_fd_by_id",
	"map_get_fd_by_id",  "obj_get_info_by_fd",
	"prog_query",        "raw_tracepoint_open",
	"btf_load",          "btf_get_fd_by_id",
	"task_fd_query",     "map_lookup_and_delete_elem",
	"map_freeze",        "btf_get_next_id",
	"map_lookup_batch",  "map_lookup_and_delete_batch",
	"map_update_batch",  "map_delete_batch",
	"link_create",       "link_update",
	"link_get_fd_by_id", "link_get_next_id",
	"enable_stats",      "iter_create",
	"link_detach",       "prog_bind_map",
	"token_create",
};

static const char *const programs[] = {
	"unspec",
	"socket_filter",
	"kprobe",
	"sched_cls",
	"sched_act",
	"tracepoint",
	"xdp",
	"perf_event",
	"cgroup_skb",
	"cgroup_sock",
	"lwt_in",
	"lwt_out",
	"lwt_xmit",
	"sock_ops",
	"sk_skb",
	"cgroup_device",
	"sk_msg",
	"raw_tracepoint",
	"cgroup_sock_addr",
	"lwt_seg6local",
	"lirc_mode2",
	"sk_reuseport",
	"flow_dissector",
	"cgroup_sysctl",
	"raw_tracepoint_writable",
	"cgroup_sockopt",
	"tracing",
	"struct_ops",
	"ext",
	"lsm",
	"sk_lookup",
	"syscall",
	"netfilter",
};

static const char *const maps[] = {
	"unspec",
	"hash",
	"array",
	"prog_array",
	"perf_event_array",
	"percpu_hash",
	"percpu_array",
	"stack_trace",
	"cgroup_array",
	"lru_hash",
	"lru_percpu_hash",
	"lpm_trie",
	"array_of_maps",
	"hash_of_maps",
	"devmap",
	"sockmap",
	"cpumap",
	"xskmap",
	"sockhash",
	"cgroup_storage",
	"reuseport_sockarray",
	"percpu_cgroup_storage",
	"queue",
	"stack",
	"sk_storage",
	"devmap_hash",
	"struct_ops",
	"ringbuf",
	"inode_storage",
	"task_storage",
	"bloom_filter",
	"user_ringbuf",
	"cgrp_storage",
	"arena",
};

static const char *const regions[] = { "memory", "pci" };

static bool same(const struct policy_object *a, const struct policy_object *b)
{
	if (a->class != b->class)
		return false;
	for (unsigned i = 0; i < POLICY_FACTS; i++)
		if (!a->facts[i] != !b->facts[i] || (a->facts[i] && strcmp(a->facts[i], b->facts[i]) != 0))
			return false;
	return true;
}

int access_label_put(struct access_labels *labels, unsigned sid, const struct policy_object *object)
{
	struct access_slot *slot = &labels->slots[sid];
	struct policy_object copy = { .class = object->class };
	size_t size = 0;

	for (unsigned i = 0; i < POLICY_FACTS; i++)
		size += object->facts[i] ? strlen(object->facts[i]) + 1 : 0;
	if (size > slot->capacity) {
		/* a SID that is reused gets room for any tuple of the daemon, so that the arena stops growing */
		const size_t capacity = slot->text && size < OSNC_ACCESS_TEXT ? OSNC_ACCESS_TEXT : size;
		char *text = keel_arena_take(labels->arena, capacity);

		if (!text)
			return -ENOMEM;
		slot->text = text;
		slot->capacity = capacity;
	}
	size = 0;
	for (unsigned i = 0; i < POLICY_FACTS; i++) {
		if (!object->facts[i])
			continue;
		copy.facts[i] = memcpy(slot->text + size, object->facts[i], strlen(object->facts[i]) + 1);
		size += strlen(object->facts[i]) + 1;
	}
	labels->objects[sid] = copy;
	slot->state = ACCESS_SLOT_USED;
	slot->serial = ++labels->serial;
	if (sid >= labels->count)
		labels->count = sid + 1;
	return 0;
}

static int put_kind(struct access_labels *labels, unsigned first, enum access_class class, const char *const *names,
		    unsigned n, unsigned room)
{
	char number[12];
	int ret = 0;

	for (unsigned i = 0; !ret && i < room; i++) {
		snprintf(number, sizeof(number), "%u", i);
		ret = access_label_put(labels, first + i,
				       &(struct policy_object){ class, { i < n ? names[i] : number } });
	}
	return ret;
}

int access_labels_init(struct access_labels *labels, struct keel_arena *arena, unsigned limit)
{
	int ret;

	*labels = (struct access_labels){ .arena = arena, .limit = limit };
	labels->objects = keel_arena_take(arena, limit * sizeof(*labels->objects));
	labels->slots = keel_arena_zeroed(arena, limit, sizeof(*labels->slots));
	if (!labels->objects || !labels->slots)
		return -ENOMEM;
	for (unsigned i = 0; i < limit; i++)
		labels->objects[i] = (struct policy_object){ .class = ACCESS_CLASSES };
	ret = access_label_put(labels, OSNC_SID_INIT, &(struct policy_object){ ACCESS_DOMAIN, { "init" } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_MANAGER,
				       &(struct policy_object){ ACCESS_DOMAIN, { "manager" } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_DEVICE, &(struct policy_object){ ACCESS_DEVICE, { NULL } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_EXTENSION,
				       &(struct policy_object){ ACCESS_EXTENSION, { NULL } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_ENDPOINT, &(struct policy_object){ ACCESS_ENDPOINT, { NULL } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_REMOTE, &(struct policy_object){ ACCESS_REMOTE, { NULL } });
	if (!ret)
		ret = access_label_put(labels, OSNC_SID_FUNCTION, &(struct policy_object){ ACCESS_FUNCTION, { NULL } });
	if (!ret)
		ret = put_kind(labels, OSNC_SID_COMMAND, ACCESS_COMMAND, commands, COUNT(commands),
			       OSNC_SID_PROGRAM - OSNC_SID_COMMAND);
	if (!ret)
		ret = put_kind(labels, OSNC_SID_PROGRAM, ACCESS_PROGRAM, programs, COUNT(programs), KINDS);
	if (!ret)
		ret = put_kind(labels, OSNC_SID_MAP, ACCESS_MAP, maps, COUNT(maps),
			       OSNC_SID_REGION_MEMORY - OSNC_SID_MAP);
	if (!ret)
		ret = put_kind(labels, OSNC_SID_REGION_MEMORY, ACCESS_REGION, regions, COUNT(regions), COUNT(regions));
	return ret;
}

unsigned access_label_find(const struct access_labels *labels, const struct policy_object *object)
{
	for (unsigned sid = 0; sid < labels->count; sid++)
		if (same(&labels->objects[sid], object))
			return sid;
	return OSNC_SID_UNLABELLED;
}

unsigned access_label_next(const struct access_labels *labels)
{
	unsigned sid = OSNC_SID_FIRST_FREE;

	while (sid < labels->count && labels->slots[sid].state != ACCESS_SLOT_FREE)
		sid++;
	return sid;
}

unsigned access_labels_used(const struct access_labels *labels)
{
	unsigned used = 0;

	for (unsigned sid = 0; sid < labels->count; sid++)
		used += labels->slots[sid].state != ACCESS_SLOT_FREE;
	return used;
}

int access_label(struct access_labels *labels, const struct policy_object *object, unsigned *sid)
{
	unsigned found = access_label_find(labels, object);

	if (!found) {
		found = access_label_next(labels);
		if (found == labels->limit)
			return -ENOSPC;
		if (access_label_put(labels, found, object))
			return -ENOMEM;
	}
	labels->slots[found].state = ACCESS_SLOT_USED;
	*sid = found;
	return 0;
}

void access_labels_retire(struct access_labels *labels)
{
	for (unsigned sid = OSNC_SID_FIRST_FREE; sid < labels->count; sid++) {
		const unsigned class = labels->objects[sid].class;
		const bool is_reclaimable = class == ACCESS_PROCESS || class == ACCESS_MODULE ||
					    class == ACCESS_BYTECODE;

		if (is_reclaimable && labels->slots[sid].state == ACCESS_SLOT_USED)
			labels->slots[sid].state = ACCESS_SLOT_RETIRED;
	}
}

void access_label_keep(struct access_labels *labels, unsigned sid)
{
	if (sid < labels->count && labels->slots[sid].state == ACCESS_SLOT_RETIRED)
		labels->slots[sid].state = ACCESS_SLOT_USED;
}

unsigned access_labels_release(struct access_labels *labels)
{
	unsigned freed = 0;

	for (unsigned sid = OSNC_SID_FIRST_FREE; sid < labels->count; sid++)
		if (labels->slots[sid].state == ACCESS_SLOT_RETIRED) {
			labels->slots[sid].state = ACCESS_SLOT_FREE;
			freed++;
		}
	return freed;
}

int access_label_restore(struct access_labels *labels, unsigned sid, const struct policy_object *object)
{
	if (sid >= labels->limit)
		return -ENOSPC;
	return sid == labels->count ? access_label_put(labels, sid, object) : -EEXIST;
}
