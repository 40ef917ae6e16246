/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets a list of versions or plugins for which several repositories have to be asked. */
#ifndef JVM_BROKER_BROKER_MERGE_H
#define JVM_BROKER_BROKER_MERGE_H

#include "jvm-broker/broker/upstream.h"

struct merge_plan {
	size_t remote;                        /* remote repositories that are asked for the list */
	size_t local;                         /* directories that have it */
	bool is_settled;                      /* the validator will show any change in them */
	char validator[CACHE_VALIDATOR_MOST]; /* of the result */
};

/* Is the file a list whose route names several repositories? */
bool merge_is_possible(const struct upstream *u, const char *name);
/* Is it, and may several of them have it now? Then it fills the plan. It does no network I/O. */
bool merge_is_needed(const struct upstream *u, const char *name, struct merge_plan *plan);
/* Is the record that of such a list, even if only one repository had it? */
bool merge_has_made(const struct cache_name *record);
/* As upstream_check. */
int merge_check(const struct merge_plan *plan, const struct cache_name *record, bool fresh);
/* As upstream_get, without checksums. The list of a single repository stays unchanged, and has that source. */
int merge_get(const struct upstream *u, const struct merge_plan *plan, struct upstream_download *download,
	      struct keel_buffer *error);

#endif
