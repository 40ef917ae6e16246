/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A line of Dovecot's passwd-file: user:password:uid:gid:gecos:home:shell:extra fields. Pure. */
#ifndef PORCUPINED_ADMIN_USER_PASSWD_FILE_H
#define PORCUPINED_ADMIN_USER_PASSWD_FILE_H

#include "tools/lib/keel/buffer.h"

struct passwd_line {
	const char *user;     /* NULL: a comment or an empty line */
	const char *password; /* NULL: no login */
	uint64_t quota;       /* bytes; 0: none is given */
};

/*
 * Splits line in place. Appends to dropped the names of the extra fields that have no equivalent here, each after a
 * blank. Returns NULL, or a static text that says what is wrong; it never quotes the line, which holds a secret.
 */
const char *passwd_line_parse(char *line, struct passwd_line *out, struct keel_buffer *dropped);

#endif
