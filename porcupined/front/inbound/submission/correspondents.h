/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports the recipients of a user's own message to the core, which allows their answers. */
#ifndef PORCUPINED_FRONT_INBOUND_SUBMISSION_CORRESPONDENTS_H
#define PORCUPINED_FRONT_INBOUND_SUBMISSION_CORRESPONDENTS_H

struct incoming;

/* For a login's message that has been stored. Never waits. */
void correspondents_report(const struct incoming *in);

#endif
