/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a request asks for, by its path alone. */
#ifndef JVM_BROKER_BROKER_PATH_H
#define JVM_BROKER_BROKER_PATH_H

#include <stddef.h>

#include "jvm-broker/broker/digest.h"
#include "tools/lib/keel/buffer.h"

#define PATH_MOST 1024 /* octets of a name */

/* clang-format off */
/* Why a path is refused.  NAME, status, counter, description (manual) */
#define PATH_REASONS(X) \
	X(NONE,      200, "none",      "the path is valid") \
	X(MALFORMED, 400, "malformed", "the path is malformed or contains a control character or backslash") \
	X(TRAVERSAL, 400, "traversal", "the path has an empty, . or .. component") \
	X(LONG,      414, "long",      "the path is longer than 1024 bytes") \
	X(HIDDEN,    404, "hidden",    "a path component begins with a dot") \
	X(FOLDER,    404, "folder",    "directory listings are not served") \
	X(DETACHED,  404, "detached",  "the detached signature does not apply to the rewritten JAR") \
	X(UNAUTHORIZED, 401, "unauthorized", "the client has no valid credentials, and is outside access.networks or behind a proxy")
/* clang-format on */

enum path_reason {
#define X(name, status, counter, text) PATH_##name,
	PATH_REASONS(X)
#undef X
		PATH_REASONS_N
};

enum path_kind {
	PATH_PLAIN,       /* a file that passes as it is */
	PATH_JAR,         /* one that is rewritten */
	PATH_RUNTIME,     /* the runtime's jar, in any folder */
	PATH_RUNTIME_POM, /* what Maven wants to know of it */
	PATH_CERTIFICATE, /* the site's */
};

#define PATH_RUNTIME_NAME "dvm-runtime.jar"
#define PATH_CERTIFICATE_NAME "dvm-certificate.pem"
#define PATH_MAVEN "dvm/dvm-runtime/1/dvm-runtime-1" /* the runtime's place in a repository of Maven's */

struct path {
	char name[PATH_MOST + 1]; /* "org/x/y.jar", without a slash in front; of a digest, what it is a digest of */
	enum path_kind kind;
	enum digest_kind digest; /* what is asked for is a digest of it; DIGEST_KINDS: it is itself */
};

/* From the path of a URL, as it stands in the request. Returns why not; then *out is undefined, except for PATH_DETACHED. */
enum path_reason path_parse(const char *url, struct path *out);
int path_reason_status(enum path_reason reason);
const char *path_reason_counter(enum path_reason reason);
const char *path_reason_text(enum path_reason reason);
bool path_has_suffix(const char *name, const char *suffix);
/* Does the name end like an archive that a JVM or an application server opens (.jar, .WAR, .zip, ...)? */
bool path_names_archive(const char *name, size_t len);
/* Appends the name as it stands in a URL. */
int path_escape(const char *name, struct keel_buffer *out);

#endif
