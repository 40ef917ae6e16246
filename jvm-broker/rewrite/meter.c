// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/meter.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/classfile/name.h"
#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/allocation.h"
#include "jvm-broker/rewrite/call.h"
#include "jvm-broker/rewrite/recursion.h"

#define REFERENCE 4 /* octets of a reference in an array, as HotSpot has them up to 32 GB */
#define HEADER 16   /* octets of an array without its elements */
#define NAME_MAX 256

/* clang-format off */
/* Methods of the Meter */
#define TICKS(X) \
	X(TICK,    "tick",     "()V") \
	X(OBJECT,  "allocate", "()V") \
	X(ARRAY,   "allocate", "(II)V") \
	X(OCTETS,  "allocate", "(J)V") \
	X(START,   "start",    "(Ljava/lang/Object;)V") \
	X(OPEN,    "open",     "()V")

/* What opens files and connections, and starts programs; NULL: any method of the class */
static const struct {
	const char *owner, *name;
} openers[] = {
	{ "java/io/FileInputStream", "<init>" }, { "java/io/FileOutputStream", "<init>" }, { "java/io/RandomAccessFile", "<init>" },
	{ "java/io/FileReader", "<init>" }, { "java/io/FileWriter", "<init>" }, { "java/io/PrintWriter", "<init>" },
	{ "java/util/zip/ZipFile", "<init>" }, { "java/util/jar/JarFile", "<init>" },
	{ "java/net/Socket", "<init>" }, { "java/net/ServerSocket", "<init>" }, { "java/net/DatagramSocket", "<init>" },
	{ "java/net/MulticastSocket", "<init>" }, { "java/net/ServerSocket", "accept" },
	{ "java/net/URL", "openStream" }, { "java/net/URL", "openConnection" },
	{ "java/nio/channels/FileChannel", "open" }, { "java/nio/channels/AsynchronousFileChannel", "open" },
	{ "java/nio/channels/SocketChannel", "open" }, { "java/nio/channels/ServerSocketChannel", "open" },
	{ "java/nio/channels/DatagramChannel", "open" }, { "java/nio/channels/Selector", "open" }, { "java/nio/channels/Pipe", "open" },
	{ "java/nio/file/Files", "newInputStream" }, { "java/nio/file/Files", "newOutputStream" }, { "java/nio/file/Files", "newByteChannel" },
	{ "java/nio/file/Files", "newBufferedReader" }, { "java/nio/file/Files", "newBufferedWriter" },
	{ "java/nio/file/Files", "newDirectoryStream" }, { "java/nio/file/Files", "lines" }, { "java/nio/file/Files", "list" },
	{ "java/nio/file/Files", "walk" }, { "java/lang/Runtime", "exec" }, { "java/lang/ProcessBuilder", "start" },
};

/* What the error that a tick throws runs itself: a tick in it would throw while it is made */
static const char *const untouched[] = { "java/lang/Object", "java/lang/Throwable", "java/lang/Error" };
/* clang-format on */

enum tick {
#define X(name, text, descriptor) name,
	TICKS(X)
#undef X
		TICKS_N
};

static const struct {
	const char *name, *descriptor;
} ticks[] = {
#define X(name, text, descriptor) { text, descriptor },
	TICKS(X)
#undef X
};

struct metering {
	struct rewrite *r;
	const char *package;
	const struct rewrite_meter_options *options;
	const bool *entry_ticks;   /* for each method; NULL: all get one */
	uint16_t methods[TICKS_N]; /* 0: not asked for yet */
	uint32_t n;
	const int64_t *charges; /* of the current method (allocation.h); NULL: memory is not counted */
};

/* The index of a Meter's method; 0: the pool failed */
static uint16_t method_of(struct metering *m, enum tick which)
{
	char owner[NAME_MAX];

	if (!m->methods[which]) {
		snprintf(owner, sizeof(owner), "%s%s%s", m->package,
			 m->options->domain ? REWRITE_DOMAIN_METER : rewrite_runtime_name(REWRITE_RUNTIME_METER),
			 m->options->domain ?: "");
		m->methods[which] = classfile_pool_member(&m->r->pool, CLASSFILE_METHODREF, owner, ticks[which].name,
							  ticks[which].descriptor);
	}
	return m->methods[which];
}

/* Has the Meter called before an instruction; n octets before the call push its arguments, a slot each. */
static int tick(struct metering *m, unsigned method, uint32_t pc, enum rewrite_place place, enum tick which,
		const uint8_t *before, uint32_t n)
{
	uint8_t octets[8];

	if (n)
		memcpy(octets, before, n);
	rewrite_put_indexed(octets + n, CLASSFILE_OP_INVOKESTATIC, method_of(m, which));
	m->n++;
	return m->r->pool.failed ?: rewrite_insert(m->r, (uint16_t)method, (uint16_t)pc, place, n, octets, n + 3);
}

