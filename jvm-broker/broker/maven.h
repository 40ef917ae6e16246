/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognizes the files of a Maven repository by their paths and their content. */
#ifndef JVM_BROKER_BROKER_MAVEN_H
#define JVM_BROKER_BROKER_MAVEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Is it GROUP/ARTIFACT/VERSION/ARTIFACT-VERSION..., and neither a snapshot nor a checksum? */
bool maven_is_release(const char *path);
/* Is it the list of an artifact's versions or of a group's plugins? A snapshot's metadata is neither. */
bool maven_is_list(const char *path);
/* Is it a web page in place of an artifact or of metadata? head: the first bytes of the content, as a string. */
bool maven_is_error_page(const char *path, const char *head);
/* Can this be the whole content of a file with that suffix? It is a weak test, for files without a checksum. */
bool maven_is_plausible(const char *path, const uint8_t *data, size_t len);

#endif
