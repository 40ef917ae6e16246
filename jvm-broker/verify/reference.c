// SPDX-License-Identifier: GPL-2.0-or-later
/* Instructions that name a constant (JVMS 4.10.1.9): loads of constants, fields, calls, objects. */
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/verify/checker.h"

#define ONE_OF(tag) (1u << CLASSFILE_##tag)

static inline uint16_t index_of(const struct checker *k)
{
	return classfile_u16(k->code.octets + k->pc + 1);
}

static int fail_tag(struct checker *k, uint16_t index)
{
	return checker_fail(k, index && index < k->c->constants_n ? VERIFY_AXIOM_POOL_TAG : VERIFY_AXIOM_POOL_INDEX);
}

static inline int check_tag(struct checker *k, uint16_t index, uint32_t tags)
{
	return tags >> classfile_tag_of(k->c, index) & 1 ? 0 : fail_tag(k, index);
}

/* A Class entry, as a type. It is well formed, or the class would not have been defined. */
static int class_at(struct checker *k, uint16_t index, uint32_t *out)
{
	if (check_tag(k, index, ONE_OF(CLASS)))
		return -1;
	*out = judge_class(k->judge, index);
	return *out != TYPE_TOP ? 0 : checker_fail(k, VERIFY_AXIOM_POOL_TAG);
}

static inline int push_result(struct checker *k, const struct signature *s)
{
	if (!s->results)
		return 0;
	return s->results == 1 ? checker_push(k, s->types[s->n]) : checker_push_2(k, s->types[s->n]);
}

int checker_constant(struct checker *k, uint16_t index, bool wide)
{
	/* by tag: what is loaded, one word or the first of two */
	static const uint32_t types[2][CLASSFILE_PACKAGE + 1] = {
		{ [CLASSFILE_INTEGER] = TYPE_INT,
		  [CLASSFILE_FLOAT] = TYPE_FLOAT,
		  [CLASSFILE_STRING] = TYPE_CLASS(NAME_STRING),
		  [CLASSFILE_CLASS] = TYPE_CLASS(NAME_CLASS),
		  [CLASSFILE_METHOD_HANDLE] = TYPE_CLASS(NAME_METHOD_HANDLE),
		  [CLASSFILE_METHOD_TYPE] = TYPE_CLASS(NAME_METHOD_TYPE) },
		{ [CLASSFILE_LONG] = TYPE_LONG, [CLASSFILE_DOUBLE] = TYPE_DOUBLE },
	};
	const uint32_t type = types[wide][classfile_tag_of(k->c, index)];
	struct classfile_reference_parts parts;
	const struct signature *s;

	if (type)
		return wide ? checker_push_2(k, type) : checker_push(k, type);
	if (check_tag(k, index, ONE_OF(DYNAMIC)))
		return -1;
	if (classfile_reference(k->c, index, &parts))
		return checker_fail(k, VERIFY_AXIOM_POOL_TAG);
	s = judge_signature(k->judge, parts.descriptor_at, false);
	/* JVMS 4.9.1: ldc2_w loads long and double, ldc and ldc_w everything else */
	return s && s->results == (wide ? 2 : 1) ? push_result(k, s) : checker_fail(k, VERIFY_AXIOM_POOL_TAG);
}

static bool may_be_guarded(const struct judge *judge, uint32_t owner, struct classfile_text name, bool method)
{
	if (owner == judge->this_type || !type_is_class(owner))
		return false;
	/* of Object two members are protected; and if that is the superclass nothing else is above this class */
	if (owner == TYPE_OBJECT)
		return method && (CLASSFILE_TEXT_IS(name, "clone") || CLASSFILE_TEXT_IS(name, "finalize"));
	return judge->super_type != TYPE_OBJECT;
}

