/* SPDX-License-Identifier: GPL-2.0-or-later */
/* BODY and BODYSTRUCTURE (RFC 3501 7.4.2): the parts of a message as a client sees them. */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_BODYSTRUCTURE_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_BODYSTRUCTURE_H

#include "porcupined/message/structure.h"

/*
 * Appends part and what is in it, with parentheses; extended: BODYSTRUCTURE, else BODY. A leaf that says it is a multipart is shown as text/plain,
 * one that says it is a message as application/octet-stream: what these have in their lists is not there. 0 or -ENOMEM, -EMSGSIZE.
 */
int imap_bodystructure_append(struct keel_buffer *out, const struct message_structure *s, uint32_t part, bool extended);

#endif
