/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private to this directory: merges the meter calls for allocations of constant size, one call per basic block. */
#ifndef JVM_BROKER_REWRITE_ALLOCATION_H
#define JVM_BROKER_REWRITE_ALLOCATION_H

#include "jvm-broker/rewrite/rewrite.h"

#define ALLOCATION_OBJECT_BYTES 16
#define ALLOCATION_VARIABLE 0  /* not an allocation of constant size */
#define ALLOCATION_MERGED (-1) /* charged earlier in its basic block, or empty */

/* Bytes per element of the array that a newarray or anewarray instruction creates. */
uint8_t rewrite_allocation_width(const uint8_t *instruction);

/*
 * Returns, in *charges, one value per code offset: the bytes to charge before that instruction, ALLOCATION_VARIABLE or
 * ALLOCATION_MERGED. The array comes from the arena. Returns 0, -EINVAL for malformed code, or -ENOMEM.
 */
int rewrite_allocation_plan(const struct classfile_code *code, struct keel_arena *arena, const int64_t **charges);

#endif
