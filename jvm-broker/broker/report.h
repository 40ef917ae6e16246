/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What became of a jar: kept with it, for whoever asks. */
#ifndef JVM_BROKER_BROKER_REPORT_H
#define JVM_BROKER_BROKER_REPORT_H

#include <jansson.h>

#include "jvm-broker/archive/archive.h"
#include "jvm-broker/change/change.h"
#include "tools/lib/keel/buffer.h"

#define REPORT_NOTES_MOST 200  /* classes and entries that are named; the others are counted */
#define REPORT_NESTED_MAX 1000 /* nested archives that are named */

struct report {
	uint64_t classes, entries_refused;
	uint64_t failures;     /* classes and entries that failed, whether or not a note names them */
	uint64_t unverifiable; /* failures that rewriting does not repair */
	uint64_t deferred, newer,
		shadowed; /* attest mode: link checks left to the JVM, classes above the JDK's version, duplicates */
	const char *upstream_signature;
	struct keel_buffer prefix; /* owned: "lib/a.jar!/" while a nested archive is processed */
	json_t *nested;            /* owned: names of nested archives */
	json_t *nested_digests;    /* owned: by upstream digest, the served sha256 and the path */
	uint64_t outcomes[CHANGE_OUTCOMES_N], counts[CHANGE_COUNTS_N];
	json_t *notes;                 /* owned: of classes that do not verify, and entries that were left out */
	json_t *unchecked;             /* owned: entries that may hold code and are served unverified */
	struct keel_buffer signatures; /* owned: names of signature files, with blanks between */
};

void report_init(struct report *r);
void report_free(struct report *r);
void report_class(struct report *r, const struct archive_entry *e, const struct change *change);
void report_signature(struct report *r, const struct archive_entry *e);
void report_refused(struct report *r, const struct archive_entry *e, enum archive_reason reason);
/* Notes that an entry, or with NULL the archive at hand, may hold code that is served unverified. It is no failure. */
void report_unchecked(struct report *r, const struct archive_entry *e, const char *reason);
/* A failure of an entry, or with NULL of the archive at hand, that rewriting does not repair. */
void report_unverifiable(struct report *r, const struct archive_entry *e, const char *reason);
/* Entries reported between these two calls belong to the nested archive e. The first returns the second's argument. */
size_t report_nested_enter(struct report *r, const struct archive_entry *e);
void report_nested_leave(struct report *r, size_t mark);
/* Notes the digests of a nested archive, as it came and as it is served. Returns 0 or -ENOMEM. */
int report_nested_digests(struct report *r, const struct archive_entry *e, const char *upstream, const char *served);
/* Appends how many failures there are, and the first. */
void report_describe_failures(const struct report *r, struct keel_buffer *out);
/* NULL: there were none. */
const char *report_signatures(struct report *r);
/* The whole as an object, a new reference. 0 or -ENOMEM. */
int report_finish(struct report *r, json_t **out);

#endif
