/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gradle Module Metadata (*.module), which lists the size and the checksums of a component's files. */
#ifndef JVM_BROKER_BROKER_GRADLE_H
#define JVM_BROKER_BROKER_GRADLE_H

#include <jansson.h>

#include "jvm-broker/broker/cache.h"
#include "jvm-broker/broker/path.h"

struct gradle_module {
	json_t *root;
	json_t *files; /* the file objects of all variants */
	bool changed;
};

/* Parses a cached file. Returns 0; -EINVAL if it is not module metadata, -EFBIG, or -errno. Call gradle_module_exit. */
int gradle_module_init(struct gradle_module *module, const struct cached *object);
void gradle_module_exit(struct gradle_module *module);
size_t gradle_module_files(const struct gradle_module *module);
/* Resolves the URL of a file against the module's own name. False if it is not in this repository. */
bool gradle_module_path(const struct gradle_module *module, size_t file, const char *name, struct path *out);
/* Sets the size and the checksums of a file to those of the served object. */
void gradle_module_describe(struct gradle_module *module, size_t file, const struct cached *object);

#endif
