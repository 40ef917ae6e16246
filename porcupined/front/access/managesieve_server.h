/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ManageSieve on a connection: the engine's requests become logins and, on workers, operations on scripts. */
#ifndef PORCUPINED_FRONT_ACCESS_MANAGESIEVE_SERVER_H
#define PORCUPINED_FRONT_ACCESS_MANAGESIEVE_SERVER_H

#include "porcupined/front/net/connection.h"

extern const struct connection_kind managesieve_server_kind;

#endif
