// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/failing.h"

#include <errno.h>
#include <string.h>

#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/assembly.h"

#define BODY 11 /* octets: new, dup, ldc_w, invokespecial, athrow */
#define SLOTS_MAX 255

static void put_index(uint8_t *to, uint8_t opcode, uint16_t index)
{
	to[0] = opcode;
	to[1] = (uint8_t)(index >> 8);
	to[2] = (uint8_t)index;
}

static int make_body(struct rewrite *r, const char *error, const char *message, uint8_t *body)
{
	const uint16_t class = classfile_pool_named(&r->pool, CLASSFILE_CLASS, error),
		       text = classfile_pool_named(&r->pool, CLASSFILE_STRING, message),
		       init = classfile_pool_member(&r->pool, CLASSFILE_METHODREF, error, "<init>",
						    "(Ljava/lang/String;)V");

	put_index(body, CLASSFILE_OP_NEW, class);
	body[3] = CLASSFILE_OP_DUP;
	put_index(body + 4, CLASSFILE_OP_LDC_W, text);
	put_index(body + 7, CLASSFILE_OP_INVOKESPECIAL, init);
	body[10] = CLASSFILE_OP_ATHROW;
	return r->pool.failed;
}

enum rewrite_reason rewrite_to_failing(struct rewrite *r, const char *error, const char *message)
{
	const struct classfile *c = r->from;
	uint8_t octets[BODY];
	struct rewrite_body body = { .max_stack = 3, .octets = octets, .len = sizeof(octets) };
	bool initializes = false;
	int ret = make_body(r, error, message, octets);

	for (unsigned i = 0; i < c->methods_n && !ret; i++) {
		const struct classfile_member *m = &c->methods[i];
		struct classfile_signature signature;

		initializes |= CLASSFILE_TEXT_IS(classfile_utf8(c, m->name), "<clinit>");
		if (!m->code)
			continue;
		if (classfile_signature_parse(classfile_utf8(c, m->descriptor), &signature) ||
		    signature.slots > SLOTS_MAX)
			return REWRITE_REASON_CODE;
		body.max_locals = (uint16_t)(signature.slots + !(m->access & CLASSFILE_STATIC));
		ret = rewrite_replace(r, (uint16_t)i, &body);
	}
	body.max_locals = 0;
	if (!ret && !initializes) {
		const uint16_t name = classfile_pool_utf8(&r->pool, "<clinit>", 8),
			       descriptor = classfile_pool_utf8(&r->pool, "()V", 3);

		ret = rewrite_add_method(r, CLASSFILE_STATIC, name, descriptor, &body);
	}
	return rewrite_reason_of(ret);
}

/* The launcher looks for main before it initializes a class; without one it would hide the error. */
static int stub_add_main(struct rewrite *r)
{
	static const char descriptor[] = "([Ljava/lang/String;)V";
	static const uint8_t code[] = { CLASSFILE_OP_RETURN };
	const struct rewrite_body body = { .max_locals = 1, .octets = code, .len = sizeof(code) };
	const uint16_t name = classfile_pool_utf8(&r->pool, "main", 4);

	return rewrite_add_method(r, CLASSFILE_PUBLIC | CLASSFILE_STATIC, name,
				  classfile_pool_utf8(&r->pool, descriptor, sizeof(descriptor) - 1), &body);
}

enum rewrite_reason rewrite_failing_stub(const char *name, const char *error, const char *message,
					 struct keel_arena *arena, struct keel_buffer *out)
{
	enum rewrite_reason reason = REWRITE_REASON_MEMORY;
	struct keel_buffer begun;
	struct classfile c;
	struct rewrite r;

	keel_buffer_init(&begun, 0);
	if (!rewrite_seed(name, "java/lang/Object", 0, arena, &begun) &&
	    !classfile_parse(begun.data, begun.len, arena, &c, NULL) && !rewrite_init(&r, arena, &c)) {
		reason = rewrite_to_failing(&r, error, message) ?: rewrite_reason_of(stub_add_main(&r));
		if (!reason)
			reason = rewrite_emit(&r, out, NULL);
		rewrite_free(&r);
	}
	keel_buffer_free(&begun);
	return reason;
}