/* What an entry leads to, the first time that it is asked for */
static const struct member *read_member(struct checker *k, uint16_t index, bool method)
{
	const struct classfile_constant *entry = &k->c->constants[index],
					*type = classfile_constant(k->c, entry->b, CLASSFILE_NAME_AND_TYPE);
	const struct classfile_text name = type ? classfile_utf8(k->c, type->a) : (struct classfile_text){ NULL, 0 };
	struct member *m = keel_arena_take(k->judge->arena, sizeof(*m));

	if (!m) {
		judge_refuse(k->judge, VERIFY_REASON_MEMORY);
		return NULL;
	}
	if (!name.len) {
		checker_fail(k, VERIFY_AXIOM_POOL_TAG);
		return NULL;
	}
	*m = (struct member){ .owner = TYPE_TOP,
			      .index = index,
			      .name = type->a,
			      .interface = entry->tag == CLASSFILE_INTERFACE_METHODREF,
			      .internal = name.data[0] == '<',
			      .constructor = CLASSFILE_TEXT_IS(name, "<init>") };
	if (entry->tag != CLASSFILE_INVOKE_DYNAMIC && class_at(k, entry->a, &m->owner))
		return NULL;
	m->signature = judge_signature(k->judge, (uint16_t)type->b, method);
	if (!m->signature) {
		checker_fail(k, VERIFY_AXIOM_POOL_TAG);
		return NULL;
	}
	m->guarded = may_be_guarded(k->judge, m->owner, name, method);
	return k->judge->cached[index].member = m;
}

/* An entry of one of these tags; NULL: there is none, which was told, or refused. */
static inline const struct member *member_at(struct checker *k, uint32_t tags, bool method)
{
	const uint16_t index = index_of(k);

	if (check_tag(k, index, tags))
		return NULL;
	return k->judge->cached[index].member ?: read_member(k, index, method);
}

/* JVMS 4.10.1.8: a guarded member, on this receiver */
static int oblige_protected(struct checker *k, const struct member *m, uint32_t receiver, bool method)
{
	const struct judge *judge = k->judge;

	if (type_kind(receiver) == TYPE_SET) {
		const struct type_set set = judge->sets[type_name(receiver)];

		for (uint32_t i = 0; i < set.n; i++)
			if (oblige_protected(k, m, TYPE_ARRAY(set.names[i], type_dimensions(receiver)), method))
				return -1;
		return 0;
	}
	if (receiver == judge->this_type || receiver == TYPE_NULL)
		return 0;
	return judge_oblige(k->judge, method ? VERIFY_PROTECTED_METHOD : VERIFY_PROTECTED_FIELD, receiver, m->owner,
			    m->index, k->method, VERIFY_AXIOM_PROTECTED, k->infers ? -1 : (int32_t)k->pc);
}

static inline int check_protected(struct checker *k, const struct member *m, uint32_t receiver, bool method)
{
	return m->guarded ? oblige_protected(k, m, receiver, method) : 0;
}

/* ---- fields ------------------------------------------------------------------------------------------------------------------------- */

/* Is it a field that the class itself declares? */
static bool declares_field(const struct classfile *c, const struct member *m)
{
	const struct classfile_constant *type = &c->constants[c->constants[m->index].b];

	for (unsigned i = 0; i < c->fields_n; i++)
		if ((c->fields[i].name == type->a ||
		     classfile_text_equal(classfile_utf8(c, c->fields[i].name), classfile_utf8(c, type->a))) &&
		    (c->fields[i].descriptor == type->b ||
		     classfile_text_equal(classfile_utf8(c, c->fields[i].descriptor), classfile_utf8(c, type->b))))
			return true;
	return false;
}

static int pop_value(struct checker *k, const struct signature *s)
{
	for (unsigned i = s->results; i; i--)
		if (checker_pop(k, s->types[s->n + i - 1], NULL))
			return -1;
	return 0;
}

/* The object whose field is set. One of its own class may be before the superclass's constructor is called. */
static int pop_holder(struct checker *k, const struct member *m)
{
	uint32_t holder;

	if (!k->depth)
		return checker_fail(k, VERIFY_AXIOM_STACK_UNDERFLOW);
	holder = k->stack[--k->depth];
	if (holder == TYPE_UNINITIALIZED_THIS && m->owner == k->judge->this_type) {
		if (judge_work(k->judge, k->c->fields_n))
			return -1;
		if (declares_field(k->c, m))
			holder = k->judge->this_type;
	}
	return checker_take(k, m->owner, holder) ? -1 : check_protected(k, m, holder, false);
}

/* The inference verifier asks of all operands what kind they are of before it asks for any class; then it looks at the object, and then at what that is given. */
static bool is_kind(uint32_t type, uint32_t given)
{
	return type_kind(type) == TYPE_REFERENCE ? type_in(given, TYPES_REFERENCE) : given == type;
}

