// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mediates the loading of BPF programs by the digest of their instructions. The daemon attaches these programs at the
 * first policy that mentions bytecode; they share the maps of access.bpf.c.
 *
 * The digest is taken from the kernel's copy before the verifier rewrites it, as the result contains addresses. The
 * kernel's own tag would not do: it has 64 bits.
 */
#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>
#include <bpf/bpf_tracing.h>

#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wunused-function"
#include "bpf/lsm/decision.h"
#pragma clang diagnostic pop
#include "bpf/lsm/sha256.h"

char LICENSE[] SEC("license") = "GPL";

#define INSTRUCTION_SIZE 8
#define WIDE_LOAD (BPF_LD | BPF_IMM | BPF_DW)
#define MAP_SOURCES \
	(1 << BPF_PSEUDO_MAP_FD | 1 << BPF_PSEUDO_MAP_VALUE | 1 << BPF_PSEUDO_MAP_IDX | 1 << BPF_PSEUDO_MAP_IDX_VALUE)

/* A task's current load. */
struct bytecode_load {
	struct sha256 hash;
	struct osnc_module_key key;
	__u64 program;          /* the address of the bpf_prog_aux that has the key's digest; 0: none */
	__u32 follows_btf_load; /* the next instruction is the second half of one, and holds a descriptor */
};

struct {
	__uint(type, BPF_MAP_TYPE_TASK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, struct bytecode_load);
} bytecode_loads SEC(".maps");

static __always_inline struct bytecode_load *load_get(__u64 flags)
{
	return bpf_task_storage_get(&bytecode_loads, bpf_get_current_task_btf(), NULL, flags);
}

/* The SID of the digests that the policy does not list; NULL if it does not mediate bytecode. */
static __always_inline const __u32 *unlisted_get(__u32 copy)
{
	const struct osnc_module_key key = { .copy = copy, .kind = OSNC_MODULE_KEY_POLICY };

	return bpf_map_lookup_elem(&digests, &key);
}

/* Zeroes a descriptor number in one instruction of the current block. Global, so that it is verified only once. */
__noinline int instruction_normalize(__u64 index)
{
	struct bytecode_load *load = load_get(0);
	const __u64 at = index % (SHA256_BLOCK / INSTRUCTION_SIZE);
	__u32 source = 0;

	if (!load)
		return 0;
	if (load->hash.bytes[at * INSTRUCTION_SIZE] == WIDE_LOAD)
		source = load->hash.bytes[at * INSTRUCTION_SIZE + 1] >> 4;
	if (load->follows_btf_load || MAP_SOURCES >> source & 1)
		load->hash.words[2 * at + 1] = 0;
	load->follows_btf_load = source == BPF_PSEUDO_BTF_ID;
	return 0;
}

static long block_step(__u32 index, struct bytecode_load *const *context)
{
	struct bytecode_load *load = *context;

	if (!sha256_fill(&load->hash, index))
		return 1;
	for (int i = 0; i < SHA256_BLOCK / INSTRUCTION_SIZE; i++)
		instruction_normalize(i);
	sha256_compress(&load->hash);
	load->hash.done++;
	return 0;
}

/* The kernel skips on_instructions() if it is already running on this CPU; an earlier digest must not count then. */
SEC("lsm/bpf")
int BPF_PROG(on_bytecode_command, int command)
{
	struct bytecode_load *load = command == BPF_PROG_LOAD ? load_get(0) : NULL;

	if (load)
		load->program = 0;
	return 0;
}

/* No LSM hook of Linux 6.1 sees the instructions between their copy and the verifier. */
SEC("fentry/bpf_prog_calc_tag")
int BPF_PROG(on_instructions, struct bpf_prog *program)
{
	const struct osnc_access_state *s = get_state();
	struct bytecode_load *load;

	if (!s || !unlisted_get(s->copy))
		return 0;
	load = load_get(BPF_LOCAL_STORAGE_GET_F_CREATE);
	/* the JIT calls it again for each function of the verified program */
	if (!load || load->program)
		return 0;
	load->follows_btf_load = false;
	sha256_begin(&load->hash,
		     (__u64)BPF_CORE_READ(program, aux, prog) + bpf_core_field_offset(struct bpf_prog, insnsi),
		     BPF_CORE_READ(program, len) * INSTRUCTION_SIZE);
	loop_with_context(load->hash.blocks, block_step, &(struct bytecode_load *){ load });
	if (sha256_end(&load->hash, (__u32 *)load->key.digest))
		load->program = (__u64)BPF_CORE_READ(program, aux);
	return 0;
}

SEC("lsm/bpf_prog")
int BPF_PROG(on_bytecode, struct bpf_prog *program)
{
	const struct bpf_prog_aux *aux = BPF_CORE_READ(program, aux);
	const struct osnc_access_state *active = get_state();
	struct osnc_access_decision decision = { .event = OSNC_ACCESS_BYTECODE, .operation = OSNC_OP_LOAD_BYTECODE };
	const struct osnc_access_subject *subject;
	struct osnc_access_state snapshot; /* so that the table and the matrix are of one policy */
	const __u32 *unlisted, *listed;
	struct bytecode_load *load;
	bool recorded;

	if (!active)
		return 0;
	snapshot = *active;
	barrier();
	unlisted = unlisted_get(snapshot.copy);
	subject = unlisted ? current_subject() : NULL;
	if (!unlisted || (subject && subject->made != (__u64)aux))
		return 0;
	if (subject_is_exempt(subject))
		return 0;
	load = load_get(0);
	/* the load began before this policy, or was not hashed; libbpf tries again */
	if (!subject || !load || load->program != (__u64)aux) {
		count(OSNC_ACCESS_COUNT_PENDING);
		return snapshot.permissive ? 0 : -EAGAIN;
	}
	load->key.copy = snapshot.copy;
	load->key.kind = OSNC_MODULE_KEY_DIGEST;
	listed = bpf_map_lookup_elem(&digests, &load->key);
	decision.source = subject->sid;
	decision.target = listed ? *listed : *unlisted;
	decision.generation = snapshot.generation;
	decision.verdict = verdict_get(&snapshot, subject, decision.target, decision.operation, &recorded);
	if (recorded) {
		__builtin_memcpy(decision.function, load->key.digest, OSNC_MODULE_DIGEST_SIZE);
		bpf_core_read_str(decision.function + OSNC_MODULE_DIGEST_SIZE, BPF_OBJ_NAME_LEN, &aux->name);
		decision_record(&decision, subject);
	}
	ANSWER(decision.verdict);
	return 0;
}
