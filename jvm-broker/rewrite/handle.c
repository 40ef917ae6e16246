// SPDX-License-Identifier: GPL-2.0-or-later
/* Method handles that lead to guards: loaded by instructions, and given to bootstrap methods. */
#include "jvm-broker/rewrite/guarding.h"

#include <errno.h>

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"

static bool is_guarded_handle(const struct guarding *g, uint16_t index)
{
	return classfile_tag_of(g->r->from, index) == CLASSFILE_METHOD_HANDLE && g->wanted[index];
}

static bool handle_is_deferred(const struct guarding *g, uint16_t index)
{
	return is_guarded_handle(g, index) && g->deferred[g->r->from->constants[index].a];
}

/* A handle on a guard of its own for what another leads to; *handle 0: there can be none. captured: the class of a receiver that is known */
static int guard_handle(struct guarding *g, uint16_t index, struct classfile_text captured, bool is_bootstrap,
			uint16_t *handle)
{
	const struct classfile *c = g->r->from;
	const struct classfile_constant *from = &c->constants[index];
	struct rewrite_renamed renamed = { from->a, 0, from->kind };
	struct classfile_text receiver = { NULL, 0 };
	struct classfile_reference_parts callee;
	uint16_t guard;
	int ret;

	*handle = 0;
	if (classfile_reference(c, from->a, &callee))
		return -EINVAL;
	/* arrays have a public clone(), other objects one that is protected */
	if (CLASSFILE_TEXT_IS(callee.owner_name, "java/lang/Object") && CLASSFILE_TEXT_IS(callee.name, "clone"))
		return 0;
	if (from->kind != CLASSFILE_REF_INVOKE_STATIC && from->kind != CLASSFILE_REF_NEW_INVOKE_SPECIAL)
		receiver = captured.len                                 ? captured
			   : from->kind == CLASSFILE_REF_INVOKE_SPECIAL ? classfile_name_of(c, c->this_class)
									: callee.owner_name;
	ret = guarding_make(g, from->kind, from->a, receiver, is_bootstrap, &guard, &renamed.guard);
	if (ret || guard == GUARD_BEFORE)
		return ret;
	g->n += !handle_is_deferred(g, index);
	ret = keel_buffer_append(&g->renamed, &renamed, sizeof(renamed));
	if (ret)
		return ret;
	*handle = classfile_pool_method_handle(&g->r->pool, CLASSFILE_REF_INVOKE_STATIC, guard);
	return g->r->pool.failed;
}

/* ldc has an octet for its index, in which a new one seldom fits: two nops, and an ldc_w before them */
int guarding_constant(struct guarding *g, unsigned method, const uint8_t *code, uint32_t pc)
{
	const bool wide = code[pc] == CLASSFILE_OP_LDC_W;
	const uint16_t index = wide ? classfile_u16(code + pc + 1) : code[pc + 1];
	static const uint8_t nops[2];
	uint16_t handle;
	uint8_t load[3];
	int ret;

	if (!is_guarded_handle(g, index))
		return 0;
	if (handle_is_deferred(g, index))
		return guarding_call_before(g, method, pc, g->r->from->constants[index].a);
	ret = guard_handle(g, index, (struct classfile_text){ NULL, 0 }, false, &handle);
	if (ret)
		return ret;
	if (!handle)
		return guarding_call_before(g, method, pc, g->r->from->constants[index].a);
	rewrite_put_indexed(load, CLASSFILE_OP_LDC_W, handle);
	if (wide)
		return rewrite_patch(g->r, guarding_offset(g, code + pc), load, sizeof(load));
	return rewrite_insert(g->r, (uint16_t)method, (uint16_t)pc, REWRITE_BEFORE, 0, load, sizeof(load))
		       ?: rewrite_patch(g->r, guarding_offset(g, code + pc), nops, sizeof(nops));
}

/* What the instructions of each bootstrap method have on the stack first */
static int look_at_captures(struct guarding *g)
{
	const struct classfile *c = g->r->from;

	for (uint32_t i = 1; i < c->constants_n; i++) {
		struct classfile_text class = { NULL, 0 };
		struct classfile_reference_parts parts;
		struct classfile_signature signature;
		struct classfile_type type;
		struct capture *capture;

		if (c->constants[i].tag == CLASSFILE_DYNAMIC && c->constants[i].a < g->captures_n)
			g->captures[c->constants[i].a].constant = true;
		if (c->constants[i].tag != CLASSFILE_INVOKE_DYNAMIC || c->constants[i].a >= g->captures_n)
			continue;
		if (classfile_reference(c, i, &parts) || classfile_signature_parse(parts.descriptor, &signature))
			return -EINVAL;
		if (classfile_signature_next(&signature, &type))
			class = type.dimensions ? type.text : type.name;
		capture = &g->captures[c->constants[i].a];
		capture->mixed |= capture->known && class.len + capture->class.len &&
				  !classfile_text_equal(class, capture->class);
		capture->class = class;
		capture->known = true;
	}
	return 0;
}

