/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Internal: relations between the patterns of a policy, and between a pattern and this host's files. */
#ifndef JVM_BROKER_SECURITY_PATTERN_H
#define JVM_BROKER_SECURITY_PATTERN_H

#include "jvm-broker/security/security.h"

/* True only if wide matches every text that narrow matches. A few such pairs, like "?*" and "*a", are missed. */
bool pattern_covers(const char *wide, const char *narrow);
/*
 * Appends patterns, each with a NUL, that together match the texts that both a and b match. Returns whether there may
 * be such a text. Patterns that are too long or overlap in too many ways set out->failed to -EMSGSIZE.
 */
bool pattern_intersect(const char *a, const char *b, struct keel_buffer *out);
bool pattern_has_wildcard(const char *pattern);
/* Returns why no object of the class has this value, or NULL. */
const char *pattern_mistake(const char *fact, const struct policy_value *value, unsigned class);
/* Appends the pattern that matches only the text. */
void pattern_escape(const char *text, struct keel_buffer *out);
/* Appends a text that the pattern matches, with filler for each wildcard. */
void pattern_sample(const char *pattern, char filler, struct keel_buffer *out);
/* Copies the text into the arena. Returns NULL if that or the buffer has failed. */
const char *pattern_keep(const struct keel_buffer *text, struct keel_arena *arena);

/* Appends the absolute path with the symbolic links of its existing part resolved, as the gate names a file. */
void pattern_path_resolve(const char *path, struct keel_buffer *out);
/*
 * Appends the pattern with the links before its first wildcard resolved. Without follow, the last component stays.
 * Returns whether it has such a link.
 */
bool pattern_links_resolve(const char *pattern, bool follow, struct keel_buffer *out);
/* Appends a host as the gate names it: in lower case, and an address as InetAddress.getHostAddress() writes it. */
void pattern_host_normalize(const char *host, struct keel_buffer *out);
/* Whether the gate compares the host pattern only with addresses, so that "10.*" does not match 10.example.org. */
bool pattern_is_address(const char *pattern);

#endif
