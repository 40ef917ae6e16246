/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The union of several maven-metadata.xml files that list versions or plugins. Pure. */
#ifndef JVM_BROKER_BROKER_METADATA_H
#define JVM_BROKER_BROKER_METADATA_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

/* Zero it to begin. Each member is an owned object. */
struct metadata {
	json_t *fields;   /* groupId, artifactId and lastUpdated */
	json_t *versions; /* its keys are the set */
	json_t *plugins;  /* by prefix; the first file with a prefix keeps it */
};

/* Returns 0, -ENOMEM, or -EBADMSG with a constant cause. */
int metadata_add(struct metadata *metadata, const void *xml, size_t len, const char **cause);
/* Appends the union, with its versions in Maven's order. Returns 0 or -errno. */
int metadata_write(const struct metadata *metadata, struct keel_buffer *out);
void metadata_exit(struct metadata *metadata);

#endif