/* The check before an invokedynamic covers one handle, and a dynamic constant has no such place. */
static int capture_set_handle(struct capture *capture, uint16_t index)
{
	if (capture->constant || (capture->handle && capture->handle != index))
		return -ENOTSUP;
	capture->handle = index;
	return 0;
}

/* An index among those of a bootstrap method */
static int guard_argument(struct guarding *g, const uint8_t *at, struct capture *capture, bool references,
			  bool is_bootstrap)
{
	const uint16_t index = classfile_u16(at);
	uint8_t octets[2];
	uint16_t handle = 0;
	int ret = 0;

	if (!is_guarded_handle(g, index))
		return 0;
	/* a static method must take just what is captured, where one with a receiver may take more */
	if (!references || !(capture->mixed || handle_is_deferred(g, index)))
		ret = guard_handle(g, index, references ? capture->class : (struct classfile_text){ NULL, 0 },
				   is_bootstrap, &handle);
	if (ret)
		return ret;
	if (!handle)
		return capture_set_handle(capture, index);
	octets[0] = (uint8_t)(handle >> 8);
	octets[1] = (uint8_t)handle;
	return rewrite_patch(g->r, guarding_offset(g, at), octets, 2);
}

/* Does the bootstrap method make objects of method references and lambdas? */
static bool makes_references(const struct classfile *c, uint16_t handle)
{
	const struct classfile_constant *method = classfile_constant(c, handle, CLASSFILE_METHOD_HANDLE);
	struct classfile_reference_parts parts;

	return method && !classfile_reference(c, method->a, &parts) &&
	       CLASSFILE_TEXT_IS(parts.owner_name, "java/lang/invoke/LambdaMetafactory");
}

/* Bootstrap methods and their arguments */
int guarding_bootstraps(struct guarding *g)
{
	const struct classfile *c = g->r->from;
	struct classfile_bootstraps list;
	struct classfile_bootstrap b;
	struct classfile_attribute a;
	int ret, more;

	if (classfile_attribute_find(c, classfile_class_attributes(c), CLASSFILE_ATTR_BOOTSTRAP_METHODS, &a) <= 0)
		return 0;
	if (classfile_bootstraps_read(c, &a, &list))
		return -EINVAL;
	g->captures_n = list.n;
	g->captures = keel_arena_zeroed(g->r->pool.arena, list.n, sizeof(*g->captures));
	if (!g->captures)
		return -ENOMEM;
	ret = look_at_captures(g);
	for (uint32_t i = 0; !ret && (more = classfile_bootstraps_next(&list, &b)); i++) {
		const bool references = more > 0 && makes_references(c, b.method);

		if (more < 0)
			return more;
		/* Most deferred methods are not guarded, so a call site keeps its bootstrap method. */
		if (handle_is_deferred(g, b.method) && !g->captures[i].constant)
			g->captures[i].handle = references ? 0 : b.method;
		else /* the method's index and the number of arguments stand before these */
			ret = guard_argument(g, b.arguments - 4, &g->captures[i], false, true);
		for (unsigned k = 0; k < b.arguments_n && !ret; k++)
			ret = guard_argument(g, b.arguments + 2 * (size_t)k, &g->captures[i], references, false);
	}
	return ret;
}

/* An invokedynamic whose bootstrap method has a handle that no guard can stand for */
int guarding_dynamic(struct guarding *g, unsigned method, const uint8_t *code, uint32_t pc)
{
	const struct classfile *c = g->r->from;
	const struct classfile_constant *k =
		classfile_constant(c, classfile_u16(code + pc + 1), CLASSFILE_INVOKE_DYNAMIC);

	if (!k || k->a >= g->captures_n || !g->captures[k->a].handle)
		return 0;
	g->n += !handle_is_deferred(g, g->captures[k->a].handle);
	return guarding_call_before(g, method, pc, c->constants[g->captures[k->a].handle].a);
}
