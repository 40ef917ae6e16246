/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The secured JDKs that the broker serves: the directories in jdk/ of the central directory. */
#ifndef JVM_BROKER_BROKER_JDK_INDEX_H
#define JVM_BROKER_BROKER_JDK_INDEX_H

#include <stdatomic.h>

#include "jvm-broker/wire/wire.h"

struct jdk_index {
	json_t *jdks; /* by name: name, path, stamp, files, sha256 of the manifest, and the keys of jdk_index_list */
	json_t *manifests; /* by digest: the text, a JSON array of path, sha256, size and executable */
	json_t *files;     /* by digest: the path */
	unsigned outdated; /* JDKs whose source has been updated */
};

/*
 * Fills a new index, on any thread; this takes seconds. A JDK that is unchanged since previous, the jdks of an earlier
 * index or NULL, is not read. An unusable one is logged and left out. Once *cancel is set, the index stays incomplete.
 */
void jdk_index_build(struct jdk_index *index, const char *directory, const json_t *previous, const atomic_bool *cancel);
/* Reads the versions of the JDKs and of their sources, and logs a JDK that has become outdated. */
void jdk_index_read_releases(struct jdk_index *index);
/* Whether dvmctl jdk secure has replaced a JDK of an index. */
bool jdk_is_replaced(const json_t *jdk);
void jdk_index_exit(struct jdk_index *index);
/* For the name "", the last JDK in version order. NULL if there is none. */
json_t *jdk_index_find(const struct jdk_index *index, const char *name);
/* A new array. Each JDK has name, path, version, source, and update: the version of the source if that has changed, or "". */
json_t *jdk_index_list(const struct jdk_index *index);
/* The version that a client should have instead of the one that it reports; "" if it is current or unknown. */
const char *jdk_index_update(const struct jdk_index *index, const json_t *client);

#endif
