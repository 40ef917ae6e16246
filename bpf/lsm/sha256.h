/* SPDX-License-Identifier: GPL-2.0-only */
/* SHA-256 (FIPS 180-4) of kernel memory. The kernel offers BPF programs no hash function for a buffer. */
#ifndef OSNC_LSM_SHA256_H
#define OSNC_LSM_SHA256_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "bpf/lsm/loop.h"

#define SHA256_BLOCK 64
#define SHA256_TRAILER 9 /* the least padding: a marker byte and the length */

/* Must be in a map; see loop.h. */
struct sha256 {
	__u32 state[8];
	union {
		__u8 bytes[SHA256_BLOCK];
		__u32 words[SHA256_BLOCK / 4];
	};
	__u64 data, size;
	__u32 blocks, done;
};

static __always_inline __u32 sha256_rotate(__u32 word, int bits)
{
	return word >> bits | word << (32 - bits);
}

/* Section 6.2.2, with the message schedule in a ring of 16 words. Global, so that it is verified only once. */
__noinline int sha256_compress(struct sha256 *hash)
{
	static const __u32 constants[64] = {
		0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
		0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
		0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
		0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
		0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
		0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
		0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
		0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2
	};
	volatile __u32 *w;
	__u32 v[8];

	if (!hash)
		return 1;
	w = hash->words;
	__builtin_memcpy(v, hash->state, sizeof(v));
#pragma unroll
	for (int t = 0; t < 64; t++) {
		const __u32 a = v[-t & 7], b = v[(1 - t) & 7], c = v[(2 - t) & 7];
		const __u32 e = v[(4 - t) & 7], f = v[(5 - t) & 7], g = v[(6 - t) & 7];
		__u32 word = w[t & 15];

		if (t < 16) {
			word = bpf_ntohl(word);
		} else {
			const __u32 x = w[(t - 15) & 15], y = w[(t - 2) & 15];

			word += (sha256_rotate(x, 7) ^ sha256_rotate(x, 18) ^ x >> 3) + w[(t - 7) & 15] +
				(sha256_rotate(y, 17) ^ sha256_rotate(y, 19) ^ y >> 10);
		}
		w[t & 15] = word;
		word += v[(7 - t) & 7] + (sha256_rotate(e, 6) ^ sha256_rotate(e, 11) ^ sha256_rotate(e, 25)) +
			(g ^ (e & (f ^ g))) + constants[t];
		v[(3 - t) & 7] += word;
		v[(7 - t) & 7] = word + (sha256_rotate(a, 2) ^ sha256_rotate(a, 13) ^ sha256_rotate(a, 22)) +
				 ((a & b) | (c & (a | b)));
	}
#pragma unroll
	for (int i = 0; i < 8; i++)
		hash->state[i] += v[i];
	return 0;
}

/* Reads and pads (section 5.1.1) one block. Returns false if the memory cannot be read. */
static __always_inline bool sha256_fill(struct sha256 *hash, __u32 index)
{
	const __u64 offset = (__u64)index * SHA256_BLOCK;
	__u64 left = hash->size - offset;

	if (offset + SHA256_BLOCK <= hash->size) {
		if (bpf_probe_read_kernel(hash->bytes, SHA256_BLOCK, (void *)(hash->data + offset)))
			return false;
	} else {
		__builtin_memset(hash->words, 0, sizeof(hash->words));
		barrier_var(left);
		if (left < SHA256_BLOCK) {
			if (bpf_probe_read_kernel(hash->bytes, left, (void *)(hash->data + offset)))
				return false;
			hash->bytes[left] = 0x80;
		}
		if (index + 1 == hash->blocks) {
			hash->words[14] = bpf_htonl(hash->size >> 29);
			hash->words[15] = bpf_htonl(hash->size << 3);
		}
	}
	return true;
}

static inline long sha256_step(__u32 index, struct sha256 *const *context)
{
	struct sha256 *hash = *context;

	if (!sha256_fill(hash, index))
		return 1;
	sha256_compress(hash);
	hash->done++;
	return 0;
}

static __always_inline void sha256_begin(struct sha256 *hash, __u64 data, __u32 size)
{
	/* not a table: clang 14 emits invalid BTF for a constant of 32 bytes */
	hash->state[0] = 0x6a09e667;
	hash->state[1] = 0xbb67ae85;
	hash->state[2] = 0x3c6ef372;
	hash->state[3] = 0xa54ff53a;
	hash->state[4] = 0x510e527f;
	hash->state[5] = 0x9b05688c;
	hash->state[6] = 0x1f83d9ab;
	hash->state[7] = 0x5be0cd19;
	hash->data = data;
	hash->size = size;
	hash->blocks = (hash->size + SHA256_TRAILER + SHA256_BLOCK - 1) / SHA256_BLOCK;
	hash->done = 0;
}

/* Returns false unless every block was compressed. */
static __always_inline bool sha256_end(const struct sha256 *hash, __u32 digest[8])
{
#pragma unroll
	for (int i = 0; i < 8; i++)
		digest[i] = bpf_htonl(hash->state[i]);
	return hash->done == hash->blocks;
}

/* Returns false if the memory cannot be read or the size exceeds what bpf_loop() can cover. */
static __always_inline bool sha256_digest(struct sha256 *hash, __u64 data, __u32 size, __u32 digest[8])
{
	sha256_begin(hash, data, size);
	loop_with_context(hash->blocks, sha256_step, &(struct sha256 *){ hash });
	return sha256_end(hash, digest);
}

#endif
