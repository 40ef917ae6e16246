// SPDX-License-Identifier: GPL-2.0-only
/*
 * Mediates the loading of BPF programs by the digest of their instructions and by their signature. The daemon attaches
 * these programs at the first policy that mentions bytecode; they share the maps of access.bpf.c.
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
#include "bpf/lsm/admission.h"
#include "bpf/lsm/decision.h"
#pragma clang diagnostic pop
#include "bpf/lsm/sha256.h"
#include "bpf/lsm/signature.h"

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
	__u64 admitted;         /* the address of the bpf_prog_aux that signed_admit() has allowed; 0: none */
	__u32 is_loader;        /* that program was signed together with a map */
	struct signed_loader loader;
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

static __always_inline void load_hash(struct bytecode_load *load, const struct bpf_prog *program)
{
	load->follows_btf_load = false;
	sha256_begin(&load->hash,
		     (__u64)BPF_CORE_READ(program, aux, prog) + bpf_core_field_offset(struct bpf_prog, insnsi),
		     BPF_CORE_READ(program, len) * INSTRUCTION_SIZE);
	loop_with_context(load->hash.blocks, block_step, &(struct bytecode_load *){ load });
	if (sha256_end(&load->hash, (__u32 *)load->key.digest))
		load->program = (__u64)BPF_CORE_READ(program, aux);
}

/* A keyring that the policy does not trust has no entry, so its programs count as unsigned. */
static __always_inline __u32 signed_sid(__u32 copy, __u32 unsigned_sid, __s32 keyring)
{
	struct osnc_module_key key = { .copy = copy, .kind = OSNC_BYTECODE_KEY_SIGNED };
	const __u32 *sid;

	key.signature.unsigned_sid = unsigned_sid;
	key.signature.keyring = keyring;
	sid = bpf_map_lookup_elem(&digests, &key);
	return sid ? *sid : unsigned_sid;
}

/* Returns the verdict on the program that the current task is loading. */
static __always_inline __u32 load_decide(const struct osnc_access_state *active, struct bytecode_load *load,
					 const struct bpf_prog_aux *aux, __s32 keyring)
{
	struct osnc_access_decision decision = { .event = OSNC_ACCESS_BYTECODE, .operation = OSNC_OP_LOAD_BYTECODE };
	struct osnc_bytecode_facts *facts = (struct osnc_bytecode_facts *)decision.function;
	const struct osnc_access_subject *subject = subject_get();
	struct osnc_access_state snapshot = *active; /* so that the table and the matrix are of one policy */
	const __u32 *unlisted, *listed;
	bool recorded;

	barrier();
	unlisted = unlisted_get(snapshot.copy);
	if (!unlisted || subject_is_exempt(subject))
		return OSNC_ACCESS_ALLOWED;
	/* the load began before this policy, or was not hashed; libbpf tries again */
	if (!subject || !load || load->program != (__u64)aux) {
		count(OSNC_ACCESS_COUNT_PENDING);
		return snapshot.permissive ? OSNC_ACCESS_PERMITTED : OSNC_ACCESS_PENDING;
	}
	load->key.copy = snapshot.copy;
	load->key.kind = OSNC_MODULE_KEY_DIGEST;
	listed = bpf_map_lookup_elem(&digests, &load->key);
	decision.source = subject->sid;
	decision.target = listed ? *listed : *unlisted;
	if (keyring && subject_is_on_trial(subject))
		decision.target = load->is_loader ? OSNC_TRIAL_NAMED : OSNC_TRIAL_SIGNED;
	else if (keyring)
		decision.target = signed_sid(snapshot.copy, decision.target, keyring);
	decision.generation = snapshot.generation;
	decision.verdict = verdict_get(&snapshot, subject, decision.target, decision.operation, &recorded);
	if (recorded) {
		__builtin_memcpy(facts->digest, load->key.digest, sizeof(facts->digest));
		bpf_core_read_str(facts->name, sizeof(facts->name), &aux->name);
		facts->keyring = keyring;
		decision_record(&decision, subject);
	}
	return decision.verdict;
}

/* The kernel skips an fentry program that is already running on this CPU; its earlier result must not count then. */
SEC("lsm/bpf")
int BPF_PROG(on_bytecode_command, int command)
{
	struct bytecode_load *load;

	if (command != BPF_PROG_LOAD && command != BPF_PROG_TEST_RUN)
		return 0;
	load = load_get(0);
	if (!load)
		return 0;
	load->program = 0;
	load->admitted = 0;
	if (command == BPF_PROG_TEST_RUN)
		load->loader.is_running = false;
	return 0;
}

/* The daemon loads the programs signed_*() only on a kernel that verifies signatures. */
SEC("?fentry/bpf_prog_test_run_syscall")
int BPF_PROG(signed_run, struct bpf_prog *program)
{
	const struct bpf_prog_aux *aux = BPF_CORE_READ(program, aux);
	struct bytecode_load *load = load_get(0);

	if (load)
		load->loader.is_running = load->loader.aux == (__u64)aux && load->loader.id == BPF_CORE_READ(aux, id);
	return 0;
}

/* Runs between the signature check and the verifier. A loader program would not retry a load that was not hashed. */
SEC("?lsm/bpf_prog_load")
int BPF_PROG(signed_admit, struct bpf_prog *program, union bpf_attr *attr, void *token, bool is_kernel)
{
	const struct bpf_prog_aux *aux = BPF_CORE_READ(program, aux);
	const struct osnc_access_state *s = get_state();
	struct bytecode_load *load;
	__s32 keyring;

	if (!s || !unlisted_get(s->copy))
		return 0;
	load = load_get(BPF_LOCAL_STORAGE_GET_F_CREATE);
	/* on_bytecode() refuses it */
	if (!load)
		return 0;
	if (load->program != (__u64)aux)
		load_hash(load, program);
	keyring = signature_keyring(aux);
	load->is_loader = keyring && BPF_CORE_READ((union bpf_attr___signed *)attr, fd_array_cnt);
	if (!keyring && is_kernel &&
	    loader_covers(&load->loader, attr->insns, (__u64)attr->insn_cnt * INSTRUCTION_SIZE))
		keyring = load->loader.keyring;
	current_subject();
	ANSWER(load_decide(s, load, aux, keyring));
	load->admitted = (__u64)aux;
	return 0;
}

/* admission.h explains why this precedes on_instructions(). */
SEC("lsm/bpf_prog")
int BPF_PROG(on_bytecode, struct bpf_prog *program)
{
	const struct bpf_prog_aux *aux = BPF_CORE_READ(program, aux);
	const struct osnc_access_state *s = get_state();
	const struct osnc_access_subject *subject;
	struct bytecode_load *load;

	if (!s)
		return 0;
	subject = current_subject();
	if (subject && subject->made != (__u64)aux)
		return 0;
	load = load_get(0);
	if (load && load->admitted == (__u64)aux) {
		if (load->is_loader)
			loader_remember(&load->loader, aux);
	} else {
		ANSWER(load_decide(s, load, aux, 0));
	}
	if (subject)
		admission_pass((__u64)aux, ADMISSION_BYTECODE);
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
	admission_require((__u64)BPF_CORE_READ(program, aux), ADMISSION_BYTECODE);
	load = load_get(BPF_LOCAL_STORAGE_GET_F_CREATE);
	/* the JIT calls it again for each function of the verified program */
	if (load && !load->program)
		load_hash(load, program);
	return 0;
}
