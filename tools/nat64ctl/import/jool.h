/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the converters of Jool's file share. */
#ifndef NAT64CTL_IMPORT_JOOL_H
#define NAT64CTL_IMPORT_JOOL_H

#include <jansson.h>

#include "tools/nat64ctl/import/import.h"

/* The member, or NULL. Jool ignores the case of keys. */
json_t *jool_get(json_t *object, const char *name);
/* The string member, or "", which no parser accepts. */
const char *jool_get_string(json_t *object, const char *name);
/* Notes the members of object whose keys are not in known, a NULL-terminated list. */
void jool_note_rest(struct import *import, const char *section, json_t *object, const char *const *known);

/* jool_mapt.c: the files of jool_mapt, in Jool 4.2. */
bool jool_mapt_has_global(const char *key);
bool jool_mapt_is_used(json_t *root);
/* Returns 0, or -errno with error. */
int jool_mapt_convert(struct import *import, json_t *root, struct keel_buffer *error);

#endif
