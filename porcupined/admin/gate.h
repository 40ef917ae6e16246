/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one check of a verb against the active version. */
#ifndef PORCUPINED_ADMIN_GATE_H
#define PORCUPINED_ADMIN_GATE_H

#include "porcupined/admin/admin.h"

/* Returns 0, or -EOPNOTSUPP with error if the request would make a change that needs a later version. */
int admin_gate_check(const struct admin_verb *verb, json_t *request, unsigned version, struct keel_buffer *error);

#endif
