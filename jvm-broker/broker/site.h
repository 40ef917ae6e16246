/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All that decides what is served: made from the settings as a whole, never changed, and let go when the last request that began with it is done. */
#ifndef JVM_BROKER_BROKER_SITE_H
#define JVM_BROKER_BROKER_SITE_H

#include "jvm-broker/broker/access.h"
#include "jvm-broker/broker/domain.h"
#include "jvm-broker/broker/jar.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/product.h"
#include "jvm-broker/broker/upstream.h"

/* A file that is served out of memory */
struct site_file {
	struct keel_buffer octets; /* owned */
	struct digests digests;
};

struct site_world;

struct site {
	_Atomic unsigned references;
	struct access access;
	struct upstream upstream;
	struct policy policy, exempt; /* the second is for jars that match: */
	char *exempted;               /* owned: patterns of paths, with commas between */
	struct policy *domains;       /* owned: one for each entry of policy.limits */
	size_t domains_n;
	char *tolerated; /* owned: verify.tolerated, likewise */
	char *mutable;   /* owned: upstream.mutable, likewise */
	bool attest;     /* serve.mode */
	bool strict;     /* verify.strict */
	struct signer *signer;
	struct site_world *world; /* what clients have; NULL: that is not known */
	uint64_t fresh, fresh_missing, unpacked;
	struct unpacker_limits containers;
	uint8_t digest[DIGEST_SHA256_LEN]; /* of all but the policy that decides what becomes of a jar */
	struct site_file runtime, runtime_pom, certificate; /* by path_kind */
};

/* old: a site whose JDK is taken over if it is the same one; NULL = none. May take a second. 0, or -errno with error. */
int site_new(const struct broker_settings *s, const struct site *old, struct site **out, struct keel_buffer *error);
struct site *site_get(struct site *site);
void site_put(struct site **site);

/* The key under which the cache has what comes of these octets. */
void site_key(const struct site *site, const struct path *path, enum product_kind kind,
	      const uint8_t input[DIGEST_SHA256_LEN], uint8_t key[DIGEST_SHA256_LEN]);
/* The hash of the JDK image and the class path that link checks use; NULL if there is no image. */
const uint8_t *site_environment(const struct site *site);
/* Does the file keep its first bytes if it comes from a remote repository? */
bool site_keeps_first_bytes(const struct site *site, const char *name);
/* How a jar is made here. */
struct jar_maker site_maker(const struct site *site, const struct path *path);
/* NULL: a file of this kind is not served out of memory. */
const struct site_file *site_file(const struct site *site, enum path_kind kind);

#endif
