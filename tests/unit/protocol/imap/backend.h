/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the IMAP engine asks of its store, answered from an account in memory. */
#ifndef TESTS_UNIT_PROTOCOL_IMAP_BACKEND_H
#define TESTS_UNIT_PROTOCOL_IMAP_BACKEND_H

#include "tests/unit/protocol/imap/account.h"

extern const struct imap_backend backend_functions; /* arg: struct account */

#endif
