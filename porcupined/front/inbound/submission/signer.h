/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stage of acceptance that verifies the author of a submitted message, and so decides which domain signs it. */
#ifndef PORCUPINED_FRONT_INBOUND_SUBMISSION_SIGNER_H
#define PORCUPINED_FRONT_INBOUND_SUBMISSION_SIGNER_H

#include <stdbool.h>

struct incoming;

/* May set in->signer, in->foreign_author or in->refusal, and replace in->body. Returns true if incoming_resume() follows. */
bool signer_decide(struct incoming *in);

#endif
