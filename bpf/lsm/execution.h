/* SPDX-License-Identifier: GPL-2.0-only */
/* The path and the cgroup of an exec. */
#ifndef OSNC_LSM_EXECUTION_H
#define OSNC_LSM_EXECUTION_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>

#include "bpf/lsm/loop.h"
#include "kmod/include/uapi/linux/osnc_access.h"

#define TEXT_LAST (OSNC_ACCESS_TEXT - 1) /* also the mask that shows the verifier the bound of an offset */
#define PATH_STEPS 512                   /* components, mount points and retries */

/* The daemon's mount namespace and root directory, as kernel addresses. */
struct view {
	__u64 namespace, root_mount, root_dentry;
	__u64 places; /* numbered so far */
};

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct view);
} view SEC(".maps");

/* All that a label depends on, apart from the user. */
struct place {
	__u64 mounts_event; /* outside the view: the daemon's translation holds until its mounts change */
	__u64 cgroup;       /* ID; 0 unless the daemon asks for cgroups */
	__u16 in_view;      /* 0: the path is relative to the root of the file system */
	__u16 start;        /* of the path, which is built backwards; 0: not read yet */
	__u32 mount_start;  /* outside the view: where the part below the mount's root starts */
	char path[OSNC_ACCESS_TEXT];
};

/* The state of the loops is here, too; see loop.h. */
struct execution {
	struct place place;
	char cgroup[OSNC_ACCESS_TEXT];
	char slack[OSNC_ACCESS_TEXT]; /* never written: the verifier adds the largest offset and the largest length */
	__u64 cgroup_id;
	__u64 mount, dentry, ancestors;
	__u32 cgroup_length, complete;
};

static __always_inline struct view *view_get(void)
{
	const __u32 first = 0;

	return bpf_map_lookup_elem(&view, &first);
}

static __always_inline const struct mount *mount_of(const struct vfsmount *vfsmount)
{
	return (void *)vfsmount - bpf_core_field_offset(struct mount, mnt);
}

static __always_inline __u32 dentry_sequence(const struct dentry *dentry)
{
	__u32 sequence;

	bpf_core_read(&sequence, sizeof(sequence), &dentry->d_seq);
	return sequence;
}

/* Prepends one component, or crosses one mount point. bpf_d_path() would use the task's own mounts. */
static long path_step(__u32 index, struct execution *const *context)
{
	struct execution *execution = *context;
	struct place *place = &execution->place;
	const struct mount *mount = (void *)execution->mount;
	const struct dentry *dentry = (void *)execution->dentry, *parent;
	const struct view *daemon = view_get();
	__u64 length, start;
	__u32 sequence;

	if (!daemon)
		return 1;
	if (place->in_view && execution->mount == daemon->root_mount && execution->dentry == daemon->root_dentry) {
		execution->complete = true;
		return 1;
	}
	if (dentry == BPF_CORE_READ(mount, mnt.mnt_root)) {
		if (place->in_view) {
			execution->dentry = (__u64)BPF_CORE_READ(mount, mnt_mountpoint);
			execution->mount = (__u64)BPF_CORE_READ(mount, mnt_parent);
			return execution->mount == (__u64)mount;
		}
		place->mount_start = place->start;
	}
	sequence = dentry_sequence(dentry);
	parent = BPF_CORE_READ(dentry, d_parent);
	if (parent == dentry) {
		/* the mounts of an NFS server share a device but not a root, so the path could be taken for another mount's */
		execution->complete = !place->in_view && dentry == BPF_CORE_READ(mount, mnt.mnt_sb, s_root);
		return 1;
	}
	length = BPF_CORE_READ(dentry, d_name.len);
	if (length + 2 > place->start)
		return 1;
	start = place->start - length - 1;
	barrier_var(start);
	barrier_var(length);
	start &= TEXT_LAST;
	place->path[start] = '/';
	if (bpf_probe_read_kernel(place->path + start + 1, length & TEXT_LAST, BPF_CORE_READ(dentry, d_name.name)))
		return 1;
	/* a rename in between could have joined one name's length to another's text */
	if (sequence & 1 || sequence != dentry_sequence(dentry))
		return 0;
	place->start = start;
	execution->dentry = (__u64)parent;
	return 0;
}

/* Appends the name of one ancestor. A path that is too long is truncated, so that a pattern for its start matches. */
static long cgroup_step(__u32 index, struct execution *const *context)
{
	struct execution *execution = *context;
	const struct cgroup *ancestor;
	__u64 address = 0;
	__u64 at = execution->cgroup_length, capacity = TEXT_LAST - at;
	long size;

	if (at + 1 >= TEXT_LAST)
		return 1;
	bpf_probe_read_kernel(&address, sizeof(address),
			      (void *)(execution->ancestors + (index + 1) * sizeof(address)));
	ancestor = (void *)address;
	barrier_var(at);
	barrier_var(capacity);
	at &= TEXT_LAST;
	execution->cgroup[at] = '/';
	size = bpf_probe_read_kernel_str(execution->cgroup + at + 1, capacity & TEXT_LAST,
					 BPF_CORE_READ(ancestor, kn, name));
	if (size <= 0)
		return 1;
	execution->cgroup_length = at + size;
	return 0;
}

static __always_inline void execution_read_cgroup(struct execution *execution, const struct task_struct *task)
{
	const struct cgroup *cgroup = BPF_CORE_READ(task, cgroups, dfl_cgrp);

	execution->cgroup_id = BPF_CORE_READ(cgroup, kn, id);
	execution->cgroup[0] = '/';
	execution->cgroup[1] = '\0';
	execution->cgroup_length = 0;
	execution->ancestors = (__u64)cgroup + bpf_core_field_offset(struct cgroup, ancestors);
	loop_with_context(BPF_CORE_READ(cgroup, level), cgroup_step, &(struct execution *){ execution });
}

/* at_exec: the file is executed now. One that was deleted later, by an upgrade for example, keeps its path. */
static __always_inline void execution_read(struct execution *execution, const struct task_struct *task,
					   const struct file *file, bool at_exec)
{
	static const char deleted[] = " (deleted)";
	const struct mount *mount = mount_of(BPF_CORE_READ(file, f_path.mnt));
	const struct dentry *dentry = BPF_CORE_READ(file, f_path.dentry);
	const struct view *daemon = view_get();
	const struct mnt_namespace *namespace = daemon ? (void *)daemon->namespace : NULL;
	struct place *place = &execution->place;

	__builtin_memset(place, 0, sizeof(*place));
	place->in_view = namespace && BPF_CORE_READ(mount, mnt_ns) == namespace;
	if (!place->in_view)
		place->mounts_event = BPF_CORE_READ(namespace, event);
	place->start = TEXT_LAST;
	if (at_exec && !BPF_CORE_READ(dentry, d_hash.pprev) && BPF_CORE_READ(dentry, d_parent) != dentry) {
		place->start = OSNC_ACCESS_TEXT - sizeof(deleted);
		bpf_probe_read_kernel(place->path + OSNC_ACCESS_TEXT - sizeof(deleted), sizeof(deleted), deleted);
	}
	execution->mount = (__u64)mount;
	execution->dentry = (__u64)dentry;
	execution->complete = false;
	loop_with_context(PATH_STEPS, path_step, &(struct execution *){ execution });
	if (!execution->complete)
		place->start = TEXT_LAST;
	execution_read_cgroup(execution, task);
}

/* Empty if the path is unknown. */
static __always_inline const char *execution_path(const struct execution *execution)
{
	return execution->place.path + (execution->place.start & TEXT_LAST);
}

#endif
