/* SPDX-License-Identifier: GPL-2.0-only */
/* Who acts: each task's label, which the daemon gives to what was executed. */
#ifndef OSNC_LSM_SUBJECT_H
#define OSNC_LSM_SUBJECT_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>

#include "kmod/include/uapi/linux/osnc_access.h"

#define RECORDS_OCTETS (1 << 20)

/* Every change of a file makes another one; what is forgotten is asked for again. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 8192);
	__type(key, struct osnc_access_identity);
	__type(value, __u32);
} identities SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_RINGBUF);
	__uint(max_entries, RECORDS_OCTETS);
} records SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_PERCPU_ARRAY);
	__uint(max_entries, OSNC_ACCESS_COUNTER_COUNT);
	__type(key, __u32);
	__type(value, __u64);
} counters SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_TASK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, struct osnc_access_subject);
} subjects SEC(".maps");

/* By SID: the daemon counts up before it gives the SID another tuple, which voids the copies that tasks hold. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, OSNC_ACCESS_SIDS);
	__type(key, __u32);
	__type(value, __u32);
} incarnations SEC(".maps");

const volatile char manager_path[OSNC_ACCESS_TEXT];

/* The daemon's mounts and root folder: a path means the same to both only there. Known from its first call on. */
static __u64 view_mounts, view_root;

/* The inode's ctime has had three shapes. */
struct inode___6_1 {
	struct timespec64 i_ctime;
} __attribute__((preserve_access_index));

static void identify(struct file *file, struct osnc_access_identity *out)
{
	struct inode *inode = BPF_CORE_READ(file, f_inode);
	const struct inode___6_1 *old = (const void *)inode;

	out->inode = BPF_CORE_READ(inode, i_ino);
	out->device = BPF_CORE_READ(inode, i_sb, s_dev);
	out->uid = (__u32)bpf_get_current_uid_gid();
	if (bpf_core_field_exists(old->i_ctime))
		out->changed = BPF_CORE_READ(old, i_ctime.tv_sec) * 1000000000ull + BPF_CORE_READ(old, i_ctime.tv_nsec);
	else
		out->changed = BPF_CORE_READ(inode, i_ctime_sec) * 1000000000ull + BPF_CORE_READ(inode, i_ctime_nsec);
}

static void count(__u32 which)
{
	__u64 *counter = bpf_map_lookup_elem(&counters, &which);

	if (counter)
		++*counter;
}

static void fill_record(struct osnc_access_record *record, __u32 event)
{
	record->time = bpf_ktime_get_ns();
	record->event = event;
	record->process = bpf_get_current_pid_tgid() >> 32;
	bpf_get_current_comm(record->command, sizeof(record->command));
}

static bool label_is_current(const struct osnc_access_subject *subject)
{
	const __u32 sid = subject->sid, *incarnation;

	if (sid < OSNC_SID_FIRST_FREE)
		return sid != 0;
	incarnation = bpf_map_lookup_elem(&incarnations, &sid);
	return incarnation && *incarnation == subject->reserved;
}

/* Copies the label of the subject's identity, if there is one. */
static bool label_take(struct osnc_access_subject *subject)
{
	struct osnc_access_identity identity = subject->identity;
	const __u32 *found = bpf_map_lookup_elem(&identities, &identity), *incarnation;
	__u32 sid;

	if (!found)
		return false;
	sid = *found;
	incarnation = bpf_map_lookup_elem(&incarnations, &sid);
	subject->reserved = incarnation ? *incarnation : 0;
	/* the daemon does not wait for sleepable programs, so it may have reused the SID in between */
	found = bpf_map_lookup_elem(&identities, &identity);
	if (!found || *found != sid)
		return false;
	subject->sid = sid;
	return true;
}

/* Looks the label up; asks for one if there is none. path: of OSNC_ACCESS_TEXT octets; NULL: it is needed now. */
static void find_label(struct osnc_access_subject *subject, const char *path)
{
	struct osnc_access_meeting *meeting;

	if (label_take(subject))
		return;
	meeting = bpf_ringbuf_reserve(&records, sizeof(*meeting), 0);
	if (!meeting) {
		count(OSNC_ACCESS_COUNT_LOST);
		return;
	}
	__builtin_memset(meeting, 0, sizeof(meeting->record));
	fill_record(&meeting->record, OSNC_ACCESS_IDENTITY);
	meeting->record.identity = subject->identity;
	meeting->record.verdict = path ? OSNC_ACCESS_ALLOWED : OSNC_ACCESS_PENDING;
	meeting->path[0] = '\0';
	if (path)
		bpf_probe_read_kernel_str(meeting->path, sizeof(meeting->path), path);
	bpf_ringbuf_submit(meeting, 0);
}

static struct osnc_access_subject *current_subject(void)
{
	struct task_struct *task = bpf_get_current_task_btf();
	struct osnc_access_subject *subject =
		bpf_task_storage_get(&subjects, task, NULL, BPF_LOCAL_STORAGE_GET_F_CREATE);

	if (!subject)
		return NULL;
	if (task->tgid == 1)
		subject->sid = OSNC_SID_INIT;
	if (subject->sid == OSNC_SID_MANAGER && !view_root) {
		view_mounts = (__u64)BPF_CORE_READ(task, nsproxy, mnt_ns);
		view_root = (__u64)BPF_CORE_READ(task, fs, root.dentry);
	}
	if (label_is_current(subject))
		return subject;
	subject->sid = 0;
	/* it ran before there was a policy */
	if (!subject->identity.inode) {
		struct file *file = BPF_CORE_READ(task, mm, exe_file);

		if (!file)
			return subject;
		identify(file, &subject->identity);
	}
	find_label(subject, NULL);
	return subject;
}

/* A user can have mounts or a root folder of his own, with any name in them, and reach those from outside by /proc/PID/root. */
static bool shares_view(struct task_struct *task, struct file *file)
{
	const struct mount *mount = (void *)BPF_CORE_READ(file, f_path.mnt) - bpf_core_field_offset(struct mount, mnt);

	return view_root && (__u64)BPF_CORE_READ(mount, mnt_ns) == view_mounts &&
	       (__u64)BPF_CORE_READ(task, nsproxy, mnt_ns) == view_mounts &&
	       (__u64)BPF_CORE_READ(task, fs, root.dentry) == view_root;
}

#endif
