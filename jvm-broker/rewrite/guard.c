// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/guarding.h"

#include <errno.h>

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/opcode.h"

#define FIRST_KIND CLASSFILE_REF_INVOKE_VIRTUAL
#define KINDS_N 5 /* of calls: enum classfile_reference from 5 on */

/*
 * The class that a guard of a virtual method takes as receiver; {NULL, 0}: none would do. A method of a superclass in another package may be protected, and
 * then receivers are of this class (JVMS 4.10.1.8). The verdict knows which others there are: one of the superclass itself says that the method
 * is not protected; if there are none at all, all receivers are of this class.
 */
static struct classfile_text receiver_of(const struct guarding *g, const struct classfile_reference_parts *callee)
{
	const struct classfile *c = g->r->from;
	const struct classfile_text this = classfile_name_of(c, c->this_class), none = { NULL, 0 };
	const bool object = CLASSFILE_TEXT_IS(callee->owner_name, "java/lang/Object");
	bool others = false;

	if (object && (CLASSFILE_TEXT_IS(callee->name, "clone") || CLASSFILE_TEXT_IS(callee->name, "finalize")))
		return none; /* arrays are among the receivers */
	if (object || callee->owner_name.data[0] == '[' || CLASSFILE_TEXT_IS(g->verdict->above, "java/lang/Object") ||
	    classfile_text_equal(this, callee->owner_name))
		return callee->owner_name;
	for (uint32_t i = 0; i < g->verdict->obligations_n; i++) {
		const struct verify_obligation *o = &g->verdict->obligations[i];

		if (o->kind != VERIFY_PROTECTED_METHOD || !classfile_text_equal(o->to, callee->owner_name) ||
		    !classfile_text_equal(o->name, callee->name) ||
		    !classfile_text_equal(o->descriptor, callee->descriptor))
			continue;
		if (classfile_text_equal(o->from, o->to))
			return callee->owner_name;
		others = true;
	}
	return others ? none : this;
}

/* The guard for calls of that kind, made when it is first asked for */
static int guard_of(struct guarding *g, unsigned kind, uint16_t index, uint16_t *guard)
{
	const struct classfile *c = g->r->from;
	uint16_t *made = &g->made[(kind - FIRST_KIND) * (size_t)c->constants_n + index];
	struct classfile_text receiver = { NULL, 0 };
	struct classfile_reference_parts callee;
	int ret = *made ? 0 : classfile_reference(c, index, &callee);

	if (!*made && !ret) {
		if (kind == CLASSFILE_REF_INVOKE_VIRTUAL)
			receiver = receiver_of(g, &callee);
		else if (kind == CLASSFILE_REF_INVOKE_INTERFACE)
			receiver = callee.owner_name;
		else if (kind == CLASSFILE_REF_INVOKE_SPECIAL)
			receiver = classfile_name_of(c, c->this_class);
		ret = guarding_make(g, kind, index, receiver, false, made, NULL);
	}
	*guard = *made;
	return ret;
}

static int guard_call(struct guarding *g, unsigned method, const uint8_t *code, uint32_t pc)
{
	static const uint8_t kinds[] = { CLASSFILE_REF_INVOKE_VIRTUAL, CLASSFILE_REF_INVOKE_SPECIAL,
					 CLASSFILE_REF_INVOKE_STATIC, CLASSFILE_REF_INVOKE_INTERFACE };
	const struct classfile *c = g->r->from;
	const uint16_t index = classfile_u16(code + pc + 1);
	uint8_t call[5] = { 0 }; /* nothing else, nop, behind the call */
	uint16_t guard = GUARD_BEFORE;
	int ret = 0;

	if (g->deferred[index])
		return guarding_call_before(g, method, pc, index);
	g->n++;
	if (!CLASSFILE_TEXT_IS(classfile_utf8(c, c->constants[c->constants[index].b].a), "<init>"))
		ret = guard_of(g, kinds[code[pc] - CLASSFILE_OP_INVOKEVIRTUAL], index, &guard);
	if (ret)
		return ret;
	if (guard == GUARD_BEFORE)
		return guarding_call_before(g, method, pc, index);
	rewrite_put_indexed(call, CLASSFILE_OP_INVOKESTATIC, guard);
	return rewrite_patch(g->r, guarding_offset(g, code + pc), call,
			     code[pc] == CLASSFILE_OP_INVOKEINTERFACE ? 5 : 3);
}

/* ---- the class --------------------------------------------------------------------------------------------------------------------------- */

static int guard_code(struct guarding *g, unsigned method)
{
	struct classfile_code code;
	uint32_t n;
	int ret = classfile_code_read(g->r->from, &g->r->from->methods[method], &code);

	for (uint32_t pc = 0; !ret && pc < code.len; pc += n) {
		const uint8_t opcode = code.octets[pc];

		n = classfile_instruction_length(code.octets, pc, code.len);
		if (!n || code.len > UINT16_MAX)
			return -EINVAL;
		if (opcode >= CLASSFILE_OP_INVOKEVIRTUAL && opcode <= CLASSFILE_OP_INVOKEINTERFACE) {
			if (classfile_tag_of(g->r->from, classfile_u16(code.octets + pc + 1)) &&
			    g->wanted[classfile_u16(code.octets + pc + 1)])
				ret = guard_call(g, method, code.octets, pc);
		} else if (opcode == CLASSFILE_OP_LDC || opcode == CLASSFILE_OP_LDC_W) {
			ret = guarding_constant(g, method, code.octets, pc);
		} else if (opcode == CLASSFILE_OP_INVOKEDYNAMIC) {
			ret = guarding_dynamic(g, method, code.octets, pc);
		}
	}
	return ret;
}

