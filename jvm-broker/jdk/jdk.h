/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Putting the gate into a JDK's run-time image (lib/modules). */
#ifndef JVM_BROKER_JDK_H
#define JVM_BROKER_JDK_H

#include "jvm-broker/archive/archive.h"
#include "tools/lib/keel/buffer.h"

/* The gate's Java sources: pairs of NUL-terminated file name and content, ended by an empty name. */
extern const char jdk_gate_sources[];

struct jdk_resource {
	const char *name; /* "/java.base/java/io/File.class" */
	const uint8_t *data;
	size_t size;
};

/* Whether the hook table covers this Java release; jdk_releases names those that it covers. */
bool jdk_release_is_supported(unsigned release);
extern const char jdk_releases[];

/*
 * Inserts the hooks. 'resources' is an array of struct jdk_resource that holds the gate's classes; the patched classes
 * are appended, with their bytes in the arena. Returns 0, or -EINVAL or -ENOMEM with a message appended to error.
 */
int jdk_patch(const struct archive *image, unsigned release, struct keel_buffer *resources, struct keel_arena *arena,
	      struct keel_buffer *error);

/*
 * Builds the index of an image in which the resources are added, or replace those of the same name. The new image is
 * the index, the old image from byte *content on, and the data of each resource in order. Returns 0, -ENOMEM, or
 * -EINVAL if the image has another byte order.
 */
int jdk_image_index(const struct archive *image, const struct jdk_resource *resources, size_t n,
		    struct keel_arena *arena, struct keel_buffer *index, size_t *content);

#endif
