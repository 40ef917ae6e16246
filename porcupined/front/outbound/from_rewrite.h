/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces an unproven From in a copy that leaves the site. See Documentation/design/verification.md. */
#ifndef PORCUPINED_FRONT_OUTBOUND_FROM_REWRITE_H
#define PORCUPINED_FRONT_OUTBOUND_FROM_REWRITE_H

#include "porcupined/message/message.h"
#include "tools/lib/keel/buffer.h"

/* A zeroed one is inactive. */
struct from_rewrite {
	bool is_active; /* until the header has been written */
	struct keel_buffer address, header;
	struct message_header parser;
};

/* address is the new author; "@DOMAIN" selects an address that belongs to no person. Returns 0 or -errno. */
int from_rewrite_init(struct from_rewrite *rewrite, const char *address);
void from_rewrite_exit(struct from_rewrite *rewrite);
/* While active: takes the next part of the message, of which n == 0 is the end. Returns 0 or -ENOMEM. */
int from_rewrite_feed(struct from_rewrite *rewrite, const void *data, size_t n, struct keel_buffer *out);

#endif
