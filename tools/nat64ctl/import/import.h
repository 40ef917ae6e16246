/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Conversion of another translator's configuration into a file for load. */
#ifndef NAT64CTL_IMPORT_IMPORT_H
#define NAT64CTL_IMPORT_IMPORT_H

#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/entries.h"

struct import {
	char name[OSNC_NAT64_NAME_MAX];
	bool stateful;
	bool has_device;               /* the statements need version 2 */
	struct entries eamt;           /* of the eamt statements */
	struct keel_buffer settings;   /* " NAME=VALUE" for the instance statement */
	struct keel_buffer statements; /* lines after it */
	struct keel_buffer notes;      /* one line for each option without an exact equivalent */
};

bool import_is_pool6_length(unsigned length);
/* Each returns 0, or -EINVAL with error. */
int import_set_name(struct import *import, const char *name, struct keel_buffer *error);
int import_set_pool6(struct import *import, const char *prefix, struct keel_buffer *error);
int import_add_eam(struct import *import, const char *v4, const char *v6, struct keel_buffer *error);

/* Adds one line of printable ASCII to the notes. */
void import_note(struct import *import, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The converters take the file's text and name. mode is "stateless", "stateful" or NULL. They return 0 or -errno. */
int import_jool(struct import *import, char *text, const char *file, const char *mode, struct keel_buffer *error);
int import_tayga(struct import *import, char *text, const char *file, const char *mode, struct keel_buffer *error);

#endif
