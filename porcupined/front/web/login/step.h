/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a login, which the core takes, and the words for their verdicts. For a worker. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_STEP_H
#define PORCUPINED_FRONT_WEB_LOGIN_STEP_H

#include "porcupined/front/web/login/exchange.h"

/* Takes over the principal and a new cookie from the reply, and appends its text. text may be NULL. */
enum visit_verdict step_take(struct exchange *exchange, struct visit_request request, struct keel_buffer *text);
/* Any thread. Sets the visit's status, and returns a sentence for the user. */
const char *step_explain(struct visit *visit, enum visit_verdict verdict);

#endif
