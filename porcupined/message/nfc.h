/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_MESSAGE_NFC_H
#define PORCUPINED_MESSAGE_NFC_H

#include <stdbool.h>

/* Whether valid UTF-8 of less than 1024 bytes is Net-Unicode (RFC 5198): in NFC, without controls or line separators. */
bool message_is_net_unicode(const char *text);

#endif
