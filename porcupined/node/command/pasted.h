/* SPDX-License-Identifier: GPL-2.0-or-later */
/* UTF-8 text as it is copied from a page, a spreadsheet or a mail client. The functions shorten it in place. Pure. */
#ifndef PORCUPINED_NODE_COMMAND_PASTED_H
#define PORCUPINED_NODE_COMMAND_PASTED_H

#include <stdbool.h>
#include <stdint.h>

/* Removes white space, no-break spaces and invisible marks from both ends. Returns the new start. */
char *pasted_trim(char *text);
/* Also removes quotes around the whole, a display name with its angle brackets, and "mailto:". */
char *pasted_address(char *text);
/*
 * Reads a size such as "500M", "1.5 GB" or "1,5 GiB" as bytes. A number without a unit needs 'unit', a letter of "BKMGT",
 * or is refused for '\0': a bare 10 would be ten bytes, and the account would refuse all mail.
 */
bool pasted_size(const char *text, char unit, int64_t *out);

#endif
