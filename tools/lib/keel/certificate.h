/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The key and certificate that a daemon makes itself at its first start, so that it can sign before anybody has set it up. */
#ifndef KEEL_CERTIFICATE_H
#define KEEL_CERTIFICATE_H

#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

enum keel_certificate_use {
	KEEL_CERTIFICATE_SERVER,     /* of TLS: a P-256 key, for a host's name */
	KEEL_CERTIFICATE_SERVER_RSA, /* the same with an RSA key of 2048 bits */
	KEEL_CERTIFICATE_CODE, /* signs code: an RSA key of 3072 bits, whose signatures of the same octets are the same */
};

/* Makes both, PEM, valid for ten years and signed by itself, if neither file exists; *made says so. Each is written whole or not at
 * all, the key with mode 0600. 0, or -errno with error: also if only one of them exists. */
int keel_certificate_make(const char *certificate, const char *key, enum keel_certificate_use use, const char *name,
			  bool *made, struct keel_buffer *error);

#endif
