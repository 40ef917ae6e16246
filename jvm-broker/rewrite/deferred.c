// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Deferred guards: calls whose class has unknown supertypes are matched at run time, once. The code for that goes into
 * the calling class, because a class that is guarded with a site's own hook may run without the runtime classes.
 */
#include "jvm-broker/rewrite/guarding.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/assembly.h"

#define HIDDEN (CLASSFILE_PRIVATE | CLASSFILE_STATIC | CLASSFILE_SYNTHETIC)
#define ARRAY_OF_BYTES 8 /* atype of newarray */

#define STRING "Ljava/lang/String;"
#define CLASS "Ljava/lang/Class;"
#define METHODS "[Ljava/lang/reflect/Method;"
#define DECIDE "([Ljava/lang/Object;" STRING STRING STRING "[BI)Z"
#define MATCHES "(" CLASS STRING STRING STRING CLASS "ILjava/util/HashSet;)Z"
#define DECLARER "(" CLASS STRING STRING CLASS ")" CLASS
#define FIND "(" METHODS STRING STRING "I)" CLASS

/* clang-format off */
/* # stands for the prefix of the names. 4106 is HIDDEN. */
static const char matcher[] =
	/* (array of the named class, name, descriptor, regex, states, slot); a state is 1 unguarded, -1 guarded, 0 open */
	"method 4106 #decide " DECIDE " 8 7 \n"
	"aload 4 | iload 5 | baload | iflt yes \n"
	"from: | aload_0 | invokevirtual java/lang/Object.getClass ()" CLASS "\n"
	"invokevirtual java/lang/Class.getComponentType ()" CLASS " | dup | astore 6 \n"
	"aload_1 | aload_2 | aload_3 | aload 6 | iconst_0 \n"
	"new java/util/HashSet | dup | invokespecial java/util/HashSet.<init> ()V \n"
	"invokestatic .#matches " MATCHES " | ifne yes \n"
	"aload 4 | iload 5 | iconst_1 | bastore | iconst_0 | ireturn \n"
	/* Reflection failed on a class that has a matching supertype: the call is guarded. */
	"unlinked: | pop | goto yes | denied: | pop \n"
	"yes: | aload 4 | iload 5 | iconst_m1 | bastore | iconst_1 | ireturn \n"
	"catch from unlinked unlinked java/lang/LinkageError | catch from unlinked denied java/lang/SecurityException | end \n"

	/* (named class, name, descriptor, regex, a supertype, 0, those visited): as supertypes_match of inherited.c */
	"method 4106 #matches " MATCHES " 8 8 \n"
	"aload 4 | ifnull no | aload 6 | aload 4 \n"
	"invokevirtual java/util/HashSet.add (Ljava/lang/Object;)Z | ifeq no \n"
	"aload 4 | invokevirtual java/lang/Class.getName ()" STRING " | ldc_w . \n"
	"invokevirtual java/lang/String.concat (" STRING ")" STRING " | aload_1 \n"
	"invokevirtual java/lang/String.concat (" STRING ")" STRING " | aload_3 \n"
	"invokevirtual java/lang/String.matches (" STRING ")Z | ifeq next \n"
	/* The supertype is asked first: reflection fails on a class whose optional dependencies are missing. */
	"aload 4 | aload_1 | aload_2 | aload 4 | invokestatic .#declarer " DECLARER " | ifnull next \n"
	"aload_0 | aload_1 | aload_2 | aload_0 | invokestatic .#declarer " DECLARER " | dup | astore 7 | ifnull yes \n"
	"aload 7 | aload 4 | invokevirtual java/lang/Class.isAssignableFrom (" CLASS ")Z | ifne yes \n"
	"next: | iload 5 | aload 4 | invokevirtual java/lang/Class.getInterfaces ()[" CLASS " | arraylength | if_icmpge super \n"
	"aload_0 | aload_1 | aload_2 | aload_3 | aload 4 | invokevirtual java/lang/Class.getInterfaces ()[" CLASS "\n"
	"iload 5 | aaload | iconst_0 | aload 6 | invokestatic .#matches " MATCHES " | ifne yes | iinc 5 1 | goto next \n"
	"super: | aload_0 | aload_1 | aload_2 | aload_3 | aload 4 | invokevirtual java/lang/Class.getSuperclass ()" CLASS "\n"
	"iconst_0 | aload 6 | invokestatic .#matches " MATCHES " | ifne yes \n"
	/* An interface has the methods of Object, but getSuperclass returns null; that of a String is Object. */
	"aload_0 | aload 4 | if_acmpne no | aload_0 | invokevirtual java/lang/Class.isInterface ()Z | ifeq no \n"
	"aload_0 | aload_1 | aload_2 | aload_3 | aload_1 | invokevirtual java/lang/Object.getClass ()" CLASS "\n"
	"invokevirtual java/lang/Class.getSuperclass ()" CLASS " | iconst_0 | aload 6 \n"
	"invokestatic .#matches " MATCHES " | ireturn \n"
	"no: | iconst_0 | ireturn | yes: | iconst_1 | ireturn | end \n"

	/* (named class, name, descriptor, the class again): searches superclasses, then superinterfaces; or null */
	"method 4106 #declarer " DECLARER " 4 5 \n"
	"next: | aload_3 | invokevirtual java/lang/Class.getDeclaredMethods ()" METHODS "\n"
	"aload_1 | aload_2 | iconst_0 | invokestatic .#find " FIND " | dup | astore 4 | ifnull up \n"
	"aload 4 | areturn \n"
	"up: | aload_3 | invokevirtual java/lang/Class.getSuperclass ()" CLASS " | dup | astore_3 | ifnonnull next \n"
	"aload_0 | invokevirtual java/lang/Class.getMethods ()" METHODS "\n"
	"aload_1 | aload_2 | iconst_0 | invokestatic .#find " FIND " | areturn | end \n"

	/* (methods, name, descriptor, 0): the class that declares such a one, or null */
	"method 4106 #find " FIND " 3 5 \n"
	"next: | iload_3 | aload_0 | arraylength | if_icmpge none | aload_0 | iload_3 | aaload | astore 4 | iinc 3 1 \n"
	"aload 4 | invokevirtual java/lang/reflect/Method.getName ()" STRING " | aload_1 \n"
	"invokevirtual java/lang/String.equals (Ljava/lang/Object;)Z | ifeq next \n"
	"aload 4 | invokevirtual java/lang/reflect/Method.getReturnType ()" CLASS "\n"
	"aload 4 | invokevirtual java/lang/reflect/Method.getParameterTypes ()[" CLASS "\n"
	"invokestatic java/lang/invoke/MethodType.methodType (" CLASS "[" CLASS ")Ljava/lang/invoke/MethodType; \n"
	"invokevirtual java/lang/invoke/MethodType.toMethodDescriptorString ()" STRING " | aload_2 \n"
	"invokevirtual java/lang/String.equals (Ljava/lang/Object;)Z | ifeq next \n"
	"aload 4 | invokevirtual java/lang/reflect/Method.getDeclaringClass ()" CLASS " | areturn \n"
	"none: | aconst_null | areturn | end \n";

