// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/log/document.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/mail/value/crc32c.h"

#define CRC_LINE "crc %08x\n"
#define CRC_LINE_LENGTH 13

int document_seal(struct keel_buffer *text)
{
	return keel_buffer_printf(text, CRC_LINE, crc32c(0, text->data, text->len));
}

int document_verify(struct keel_buffer *text)
{
	char line[CRC_LINE_LENGTH + 1];

	if (text->len <= CRC_LINE_LENGTH)
		return -EBADMSG;
	text->len -= CRC_LINE_LENGTH;
	snprintf(line, sizeof(line), CRC_LINE, crc32c(0, text->data, text->len));
	if (memcmp(line, text->data + text->len, CRC_LINE_LENGTH) != 0)
		return -EBADMSG;
	text->data[text->len] = '\0';
	return 0;
}

bool document_line_parse(const char **at, const char *key, uint64_t *numbers, size_t n)
{
	const char *next = *at;

	if (strncmp(next, key, strlen(key)) != 0)
		return false;
	next += strlen(key);
	for (size_t i = 0; i < n; i++) {
		char *end;

		if (next[0] != ' ' || !isxdigit((unsigned char)next[1]))
			return false;
		numbers[i] = strtoull(next + 1, &end, 16);
		next = end;
	}
	if (*next != '\n')
		return false;
	*at = next + 1;
	return true;
}
