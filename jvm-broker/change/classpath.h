/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a class loader sees, made from a class path: modules of JDK images and jmods, then jars, folders and class files. */
#ifndef JVM_BROKER_CHANGE_CLASSPATH_H
#define JVM_BROKER_CHANGE_CLASSPATH_H

#include <pthread.h>

#include "jvm-broker/change/source.h"
#include "jvm-broker/universe/resolve.h"
#include "jvm-broker/universe/universe.h"

struct classpath {
	struct universe universe;
	struct keel_buffer octets;     /* owned: the universe's, unless it has a layer */
	struct classpath_layer *layer; /* owned; NULL = none */
	struct keel_arena arena;       /* owned: scratches */
	pthread_mutex_t lock;          /* of the arena */
};

/* What many class paths begin with, read once */
struct classpath_base {
	struct universe_builder builder; /* owned */
	unsigned release;
	struct classpath_layers *idle; /* owned: at most one for each thread that has extended it */
};

/* path: elements with colons between; operands come behind them. Of a multi-release jar that release of Java is seen; classes that cannot be read are
 * nobody's. What cannot be opened is complained about, but for operands, of which others complain. 0 or -errno, which was
 * told; then there is nothing to free. */
int classpath_open(const char *path, unsigned release, char **operands, int n, source_complaint *complain,
		   struct classpath *out);
/* The Java release of the first JDK image or java.base jmod in a colon-separated path; 0 if there is none. */
unsigned classpath_release(const char *path);
void classpath_free(struct classpath *c);
/* One for a worker, from any thread, as long as the class path; NULL: out of memory. */
struct universe_scratch *classpath_scratch(struct classpath *c);

/* The same path, to be gone on with. salt: random, so that no jar can choose names that share a hash. */
int classpath_base_open(const char *path, unsigned release, const uint8_t salt[UNIVERSE_HASH],
			source_complaint *complain, struct classpath_base *out);
void classpath_base_free(struct classpath_base *base);
/* The base, which must outlive it, and a jar (may be NULL) behind it; any thread. 0 or -errno; then there is nothing to free. */
int classpath_extend(const struct classpath_base *base, const struct archive *jar, struct classpath *out);
/* The content of the jar's entry with that index, if classpath_extend has kept it; else NULL. */
const uint8_t *classpath_content(const struct classpath *c, uint32_t entry);

#endif
