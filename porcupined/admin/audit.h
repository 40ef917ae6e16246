/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log line of a change, with its author. */
#ifndef PORCUPINED_ADMIN_AUDIT_H
#define PORCUPINED_ADMIN_AUDIT_H

#include "porcupined/admin/admin.h"
#include "tools/lib/keel/control.h"

#define AUDIT_VALUE_MAX 600 /* bytes of one argument */

enum audit_event { AUDIT_STARTED, AUDIT_SUCCEEDED, AUDIT_FAILED, AUDIT_DENIED };

/* The author is the principal or, if that is NULL, the peer of the call. why is the cause of a failure or denial. */
void audit_log(enum audit_event event, const struct admin_verb *verb, json_t *request,
	       const struct keel_control_call *call, const struct principal *principal, const char *why);

#endif