static int infer_put_field(struct checker *k, const struct member *m)
{
	const struct signature *s = m->signature;
	uint32_t *value;

	if (k->depth <= s->results)
		return checker_fail(k, VERIFY_AXIOM_STACK_UNDERFLOW);
	k->depth -= s->results;
	value = &k->stack[k->depth];
	/* HotSpot takes both for what they will be */
	if (judge_has(k->judge, VERIFY_QUIRK_THIS_STORED) && m->owner == k->judge->this_type &&
	    value[0] == TYPE_UNINITIALIZED_THIS && value[-1] == TYPE_UNINITIALIZED_THIS && declares_field(k->c, m))
		value[0] = k->judge->this_type;
	for (unsigned i = 0; i < s->results; i++)
		if (!is_kind(s->types[s->n + i], value[i]))
			return checker_fail(k, VERIFY_AXIOM_STACK_TYPE);
	return pop_holder(k, m) ? -1 : checker_take(k, s->types[s->n], value[0]);
}

static int put_field(struct checker *k, const struct member *m)
{
	if (k->infers)
		return infer_put_field(k, m);
	return pop_value(k, m->signature) ? -1 : pop_holder(k, m);
}

static int get_field(struct checker *k, const struct member *m)
{
	uint32_t receiver;

	if (checker_pop(k, m->owner, &receiver) || push_result(k, m->signature))
		return -1;
	return check_protected(k, m, receiver, false);
}

int checker_field(struct checker *k, unsigned opcode)
{
	const bool is_static = opcode == CLASSFILE_OP_GETSTATIC || opcode == CLASSFILE_OP_PUTSTATIC;
	const struct member *m = member_at(k, ONE_OF(FIELDREF), false);

	if (!m)
		return -1;
	if (!is_static && !type_is_class(m->owner))
		return checker_fail(k, VERIFY_AXIOM_OWNER_CLASS);
	switch (opcode) {
	case CLASSFILE_OP_GETSTATIC:
		return push_result(k, m->signature);
	case CLASSFILE_OP_PUTSTATIC:
		return pop_value(k, m->signature);
	case CLASSFILE_OP_GETFIELD:
		return get_field(k, m);
	default:
		return put_field(k, m);
	}
}

/* ---- calls -------------------------------------------------------------------------------------------------------------------------- */

static void construct(struct checker *k, uint32_t from, uint32_t to)
{
	for (uint32_t i = 0; i < k->locals_n; i++)
		if (k->locals[i] == from) {
			k->locals[i] = to;
			checker_touch(k, i);
		}
	for (uint32_t i = 0; i < k->depth; i++)
		if (k->stack[i] == from)
			k->stack[i] = to;
	k->changed = k->active_n;
}

/* A constructor called on this */
static int construct_this(struct checker *k, const struct member *m)
{
	if (m->owner != k->judge->this_type && m->owner != k->judge->super_type)
		return checker_fail(k, VERIFY_AXIOM_INIT_THIS);
	for (uint32_t i = 0; i < k->active_n && !k->infers; i++) {
		const int found = checker_returns(k, classfile_code_handler(&k->code, k->active[i]).handler);

		if (found)
			return found < 0 ? -1 : checker_fail(k, VERIFY_AXIOM_INIT_TRY);
	}
	if (!k->infers && checker_before(k))
		return -1;
	construct(k, TYPE_UNINITIALIZED_THIS, k->judge->this_type);
	k->unfinished = false;
	k->constructed = k->active_n;
	return 0;
}

/* A constructor called on what a new has made */
static int construct_new(struct checker *k, const struct member *m, uint32_t raw)
{
	const uint32_t at = type_name(raw); /* a new stands there: reading frames has seen to it */
	uint32_t type;

	if (class_at(k, classfile_u16(k->code.octets + at + 1), &type))
		return -1;
	if (type != m->owner)
		return checker_fail(k, VERIFY_AXIOM_INIT_CLASS);
	if (check_protected(k, m, type, true) || (!k->infers && checker_before(k)))
		return -1;
	construct(k, raw, type);
	return 0;
}

