/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verbs for a cluster without a majority. */
#ifndef PORCUPINED_CLUSTER_ADMIN_RECOVER_H
#define PORCUPINED_CLUSTER_ADMIN_RECOVER_H

#include "porcupined/admin/admin.h"

/* Runs a verb on a member. If shards without a majority make it fail, the error says so; a listing fails at once. */
int outage_verb_run(const struct admin_verb *verb, const struct admin *admin, json_t *request, json_t **result,
		    struct keel_buffer *error);

#endif
