/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A hazard is a valid value that stops the site's mail or logins, or opens the site to abuse. Earlier releases have
 * accepted such values, so the node applies them and warns. Pure.
 */
#ifndef PORCUPINED_NODE_HAZARD_H
#define PORCUPINED_NODE_HAZARD_H

#include <inttypes.h>
#include <jansson.h>
#include <stdbool.h>

#include "tools/lib/keel/size.h"

/* Any quota up to 1 GiB that was meant in KiB is below this. */
#define HAZARD_QUOTA_MIN (UINT64_C(1) << 20)
#define HAZARD_QUOTA_FORMAT "a quota of %" PRIu64 " bytes is too small for ordinary mail: check its unit"
#define HAZARD_QUOTA_UNIT_FORMAT "%s would mean bytes; add a unit, as in 500M or 2G"

/* 0 stands for the default, or for no limit. */
static inline bool hazard_quota_is_tiny(uint64_t bytes)
{
	return bytes && bytes < HAZARD_QUOTA_MIN;
}

/* A bare number below the minimum was almost certainly meant in a larger unit, and is refused. */
static inline bool hazard_quota_lacks_unit(const char *text)
{
	uint64_t bytes;

	if (!keel_size_parse(text, KEEL_SIZE_NO_UNIT, &bytes))
		return false;
	return !keel_size_parse(text, 'B', &bytes) && hazard_quota_is_tiny(bytes);
}

/*
 * 'active' has the texts of the cluster's settings, as in struct node_configuration. Returns an array of objects with
 * "setting", "text" and "unsafe".
 */
json_t *hazards_find(const json_t *active);
/*
 * The same for a change of the setting 'name': its own hazards, and those that it causes. This includes values that a
 * site may well want, and that therefore are not problems.
 */
json_t *hazards_of_change(const json_t *before, const json_t *after, const char *name);

#endif
