/* SPDX-License-Identifier: GPL-2.0-only */
/* Records the creator of each map and program for as long as the object exists. */
#ifndef OSNC_LSM_CREATOR_H
#define OSNC_LSM_CREATOR_H

#include "bpf/lsm/admission.h"
#include "bpf/lsm/function.h"

/* Before anybody can have a descriptor. */
static int make(__u64 object)
{
	struct osnc_access_subject *subject;

	if (!get_state())
		return 0;
	subject = current_subject();
	if (subject) {
		subject->made = object;
		bpf_map_update_elem(&makers, &object, &subject->sid, BPF_ANY);
	}
	return 0;
}

static void forget(__u64 object)
{
	bpf_map_delete_elem(&makers, &object);
}

/* Refuses a load that cannot be hidden; libbpf tries again. */
static __always_inline int program_register(__u64 aux)
{
	const struct osnc_access_state *s = get_state();
	const struct osnc_access_subject *subject;

	if (!s)
		return 0;
	make(aux);
	subject = subject_get();
	/* On a preemptible Linux 6.1, any access to task storage can fail; on_program() would then skip the inspection. */
	if (subject && subject->made == aux && admission_start(aux))
		return 0;
	if (s->permissive || subject_is_exempt(subject))
		return 0;
	forget(aux);
	count(OSNC_ACCESS_COUNT_PENDING);
	return -EAGAIN;
}

static void program_forget(__u64 aux)
{
	forget(aux);
	bpf_map_delete_elem(&helpers, &aux);
	bpf_map_delete_elem(&admissions, &aux);
}

#endif
