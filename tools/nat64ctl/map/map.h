/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The MAP-T rules of an instance. Functions return 0, or -errno with error. */
#ifndef NAT64CTL_MAP_MAP_H
#define NAT64CTL_MAP_MAP_H

#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/map/rule.h"

/* A rule as the module reports it. */
struct map_entry {
	struct osnc_nat64_map_rule rule;
	bool has_edge;
	struct osnc_nat64_map_edge edge;
};

/* Appends a struct map_entry to list for each rule. A module without MAP-T has none. */
int map_list(struct keel_netlink *kernel, const char *instance, struct keel_buffer *list, struct keel_buffer *error);
/* words: a file's statement, from "map" on. */
int map_state(struct keel_netlink *kernel, char **words, int count, struct keel_buffer *error);
int map_flush(struct keel_netlink *kernel, const char *instance, struct keel_buffer *error);
/* Prints the instance's map statements, in which it is called name. */
int map_save(struct keel_netlink *kernel, const char *instance, const char *name, FILE *out, struct keel_buffer *error);

/* check.c. Returns false if the instance has no MAP rules. Otherwise, prints its problems and adds them to *found. */
bool map_check(struct keel_netlink *kernel, const struct own *instance, unsigned *found);

#endif
