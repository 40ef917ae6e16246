/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which node runs the webmail, and whether it answers. */
#ifndef PORCUPINED_DISCOVERY_WEBMAIL_H
#define PORCUPINED_DISCOVERY_WEBMAIL_H

#include "porcupined/node/node.h"

enum webmail_state { WEBMAIL_DISABLED, WEBMAIL_ANSWERS, WEBMAIL_DOWN, WEBMAIL_ELSEWHERE };

/* Any thread. Writes the host name of the webmail's node, or "" if that is unknown. */
void webmail_server_get(const struct rules *rules, char out[256]);
/* Blocks, so not for the main thread. Appends the cause of WEBMAIL_DOWN with its remedy. */
enum webmail_state webmail_state_get(const struct node *node, const struct rules *rules, struct keel_buffer *fault);

#endif
