/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads aliases(5) files and Postfix' virtual(5) tables. */
#ifndef PORCUPINECTL_ALIAS_FILE_H
#define PORCUPINECTL_ALIAS_FILE_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

/* Reads a file into text, with LF line ends and without a NUL. Returns 0, or -errno with error. */
typedef int (*alias_file_read_fn)(const char *path, const void *arg, struct keel_buffer *text,
				  struct keel_buffer *error);

/*
 * Appends the file's rules, in the form of the verb alias.import, to the array rules. read() also reads the files of
 * ":include:" targets. Returns 0, or -errno with an error that names the line.
 */
int alias_file_parse(const char *path, alias_file_read_fn read, const void *arg, json_t *rules,
		     struct keel_buffer *error);

#endif
