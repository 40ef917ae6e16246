/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maven's order of versions, and its ranges. The functions are pure, and every text is a version. */
#ifndef JVM_BROKER_WIRE_MAVEN_VERSION_H
#define JVM_BROKER_WIRE_MAVEN_VERSION_H

#include <stdbool.h>

#define MAVEN_VERSION_MAX 255 /* bytes that count; a version is also the name of a directory */

/* Negative, 0 or positive, as ComparableVersion of Maven 3.8 and 3.9. Different texts can be equal: 1.0 and 1-ga. */
int maven_version_compare(const char *a, const char *b);

/*
 * A range is one version, or intervals separated by commas: "[1.0,2.0)", "(,1.0],[1.2,)", "[1.5]". An interval whose
 * bounds admit no version is not valid.
 */
bool maven_range_is_valid(const char *range);
/* False if the range is not valid. */
bool maven_range_contains(const char *range, const char *version);

#endif
