/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tokens of a script's source, for the edits that keep all else as its author wrote it. Pure. */
#ifndef PORCUPINED_MAIL_SCRIPT_TOKEN_H
#define PORCUPINED_MAIL_SCRIPT_TOKEN_H

/* Returns the end of the comment, string, word or other character at the start of a text (RFC 5228 8.1). */
const char *script_token_end(const char *at);

#endif
