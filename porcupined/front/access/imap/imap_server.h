/* SPDX-License-Identifier: GPL-2.0-or-later */
/* IMAP sessions on connections. */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_IMAP_SERVER_H
#define PORCUPINED_FRONT_ACCESS_IMAP_IMAP_SERVER_H

#include "porcupined/front/net/connection.h"

extern const struct connection_kind imap_server_kind;

#endif