/* ---- arrays ------------------------------------------------------------------------------------------------------------------------------ */

/* Octets of an element; 'base' as in a descriptor */
static uint8_t width_of(uint8_t base)
{
	switch (base) {
	case 'Z':
	case 'B':
		return 1;
	case 'C':
	case 'S':
		return 2;
	case 'J':
	case 'D':
		return 8;
	default:
		return REFERENCE;
	}
}

/* The length is on the stack. */
static int tick_array(struct metering *m, unsigned method, uint32_t pc, uint8_t width)
{
	const uint8_t before[] = { CLASSFILE_OP_DUP, CLASSFILE_OP_BIPUSH, width };

	return tick(m, method, pc, REWRITE_BEFORE, ARRAY, before, sizeof(before));
}

/* Several lengths are: a guard multiplies them, and makes the array. In an interface that can have none it counts as an object. */
static int tick_arrays(struct metering *m, unsigned method, const uint8_t *code, uint32_t pc)
{
	const struct classfile *c = m->r->from;
	const uint8_t dimensions = code[pc + 3];
	const struct classfile_text type = classfile_name_of(c, classfile_u16(code + pc + 1));
	uint8_t octets[14 * UINT8_MAX + 16], call[4] = { 0 }; /* the last is a nop */
	struct rewrite_body body = { .octets = octets,
				     .max_stack = (uint16_t)(dimensions + 6),
				     .max_locals = dimensions };
	struct keel_buffer descriptor;
	uint16_t guard;
	int ret;

	if (type.len <= dimensions || (c->access & CLASSFILE_INTERFACE && c->major < STATIC_CODE_SINCE))
		return tick(m, method, pc, REWRITE_BEFORE, OBJECT, NULL, 0);
	/* level by level: the arrays above take memory where the last ones are empty, too */
	octets[body.len++] = CLASSFILE_OP_LCONST_1;
	for (unsigned i = 0; i < dimensions; i++) {
		octets[body.len++] = CLASSFILE_OP_ILOAD;
		octets[body.len++] = (uint8_t)i;
		octets[body.len++] = CLASSFILE_OP_I2L;
		octets[body.len++] = CLASSFILE_OP_LMUL;
		octets[body.len++] = CLASSFILE_OP_DUP2;
		octets[body.len++] = CLASSFILE_OP_BIPUSH;
		octets[body.len++] = i + 1 < dimensions ? REFERENCE + HEADER : width_of(type.data[dimensions]);
		octets[body.len++] = CLASSFILE_OP_I2L;
		octets[body.len++] = CLASSFILE_OP_LMUL;
		body.len += rewrite_put_indexed(octets + body.len, CLASSFILE_OP_INVOKESTATIC, method_of(m, OCTETS));
	}
	octets[body.len++] = CLASSFILE_OP_POP2;
	for (unsigned i = 0; i < dimensions; i++) {
		octets[body.len++] = CLASSFILE_OP_ILOAD;
		octets[body.len++] = (uint8_t)i;
	}
	memcpy(octets + body.len, code + pc, 4);
	body.len += 4;
	octets[body.len++] = CLASSFILE_OP_ARETURN;
	keel_buffer_init(&descriptor, 0);
	keel_buffer_putc(&descriptor, '(');
	for (unsigned i = 0; i < dimensions; i++)
		keel_buffer_putc(&descriptor, 'I');
	keel_buffer_putc(&descriptor, ')');
	keel_buffer_append(&descriptor, type.data, type.len);
	ret = keel_buffer_text(&descriptor)
		      ? rewrite_add_guard(m->r, 0, (const char *)descriptor.data, &body, NULL, &guard)
		      : -ENOMEM;
	keel_buffer_free(&descriptor);
	if (ret)
		return ret;
	m->n++;
	rewrite_put_indexed(call, CLASSFILE_OP_INVOKESTATIC, guard);
	return rewrite_patch(m->r, (uint32_t)(code + pc - c->data), call, sizeof(call));
}

/* ---- loops ------------------------------------------------------------------------------------------------------------------------------- */

/* Does the branch or switch lead to itself, or back? */
static bool leads_back(const uint8_t *code, uint32_t pc)
{
	struct classfile_switch s;

	switch (classfile_opcode_operands[code[pc]]) {
	case CLASSFILE_OPERANDS_BRANCH:
		return classfile_s16(code + pc + 1) <= 0;
	case CLASSFILE_OPERANDS_BRANCH_WIDE:
		return classfile_s32(code + pc + 1) <= 0;
	case CLASSFILE_OPERANDS_TABLESWITCH:
	case CLASSFILE_OPERANDS_LOOKUPSWITCH:
		classfile_switch_read(code, pc, &s);
		for (uint32_t i = 0; i < s.n && s.target > 0; i++)
			if (classfile_switch_target(&s, i) <= 0)
				return true;
		return s.target <= 0;
	default:
		/* subroutines that call others twice run twice as often as these, and no branch leads back */
		return code[pc] == CLASSFILE_OP_RET ||
		       (code[pc] == CLASSFILE_OP_WIDE && code[pc + 1] == CLASSFILE_OP_RET);
	}
}

