/* SPDX-License-Identifier: GPL-2.0-only */
/* The verdict on an operation, from the matrix, and its record. */
#ifndef OSNC_LSM_DECISION_H
#define OSNC_LSM_DECISION_H

#include "bpf/lsm/subject.h"

#define EPERM 1
#define EAGAIN 11
#define KINDS 64 /* types of programs */
#define MAP_KINDS (OSNC_SID_REGION_MEMORY - OSNC_SID_MAP)
#define SLOTS 32768 /* of maps and programs that somebody made */

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 1);
	__type(key, __u32);
	__type(value, struct osnc_access_state);
} state SEC(".maps");

/* Two copies of the matrix: [copy][source][target]. The daemon says how large. */
struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, 2 * OSNC_ACCESS_SIDS * OSNC_ACCESS_SIDS);
	__type(key, __u32);
	__type(value, struct osnc_access_vector);
} vectors SEC(".maps");

/* Who made a map or a program, by its address (a program's: that of bpf_prog_aux, as the other one moves): an entry ends with the object. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, SLOTS);
	__type(key, __u64);
	__type(value, __u32);
} makers SEC(".maps");

/* Who made a link, by its id. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, SLOTS);
	__type(key, __u32);
	__type(value, __u32);
} linkers SEC(".maps");

/* What functions are called, as the kernel prints their symbols, and their SIDs. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, OSNC_ACCESS_SIDS);
	__type(key, char[OSNC_ACCESS_FUNCTION]);
	__type(value, __u32);
} functions SEC(".maps");

/* See enum osnc_module_key_kind. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 2 * OSNC_MODULE_ENTRIES_MAX);
	__type(key, struct osnc_module_key);
	__type(value, __u32);
} modules SEC(".maps");

/* See OSNC_BYTECODE_DIGESTS_MAX. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 2 * (OSNC_BYTECODE_DIGESTS_MAX + 1));
	__type(key, struct osnc_module_key);
	__type(value, __u32);
} digests SEC(".maps");

/* See OSNC_DEVICE_ENTRIES_MAX. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, 2 * OSNC_DEVICE_ENTRIES_MAX);
	__type(key, struct osnc_module_key);
	__type(value, __u32);
} devices SEC(".maps");

/* Not an LRU map, which would lose counts: while it is full, each further decision is recorded. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 8192);
	__type(key, struct osnc_access_decision);
	__type(value, __u64);
} repeats SEC(".maps");

#define REFUSALS_TOLD 1000 /* of one subject in a period of 2^30 ns */

static struct refusals {
	__u32 period, count;
} refusals[OSNC_ACCESS_SIDS];

/* Being refused takes no right, and must not fill the disk. Processors may miscount a little. */
static bool is_flood(__u32 source)
{
	struct refusals *r = &refusals[source % OSNC_ACCESS_SIDS];
	const __u32 period = bpf_ktime_get_ns() >> 30;

	if (r->period != period)
		*r = (struct refusals){ period, 0 };
	return ++r->count > REFUSALS_TOLD;
}

/* The last eighth of the ring is for label requests. */
static __always_inline bool ring_has_room(void)
{
	return bpf_ringbuf_query(&records, BPF_RB_AVAIL_DATA) < RECORDS_OCTETS / 8 * 7;
}

static __always_inline bool record_is_admitted(const struct osnc_access_subject *subject, __u32 verdict)
{
	return (verdict != OSNC_ACCESS_REFUSED || !is_flood(subject ? subject->sid : 0)) && ring_has_room();
}

static __always_inline bool verdict_is_counted(__u32 verdict)
{
	const struct osnc_access_options *wanted = options_get();

	return verdict == OSNC_ACCESS_PERMITTED || (wanted && wanted->repeats);
}

/* Returns whether the current task's decision got a record. Global, so that it is verified only once. */
__noinline int decision_submit(const struct osnc_access_decision *decision, const struct osnc_access_subject *subject)
{
	struct osnc_access_naming *naming = NULL;

	if (!decision)
		return 0;
	if (record_is_admitted(subject, decision->verdict))
		naming = bpf_ringbuf_reserve(&records, sizeof(*naming), 0);
	if (!naming) {
		count(OSNC_ACCESS_COUNT_LOST);
		return 0;
	}
	__builtin_memset(&naming->record, 0, sizeof(naming->record));
	fill_record(&naming->record, decision->event);
	naming->record.source = decision->source;
	naming->record.target = decision->target;
	naming->record.operation = decision->operation;
	naming->record.verdict = decision->verdict;
	naming->record.generation = decision->generation;
	if (subject)
		naming->record.identity = subject->identity;
	__builtin_memcpy(naming->function, decision->function, sizeof(naming->function));
	bpf_ringbuf_submit(naming, 0);
	return 1;
}

