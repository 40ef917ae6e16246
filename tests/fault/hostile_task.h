/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tasks of a hostile front "jobs". */
#ifndef TESTS_FAULT_HOSTILE_TASK_H
#define TESTS_FAULT_HOSTILE_TASK_H

#include "porcupined/mail/codec.h"

/* Handles LINK_TASK, on a thread of its own. */
void hostile_task_start(struct codec *payload);

#endif