/* A local's load or store, or one by another instruction: its octets, 0 if it is none */
static uint32_t moves(const struct classfile_code *code, uint32_t pc, unsigned opcode, unsigned first)
{
	if (pc >= code->len)
		return 0;
	if (code->octets[pc] >= first && code->octets[pc] < first + 4)
		return 1;
	if (code->octets[pc] == opcode && pc + 2 <= code->len)
		return 2;
	return code->octets[pc] == CLASSFILE_OP_WIDE && pc + 4 <= code->len && code->octets[pc + 1] == opcode ? 4 : 0;
}

/*
 * The handler that compilers make for synchronized blocks: astore, aload, monitorexit, aload, athrow. It covers itself, and a tick before it would throw while the
 * lock is held, which no just-in-time compiler puts up with.
 */
static bool releases_lock(const struct classfile_code *code, uint32_t pc)
{
	uint32_t n = moves(code, pc, CLASSFILE_OP_ASTORE, CLASSFILE_OP_ASTORE_0);

	pc += n;
	n = n ? moves(code, pc, CLASSFILE_OP_ALOAD, CLASSFILE_OP_ALOAD_0) : 0;
	pc += n;
	if (!n || pc >= code->len || code->octets[pc] != CLASSFILE_OP_MONITOREXIT)
		return false;
	n = moves(code, ++pc, CLASSFILE_OP_ALOAD, CLASSFILE_OP_ALOAD_0);
	pc += n;
	return n && pc < code->len && code->octets[pc] == CLASSFILE_OP_ATHROW;
}

/* Handlers that lie before the end of what they cover; several rows may name one. */
static int tick_handlers(struct metering *m, unsigned method, const struct classfile_code *code)
{
	uint8_t *ticked = keel_arena_zeroed(m->r->pool.arena, code->len / 8 + 1, 1);
	int ret = ticked ? 0 : -ENOMEM;

	for (unsigned i = 0; i < code->handlers_n && !ret; i++) {
		const struct classfile_handler h = classfile_code_handler(code, i);

		if (h.handler >= h.end || h.handler >= code->len || ticked[h.handler / 8] >> h.handler % 8 & 1 ||
		    releases_lock(code, h.handler))
			continue;
		ticked[h.handler / 8] |= (uint8_t)(1 << h.handler % 8);
		ret = tick(m, method, h.handler, REWRITE_ONWARD, TICK, NULL, 0);
	}
	return ret;
}

/* ---- instructions ------------------------------------------------------------------------------------------------------------------------ */

static bool is_start(struct classfile_text name, struct classfile_text descriptor)
{
	return CLASSFILE_TEXT_IS(name, "start") && CLASSFILE_TEXT_IS(descriptor, "()V");
}

/* super.start() in start() was counted where that was called. */
static bool may_start(const struct classfile *c, unsigned method, uint8_t opcode)
{
	if (opcode != CLASSFILE_OP_INVOKESPECIAL)
		return opcode != CLASSFILE_OP_INVOKESTATIC;
	return !is_start(classfile_utf8(c, c->methods[method].name), classfile_utf8(c, c->methods[method].descriptor));
}

/* An override counts where it calls super.accept() or creates its Socket. An unknown class always counts. */
static bool inherits_accept(const struct metering *m, const struct classfile_reference_parts *callee)
{
	if (!CLASSFILE_TEXT_IS(callee->name, "accept") || !CLASSFILE_TEXT_IS(callee->descriptor, "()Ljava/net/Socket;"))
		return false;
	return !m->options->inherited || m->options->inherited(m->options->hierarchy, callee) != REWRITE_MATCH_NO;
}

static int tick_call(struct metering *m, unsigned method, const uint8_t *code, uint32_t pc)
{
	static const uint8_t dup = CLASSFILE_OP_DUP;
	struct classfile_reference_parts callee;

	if (classfile_reference(m->r->from, classfile_u16(code + pc + 1), &callee))
		return -EINVAL;
	if (is_start(callee.name, callee.descriptor) && may_start(m->r->from, method, code[pc]))
		return tick(m, method, pc, REWRITE_BEFORE, START, &dup, 1);
	if (inherits_accept(m, &callee))
		return tick(m, method, pc, REWRITE_BEFORE, OPEN, NULL, 0);
	for (size_t i = 0; i < sizeof(openers) / sizeof(*openers); i++)
		if (classfile_text_is(callee.name, openers[i].name, strlen(openers[i].name)) &&
		    classfile_text_is(callee.owner_name, openers[i].owner, strlen(openers[i].owner)))
			return tick(m, method, pc, REWRITE_BEFORE, OPEN, NULL, 0);
	return 0;
}

