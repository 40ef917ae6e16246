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
#include "tools/lib/keel/text.h"

#define TEXT_MIB_MAX 256 /* three times a file with the largest EAMT that the module accepts */
#define NO_BREAK_SPACE "\xc2\xa0"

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

/* Text that is pasted from a web page has no-break spaces, and concatenated files have byte order marks within. */
static void text_clean_blanks(struct keel_buffer *text)
{
	size_t length = 0;

	for (size_t at = 0; at < text->len;) {
		const char *rest = (const char *)text->data + at;
		const size_t mark = keel_text_bom(rest, text->len - at);

		if (mark) {
			at += mark;
		} else if (!strncmp(rest, NO_BREAK_SPACE, strlen(NO_BREAK_SPACE))) {
			text->data[length++] = ' ';
			at += strlen(NO_BREAK_SPACE);
		} else {
			text->data[length++] = text->data[at++];
		}
	}
	text->data[length] = '\0';
	text->len = length;
}

int text_read(const char *path, struct keel_buffer *text, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	int ret;

	keel_buffer_init(text, (size_t)TEXT_MIB_MAX << 20);
	ret = text_read_bytes(path, text);
	if (!ret)
		ret = keel_text_normalize(text, NULL, &why);
	if (!ret && memchr(text->data, 0, text->len)) {
		keel_buffer_puts(&why, "not a text file (NUL bytes); save it as UTF-8");
		ret = -EILSEQ;
	}
	if (!ret)
		text_clean_blanks(text);
	else if (ret == -EMSGSIZE)
		keel_buffer_printf(error, "%s: larger than %d MiB", text_name(path), TEXT_MIB_MAX);
	else
		keel_buffer_printf(error, "%s: %s", text_name(path), why.len ? keel_buffer_text(&why) : strerror(-ret));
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