static int call_init(struct checker *k, const struct member *m)
{
	uint32_t receiver;

	if (checker_pop_in(k, TYPES_ADDRESS, &receiver))
		return -1;
	if (receiver == TYPE_UNINITIALIZED_THIS)
		return construct_this(k, m);
	if (type_kind(receiver) == TYPE_UNINITIALIZED)
		return construct_new(k, m, receiver);
	return checker_fail(k, VERIFY_AXIOM_INIT_OPERAND);
}

static bool implements(const struct checker *k, uint32_t type)
{
	for (unsigned i = 0; i < k->c->interfaces_n; i++) {
		const uint16_t index = classfile_interface(k->c, i);

		if (classfile_tag_of(k->c, index) == CLASSFILE_CLASS && judge_class(k->judge, index) == type)
			return true;
	}
	return false;
}

/* Which methods may invokespecial name? Those of this class, its superclass, its interfaces; of others further up. */
static int check_special(struct checker *k, const struct member *m)
{
	int fits;

	if (m->owner == k->judge->this_type || m->owner == k->judge->super_type)
		return 0;
	if (judge_work(k->judge, k->c->interfaces_n))
		return -1;
	if (implements(k, m->owner))
		return 0;
	fits = checker_assign(k, m->owner, k->judge->this_type, VERIFY_AXIOM_SPECIAL_SUPER);
	if (fits <= 0)
		return fits ? -1 : checker_fail(k, VERIFY_AXIOM_SPECIAL_SUPER);
	return m->interface ? checker_fail(k, VERIFY_AXIOM_SPECIAL_INTERFACE) : 0;
}

static int call_virtual(struct checker *k, const struct member *m)
{
	uint32_t receiver;

	if (checker_pop(k, m->owner, &receiver))
		return -1;
	/* arrays have a public clone() */
	if (m->owner == TYPE_OBJECT && type_is_array(receiver) &&
	    CLASSFILE_TEXT_IS(classfile_utf8(k->c, m->name), "clone"))
		return 0;
	return check_protected(k, m, receiver, true);
}

/* The octets behind the index */
static int check_count(struct checker *k, const struct member *m, unsigned opcode)
{
	const uint8_t *at = k->code.octets + k->pc;

	if (opcode == CLASSFILE_OP_INVOKEINTERFACE) {
		if (at[3] != m->signature->n + 1)
			return checker_fail(k, VERIFY_AXIOM_INTERFACE_COUNT);
		return at[4] ? checker_fail(k, VERIFY_AXIOM_INTERFACE_ZERO) : 0;
	}
	if (opcode == CLASSFILE_OP_INVOKEDYNAMIC && (at[3] || at[4]))
		return checker_fail(k, VERIFY_AXIOM_DYNAMIC_ZERO);
	return 0;
}

static bool is_static_call(unsigned opcode)
{
	return opcode == CLASSFILE_OP_INVOKESTATIC || opcode == CLASSFILE_OP_INVOKEDYNAMIC;
}

static int check_receiver(struct checker *k, const struct member *m, unsigned opcode)
{
	switch (opcode) {
	case CLASSFILE_OP_INVOKESTATIC:
	case CLASSFILE_OP_INVOKEDYNAMIC:
		return 0;
	case CLASSFILE_OP_INVOKEVIRTUAL:
		return call_virtual(k, m);
	case CLASSFILE_OP_INVOKEINTERFACE:
		return checker_pop(k, m->owner, NULL);
	default:
		return m->constructor ? call_init(k, m) : checker_pop(k, k->judge->this_type, NULL);
	}
}

static int check_kinds(struct checker *k, const struct member *m, unsigned opcode)
{
	uint32_t at = k->depth, given;

	for (uint32_t i = m->signature->n; i; i--) {
		if (!at)
			return checker_fail(k, VERIFY_AXIOM_STACK_UNDERFLOW);
		if (!is_kind(m->signature->types[i - 1], k->stack[--at]))
			return checker_fail(k, VERIFY_AXIOM_STACK_TYPE);
	}
	if (is_static_call(opcode))
		return 0;
	if (!at)
		return checker_fail(k, VERIFY_AXIOM_STACK_UNDERFLOW);
	given = k->stack[at - 1];
	if (m->constructor && type_in(given, TYPES_REFERENCE))
		return checker_fail(k, VERIFY_AXIOM_INIT_OPERAND);
	return type_in(given, m->constructor ? TYPES_ADDRESS : TYPES_REFERENCE)
		       ? 0
		       : checker_fail(k, VERIFY_AXIOM_STACK_TYPE);
}

