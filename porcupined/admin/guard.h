/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The checks of a principal's command that depend on settings or on the store. Each returns 0, or -errno with error. */
#ifndef PORCUPINED_ADMIN_GUARD_H
#define PORCUPINED_ADMIN_GUARD_H

#include "porcupined/admin/admin.h"

/* Requires the current password for lasting access, and refuses weak passwords and odd names. No I/O. */
int guard_request(const struct admin *admin, const struct admin_verb *verb, json_t *request, struct keel_buffer *error);
/* domain_end.c: removes what a former owner of the principal's domains has left from a result. Blocks. */
int guard_result(const struct admin *admin, json_t *result, struct keel_buffer *error);

#endif
