/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a DKIM signature needs of a queued message. For the front "jobs". */
#ifndef PORCUPINED_FRONT_OUTBOUND_DIGEST_H
#define PORCUPINED_FRONT_OUTBOUND_DIGEST_H

#include "porcupined/link/task.h"

/* Blocks. Fills an empty result, whose fields the caller frees in any case. Returns 0 or -errno. */
int digest_compute(struct mail *mail, const struct link_digest_request *request, struct link_digest *result);

#endif
