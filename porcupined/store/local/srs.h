/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The Sender Rewriting Scheme: forwarded mail gets a sender in the forwarder's domain, so that it passes SPF, and
 * bounces to that sender can be routed back. Addresses are "local@domain" without quoting; times are Unix seconds.
 */
#ifndef PORCUPINED_STORE_LOCAL_SRS_H
#define PORCUPINED_STORE_LOCAL_SRS_H

#include "tools/lib/keel/buffer.h"

#define SRS_DAYS 21        /* for which an address takes bounces */
#define SRS_SECRET_SIZE 65 /* text and its NUL */

/* Returns 0 or -errno. */
int srs_secret_generate(char out[SRS_SECRET_SIZE]);
/* Appends the address in domain that stands for sender. Returns 0 or -errno. */
int srs_forward(const char *secret, uint64_t now, const char *sender, const char *domain, struct keel_buffer *out);
/* Appends the address that local stands for. Returns 0, -ENOMEM, or -EINVAL if local is forged or has expired. */
int srs_reverse(const char *secret, uint64_t now, const char *local, struct keel_buffer *out);

#endif
