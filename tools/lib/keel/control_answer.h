/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For a verb of keel/control.h whose refusals have further members. */
#ifndef KEEL_CONTROL_ANSWER_H
#define KEEL_CONTROL_ANSWER_H

#include "tools/lib/keel/control.h"

/* Ends the call with a whole answer, which has "ok". Takes over the answer, which is NULL if out of memory. */
void keel_control_answer(struct keel_control_call *call, json_t *answer);

#endif
