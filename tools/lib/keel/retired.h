/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Retired settings: names that the last release documented and that no longer have an effect. A file may still name
 * them, so that it starts after an upgrade. If its value is not the one that now always applies, it is overruled, and
 * the daemon reports that.
 */
#ifndef KEEL_RETIRED_H
#define KEEL_RETIRED_H

#include "tools/lib/keel/setting.h"

#define KEEL_RETIRED_MAX 32

struct keel_retired {
	const char *name;
	const char *value;    /* the one that always applies, as the VALUE of --set */
	const char *sentence; /* the present behaviour, and what to use instead */
};

/* The field at offset_retired. Each member has one bit for each row of the table. */
struct keel_retired_use {
	uint32_t named;
	uint32_t overruled;
};

/* Returns NULL unless the name is retired. */
const struct keel_retired *keel_retired_find(const struct keel_settings *table, const char *name);
/* 'value' may be NULL, for one that has no text. */
bool keel_retired_agrees(const struct keel_retired *row, const char *value);
/* Records that the settings name the row. A later call replaces the value of an earlier one. */
void keel_retired_note(const struct keel_settings *table, void *settings, const struct keel_retired *row,
		       const char *value);
void keel_retired_copy(const struct keel_settings *table, void *to, const void *from);
bool keel_retired_is_named(const struct keel_settings *table, const void *settings, const struct keel_retired *row);
bool keel_retired_is_overruled(const struct keel_settings *table, const void *settings, const struct keel_retired *row);
/* Appends why a value of the row is overruled. */
void keel_retired_explain(const struct keel_retired *row, struct keel_buffer *out);
/* Appends that text for each overruled row. Returns whether there is one. */
bool keel_retired_describe(const struct keel_settings *table, const void *settings, struct keel_buffer *out);

#endif
