// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/frame/lines.h"

#include <endian.h>
#include <string.h>

#define NOT_A_LETTER UINT32_MAX

static uint32_t letter_bits[4][256]; /* by place in a group: the letter's bits among the three decoded bytes */
static uint8_t letter_pairs[1 << 12][2];

__attribute__((constructor)) static void lines_init(void)
{
	static const uint8_t alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

	memset(letter_bits, 0xff, sizeof(letter_bits));
	for (uint32_t place = 0; place < 4; place++)
		for (uint32_t value = 0; value < 64; value++)
			letter_bits[place][alphabet[value]] = htobe32(value << (26 - 6 * place));
	for (size_t value = 0; value < 1 << 12; value++) {
		letter_pairs[value][0] = alphabet[value >> 6];
		letter_pairs[value][1] = alphabet[value & 63];
	}
}

/* Also writes one byte after the decoded ones. */
static bool line_decode(const uint8_t *text, size_t width, uint8_t *out)
{
	uint32_t all = 0;

	if (text[width] != '\r' || text[width + 1] != '\n')
		return false;
	for (const uint8_t *end = text + width; text < end; text += 4, out += 3) {
		const uint32_t group = letter_bits[0][text[0]] | letter_bits[1][text[1]] | letter_bits[2][text[2]] |
				       letter_bits[3][text[3]];

		all |= group;
		memcpy(out, &group, sizeof(group));
	}
	return all != NOT_A_LETTER;
}

size_t lines_decode(const uint8_t *text, size_t n, size_t width, uint8_t *out)
{
	const size_t most = n / (width + 2);
	size_t count = 0;

	while (count < most && line_decode(text + count * (width + 2), width, out + lines_decoded_length(count, width)))
		count++;
	return count;
}

/* In place, the output never overtakes the input: what remains to be written is always the longer of the two. */
void lines_encode(const uint8_t *decoded, size_t count, size_t width, uint8_t *out)
{
	for (; count; count--) {
		const uint8_t *end = out + width;

		for (; end - out >= 8; decoded += 6, out += 8) {
			uint32_t first, second;

			memcpy(&first, decoded, sizeof(first));
			memcpy(&second, decoded + 2, sizeof(second));
			first = be32toh(first);
			second = be32toh(second);
			memcpy(out, letter_pairs[first >> 20], 2);
			memcpy(out + 2, letter_pairs[first >> 8 & 0xfff], 2);
			memcpy(out + 4, letter_pairs[second >> 12 & 0xfff], 2);
			memcpy(out + 6, letter_pairs[second & 0xfff], 2);
		}
		if (out < end) {
			const uint32_t group = (uint32_t)(decoded[0] << 16 | decoded[1] << 8 | decoded[2]);

			memcpy(out, letter_pairs[group >> 12], 2);
			memcpy(out + 2, letter_pairs[group & 0xfff], 2);
			decoded += 3;
			out += 4;
		}
		*out++ = '\r';
		*out++ = '\n';
	}
}
