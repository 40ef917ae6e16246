/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Configuration text as editors save it: files, lines, words and numbers. */
#ifndef NAT64CTL_TEXT_H
#define NAT64CTL_TEXT_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

#define TEXT_WORDS_MAX 64

/* The name of path in messages; "-" is the standard input. */
const char *text_name(const char *path);

/*
 * Reads all of path into text, which must be empty. The result has no byte order mark and only LF line ends; UTF-16 is
 * converted, and no-break spaces become spaces. Returns 0, or -errno with error, which names the file.
 */
int text_read(const char *path, struct keel_buffer *text, struct keel_buffer *error);

/*
 * Splits a line in place, up to the first word that starts with '#'. Returns the number of words, or -EINVAL with
 * error.
 */
int text_split(char *line, char *words[TEXT_WORDS_MAX], struct keel_buffer *error);

/* The text after the '=' if word is NAME=VALUE with this name, in any case; otherwise NULL. */
const char *text_value(const char *word, const char *name);

/* Parses a decimal number, even with leading zeros, or a hexadecimal one after "0x". Returns false if it is neither. */
bool text_parse_number(const char *word, long long *value);

/* Parses on/off, true/false or yes/no, in any case, as 1 or 0. Returns false for other words. */
bool text_parse_flag(const char *word, long long *value);

#endif