static int tick_allocation(struct metering *m, unsigned method, const uint8_t *code, uint32_t pc)
{
	const int64_t charge = m->options->allocations ? m->charges[pc] : ALLOCATION_MERGED;
	uint8_t push[3];

	if (charge == ALLOCATION_MERGED)
		return 0;
	if (code[pc] == CLASSFILE_OP_MULTIANEWARRAY)
		return tick_arrays(m, method, code, pc);
	if (charge == ALLOCATION_VARIABLE)
		return tick_array(m, method, pc, rewrite_allocation_width(code + pc));
	if (charge == ALLOCATION_OBJECT_BYTES)
		return tick(m, method, pc, REWRITE_BEFORE, OBJECT, NULL, 0);
	rewrite_put_indexed(push, CLASSFILE_OP_LDC2_W,
			    classfile_pool_value64(&m->r->pool, CLASSFILE_LONG, (uint64_t)charge));
	return tick(m, method, pc, REWRITE_BEFORE, OCTETS, push, sizeof(push));
}

static int tick_instruction(struct metering *m, unsigned method, const uint8_t *code, uint32_t pc)
{
	switch (code[pc]) {
	case CLASSFILE_OP_NEW:
	case CLASSFILE_OP_NEWARRAY:
	case CLASSFILE_OP_ANEWARRAY:
	case CLASSFILE_OP_MULTIANEWARRAY:
		return tick_allocation(m, method, code, pc);
	case CLASSFILE_OP_INVOKEVIRTUAL:
	case CLASSFILE_OP_INVOKESPECIAL:
	case CLASSFILE_OP_INVOKESTATIC:
	case CLASSFILE_OP_INVOKEINTERFACE:
		return tick_call(m, method, code, pc);
	default:
		return leads_back(code, pc) ? tick(m, method, pc, REWRITE_ONWARD, TICK, NULL, 0) : 0;
	}
}

static int meter_method(struct metering *m, unsigned method)
{
	struct classfile_code code;
	uint32_t n;
	int ret = classfile_code_read(m->r->from, &m->r->from->methods[method], &code);

	if (!ret && code.len > UINT16_MAX)
		ret = -EINVAL;
	if (!ret && m->options->allocations)
		ret = rewrite_allocation_plan(&code, m->r->pool.arena, &m->charges);
	if (!ret && (!m->entry_ticks || m->entry_ticks[method]))
		ret = tick(m, method, 0, REWRITE_ENTRY, TICK, NULL, 0);
	for (uint32_t pc = 0; !ret && pc < code.len; pc += n) {
		n = classfile_instruction_length(code.octets, pc, code.len);
		ret = n ? tick_instruction(m, method, code.octets, pc) : -EINVAL;
	}
	return ret ?: tick_handlers(m, method, &code);
}

/* Is it the runtime's, or what its error is made of? */
static bool is_untouched(const struct metering *m)
{
	const struct classfile_text name = classfile_name_of(m->r->from, m->r->from->this_class);

	for (size_t i = 0; i < sizeof(untouched) / sizeof(*untouched); i++)
		if (classfile_text_is(name, untouched[i], strlen(untouched[i])))
			return true;
	return rewrite_runtime_has(m->package, name);
}

enum rewrite_reason rewrite_meter(struct rewrite *r, const char *package, uint32_t *ticks_n)
{
	return rewrite_meter_selected(r, package, &(struct rewrite_meter_options){ .allocations = true }, ticks_n);
}

enum rewrite_reason rewrite_meter_selected(struct rewrite *r, const char *package,
					   const struct rewrite_meter_options *options, uint32_t *ticks_n)
{
	struct metering m = { .r = r, .package = package, .options = options };
	const char *domain = options->domain;
	int ret = 0;

	if (strlen(package) > REWRITE_PACKAGE_MAX || strlen(domain ?: "") > REWRITE_DOMAIN_MAX)
		return REWRITE_REASON_TEXT;
	if (domain) {
		m.entry_ticks = rewrite_recursion_plan(r->from, r->pool.arena);
		ret = m.entry_ticks ? 0 : -ENOMEM;
	}
	for (unsigned i = 0; i < r->from->methods_n && !ret && !is_untouched(&m); i++)
		if (r->from->methods[i].code)
			ret = meter_method(&m, i);
	if (!ret && ticks_n)
		*ticks_n = m.n;
	return rewrite_reason_of(ret);
}
