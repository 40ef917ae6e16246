/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports a change of an account's routing to its history and its owner, whichever command or protocol has made it. */
#ifndef PORCUPINED_ADMIN_ROUTING_REPORT_H
#define PORCUPINED_ADMIN_ROUTING_REPORT_H

#include "porcupined/admin/admin.h"
#include "porcupined/mail/script/routing_watch.h"

struct rules;

/*
 * Blocks. client is the network address of admin->author, or NULL for the control socket. A failure is logged, and
 * becomes a warning in the result, which may be NULL.
 */
void routing_report(const struct admin *admin, const struct rules *rules, const struct routing_watch *watch,
		    const char *client, json_t *result);

#endif
