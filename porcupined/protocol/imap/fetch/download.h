/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A download in pieces: one partial FETCH after another, as phones fetch an attachment. A frame, or a body without
 * frames, is read only from its start, so the session keeps the reader, the structure and the decoder between commands.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_FETCH_DOWNLOAD_H
#define PORCUPINED_PROTOCOL_IMAP_FETCH_DOWNLOAD_H

#include "porcupined/protocol/imap/imap.h"

struct imap_fetching;

/* Moves the state out of a FETCH that is complete, if a further piece is likely. */
void imap_download_pause(struct imap_session *s, struct imap_fetching *f);
/* Moves it into a FETCH that begins that message. Returns false, and ends the download, if it has another message. */
bool imap_download_resume(struct imap_session *s, struct imap_fetching *f, const struct imap_message *message);
/* Due before any other use of the backend's reader. */
void imap_download_end(struct imap_session *s);
/* 0 without a download. */
size_t imap_download_memory(const struct imap_session *s);

#endif
