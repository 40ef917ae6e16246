/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The verb "trace": searches the trace files of every node and merges the results. */
#ifndef PORCUPINED_CLUSTER_ADMIN_TRACE_H
#define PORCUPINED_CLUSTER_ADMIN_TRACE_H

#include "porcupined/admin/admin.h"

/* One node's part: a status line ("complete", "partial" or an error), then the records. */
void trace_verb_answer(void *node, const char *text, struct keel_buffer *answer);

#endif
