/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log lines and trace events of SMTP sessions. */
#ifndef PORCUPINED_FRONT_INBOUND_SMTP_TRACE_H
#define PORCUPINED_FRONT_INBOUND_SMTP_TRACE_H

#include "porcupined/front/inbound/incoming.h"

#define SMTP_TRACE_ADDRESS_SIZE 1024

/* Returns the sender whom a refusal concerns, even if the address is invalid; NULL outside a transaction. */
const char *smtp_refusal_sender(const struct smtp_refusal *refusal, char out[SMTP_TRACE_ADDRESS_SIZE]);
/* Gives one event for each recipient. */
void smtp_trace_recipients(struct incoming *in, const char *kind, const char *reason);
/* user and in may be NULL. The refusal of a message gives one event for each recipient. */
void smtp_trace_refusal(const struct connection *c, const char *user, const char *account, struct incoming *in,
			const struct smtp_refusal *refusal);
/* Logs the result of storing a message and, if that succeeded, gives one event for each target. */
void smtp_trace_message(const struct incoming *in, enum smtp_reason reason);

#endif
