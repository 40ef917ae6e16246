/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A jar, verified, rewritten and signed. */
#ifndef JVM_BROKER_BROKER_JAR_H
#define JVM_BROKER_BROKER_JAR_H

#include <jansson.h>

#include "jvm-broker/broker/policy.h"
#include "jvm-broker/broker/signer.h"
#include "jvm-broker/broker/unpacker.h"
#include "jvm-broker/change/classpath.h"

/* What it takes to make one; all is borrowed. */
struct jar_maker {
	const struct policy *policy;       /* NULL: classes stay as they are */
	const struct classpath_base *base; /* what clients have besides; NULL: that is not known */
	const struct signer *signer;
	struct unpacker *unpacker; /* needed with a policy */
	const char *class_path;    /* is added to the manifest's; NULL = nothing */
	uint64_t unpacked;         /* most octets of its content, nested archives included */
	unsigned release;          /* of the clients' Java */
	bool attest;               /* only verify */
	bool tolerated;            /* failures are reported but are no error */
	bool strict;               /* verify.strict */
	bool always_sign;          /* even an archive with neither a manifest nor classes of its own */
};

/*
 * Verifies an archive, whose bytes must not change meanwhile, and appends its rewritten form to out; nothing if it is
 * to be served unchanged. *report says what became of its classes (a new reference). Runs on this thread and some of
 * its own. Returns 0 or -errno. With error: -EBADMSG (unreadable), -EKEYREJECTED (modified after signing), -ENOEXEC
 * (fails verification).
 */
int jar_make(const struct jar_maker *maker, const uint8_t *octets, size_t len, struct keel_buffer *out, json_t **report,
	     struct keel_buffer *error);
/* The same for a class file outside an archive. */
int jar_make_class(const struct jar_maker *maker, const char *name, const uint8_t *data, size_t len,
		   struct keel_buffer *out, json_t **report, struct keel_buffer *error);
/* With a ZIP's header or a launch script. Such a file is refused if it has damage that java accepts. */
bool jar_begins_like_one(const uint8_t *data, size_t len);

#endif
