/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table entries of a configuration file with their line numbers, and the conflicts between them. */
#ifndef NAT64CTL_ENTRIES_H
#define NAT64CTL_ENTRIES_H

#include "tools/nat64ctl/binding.h"
#include "tools/nat64ctl/change.h"
#include "tools/nat64ctl/fixed.h"

struct entry {
	unsigned line;
	size_t instance; /* index among the file's instances */
	union {
		struct eam eam;
		struct pool4_entry pool4;
		struct fixed bib;
	};
	bool active;      /* BIB: the kernel has it already */
	bool is_implicit; /* pool4: the kernel chose it */
};

struct entries {
	struct entry *entry;
	size_t count, capacity;
};

/* Appends a copy. Returns 0 or -ENOMEM. The caller frees entries->entry. */
int entries_add(struct entries *entries, const struct entry *entry);
/* Appends the active pool4 of an instance, without marks. Returns 0, or -errno with error. */
int entries_read_pool4(struct keel_netlink *kernel, const char *instance, struct entries *pool4,
		       struct keel_buffer *error);

/* Each returns the line of a faulty entry and describes the fault in error, or returns 0. */
unsigned entries_check_eam(const struct entry *entry, struct keel_buffer *error);
unsigned entries_check_pool4(const struct entries *pool4, struct keel_buffer *error);
/* transit says for each instance whether it is in transit mode while it has no pool4. */
unsigned entries_check_bib(const struct entries *bib, const struct entries *pool4, const bool *transit,
			   struct keel_buffer *error);
/* Sorts eamt. nested says for each instance whether its prefixes may contain each other. */
unsigned entries_check_overlap(struct entries *eamt, const bool *nested, struct keel_buffer *error);

#endif