/* A class creates its states on demand: an initializer would change its serialVersionUID. A race only repeats a match. */
static const char class_states[] =
	"field 4106 #states [B \n"
	"method 4106 #states ()[B 2 1 \n"
	"getstatic .#states [B | dup | astore_0 | ifnull create | aload_0 | areturn \n"
	"create: | invokestatic .#create ()[B | dup | putstatic .#states [B | areturn | end \n";

/* The fields of an interface are public and final. */
static const char interface_states[] =
	"field 4121 #states [B \n"
	"method 4106 #states ()[B 1 0 | getstatic .#states [B | areturn | end \n";
/* clang-format on */

/* The number differs in a class that is rewritten again. */
static uint16_t member_name(struct guarding *g, const char *suffix)
{
	char name[48];
	const int len = snprintf(name, sizeof(name), "guard$%u$%s", g->r->from->methods_n, suffix);

	return classfile_pool_utf8(&g->r->pool, name, (size_t)len);
}

static uint16_t check_name(struct guarding *g, uint16_t index)
{
	char suffix[8];

	snprintf(suffix, sizeof(suffix), "%u", index);
	return member_name(g, suffix);
}

static uint32_t member_put(struct guarding *g, uint8_t *to, uint8_t opcode, uint16_t name, const char *descriptor)
{
	return rewrite_put_indexed(to, opcode, rewrite_own_member(g->r, name, descriptor));
}

static uint32_t string_put(struct guarding *g, uint8_t *to, uint16_t text)
{
	return rewrite_put_indexed(to, CLASSFILE_OP_LDC_W,
				   classfile_pool_entry(&g->r->pool, CLASSFILE_STRING, text, 0));
}

static int method_add(struct guarding *g, uint16_t access, uint16_t name, const char *descriptor,
		      const struct rewrite_body *body)
{
	return rewrite_add_method(g->r, access, name, classfile_pool_utf8(&g->r->pool, descriptor, strlen(descriptor)),
				  body);
}

struct rewrite_call guarding_deferred_call(struct guarding *g, uint16_t index)
{
	struct rewrite_call call = { 0 };

	g->checked[index] = true;
	call.len = member_put(g, call.octets, CLASSFILE_OP_INVOKESTATIC, check_name(g, index), "()V");
	return call;
}

