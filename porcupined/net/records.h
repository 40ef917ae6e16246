/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The records of a DNS response as text. No I/O. */
#ifndef PORCUPINED_NET_RECORDS_H
#define PORCUPINED_NET_RECORDS_H

#include "tools/lib/keel/buffer.h"

/* Returns the number of A, AAAA, CNAME, MX, PTR, SRV or TXT. */
int records_type(const char *name);
/* Appends the answers of one type, as resolver_records() describes them. Returns 0, -EBADMSG or -ENOMEM. */
int records_format(const uint8_t *response, size_t len, int type, struct keel_buffer *out);

#endif
