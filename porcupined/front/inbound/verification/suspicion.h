/* SPDX-License-Identifier: GPL-2.0-or-later */
/* junk.suspect_unproven: the defence of a site whose mail nothing scores yet. See Documentation/design/junk.md. */
#ifndef PORCUPINED_FRONT_INBOUND_VERIFICATION_SUSPICION_H
#define PORCUPINED_FRONT_INBOUND_VERIFICATION_SUSPICION_H

#include "porcupined/front/inbound/verification/verification_state.h"

/* On a worker, after the message has its fate. Sets in->doubt, and may enter queries in the table of answers. */
void suspicion_find(struct verification *verification);
/* On the loop. */
void suspicion_trace(struct incoming *in);

#endif
