/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A FETCH that asks only for immutable data of messages that the client knows. Its answer is right even if the view
 * lacks the latest changes, since a server may still serve a message that another session has expunged (RFC 2180 4.1.1).
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_FETCH_IMMUTABLE_H
#define PORCUPINED_PROTOCOL_IMAP_FETCH_IMMUTABLE_H

#include "porcupined/protocol/imap/imap.h"

/* Returns the length of such a command if the session would take one from the start of this input, or else 0. */
size_t imap_immutable_fetch_length(const struct imap_session *s, const uint8_t *input, size_t len);

#endif
