/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The certificate files of the node's TLS listeners. Main thread. */
#ifndef PORCUPINED_KEYS_IDENTITY_H
#define PORCUPINED_KEYS_IDENTITY_H

#include "porcupined/node/settings.h"
#include "porcupined/node/tls.h"

/* Reads the files that the settings name, and writes none. Returns 0, or -errno with error. */
int identity_read(const struct node_settings *settings, struct tls **out, struct keel_buffer *error);
/* The same, but first creates the self-signed ones that are missing. *out is NULL if TLS is disabled. */
int identity_load(const struct node_settings *settings, struct tls **out, struct keel_buffer *error);

#endif