/*
 * if (states()[slot] <= 0 && decide(new Named[0], name, descriptor, regex, states(), slot))
 *	hook();
 *
 * The array resolves the class as the call will, without initializing it, in every class file version.
 */
static int check_add(struct guarding *g, uint16_t index, uint16_t slot, uint16_t regex)
{
	struct classfile_reference_parts callee;
	uint8_t code[64], state[6], frames[3] = { 0, 1 }, *at = code, *branches[2];
	struct rewrite_body body = { .max_stack = 6, .octets = code, .frames = frames, .frames_len = sizeof(frames) };
	struct rewrite_call hook;

	if (classfile_reference(g->r->from, index, &callee))
		return -EINVAL;
	hook = rewrite_call_make(g->r, g->hook, g->given->hook.told, callee.owner_name, callee.name, callee.descriptor);
	member_put(g, state, CLASSFILE_OP_INVOKESTATIC, member_name(g, "states"), "()[B");
	rewrite_put_indexed(state + 3, CLASSFILE_OP_SIPUSH, slot);
	memcpy(at, state, sizeof(state));
	at += sizeof(state);
	*at++ = CLASSFILE_OP_BALOAD;
	branches[0] = at;
	at += 3;
	*at++ = CLASSFILE_OP_ICONST_0;
	at += rewrite_put_indexed(at, CLASSFILE_OP_ANEWARRAY, callee.owner);
	at += string_put(g, at, callee.name_at);
	at += string_put(g, at, callee.descriptor_at);
	at += string_put(g, at, regex);
	memcpy(at, state, sizeof(state));
	at += sizeof(state);
	at += member_put(g, at, CLASSFILE_OP_INVOKESTATIC, member_name(g, "decide"), DECIDE);
	branches[1] = at;
	at += 3;
	memcpy(at, hook.octets, hook.len);
	at += hook.len;
	rewrite_put_indexed(branches[0], CLASSFILE_OP_IFGT, (uint16_t)(at - branches[0]));
	rewrite_put_indexed(branches[1], CLASSFILE_OP_IFEQ, (uint16_t)(at - branches[1]));
	frames[2] = (uint8_t)(at - code); /* same_frame */
	*at++ = CLASSFILE_OP_RETURN;
	body.len = (uint32_t)(at - code);
	return method_add(g, HIDDEN, check_name(g, index), "()V", &body);
}

/* Each check takes several constants, so the pool is full long before n overflows sipush. */
static int states_add(struct guarding *g, uint16_t n)
{
	const uint8_t create[] = { CLASSFILE_OP_SIPUSH,   (uint8_t)(n >> 8), (uint8_t)n,
				   CLASSFILE_OP_NEWARRAY, ARRAY_OF_BYTES,    CLASSFILE_OP_ARETURN };
	const struct rewrite_body body = { .max_stack = 1, .octets = create, .len = sizeof(create) };
	const int ret = method_add(g, HIDDEN, member_name(g, "create"), "()[B", &body);
	uint8_t code[7] = { [6] = CLASSFILE_OP_RETURN };
	const struct rewrite_body initializer = { .max_stack = 1, .octets = code, .len = sizeof(code) };

	if (ret || !(g->r->from->access & CLASSFILE_INTERFACE))
		return ret;
	member_put(g, code, CLASSFILE_OP_INVOKESTATIC, member_name(g, "create"), "()[B");
	member_put(g, code + 3, CLASSFILE_OP_PUTSTATIC, member_name(g, "states"), "[B");
	return rewrite_add_initializer(g->r, &initializer);
}

static int text_assemble(struct guarding *g, const char *members)
{
	struct keel_buffer text = { 0 };
	int ret = -ENOMEM;

	for (const char *c = members; *c; c++)
		if (*c == '#')
			keel_buffer_printf(&text, "guard$%u$", g->r->from->methods_n);
		else
			keel_buffer_putc(&text, (uint8_t)*c);
	if (keel_buffer_text(&text))
		ret = rewrite_assemble(g->r, "", NULL, keel_buffer_text(&text));
	keel_buffer_free(&text);
	return ret;
}

int guarding_deferred_add(struct guarding *g)
{
	const struct classfile *c = g->r->from;
	uint16_t n = 0, regex = 0;
	int ret = 0;

	for (uint32_t i = 1; i < c->constants_n && !ret; i++) {
		if (!g->checked[i])
			continue;
		if (!regex)
			regex = classfile_pool_utf8(&g->r->pool, g->given->regex, strlen(g->given->regex));
		ret = check_add(g, (uint16_t)i, n++, regex);
	}
	if (ret || !n)
		return ret;
	ret = states_add(g, n);
	if (!ret)
		ret = text_assemble(g, c->access & CLASSFILE_INTERFACE ? interface_states : class_states);
	if (!ret)
		ret = text_assemble(g, matcher);
	return ret;
}
