/* SPDX-License-Identifier: GPL-2.0-or-later */
/* SMTP and LMTP on a connection: the engine's events become look-ups and store transactions. */
#ifndef PORCUPINED_FRONT_INBOUND_SMTP_SERVER_H
#define PORCUPINED_FRONT_INBOUND_SMTP_SERVER_H

#include "porcupined/front/net/connection.h"

extern const struct connection_kind smtp_server_kind, lmtp_server_kind, submission_server_kind, sendmail_server_kind;

#endif
