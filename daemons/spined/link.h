/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Devices of kind spine in the network namespace of this process, by rtnetlink. */
#ifndef SPINED_LINK_H
#define SPINED_LINK_H

#include <net/if.h>
#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

struct link {
	char name[IF_NAMESIZE];
	uint32_t index;
	uint32_t lower; /* the device that it stands on */
	bool elsewhere; /* which is in another namespace */
	bool up;
	uint32_t limit, count; /* of extensions */
	uint32_t stack;        /* mask of enum osnc_spine_stack, or LINK_STACK_UNKNOWN */
	uint32_t yieldable;    /* the features that spine_forward() can look for */
	int cpu;               /* the dedicated CPU, or -1 */
	uint8_t xdp;           /* XDP_ATTACHED_*: a stock loader's program on the spine device itself */
	bool has_idle_program; /* that program is in generic mode, and spine.ko does not run it */
	bool has_fallback;     /* for that program, spine.ko stands in for a missing entry program */
	bool reads_index;      /* that program may read ingress_ifindex */
	bool is_unlocked;      /* see link_set_lock(); false if spine.ko has no lock */
};

struct link_lower {
	char name[IF_NAMESIZE];
	bool up;
	uint32_t program; /* ID of its XDP program, or 0 */
};

#define LINK_STACK_UNKNOWN (1u << 31) /* spine.ko is too old to report it */

/* All return 0 or -errno with error. limit 0: the kernel's default; port: for messages by UDP, 0: none. */
int link_make(const char *name, const char *lower, uint32_t limit, uint16_t port, struct keel_buffer *error);
/* Dedicates a CPU to the device; repeating it pins new receive threads. */
int link_set_cpu(const char *name, uint32_t cpu, struct keel_buffer *error);
/* While it is locked, spine.ko keeps the entry program's link attached. */
int link_set_lock(const char *name, bool is_locked, struct keel_buffer *error);
int link_remove(const char *name, struct keel_buffer *error);
/* visit: 0, or another number, which ends it and is returned. */
int link_each(int (*visit)(const struct link *link, void *arg), void *arg, struct keel_buffer *error);
/* The device of kind spine of that name. */
int link_find(const char *name, struct link *out, struct keel_buffer *error);
/* The lower device of @link, which is in this namespace. */
int link_query_lower(const struct link *link, struct link_lower *out, struct keel_buffer *error);

#endif
