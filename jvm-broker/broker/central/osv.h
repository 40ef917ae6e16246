/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Advisories on Maven's packages, read from osv.dev's export: a ZIP with one file in the OSV format for each. The
 * functions are pure. An advisory is an object with "id", "aliases", "summary" and "severity".
 */
#ifndef JVM_BROKER_BROKER_CENTRAL_OSV_H
#define JVM_BROKER_BROKER_CENTRAL_OSV_H

#include <time.h>

#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/buffer.h"

struct osv {
	json_t *advisories; /* by ID; NULL: none are loaded */
	json_t *packages;   /* by GROUP:ARTIFACT: the affected versions of each advisory */
	time_t newest;      /* the last change to an advisory, but not after now */
};

/* Returns 0, or -errno with error. The caller runs osv_exit in either case. */
int osv_init(struct osv *osv, const void *zip, size_t size, time_t now, struct keel_buffer *error);
void osv_exit(struct osv *osv);
/* A new object: for the ID of each advisory that affects the library, the next version with a fix, or "". */
json_t *osv_match(const struct osv *osv, const char *library);
/* A new array with the selectors (library.h) of the advisories that have this ID or alias. */
json_t *osv_selectors(const struct osv *osv, const char *name);

#endif
