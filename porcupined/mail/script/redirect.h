/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Locates the redirect commands in a script's source, for an edit. routing.h has the script's targets. Pure. */
#ifndef PORCUPINED_MAIL_SCRIPT_REDIRECT_H
#define PORCUPINED_MAIL_SCRIPT_REDIRECT_H

#include "tools/lib/keel/buffer.h"

/* The pointers are into the source. */
struct script_redirect {
	const char *start;
	const char *string, *string_end; /* the last argument, with its quotes; NULL if it has none */
	const char *end;                 /* the semicolon, where the search goes on */
};

/* Finds the first one in a text that begins at a token. Returns false if there is none. */
bool script_redirect_find(const char *text, struct script_redirect *out);
/* Returns the address, which lies in the empty buffer 'bare', or NULL if the argument is not one. */
const char *script_redirect_address(const struct script_redirect *redirect, struct keel_buffer *bare);

#endif
