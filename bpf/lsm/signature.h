/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Finds the keyring that vouches for a BPF program. The kernel verifies a signature over the instructions and the frozen
 * maps of one program. That is usually a loader program, which then loads the real ones out of its map; the kernel
 * records those as unsigned.
 */
#ifndef OSNC_LSM_SIGNATURE_H
#define OSNC_LSM_SIGNATURE_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_helpers.h>

#include "kmod/include/uapi/linux/osnc_access.h"

/* Of the kernel's enum bpf_sig_verdict and enum bpf_sig_keyring. */
#define SIGNATURE_VERIFIED 1
#define KEYRING_BUILTIN 1
#define KEYRING_SECONDARY 2
#define KEYRING_PLATFORM 3

/* The last signed loader program that a task has loaded. */
struct signed_loader {
	__u64 aux;        /* with the ID, since either alone can be reused */
	__u64 start, end; /* the addresses of the contents of its first map */
	__u32 id;
	__s32 keyring;
	__u32 is_running;
};

/* Returns the keyring that has verified the program's own signature, or 0. */
static __always_inline __s32 signature_keyring(const struct bpf_prog_aux *aux)
{
	const struct bpf_verifier_env *verifier = NULL;

	/* A signature covers the maps only on a kernel whose verifier checks it. */
	if (!bpf_core_field_exists(verifier->signature) || !bpf_core_field_exists(aux->sig.verdict))
		return 0;
	if (BPF_CORE_READ(aux, sig.verdict) != SIGNATURE_VERIFIED)
		return 0;
	switch (BPF_CORE_READ(aux, sig.keyring_type)) {
	case KEYRING_BUILTIN:
		return OSNC_KEYRING_BUILTIN;
	case KEYRING_SECONDARY:
		return OSNC_KEYRING_SECONDARY;
	case KEYRING_PLATFORM:
		return OSNC_KEYRING_PLATFORM;
	default:
		return BPF_CORE_READ(aux, sig.keyring_serial);
	}
}

/* For a verified program that was signed together with a map. Maps that are bound later follow that one. */
static __always_inline void loader_remember(struct signed_loader *loader, const struct bpf_prog_aux *aux)
{
	const struct bpf_map *map = NULL;

	if (bpf_probe_read_kernel(&map, sizeof(void *), BPF_CORE_READ(aux, used_maps)))
		return;
	loader->aux = (__u64)aux;
	loader->id = BPF_CORE_READ(aux, id);
	loader->keyring = signature_keyring(aux);
	loader->start = (__u64)map + bpf_core_field_offset(struct bpf_array, value);
	loader->end = loader->start + BPF_CORE_READ(map, value_size);
	loader->is_running = false;
}

/* Whether the running loader's signature covers the instructions at this kernel address. */
static __always_inline bool loader_covers(const struct signed_loader *loader, __u64 address, __u64 size)
{
	if (!loader->is_running || address < loader->start || address > loader->end)
		return false;
	return size <= loader->end - address;
}

#endif
