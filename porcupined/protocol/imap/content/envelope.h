/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ENVELOPE (RFC 3501 7.4.2): a message's header as a client lists it. */
#ifndef PORCUPINED_PROTOCOL_IMAP_CONTENT_ENVELOPE_H
#define PORCUPINED_PROTOCOL_IMAP_CONTENT_ENVELOPE_H

#include "tools/lib/keel/buffer.h"

/* Appends it, with its parentheses, from the octets of a header, whatever they are. 0 or -ENOMEM, -EMSGSIZE. */
int imap_envelope_append(struct keel_buffer *out, const uint8_t *header, size_t len);

#endif
