// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/serial.h"

#include <errno.h>

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/call.h"

#define FIRST 5          /* octets before the first row: the name is read */
#define ROW 14           /* octets for each renamed method */
#define ROWS_MAX 4000    /* of a method */
#define FRAME_APPEND 252 /* frame_type: one local more */
#define SERIALIZED "java/lang/invoke/SerializedLambda"

/* What $deserializeLambda$ asks of the method that a lambda calls */
enum question { KIND, CLASS, NAME, SIGNATURE, QUESTIONS_N };

static const struct {
	const char *name, *descriptor;
} questions[] = {
	[KIND] = { "getImplMethodKind", "()I" },
	[CLASS] = { "getImplClass", "()Ljava/lang/String;" },
	[NAME] = { "getImplMethodName", "()Ljava/lang/String;" },
	[SIGNATURE] = { "getImplMethodSignature", "()Ljava/lang/String;" },
};

/* Puts what the answer is for a method, and returns it: four octets. */
static void put_answer(struct rewrite *r, const struct rewrite_renamed *renamed, enum question question, uint8_t *to)
{
	const struct classfile *c = r->from;
	const struct classfile_constant *member = &c->constants[renamed->member], *type = &c->constants[member->b];
	const uint16_t text = question == CLASS  ? c->constants[member->a].a
			      : question == NAME ? type->a
						 : (uint16_t)type->b;

	if (question == KIND) {
		to[0] = CLASSFILE_OP_NOP;
		to[1] = CLASSFILE_OP_BIPUSH;
		to[2] = renamed->kind;
		to[3] = CLASSFILE_OP_IRETURN;
		return;
	}
	rewrite_put_indexed(to, CLASSFILE_OP_LDC_W, classfile_pool_entry(&r->pool, CLASSFILE_STRING, text, 0));
	to[3] = CLASSFILE_OP_ARETURN;
}

/*
 * static String guard$N(SerializedLambda l) {
 *	String name = l.getImplMethodName();
 *	if (name.equals("guard$3"))
 *		return "println";
 *	...
 *	return l.getImplMethodName();
 * }
 */
static int make_reader(struct rewrite *r, const struct rewrite_renamed *renamed, uint32_t n, enum question question,
		       uint16_t *reader)
{
	struct classfile_pool *pool = &r->pool;
	const uint16_t asked = classfile_pool_member(pool, CLASSFILE_METHODREF, SERIALIZED, questions[question].name,
						     questions[question].descriptor),
		       name = classfile_pool_member(pool, CLASSFILE_METHODREF, SERIALIZED, questions[NAME].name,
						    questions[NAME].descriptor),
		       equals = classfile_pool_member(pool, CLASSFILE_METHODREF, "java/lang/String", "equals",
						      "(Ljava/lang/Object;)Z"),
		       string = classfile_pool_named(pool, CLASSFILE_CLASS, "java/lang/String");
	const uint32_t len = FIRST + n * ROW + 5, frames_len = 2 + 6 + (n - 1);
	uint8_t *code = keel_arena_take(pool->arena, len + frames_len), *at = code, *frames = code + len;

	if (!code)
		return -ENOMEM;
	*at++ = CLASSFILE_OP_ALOAD_0;
	at += rewrite_put_indexed(at, CLASSFILE_OP_INVOKEVIRTUAL, name);
	*at++ = CLASSFILE_OP_ASTORE_1;
	for (uint32_t i = 0; i < n; i++, at += 4) {
		*at++ = CLASSFILE_OP_ALOAD_1;
		at += rewrite_put_indexed(at, CLASSFILE_OP_LDC_W,
					  classfile_pool_entry(pool, CLASSFILE_STRING, renamed[i].guard, 0));
		at += rewrite_put_indexed(at, CLASSFILE_OP_INVOKEVIRTUAL, equals);
		at += rewrite_put_indexed(at, CLASSFILE_OP_IFEQ, 7);
		put_answer(r, &renamed[i], question, at);
	}
	*at++ = CLASSFILE_OP_ALOAD_0;
	at += rewrite_put_indexed(at, CLASSFILE_OP_INVOKEVIRTUAL, asked);
	*at = question == KIND ? CLASSFILE_OP_IRETURN : CLASSFILE_OP_ARETURN;
	/* a frame behind each row: the name is a local from the first on */
	frames[0] = (uint8_t)(n >> 8);
	frames[1] = (uint8_t)n;
	rewrite_put_indexed(frames + 2, FRAME_APPEND, FIRST + ROW);
	rewrite_put_indexed(frames + 5, CLASSFILE_FRAME_OBJECT, string);
	memset(frames + 8, ROW - 1, n - 1);
	return rewrite_add_guard(r, 0,
				 question == KIND ? "(L" SERIALIZED ";)I" : "(L" SERIALIZED ";)Ljava/lang/String;",
				 &(struct rewrite_body){ 2, 2, code, len, frames, frames_len }, NULL, reader);
}

/* Which question a call asks; QUESTIONS_N: none */
static unsigned question_of(const struct classfile *c, const uint8_t *instruction)
{
	struct classfile_reference_parts callee;
	unsigned q = 0;

	if (instruction[0] != CLASSFILE_OP_INVOKEVIRTUAL ||
	    classfile_reference(c, classfile_u16(instruction + 1), &callee) ||
	    !CLASSFILE_TEXT_IS(callee.owner_name, SERIALIZED))
		return QUESTIONS_N;
	while (q < QUESTIONS_N && !classfile_text_is(callee.name, questions[q].name, strlen(questions[q].name)))
		q++;
	return q;
}

/* Has the method ask the class's own readers. */
static int follow(struct rewrite *r, const struct classfile_member *method, const struct rewrite_renamed *renamed,
		  uint32_t n)
{
	const struct classfile *c = r->from;
	uint16_t readers[QUESTIONS_N] = { 0 };
	struct classfile_code code;
	uint32_t length;
	uint8_t call[3];
	int ret = classfile_code_read(c, method, &code);

	for (uint32_t pc = 0; pc < code.len && !ret; pc += length) {
		unsigned q;

		length = classfile_instruction_length(code.octets, pc, code.len);
		if (!length)
			return -EINVAL;
		q = question_of(c, code.octets + pc);
		if (q == QUESTIONS_N)
			continue;
		if (!readers[q])
			ret = make_reader(r, renamed, n, q, &readers[q]);
		rewrite_put_indexed(call, CLASSFILE_OP_INVOKESTATIC, readers[q]);
		if (!ret)
			ret = rewrite_patch(r, (uint32_t)(code.octets - c->data) + pc, call, sizeof(call));
	}
	return ret;
}

int rewrite_follow_serialized(struct rewrite *r, const struct rewrite_renamed *renamed, uint32_t n)
{
	const struct classfile *c = r->from;

	for (unsigned i = 0; i < c->methods_n && n; i++)
		if (c->methods[i].code &&
		    CLASSFILE_TEXT_IS(classfile_utf8(c, c->methods[i].name), "$deserializeLambda$"))
			return n > ROWS_MAX ? -E2BIG : follow(r, &c->methods[i], renamed, n);
	return 0;
}
