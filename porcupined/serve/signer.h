/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stage of acceptance that decides whether a submitted message gets a DKIM signature, and of which domain. */
#ifndef PORCUPINED_SERVE_SIGNER_H
#define PORCUPINED_SERVE_SIGNER_H

#include <stdbool.h>

struct incoming;

/* May set in->signer and fold the long lines of in->body, or set in->refusal. Returns true if incoming_resume() follows. */
bool signer_decide(struct incoming *in);

#endif
