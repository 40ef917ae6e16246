// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/text.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define TEXT_MIB_MAX 256 /* three times a file with the largest EAMT that the module accepts */
#define NO_BREAK_SPACE 0xa0

const char *text_name(const char *path)
{
	return strcmp(path, "-") ? path : "stdin";
}

static int text_read_bytes(const char *path, struct keel_buffer *bytes)
{
	if (!strcmp(path, "-"))
		return keel_disk_read_fd(STDIN_FILENO, bytes);
	return keel_disk_read(AT_FDCWD, path, bytes);
}

/* Statements are ASCII, so other characters need only stay recognizable as errors outside comments. */
static int text_narrow_utf16(struct keel_buffer *bytes)
{
	const size_t low = bytes->data[0] == 0xff ? 0 : 1;
	size_t length = 0;

	if (bytes->len % 2)
		return -EILSEQ;
	for (size_t at = 2; at < bytes->len; at += 2) {
		const unsigned unit = bytes->data[at + low] | (unsigned)bytes->data[at + 1 - low] << 8;

		bytes->data[length++] = unit < 0x80 ? (uint8_t)unit : unit == NO_BREAK_SPACE ? ' ' : '?';
	}
	bytes->len = length;
	return 0;
}

static bool text_starts_with(const struct keel_buffer *bytes, size_t at, const char *prefix)
{
	return bytes->len - at >= strlen(prefix) && !memcmp(bytes->data + at, prefix, strlen(prefix));
}

static int text_normalize(struct keel_buffer *bytes, struct keel_buffer *text)
{
	if ((text_starts_with(bytes, 0, "\xff\xfe") || text_starts_with(bytes, 0, "\xfe\xff")) &&
	    text_narrow_utf16(bytes))
		return -EILSEQ;
	for (size_t at = 0; at < bytes->len; at++) {
		const uint8_t byte = bytes->data[at];

		if (!byte)
			return -EILSEQ;
		/* Concatenated files have byte order marks in the middle too. */
		if (text_starts_with(bytes, at, "\xef\xbb\xbf")) {
			at += 2;
		} else if (text_starts_with(bytes, at, "\xc2\xa0")) {
			keel_buffer_putc(text, ' ');
			at++;
		} else if (!text_starts_with(bytes, at, "\r\n")) {
			keel_buffer_putc(text, byte == '\r' ? '\n' : byte);
		}
	}
	return keel_buffer_text(text) ? text->failed : -ENOMEM;
}

int text_read(const char *path, struct keel_buffer *text, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes;
	int ret;

	keel_buffer_init(&bytes, (size_t)TEXT_MIB_MAX << 20);
	ret = text_read_bytes(path, &bytes);
	if (!ret)
		ret = text_normalize(&bytes, text);
	if (ret == -EMSGSIZE)
		keel_buffer_printf(error, "%s: larger than %d MiB", text_name(path), TEXT_MIB_MAX);
	else if (ret == -EILSEQ)
		keel_buffer_printf(error, "%s: not a text file (NUL bytes); save it as UTF-8", text_name(path));
	else if (ret)
		keel_buffer_printf(error, "%s: %s", text_name(path), strerror(-ret));
	return ret;
}

int text_split(char *line, char *words[TEXT_WORDS_MAX], struct keel_buffer *error)
{
	static const char blanks[] = " \t\f\v";
	char *rest = NULL;
	int count = 0;

	for (char *word = strtok_r(line, blanks, &rest); word && *word != '#'; word = strtok_r(NULL, blanks, &rest)) {
		/* Messages quote words, so they must be safe to print. */
		for (const char *at = word; *at; at++) {
			if (isgraph((unsigned char)*at))
				continue;
			keel_buffer_printf(error, "byte 0x%02x in word %d is not printable ASCII", (unsigned char)*at,
					   count + 1);
			return -EINVAL;
		}
		if (count == TEXT_WORDS_MAX) {
			keel_buffer_printf(error, "more than %d words", TEXT_WORDS_MAX);
			return -EINVAL;
		}
		words[count++] = word;
	}
	return count;
}

const char *text_value(const char *word, const char *name)
{
	const size_t length = strlen(name);

	return !strncasecmp(word, name, length) && word[length] == '=' ? word + length + 1 : NULL;
}

bool text_parse_number(const char *word, long long *value)
{
	const char *digits = word + (*word == '-' || *word == '+');
	char *end;

	errno = 0;
	*value = strtoll(word, &end, strncasecmp(digits, "0x", 2) ? 10 : 16);
	return *word && !*end && !errno;
}

bool text_parse_flag(const char *word, long long *value)
{
	static const char *const names[] = { "off", "on", "false", "true", "no", "yes" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		if (!strcasecmp(word, names[i])) {
			*value = (long long)(i % 2);
			return true;
		}
	}
	return false;
}
