/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What happens to a message, for the log and for porcupinectl trace. */
#ifndef PORCUPINED_NODE_TRACE_EVENT_H
#define PORCUPINED_NODE_TRACE_EVENT_H

#include <stdbool.h>

#define TRACE_ID_SIZE 24 /* of the ID that an arriving message gets */

struct trace;

/* X(member and JSON key, log key or NULL, whether a query compares it), in the order of a record's columns. New ones go last. */
#define TRACE_FIELDS(X) \
	X(id, "id", true) \
	X(protocol, "protocol", false) \
	X(client, "client", true) \
	X(sender, "from", true) \
	X(recipient, "to", true) \
	X(mailbox, "mailbox", true) /* the account, if it differs from the recipient */ \
	X(message_id, "message_id", true) \
	X(reason, "reason", false) \
	X(account, "account", true) /* that has logged in */ \
	X(header_from, "header_from", true) \
	X(account_ref, NULL, false) /* the references of the accounts, which outlast their addresses */ \
	X(mailbox_ref, NULL, false) /* also if the account is the recipient */

/* All members but 'kind' may be NULL or empty, and hold any bytes. The null sender is "<>". */
struct trace_event {
	const char *kind; /* "refused", "delivered", "queued", "sent", "deferred", "bounced", ... */
#define X(member, key, compared) const char *member;
	TRACE_FIELDS(X)
#undef X
};

/* Whether events are logged or recorded at all: guards costly members. */
bool trace_is_on(const struct trace *trace);
/* Logs the event as "mail KIND", and records it unless 'trace' is NULL. Any thread. */
void trace_event(struct trace *trace, const struct trace_event *event);
/* Records a login that has not succeeded, among the refusals. The caller logs it. Any thread. */
void trace_login(struct trace *trace, const struct trace_event *event);

#endif
