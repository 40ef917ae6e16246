/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A search sends nothing for many slices, so no failing write tells the glue that its client has gone. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_PROGRESS_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_PROGRESS_H

#include "porcupined/protocol/imap/imap.h"

/* At WORK: whether a SEARCH, SORT or THREAD has begun and has messages left to examine. */
bool imap_session_searching(const struct imap_session *s);
/* Only then: appends an untagged OK. */
void imap_session_progress(const struct imap_session *s, struct keel_buffer *out);

#endif
