/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Maps that an object is to get from other extensions, by bindings of the form map:NAME=[DEVICE:]EXTENSION. */
#ifndef SPINED_LOAN_H
#define SPINED_LOAN_H

#include "daemons/spined/kernel.h"

struct borrower {
	const char *device; /* that it is to be installed on */
	uint32_t owner;
};

/* The NAME within the left side of a binding, or NULL if that is about no map. */
const char *loan_name(const char *bound);

/*
 * Opens the maps that bindings ask for, and puts them among the *n of map, each in the place of one of its name. Only the borrower's own and those that are shared
 * with him are opened: the kernel would refuse others, but by then the object's reader had them. 0 or -errno with error; the *n descriptors are the caller's either way.
 */
int loans_open(struct keel_netlink *kernel, const struct borrower *borrower, json_t *bindings,
	       struct object_map map[OBJECT_MAPS_MAX], size_t *n, struct keel_buffer *error);

#endif
