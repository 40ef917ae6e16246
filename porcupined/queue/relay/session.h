/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The core's end of a session with another mail server. It makes the connection, and the front "outbound" does the
 * talking, so the core reads nothing that the server sends. Outbound thread only.
 */
#ifndef PORCUPINED_QUEUE_RELAY_SESSION_H
#define PORCUPINED_QUEUE_RELAY_SESSION_H

#include "porcupined/link/session.h"
#include "porcupined/queue/dispatch.h"

struct session_link;

/* A zeroed one is closed. */
struct relay_session {
	/*
	 * Set by the caller. Runs only from the event loop, and may close and free the session. UNREACHED, TLS_FAILED and
	 * CLOSED are final. A transaction always gets its DONE before CLOSED.
	 */
	void (*report)(struct relay_session *session, enum session_event event);

	struct session_state state;
	int connect_error; /* with SESSION_UNREACHED: a positive errno value */
	bool is_connected;
	bool has_crashed; /* the front has died at its work on this session */
	struct session_link *link;
};

/* Takes over fd, a socket that does not block, and connects it. Borrows nothing. Returns 0 or -errno. */
int relay_session_open(struct relay_session *session, struct outbound *outbound, int fd,
		       struct session_opening *opening, unsigned connect_seconds);
/* Idempotent. Nothing is reported after it. */
void relay_session_close(struct relay_session *session);

/* After READY. The mail's outcomes are borrowed until DONE; its recipients are those of the envelope. */
void relay_session_mail(struct relay_session *session, struct session_envelope *envelope);
void relay_session_quit(struct relay_session *session);
/* After BODY: kind is SESSION_FIELDS, SESSION_TEXT or SESSION_DOT. */
void relay_session_send(struct relay_session *session, enum session_order kind, const void *data, size_t len);
/* If not, DRAINED follows, or the end of the transaction. */
bool relay_session_has_room(const struct relay_session *session);
/* Whether the server may have a whole message that it has not answered. */
bool relay_session_is_in_doubt(const struct relay_session *session);
/* Drops the connection, as smtp_client_lost(). */
void relay_session_abandon(struct relay_session *session, const char *why);

#endif
