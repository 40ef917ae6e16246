/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options and the output that restore and undelete share. */
#ifndef TOOLS_PORCUPINECTL_SELECTION_H
#define TOOLS_PORCUPINECTL_SELECTION_H

#include "tools/porcupinectl/command.h"

/* Returns 0, or -errno with error if the members of the request contradict each other. */
int selection_check(const json_t *request, struct keel_buffer *error);
/* "restored", or "would restore" after a dry run. */
const char *selection_verb(json_t *answer);
/* Prints a line for each mailbox, account and note. */
void selection_show(json_t *answer, FILE *out);

#endif
