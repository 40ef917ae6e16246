/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches content for classes that a JVM could load, whatever the names of the archives around them. */
#ifndef JVM_BROKER_BROKER_SEARCH_H
#define JVM_BROKER_BROKER_SEARCH_H

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/broker/unpacker.h"

#define SEARCH_DEPTH_MAX 4 /* levels of nested archives */

enum search_result {
	SEARCH_DATA,
	SEARCH_INCOMPLETE, /* no code was found, but a part of a ZIP is unreadable or beyond the limits */
	SEARCH_CODE,       /* or a container that cannot be read completely */
};

/* Does it have an entry that is named like a class or an archive? */
bool search_names(const struct archive *a);
/* Could a more lenient reader find classes or JARs in an archive that cannot be opened here? */
bool search_damaged(const uint8_t *data, size_t len);
/* A test that unpacks nothing: if it is false, search_content finds nothing. */
bool search_is_needed(const uint8_t *data, size_t len);
/* budget: the bytes that may still be unpacked, which this reduces. */
enum search_result search_content(struct unpacker *unpacker, const uint8_t *data, size_t len, uint64_t *budget);
/* The same for only the ZIP that java finds in a container. */
enum search_result search_tail(struct unpacker *unpacker, const uint8_t *data, size_t len, uint64_t *budget);
/* Why content with this result, which is not SEARCH_DATA, is served unverified. */
const char *search_result_text(enum search_result result);

#endif
