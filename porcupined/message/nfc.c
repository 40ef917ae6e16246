// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/nfc.h"

#include <string.h>
#include <uninorm.h>
#include <unistr.h>

#define NFC_TEXT_MAX 1024

bool message_is_net_unicode(const char *text)
{
	const uint8_t *bytes = (const uint8_t *)text;
	const size_t len = strlen(text);
	uint8_t normal[3 * NFC_TEXT_MAX]; /* NFC at most triples UTF-8 (UAX #15), so the result is never allocated */
	size_t n = sizeof(normal);
	ucs4_t code;

	for (const uint8_t *at = bytes; (at = u8_next(&code, at));)
		if (code < 0x20 || (code >= 0x7f && code < 0xa0) || code == 0x2028 || code == 0x2029)
			return false;
	return len < NFC_TEXT_MAX && u8_normalize(UNINORM_NFC, bytes, len, normal, &n) && n == len &&
	       !memcmp(normal, bytes, len);
}