/* Kinds, then the receiver, then the arguments from the first on: of a call with several mistakes the first in this order counts. */
static int infer_call(struct checker *k, const struct member *m, unsigned opcode)
{
	const struct signature *s = m->signature;
	uint32_t first;

	if (check_kinds(k, m, opcode))
		return -1;
	first = k->depth -= s->n;
	if (check_receiver(k, m, opcode))
		return -1;
	for (uint32_t i = 0; i < s->n; i++)
		if (checker_take(k, s->types[i], k->stack[first + i]))
			return -1;
	return 0;
}

static int check_call(struct checker *k, const struct member *m, unsigned opcode)
{
	for (uint32_t i = m->signature->n; i; i--)
		if (checker_pop(k, m->signature->types[i - 1], NULL))
			return -1;
	return check_receiver(k, m, opcode);
}

int checker_call(struct checker *k, unsigned opcode)
{
	uint32_t tags = ONE_OF(METHODREF);
	const struct member *m;

	if (opcode == CLASSFILE_OP_INVOKEINTERFACE)
		tags = ONE_OF(INTERFACE_METHODREF);
	else if (opcode == CLASSFILE_OP_INVOKEDYNAMIC)
		tags = ONE_OF(INVOKE_DYNAMIC);
	else if (opcode != CLASSFILE_OP_INVOKEVIRTUAL && k->c->major >= 52)
		tags |= ONE_OF(INTERFACE_METHODREF);
	m = member_at(k, tags, true);
	if (!m || check_count(k, m, opcode))
		return -1;
	if (m->internal && (opcode != CLASSFILE_OP_INVOKESPECIAL || !m->constructor))
		return checker_fail(k, VERIFY_AXIOM_CALL_INTERNAL);
	if (judge_has(k->judge, VERIFY_QUIRK_CALL_WORDS)) {
		if (k->infers && m->signature->n > 255)
			return checker_fail(k, VERIFY_AXIOM_STACK_OVERFLOW);
	} else if (m->signature->n + !is_static_call(opcode) > 255) {
		return checker_fail(k, VERIFY_AXIOM_METHOD_PARAMETERS);
	}
	if (!m->internal && opcode == CLASSFILE_OP_INVOKESPECIAL && !k->infers && check_special(k, m))
		return -1;
	if (judge_work(k->judge, m->signature->n) || (k->infers ? infer_call : check_call)(k, m, opcode))
		return -1;
	return push_result(k, m->signature);
}

/* ---- objects ------------------------------------------------------------------------------------------------------------------------ */

static int multi_array(struct checker *k, uint32_t type)
{
	const unsigned dimensions = k->code.octets[k->pc + 3];

	if (!type_is_array(type))
		return checker_fail(k, VERIFY_AXIOM_MULTIARRAY_CLASS);
	if (!dimensions || dimensions > type_dimensions(type))
		return checker_fail(k, VERIFY_AXIOM_MULTIARRAY_DIMENSIONS);
	for (unsigned i = 0; i < dimensions; i++)
		if (checker_pop_1(k, TYPE_INT))
			return -1;
	return checker_push(k, type);
}

int checker_class(struct checker *k, unsigned opcode)
{
	uint32_t type;

	if (class_at(k, index_of(k), &type))
		return -1;
	switch (opcode) {
	case CLASSFILE_OP_NEW:
		return type_is_class(type) ? checker_push(k, TYPE_NEW(k->pc)) : checker_fail(k, VERIFY_AXIOM_NEW_CLASS);
	case CLASSFILE_OP_CHECKCAST:
		return checker_pop(k, TYPE_OBJECT, NULL) ? -1 : checker_push(k, type);
	case CLASSFILE_OP_INSTANCEOF:
		return checker_pop(k, TYPE_OBJECT, NULL) ? -1 : checker_push(k, TYPE_INT);
	case CLASSFILE_OP_ANEWARRAY:
		if (checker_pop_1(k, TYPE_INT))
			return -1;
		if (type_dimensions(type) == 255)
			return checker_fail(k, VERIFY_AXIOM_ARRAY_DIMENSIONS);
		return checker_push(k, type + TYPE_DIMENSION);
	default:
		return multi_array(k, type);
	}
}
