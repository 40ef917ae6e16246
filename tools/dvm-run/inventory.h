/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The JARs of a client: an object that maps each digest to a description with "path", "sha256" and the libraries
 * (library.h), in the order of their discovery. For the event loop's thread.
 */
#ifndef DVM_RUN_INVENTORY_H
#define DVM_RUN_INVENTORY_H

#include <jansson.h>
#include <stdbool.h>

/* Adds the files of a launch document, which are below the directory, and their nested JARs. */
void inventory_add_served(json_t *inventory, const json_t *launch, const char *directory);
/* Adds a JAR from which the JVM loads a class, unless it is served or known. file is the outermost archive. */
bool inventory_add_loaded(json_t *inventory, const json_t *launch, const char *file, const char *location,
			  const char *sha256);
/* Adds the JARs of a local class path. False if it also has a directory or a file that cannot be read. */
bool inventory_add_class_path(json_t *inventory, const char *class_path);
/* A new object with the revocations, and the digests of the JARs that have a revoked library. */
json_t *inventory_revoked(json_t *inventory, json_t *revoked);

#endif