/* Records the decision, or counts it if it has a record. Linux 6.1 takes no global function's argument as a key. */
static __always_inline void decision_record(const struct osnc_access_decision *decision,
					    const struct osnc_access_subject *subject)
{
	const bool counted = verdict_is_counted(decision->verdict);
	__u64 *again = counted ? bpf_map_lookup_elem(&repeats, decision) : NULL;
	const __u64 none = 0;

	if (again)
		__sync_fetch_and_add(again, 1);
	else if (decision_submit(decision, subject) && counted)
		bpf_map_update_elem(&repeats, decision, &none, BPF_NOEXIST);
}

/* function: of OSNC_ACCESS_FUNCTION octets; NULL: it is not about one. */
static __always_inline void tell(const struct osnc_access_state *s, const struct osnc_access_subject *subject,
				 __u32 target, __u32 operation, __u32 verdict, const char *function)
{
	struct osnc_access_decision decision;

	/* under a flood, most decisions end here */
	if (!ring_has_room() && !verdict_is_counted(verdict)) {
		count(OSNC_ACCESS_COUNT_LOST);
		return;
	}
	decision = (struct osnc_access_decision){
		OSNC_ACCESS_DECISION, subject ? subject->sid : 0, target, operation, verdict, s->generation, ""
	};
	if (function)
		bpf_probe_read_kernel_str(decision.function, sizeof(decision.function), function);
	decision_record(&decision, subject);
}

/* Looks up and counts the verdict on one operation. *recorded tells whether it needs a record. */
static __always_inline __u32 verdict_get(const struct osnc_access_state *s, const struct osnc_access_subject *subject,
					 __u32 target, __u32 operation, bool *recorded)
{
	const struct osnc_access_vector *vector = NULL;
	const __u32 source = subject ? subject->sid : 0, bit = 1u << (operation & 31);
	__u32 index = (s->copy * s->sids + source) * s->sids + target, verdict;

	*recorded = false;
	if (source == OSNC_SID_INIT || source == OSNC_SID_MANAGER)
		return subject->reserved == OSNC_TRIAL(target, operation) ? OSNC_ACCESS_REFUSED : OSNC_ACCESS_ALLOWED;
	if (source && source < s->sids && target < s->sids)
		vector = bpf_map_lookup_elem(&vectors, &index);
	if (vector && vector->allow & bit) {
		count(OSNC_ACCESS_COUNT_ALLOWED);
		*recorded = vector->audit & bit;
		return OSNC_ACCESS_ALLOWED;
	}
	if (s->permissive || (vector && vector->audit & bit))
		verdict = OSNC_ACCESS_PERMITTED;
	else if (subject && !source && bpf_ktime_get_ns() - s->beat < OSNC_ACCESS_BEAT_LATE)
		verdict = OSNC_ACCESS_PENDING;
	else
		verdict = OSNC_ACCESS_REFUSED;
	count(verdict);
	*recorded = true;
	return verdict;
}

/* The verdict on one operation. function: see tell(). */
static __u32 decide_function(const struct osnc_access_state *s, const struct osnc_access_subject *subject, __u32 target,
			     __u32 operation, const char *function)
{
	bool recorded;
	const __u32 verdict = verdict_get(s, subject, target, operation, &recorded);

	if (recorded)
		tell(s, subject, target, operation, verdict, function);
	return verdict;
}

static __u32 decide(const struct osnc_access_state *s, const struct osnc_access_subject *subject, __u32 target,
		    __u32 operation)
{
	return decide_function(s, subject, target, operation, NULL);
}

static __always_inline bool verdict_refuses(__u32 verdict)
{
	return verdict == OSNC_ACCESS_REFUSED || verdict == OSNC_ACCESS_PENDING;
}

/* The verifier wants to see each number that is returned. */
#define ANSWER(verdict) \
	do { \
		const __u32 verdict_ = (verdict); \
		if (verdict_ == OSNC_ACCESS_REFUSED) \
			return -EPERM; \
		if (verdict_ == OSNC_ACCESS_PENDING) \
			return -EAGAIN; \
	} while (0)

static const struct osnc_access_state *get_state(void)
{
	const __u32 first = 0;
	const struct osnc_access_state *s = bpf_map_lookup_elem(&state, &first);

	return s && s->generation ? s : NULL;
}

/* Types and commands that this kernel has and the table has no room for are unlabelled. */
static __u32 numbered(__u32 base, __u32 room, __u32 number)
{
	return number < room ? base + number : OSNC_SID_UNLABELLED;
}

/* What was there before the first policy is process 1's, but for what the daemon takes first: its own maps. */
static __u32 maker_of(const struct osnc_access_subject *subject, __u64 object)
{
	const __u32 *known = bpf_map_lookup_elem(&makers, &object);
	__u32 maker = OSNC_SID_INIT;

	if (known)
		return *known;
	if (subject && subject->sid == OSNC_SID_MANAGER) {
		maker = OSNC_SID_MANAGER;
		bpf_map_update_elem(&makers, &object, &maker, BPF_NOEXIST);
	}
	return maker;
}

static __u32 maker_of_link(__u32 id)
{
	const __u32 *known = bpf_map_lookup_elem(&linkers, &id);

	return known ? *known : OSNC_SID_INIT;
}

#endif
