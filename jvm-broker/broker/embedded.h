/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds classes, ZIPs and compressed data at any offset of data whose own format is unknown, such as an installer. */
#ifndef JVM_BROKER_BROKER_EMBEDDED_H
#define JVM_BROKER_BROKER_EMBEDDED_H

#include "jvm-broker/broker/unpack.h"

#define EMBEDDED_CLASS_MAJOR_MIN 45 /* a universal Mach-O file has the same magic number, and a small count here */

/* Is there a plausible header before the ZIP that java finds in the data, if any? */
bool embedded_is_possible(const uint8_t *data, size_t len);
/* Is it exactly one class file, with bytecode? The JDK's ct.sym holds classes without, which no JVM would accept. */
bool embedded_is_class(const uint8_t *data, size_t len);
/*
 * As unpack_walk, for what begins in a gap of the unpacked start of the data, or between that start and the ZIP that
 * java finds. A member is named "@OFFSET", or "@OFFSET!/NAME" in compressed data, which is read up to any damage.
 */
int embedded_walk(const uint8_t *data, size_t len, const struct unpack_extent *unpacked, uint64_t *budget,
		  unpack_visitor *visit, void *arg, struct keel_buffer *why);
/*
 * The same for one part of a large member; fails if something continues after that part. Members are named as in the
 * whole member. *resume: is 0 for the first part, and is kept for the next.
 */
int embedded_walk_part(const struct unpack_member *part, size_t *resume, uint64_t *budget, unpack_visitor *visit,
		       void *arg, struct keel_buffer *why);

#endif
