/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tasks of the front "jobs". */
#ifndef PORCUPINED_FRONT_PROCESS_TASK_H
#define PORCUPINED_FRONT_PROCESS_TASK_H

#include "porcupined/front/process/core.h"
#include "porcupined/link/task.h"

/* Handles LINK_TASK. */
void core_task_receive(struct node *node, struct codec *payload);
/* Returns 0 if the task is to go on, else -errno. */
int core_task_progress(uint64_t task, uint64_t done, uint64_t total);
/* reports.c: sets *text, to free(). Returns 0 or -errno. */
int core_reports_read(struct mail *mail, uint64_t task, const struct link_reports *request, char **text);

#endif
