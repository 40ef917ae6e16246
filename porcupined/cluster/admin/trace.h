/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "trace": searches the trace files of every node and merges the results. */
#ifndef PORCUPINED_CLUSTER_ADMIN_TRACE_H
#define PORCUPINED_CLUSTER_ADMIN_TRACE_H

#include "porcupined/admin/admin.h"

int trace_verb_run(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
/* One node's part: a status line ("complete", "partial" or an error), then the records. */
void trace_verb_answer(void *node, const char *text, struct keel_buffer *answer);

#endif
