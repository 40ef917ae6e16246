/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "porcupined/mail/value/crc32c.h"

#include <string.h>
#if defined(__x86_64__)
#include <wmmintrin.h>
#elif defined(__AARCH64EL__)
#include <sys/auxv.h>
#endif

#define POLYNOMIAL 0x82f63b78u /* reflected */

uint32_t crc32c_table(uint32_t crc, const void *data, size_t n)
{
	static uint32_t table[256];
	static int ready;
	const uint8_t *at = data;

	if (!__atomic_load_n(&ready, __ATOMIC_ACQUIRE)) {
		/* Two threads may both fill it: they write the same words. */
		for (uint32_t i = 0; i < 256; i++) {
			uint32_t v = i;

			for (int k = 0; k < 8; k++)
				v = v & 1 ? v >> 1 ^ POLYNOMIAL : v >> 1;
			__atomic_store_n(&table[i], v, __ATOMIC_RELAXED);
		}
		__atomic_store_n(&ready, 1, __ATOMIC_RELEASE);
	}
	crc = ~crc;
	while (n--)
		crc = crc >> 8 ^ __atomic_load_n(&table[(crc ^ *at++) & 0xff], __ATOMIC_RELAXED);
	return ~crc;
}

#if defined(__x86_64__)
__attribute__((target("sse4.2"))) static uint32_t crc32c_sse42(uint32_t crc, const void *data, size_t n)
{
	const uint8_t *at = data;
	uint64_t c = ~crc;

#pragma GCC unroll 8
	for (; n >= 8; n -= 8, at += 8) {
		uint64_t word;

		memcpy(&word, at, 8);
		c = __builtin_ia32_crc32di(c, word);
	}
	for (; n; n--)
		c = __builtin_ia32_crc32qi((uint32_t)c, *at++);
	return ~(uint32_t)c;
}

#define LANE_SIZE ((size_t)512)
#define LANE_FACTOR 0xdd7e3b0cu /* x^(8 * LANE_SIZE - 33) modulo the polynomial, reflected */

/* Advances a CRC's state over a lane of zeros. */
__attribute__((target("sse4.2,pclmul"))) static uint64_t lane_skip(uint64_t state)
{
	const __m128i product =
		_mm_clmulepi64_si128(_mm_cvtsi64_si128((int64_t)state), _mm_cvtsi64_si128(LANE_FACTOR), 0);

	return __builtin_ia32_crc32di(0, (uint64_t)_mm_cvtsi128_si64(product));
}

static uint64_t word_load(const uint8_t *at)
{
	uint64_t word;

	memcpy(&word, at, sizeof(word));
	return word;
}

/* The instruction takes three cycles, but one can start in each, so three independent lanes take the time of one. */
__attribute__((target("sse4.2,pclmul"))) static uint32_t crc32c_lanes(uint32_t crc, const uint8_t *at, size_t n)
{
	for (; n >= 3 * LANE_SIZE; n -= 3 * LANE_SIZE, at += 3 * LANE_SIZE) {
		uint64_t first = ~crc, second = 0, third = 0;

#pragma GCC unroll 4
		for (size_t i = 0; i < LANE_SIZE; i += 8) {
			first = __builtin_ia32_crc32di(first, word_load(at + i));
			second = __builtin_ia32_crc32di(second, word_load(at + LANE_SIZE + i));
			third = __builtin_ia32_crc32di(third, word_load(at + 2 * LANE_SIZE + i));
		}
		crc = ~(uint32_t)(lane_skip(lane_skip(first) ^ second) ^ third);
	}
	return crc32c_sse42(crc, at, n);
}
#elif defined(__AARCH64EL__)
/* In assembly, because gcc and clang enable the intrinsics for a single function in different ways. */
static uint32_t crc32c_arm(uint32_t crc, const uint8_t *at, size_t n)
{
	uint32_t state = ~crc;

#pragma GCC unroll 8
	for (; n >= 8; n -= 8, at += 8) {
		uint64_t word;

		memcpy(&word, at, 8);
		__asm__(".arch_extension crc\n\tcrc32cx %w0, %w0, %x1" : "+r"(state) : "r"(word));
	}
	for (; n; n--, at++)
		__asm__(".arch_extension crc\n\tcrc32cb %w0, %w0, %w1" : "+r"(state) : "r"(*at));
	return ~state;
}
#endif

uint32_t crc32c(uint32_t crc, const void *data, size_t n)
{
#if defined(__x86_64__)
	if (n >= 3 * LANE_SIZE && __builtin_cpu_supports("sse4.2") && __builtin_cpu_supports("pclmul"))
		return crc32c_lanes(crc, data, n);
	if (__builtin_cpu_supports("sse4.2"))
		return crc32c_sse42(crc, data, n);
#elif defined(__AARCH64EL__)
	/* The instruction is optional in Armv8.0. */
	if (getauxval(AT_HWCAP) & HWCAP_CRC32)
		return crc32c_arm(crc, data, n);
#endif
	return crc32c_table(crc, data, n);
}

uint32_t crc32c_undo(uint32_t result, const void *data, size_t n)
{
	uint32_t crc = ~result;

	while (n--) {
		for (int bit = 0; bit < 8; bit++)
			crc = crc >> 31 ? (crc ^ POLYNOMIAL) << 1 | 1 : crc << 1;
		crc ^= ((const uint8_t *)data)[n];
	}
	return ~crc;
}
