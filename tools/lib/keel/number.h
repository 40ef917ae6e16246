/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Unsigned numbers and hexadecimal text. Unlike strtoul(), the parsers accept no sign and no white space. Pure. */
#ifndef KEEL_NUMBER_H
#define KEEL_NUMBER_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum keel_number_base {
	KEEL_DECIMAL_OR_HEX, /* hexadecimal after "0x" or "0X", else decimal; never octal */
	KEEL_DECIMAL = 10,
	KEEL_HEX = 16, /* without a prefix */
};

/* The value of a hexadecimal digit of either case, or -1. */
static inline int keel_hex_digit(int c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	c |= 0x20;
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Writes 2 * n lower-case digits and a NUL. Returns the address of the NUL. */
static inline char *keel_hex_encode(const void *bytes, size_t n, char *out)
{
	static const char digits[] = "0123456789abcdef";
	const uint8_t *in = bytes;

	for (size_t i = 0; i < n; i++) {
		*out++ = digits[in[i] >> 4];
		*out++ = digits[in[i] & 15];
	}
	*out = '\0';
	return out;
}

/* Decodes the first 2 * n characters of text into n bytes. Returns 0, or -EINVAL at the first that is not a digit. */
static inline int keel_hex_decode(const char *text, size_t n, void *bytes)
{
	uint8_t *out = bytes;

	for (size_t i = 0; i < 2 * n; i++)
		if (keel_hex_digit(text[i]) < 0)
			return -EINVAL;
	for (size_t i = 0; i < n; i++)
		out[i] = (uint8_t)(keel_hex_digit(text[2 * i]) * 16 + keel_hex_digit(text[2 * i + 1]));
	return 0;
}

/*
 * Reads the number that *text begins with, and advances *text past it. Returns 0, -EINVAL if there is no digit, or
 * -ERANGE if the number is above max.
 */
static inline int keel_number_read(const char **text, enum keel_number_base base, uint64_t max, uint64_t *out)
{
	const char *at = *text, *first;
	uint64_t value = 0;
	int digit;

	if (base == KEEL_DECIMAL_OR_HEX) {
		const bool prefixed = at[0] == '0' && (at[1] == 'x' || at[1] == 'X');

		base = prefixed ? KEEL_HEX : KEEL_DECIMAL;
		at += prefixed ? 2 : 0;
	}
	for (first = at; (digit = keel_hex_digit(*at)) >= 0 && digit < (int)base; at++) {
		if (__builtin_mul_overflow(value, (unsigned)base, &value))
			return -ERANGE;
		if (__builtin_add_overflow(value, digit, &value) || value > max)
			return -ERANGE;
	}
	if (at == first)
		return -EINVAL;
	*text = at;
	*out = value;
	return 0;
}

/* The same for a string that is one number: -EINVAL also if anything follows it. */
static inline int keel_number_parse(const char *text, enum keel_number_base base, uint64_t max, uint64_t *out)
{
	uint64_t value;
	const int ret = keel_number_read(&text, base, max, &value);

	if (ret)
		return ret;
	if (*text)
		return -EINVAL;
	*out = value;
	return 0;
}

#endif
