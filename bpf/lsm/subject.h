/* SPDX-License-Identifier: GPL-2.0-only */
/* Who acts: each task's label, which the daemon gives to what was executed. */
#ifndef OSNC_LSM_SUBJECT_H
#define OSNC_LSM_SUBJECT_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>

#include "bpf/lsm/execution.h"
#include "kmod/include/uapi/linux/osnc_access.h"

#define RECORDS_OCTETS (1 << 20)

/* What is forgotten is asked for again. */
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

struct {
	__uint(type, BPF_MAP_TYPE_TASK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, struct execution);
} executions SEC(".maps");

/* A number for each place, which fits an identity. Unlike a hash, it cannot be made to collide. */
struct {
	__uint(type, BPF_MAP_TYPE_LRU_HASH);
	__uint(max_entries, 8192);
	__type(key, struct place);
	__type(value, __u64);
} places SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct osnc_access_options);
} options SEC(".maps");

static __always_inline const struct osnc_access_options *options_get(void)
{
	const __u32 first = 0;

	return bpf_map_lookup_elem(&options, &first);
}

static __always_inline void identify(const struct task_struct *task, const struct file *file,
				     struct osnc_access_identity *out)
{
	const struct inode *inode = BPF_CORE_READ(file, f_inode);

	out->inode = BPF_CORE_READ(inode, i_ino);
	out->device = BPF_CORE_READ(inode, i_sb, s_dev);
	out->uid = BPF_CORE_READ(task, cred, uid.val);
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

/* See OSNC_TRIAL(). */
static __always_inline bool subject_is_on_trial(const struct osnc_access_subject *subject)
{
	return subject && subject->sid == OSNC_SID_MANAGER && subject->reserved;
}

/* Whether no check can refuse the subject. */
static __always_inline bool subject_is_exempt(const struct osnc_access_subject *subject)
{
	if (!subject || subject_is_on_trial(subject))
		return false;
	return subject->sid == OSNC_SID_INIT || subject->sid == OSNC_SID_MANAGER;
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

/* The number of the execution's place; 0 if it cannot get one. */
static __always_inline __u64 place_number(struct execution *execution)
{
	const struct osnc_access_options *wanted = options_get();
	struct view *daemon = view_get();
	const __u64 *found;
	__u64 number;

	if (!wanted || !daemon)
		return 0;
	execution->place.cgroup = wanted->cgroups ? execution->cgroup_id : 0;
	found = bpf_map_lookup_elem(&places, &execution->place);
	if (found)
		return *found;
	number = __sync_fetch_and_add(&daemon->places, 1) + 1;
	bpf_map_update_elem(&places, &execution->place, &number, BPF_NOEXIST);
	return number;
}

/* Looks the label up, and asks for one if there is none. needed: an operation waits for it. */
static __always_inline void label_find(struct osnc_access_subject *subject, struct execution *execution, bool needed)
{
	struct osnc_access_execution *request;

	subject->identity.changed = place_number(execution);
	if (!subject->identity.changed || label_take(subject))
		return;
	request = bpf_ringbuf_reserve(&records, sizeof(*request), 0);
	if (!request) {
		count(OSNC_ACCESS_COUNT_LOST);
		return;
	}
	__builtin_memset(request, 0, sizeof(request->meeting.record));
	fill_record(&request->meeting.record, OSNC_ACCESS_IDENTITY);
	request->meeting.record.identity = subject->identity;
	request->meeting.record.verdict = needed ? OSNC_ACCESS_PENDING : OSNC_ACCESS_ALLOWED;
	request->meeting.path[0] = '\0';
	request->device_path[0] = '\0';
	request->cgroup[0] = '\0';
	request->below_mount = TEXT_LAST - execution->place.mount_start;
	if (execution->place.in_view)
		bpf_probe_read_kernel_str(request->meeting.path, OSNC_ACCESS_TEXT, execution_path(execution));
	else
		bpf_probe_read_kernel_str(request->device_path, OSNC_ACCESS_TEXT, execution_path(execution));
	if (execution->place.cgroup)
		bpf_probe_read_kernel_str(request->cgroup, OSNC_ACCESS_TEXT, execution->cgroup);
	bpf_ringbuf_submit(request, 0);
}

/* The current task's label as it is, for use after current_subject() in the same hook. */
static __always_inline struct osnc_access_subject *subject_get(void)
{
	return bpf_task_storage_get(&subjects, bpf_get_current_task_btf(), NULL, 0);
}

/* Global, so that it is verified once for each program. */
__noinline int subject_find_label(void)
{
	struct task_struct *task = bpf_get_current_task_btf();
	struct execution *execution = bpf_task_storage_get(&executions, task, NULL, BPF_LOCAL_STORAGE_GET_F_CREATE);
	struct osnc_access_subject *subject = subject_get();

	if (!subject || !execution)
		return 0;
	/* it was executed before these programs were attached */
	if (!subject->identity.inode || !execution->place.start) {
		const struct file *file = BPF_CORE_READ(task, mm, exe_file);

		if (!file)
			return 0;
		if (!subject->identity.inode)
			identify(task, file, &subject->identity);
		execution_read(execution, task, file, false);
	}
	label_find(subject, execution, true);
	return 0;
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
	if (label_is_current(subject))
		return subject;
	subject->sid = 0;
	subject_find_label();
	return subject;
}

#endif
