/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The statement, in JSON, of what the broker checked in a file that it serves unchanged; see jvm-broker(8). */
#ifndef JVM_BROKER_BROKER_ATTESTATION_H
#define JVM_BROKER_BROKER_ATTESTATION_H

#include "jvm-broker/broker/site.h"

#define ATTESTATION_SUFFIX ".attestation"
#define ATTESTATION_SIGNATURE_SUFFIX ATTESTATION_SUFFIX ".p7s"

/*
 * Appends the attestation of a verified file or, if 'signature' is set, its detached CMS signature. Both are
 * deterministic, so they match although they are requested separately. Returns 0 or -errno.
 */
int attestation_write(const struct site *site, const struct path *path, const struct cache_name *record,
		      const struct cached *object, const json_t *report, bool signature, struct keel_buffer *out);

#endif
