/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An installation in progress. These functions decide what it asks of the kernel, from the request, the extension that
 * it replaces, the manifest and the tenants' limits. Those with @error return 0, or -errno with a message.
 */
#ifndef SPINED_ORDER_H
#define SPINED_ORDER_H

#include "daemons/spined/kernel.h"
#include "daemons/spined/link.h"
#include "daemons/spined/spined.h"

struct order {
	LIST_ENTRY(order) link;
	struct spined *spined;
	struct install_caller caller;
	json_t *request;                        /* a copy, with what a replacement keeps */
	json_t *kept;                           /* see options_select(); NULL: nothing */
	json_t *warnings;                       /* array of texts */
	json_t *map_names;                      /* for the note; see maps_record_names() */
	struct object_map old[OBJECT_MAPS_MAX]; /* of the extension that is replaced; their descriptors are closed */
	struct keel_buffer object;              /* the file */
	/* Open for the readers: the inherited and imported maps, and then the pinned ones. */
	struct object_map maps[2 * OBJECT_MAPS_MAX];
	size_t olds, pins;
	struct reader *reader;
	struct link device;
	uint32_t owner;
	bool replace;
};

/* Leaves *@out as it is if @request has no member @name. */
int order_read_number(const json_t *request, const char *name, uint32_t least, uint32_t *out,
		      struct keel_buffer *error);

/* Opens the maps of the extension that is to be replaced, for its owner only, and takes over its options. */
int order_inherit(struct order *order, struct object_map *map, size_t *n, struct keel_buffer *error);

/* Refuses to replace a map that another extension uses, unless maps may be discarded. @renewed has a bit for each. */
int order_check_sharers(struct order *order, uint64_t renewed, struct keel_buffer *error);

/* Fills @wish, apart from its handlers, bindings and confinement. */
int order_read_wish(const struct order *order, const struct manifest *manifest, struct kernel_wish *wish,
		    struct keel_buffer *error);

/* Drops the kept bindings whose import is not in @manifest, with a warning. */
void order_prune_bindings(struct order *order, const struct manifest *manifest);

/* Binds each import as @words say, and sets *@n to the number of bindings. Any other word is an error. */
int order_bind(const struct manifest *manifest, const json_t *words, struct binding *binding, size_t *n,
	       struct keel_buffer *error);

/* Confines a tenant's packet handler to the owner's traffic. */
int order_confine(const struct order *order, struct kernel_wish *wish, struct keel_buffer *error);

/* Applies the tenants' limits. */
int order_check_tenant(const struct order *order, const struct kernel_wish *wish, struct keel_buffer *error);

#endif
