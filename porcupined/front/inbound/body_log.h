/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log and the trace of a message that is about to be stored. They travel with it, so no loop waits for them. */
#ifndef PORCUPINED_FRONT_INBOUND_BODY_LOG_H
#define PORCUPINED_FRONT_INBOUND_BODY_LOG_H

struct mail_body;

/*
 * From the first to the second, the thread's trace events and its log lines of the level "info" are kept with the open
 * body. The core writes them if the command with that body succeeds, before it reports that.
 */
void body_log_begin(struct mail_body *body);
void body_log_end(void);

#endif