static bool class_declares(const struct classfile *c, const struct classfile_reference_parts *callee)
{
	if (callee->owner != c->this_class)
		return false;
	for (unsigned i = 0; i < c->methods_n; i++)
		if (c->methods[i].name == callee->name_at && c->methods[i].descriptor == callee->descriptor_at)
			return true;
	return false;
}

static enum rewrite_match callee_match(const struct guarding *g, const struct classfile_reference_parts *callee)
{
	const struct classfile *c = g->r->from;
	enum rewrite_match match;

	if (g->given->wanted(g->given->arg, callee))
		return REWRITE_MATCH_YES;
	if (!g->given->inherited || CLASSFILE_TEXT_IS(callee->name, "<init>") || class_declares(c, callee))
		return REWRITE_MATCH_NO;
	/* JLS 10.7: an array has a clone() of its own. */
	if (callee->owner_name.data[0] == '[' && CLASSFILE_TEXT_IS(callee->name, "clone"))
		return REWRITE_MATCH_NO;
	match = g->given->inherited(g->given->hierarchy, callee);
	/* An old interface cannot hold the methods of a run-time check, so its initializer fails closed. */
	if (match == REWRITE_MATCH_UNKNOWN && c->access & CLASSFILE_INTERFACE && c->major < STATIC_CODE_SINCE)
		return REWRITE_MATCH_YES;
	return match;
}

/* Which methods of the pool are to be guarded, and handles on them; returns how many methods. */
static uint32_t choose(struct guarding *g)
{
	const struct classfile *c = g->r->from;
	const char *hook = g->given->hook.owner;
	struct classfile_reference_parts callee;
	uint32_t n = 0;

	for (uint32_t i = 1; i < c->constants_n; i++) {
		const unsigned tag = c->constants[i].tag;
		enum rewrite_match match;

		if ((tag != CLASSFILE_METHODREF && tag != CLASSFILE_INTERFACE_METHODREF) ||
		    classfile_reference(c, i, &callee) || classfile_text_is(callee.owner_name, hook, strlen(hook)))
			continue;
		match = callee_match(g, &callee);
		g->wanted[i] = match != REWRITE_MATCH_NO;
		g->deferred[i] = match == REWRITE_MATCH_UNKNOWN;
		n += g->wanted[i];
	}
	for (uint32_t i = 1; i < c->constants_n && n; i++)
		if (c->constants[i].tag == CLASSFILE_METHOD_HANDLE && c->constants[i].kind >= FIRST_KIND)
			g->wanted[i] = g->wanted[c->constants[i].a];
	return n;
}

static int guard_class(struct guarding *g)
{
	const struct classfile *c = g->r->from;
	int ret;

	g->made = keel_arena_zeroed(g->r->pool.arena, KINDS_N * (size_t)c->constants_n, sizeof(*g->made));
	if (!g->made)
		return -ENOMEM;
	g->hook = rewrite_hook_index(g->r, &g->given->hook);
	ret = guarding_bootstraps(g);
	for (unsigned i = 0; i < c->methods_n && !ret; i++)
		if (c->methods[i].code)
			ret = guard_code(g, i);
	if (!ret)
		ret = rewrite_follow_serialized(g->r, (const struct rewrite_renamed *)g->renamed.data,
						g->renamed.len / sizeof(struct rewrite_renamed));
	if (!ret)
		ret = guarding_deferred_add(g);
	return ret ?: g->r->pool.failed;
}

enum rewrite_reason rewrite_guard_calls(struct rewrite *r, const struct verify_verdict *verdict,
					const struct rewrite_guards *guards, uint32_t *guarded)
{
	struct guarding g = { .r = r, .verdict = verdict, .given = guards };
	const struct classfile *c = r->from;
	int ret = 0;

	if (CLASSFILE_TEXT_IS(classfile_name_of(c, c->this_class), "java/lang/Object"))
		return REWRITE_REASON_NONE;
	g.wanted = keel_arena_zeroed(r->pool.arena, c->constants_n, sizeof(*g.wanted));
	g.deferred = keel_arena_zeroed(r->pool.arena, c->constants_n, sizeof(*g.deferred));
	g.checked = keel_arena_zeroed(r->pool.arena, c->constants_n, sizeof(*g.checked));
	if (!g.wanted || !g.deferred || !g.checked)
		return REWRITE_REASON_MEMORY;
	keel_buffer_init(&g.renamed, 0);
	if (choose(&g))
		ret = guard_class(&g);
	keel_buffer_free(&g.renamed);
	if (!ret && guarded)
		*guarded = g.n;
	return rewrite_reason_of(ret);
}
