/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the signatures that a JAR arrives with (JAR File Specification, "Signature Validation"). Like the JVM, this
 * checks integrity only: it does not ask whether the signer is trusted.
 */
#ifndef JVM_BROKER_BROKER_SIGNATURE_H
#define JVM_BROKER_BROKER_SIGNATURE_H

#include "jvm-broker/archive/archive.h"
#include "tools/lib/keel/buffer.h"

enum signature_state {
	SIGNATURE_NONE,
	SIGNATURE_UNCHECKED, /* an algorithm or the encoding of a block is not supported */
	SIGNATURE_PARTIAL,   /* intact, but some entries are not signed */
	SIGNATURE_INTACT,
};

const char *signature_state_name(enum signature_state state);
/* Returns 0, -EKEYREJECTED with error if the JAR was modified after signing, or -ENOMEM. */
int signature_verify(const struct archive *jar, const uint8_t *manifest, size_t manifest_len,
		     enum signature_state *state, struct keel_buffer *error);

#endif
