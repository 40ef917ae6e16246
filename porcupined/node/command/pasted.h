/* SPDX-License-Identifier: GPL-2.0-or-later */
/* UTF-8 text as it is copied from a page, a spreadsheet or a mail client. The functions shorten it in place. Pure. */
#ifndef PORCUPINED_NODE_COMMAND_PASTED_H
#define PORCUPINED_NODE_COMMAND_PASTED_H

/* Removes white space, no-break spaces and invisible marks from both ends. Returns the new start. */
char *pasted_trim(char *text);
/* Also removes quotes around the whole, a display name with its angle brackets, and "mailto:". */
char *pasted_address(char *text);

#endif
