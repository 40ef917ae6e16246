/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The text files of a signed jar (JAR File Specification, "Signed JAR File"): a manifest that has the digest of every entry, and the signature
 * file, which has the digests of the manifest and its sections. What a manifest said before is kept, but for digests.
 */
#ifndef JVM_BROKER_BROKER_MANIFEST_H
#define JVM_BROKER_BROKER_MANIFEST_H

#include "jvm-broker/broker/digest.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/buffer.h"

#define MANIFEST_REMOVED "DVM-Removed-Signatures" /* names of the files that were taken out */
#define MANIFEST_POLICY "DVM-Policy"              /* by which the jar was made */

struct manifest_entry {
	const char *name;
	uint32_t len;
	uint8_t digest[DIGEST_SHA256_LEN];
};

/* Attributes of the main section that are the site's; NULL = none. */
struct manifest_site {
	const char *class_path; /* is put in front of what Class-Path there is */
	const char *removed;
	const char *policy;
};

/* Appends a new manifest, made of the octets of the old one (which may be none) and the entries in their order. Lines that are no attributes are left out.
 * 0 or -errno. */
int manifest_write(const uint8_t *old, size_t len, const struct manifest_site *site,
		   const struct manifest_entry *entries, size_t n, struct keel_arena *arena, struct keel_buffer *out);
/* Appends the signature file of a manifest that manifest_write has written. 0 or -errno. */
int manifest_sign(const uint8_t *manifest, size_t len, struct keel_buffer *out);

#endif
