/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The pass that has a class count what it uses, with the runtime's Meter: each call of a method, each round of a loop, what is allocated, threads that are started,
 * files and connections that are opened. When something is used up, each of these places throws, from then on.
 *
 * So control leaves every loop, whatever the class catches: from a place that throws it only moves on in the code, since no handler that
 * lies before a loop's tick covers it.
 */
#ifndef JVM_BROKER_REWRITE_METER_H
#define JVM_BROKER_REWRITE_METER_H

#include "jvm-broker/rewrite/guard.h"
#include "jvm-broker/rewrite/runtime.h"

#define REWRITE_METER_ACCEPT "java.net.ServerSocket.accept"

struct rewrite_meter_options {
	/* Unless NULL, the class calls this domain's meter, and methods that cannot recurse get no tick on entry. */
	const char *domain;
	bool allocations; /* count memory */
	/* Does the class that a call names inherit REWRITE_METER_ACCEPT? NULL: it may. */
	enum rewrite_match (*inherited)(const void *hierarchy, const struct classfile_reference_parts *callee);
	const void *hierarchy;
};

/* Adds the ticks to a list; package: the runtime's, "" or "a/b/"; *ticks (may be NULL) is how many there are. Classes that the meter's own error is made of, and the
 * runtime, are left as they are. NONE, or CODE, POOL_FULL, MEMBERS_FULL or MEMORY. */
enum rewrite_reason rewrite_meter(struct rewrite *r, const char *package, uint32_t *ticks);
/* The same, with options. */
enum rewrite_reason rewrite_meter_selected(struct rewrite *r, const char *package,
					   const struct rewrite_meter_options *options, uint32_t *ticks);

#endif
