/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The family "osnc_spine": what is installed is the kernel's to know, and asked for whenever it is wanted. */
#ifndef SPINED_KERNEL_H
#define SPINED_KERNEL_H

#include <jansson.h>
#include <stdbool.h>

#include "daemons/spined/binding.h"
#include "daemons/spined/object.h"
#include "tools/lib/keel/netlink.h"

struct kernel_wish {
	uint32_t device; /* interface index */
	const char *name;
	uint32_t owner, priority;
	uint32_t rate, burst, tick; /* 0: the default */
	uint32_t flags;             /* enum osnc_spine_flag */
	uint32_t exports;           /* as in struct manifest */
	bool replace;
	bool unbounded; /* the packet handler need not keep the contract */
	const struct object_handler *handler;
	const int *fds; /* programs, one for each handler */
	size_t handlers;
	const struct binding *binding;
	size_t bindings;
	const struct manifest_share *share;
	size_t shares;
	struct match_list match, confine;
	const char *note; /* JSON text, or NULL */
};

/* Why the contract refused an extension. word[0] == '\0': it did not. */
struct kernel_refusal {
	char word[32];
	uint32_t at; /* instruction of the translated text */
	uint32_t cost;
	uint32_t event, number; /* the handler */
};

/* 0 or -errno with error. */
int kernel_install(struct keel_netlink *kernel, const struct kernel_wish *wish, struct kernel_refusal *refusal,
		   struct keel_buffer *error);
int kernel_remove(struct keel_netlink *kernel, uint32_t device, const char *name, uint32_t owner,
		  struct keel_buffer *error);

/* Returns the note of an extension of kernel_extensions() as a new object, or NULL if it has none. */
json_t *kernel_note(struct keel_netlink *kernel, const json_t *extension);

/* Confines an installed extension to @traffic; an empty list leaves it no packets. 0 or -errno with error. */
int kernel_confine(struct keel_netlink *kernel, uint32_t device, const char *name, uint32_t owner,
		   const struct match_list *traffic, struct keel_buffer *error);

/*
 * An array of all extensions of a device (0: of all devices): {"device", "name", "owner", "priority", "rate", "burst", "cost", "faults", "fault", "quarantine", "on_failure",
 * "handlers": [{"event", "number", "program", "cost", "interval"}], "handles": [...], "shares": [{"map", "owner"}], "counters": {...},
 * "match" and "confine" if it has them, "cpu_runs": {CPU: runs}}. 0 or -errno with error.
 */
int kernel_extensions(struct keel_netlink *kernel, uint32_t device, json_t **out, struct keel_buffer *error);

/* The handler of such an extension that is outside the contract, with the reason as "unbounded"; or NULL. */
const json_t *kernel_unbounded_handler(const json_t *extension);

/* An array of all endpoints, the same way: {"device", "endpoint", "messages": {"taken", and reasons}, "sent": {"left", and reasons}}; endpoint 0 is what came for none. */
int kernel_endpoints(struct keel_netlink *kernel, uint32_t device, json_t **out, struct keel_buffer *error);

/* Converts "pass", "xdp" or "drop" to a mask of enum osnc_spine_flag. Returns 0 or -EINVAL. */
int kernel_failure_mode_parse(const char *name, uint32_t *flags);

/* "packet", "am" ... for enum osnc_spine_event. */
const char *kernel_event_word(uint32_t event);

#endif
