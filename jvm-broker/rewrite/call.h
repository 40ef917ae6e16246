/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Inside the folder: the call of a hook, as octets that can be inserted. */
#ifndef JVM_BROKER_REWRITE_CALL_H
#define JVM_BROKER_REWRITE_CALL_H

#include "jvm-broker/rewrite/hook.h"

struct rewrite_call {
	uint8_t octets[8];
	uint32_t len;
	unsigned stack; /* slots it needs */
};

/* The hook's method in the pool; 0: there is no hook, or the pool failed. */
uint16_t rewrite_hook_index(struct rewrite *r, const struct rewrite_hook *hook);
/* Calls it; told: with the String "owner.name:descriptor". If the pool failed, it says so. */
struct rewrite_call rewrite_call_make(struct rewrite *r, uint16_t hook, bool told, struct classfile_text owner,
				      struct classfile_text name, struct classfile_text descriptor);

/* A reference to a field or method of the class itself; 0 if the pool failed. */
uint16_t rewrite_own_member(struct rewrite *r, uint16_t name, const char *descriptor);
/* Runs straight code, which ends with a return, at the start of the class's initializer. 0 or -errno. */
int rewrite_add_initializer(struct rewrite *r, const struct rewrite_body *body);

/*
 * Appends a private static synthetic method guard$N, with more flags: *name (may be NULL) is the index of its name,
 * *method what a call names. 0 or -errno.
 */
int rewrite_add_guard(struct rewrite *r, uint16_t flags, const char *descriptor, const struct rewrite_body *body,
		      uint16_t *name, uint16_t *method);

/* Puts an opcode and the index behind it; returns 3, the octets they take. */
static inline uint32_t rewrite_put_indexed(uint8_t *to, uint8_t opcode, uint16_t index)
{
	to[0] = opcode;
	to[1] = (uint8_t)(index >> 8);
	to[2] = (uint8_t)index;
	return 3;
}

#endif
