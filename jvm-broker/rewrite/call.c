// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/call.h"

#include <stdio.h>

#include "jvm-broker/classfile/opcode.h"

/* The String that names a method; 0 if the pool failed. */
static uint16_t name_method(struct rewrite *r, struct classfile_text owner, struct classfile_text name,
			    struct classfile_text descriptor)
{
	struct keel_buffer text;
	uint16_t index;

	keel_buffer_init(&text, 0);
	keel_buffer_append(&text, owner.data, owner.len);
	keel_buffer_putc(&text, '.');
	keel_buffer_append(&text, name.data, name.len);
	keel_buffer_putc(&text, ':');
	keel_buffer_append(&text, descriptor.data, descriptor.len);
	if (text.failed && !r->pool.failed)
		r->pool.failed = text.failed;
	index = classfile_pool_entry(&r->pool, CLASSFILE_STRING, classfile_pool_utf8(&r->pool, text.data, text.len), 0);
	keel_buffer_free(&text);
	return index;
}

uint16_t rewrite_hook_index(struct rewrite *r, const struct rewrite_hook *hook)
{
	return !hook->owner ? 0
			    : classfile_pool_member(&r->pool, CLASSFILE_METHODREF, hook->owner, hook->name,
						    hook->told ? "(Ljava/lang/String;)V" : "()V");
}

struct rewrite_call rewrite_call_make(struct rewrite *r, uint16_t hook, bool told, struct classfile_text owner,
				      struct classfile_text name, struct classfile_text descriptor)
{
	struct rewrite_call call = { .stack = told };
	const uint16_t text = told ? name_method(r, owner, name, descriptor) : 0;

	if (told && text <= UINT8_MAX) {
		call.octets[call.len++] = CLASSFILE_OP_LDC;
		call.octets[call.len++] = (uint8_t)text;
	} else if (told) {
		call.len = rewrite_put_indexed(call.octets, CLASSFILE_OP_LDC_W, text);
	}
	call.len += rewrite_put_indexed(call.octets + call.len, CLASSFILE_OP_INVOKESTATIC, hook);
	return call;
}

uint16_t rewrite_own_member(struct rewrite *r, uint16_t name, const char *descriptor)
{
	const uint16_t type = classfile_pool_utf8(&r->pool, descriptor, strlen(descriptor));
	uint8_t tag = r->from->access & CLASSFILE_INTERFACE ? CLASSFILE_INTERFACE_METHODREF : CLASSFILE_METHODREF;

	if (descriptor[0] != '(')
		tag = CLASSFILE_FIELDREF;
	return classfile_pool_entry(&r->pool, tag, r->from->this_class,
				    classfile_pool_entry(&r->pool, CLASSFILE_NAME_AND_TYPE, name, type));
}

int rewrite_add_initializer(struct rewrite *r, const struct rewrite_body *body)
{
	const struct classfile *c = r->from;

	for (unsigned i = 0; i < c->methods_n; i++)
		if (c->methods[i].code && CLASSFILE_TEXT_IS(classfile_utf8(c, c->methods[i].name), "<clinit>"))
			return rewrite_insert(r, (uint16_t)i, 0, REWRITE_ENTRY, body->max_stack, body->octets,
					      body->len - 1);
	return rewrite_add_method(r, CLASSFILE_STATIC, classfile_pool_utf8(&r->pool, "<clinit>", 8),
				  classfile_pool_utf8(&r->pool, "()V", 3), body);
}

int rewrite_add_guard(struct rewrite *r, uint16_t flags, const char *descriptor, const struct rewrite_body *body,
		      uint16_t *name, uint16_t *method)
{
	const struct classfile *c = r->from;
	struct classfile_pool *pool = &r->pool;
	uint16_t text, type;
	char named[16];

	/* no two have the same number, in a class that is changed again neither */
	text = classfile_pool_utf8(pool, named,
				   (size_t)snprintf(named, sizeof(named), "guard$%u", c->methods_n + r->methods_n));
	type = classfile_pool_utf8(pool, descriptor, strlen(descriptor));
	*method = rewrite_own_member(r, text, descriptor);
	if (name)
		*name = text;
	return rewrite_add_method(r, CLASSFILE_PRIVATE | CLASSFILE_STATIC | CLASSFILE_SYNTHETIC | flags, text, type,
				  body);
}
