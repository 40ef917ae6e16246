// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/certify.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/call.h"

#define TEXT_MAX 65535          /* octets of a String */
#define CLASS_CONSTANT_SINCE 49 /* class file version: ldc loads classes */
#define FRAME_SAME_FAR 251      /* frame_type */

struct certifying {
	struct rewrite *r;
	const struct verify_verdict *verdict;
	const bool *held;
	const char *package;
	struct keel_buffer calls; /* owned: what asks, straight code */
	uint32_t left;
};

/* How the runtime's Certifier is asked: for what must hold a letter; 0: it is not asked */
static char letter_of(const struct certifying *k, const struct verify_obligation *o)
{
	switch (o->kind) {
	case VERIFY_LOADS:
		return 'L';
	case VERIFY_ASSIGNABLE:
		return 'A';
	case VERIFY_INTERFACE:
		return 'I';
	case VERIFY_ABOVE:
		return 'U';
	case VERIFY_PROTECTED_FIELD:
	case VERIFY_PROTECTED_METHOD:
		/* to HotSpot anything is an interface, here too */
		if (k->verdict->interface && !CLASSFILE_TEXT_IS(o->from, "java/lang/Object") && o->from.data[0] != '[')
			return 0;
		return o->kind == VERIFY_PROTECTED_FIELD ? 'F' : 'P';
	case VERIFY_MEETS: /* what comes of classes that met is held against what it is used as */
	default:
		return 0;
	}
}

static bool is_left(const struct certifying *k, uint32_t i)
{
	return !(k->held && k->held[i]) && letter_of(k, &k->verdict->obligations[i]);
}

/* Certifier.certify(This.class, text) */
static void put_call(struct certifying *k, struct keel_buffer *text)
{
	const struct classfile *c = k->r->from;
	struct classfile_pool *pool = &k->r->pool;
	char owner[REWRITE_PACKAGE_MAX + 16];
	uint8_t octets[12];
	uint32_t n;

	if (!text->len)
		return;
	if (c->major >= CLASS_CONSTANT_SINCE) {
		n = rewrite_put_indexed(octets, CLASSFILE_OP_LDC_W, c->this_class);
	} else {
		struct classfile_text name = classfile_name_of(c, c->this_class);
		struct keel_buffer dotted;

		keel_buffer_init(&dotted, 0);
		for (uint32_t i = 0; i < name.len; i++)
			keel_buffer_putc(&dotted, name.data[i] == '/' ? '.' : name.data[i]);
		n = rewrite_put_indexed(octets, CLASSFILE_OP_LDC_W,
					classfile_pool_entry(pool, CLASSFILE_STRING,
							     classfile_pool_utf8(pool, dotted.data, dotted.len), 0));
		n += rewrite_put_indexed(octets + n, CLASSFILE_OP_INVOKESTATIC,
					 classfile_pool_member(pool, CLASSFILE_METHODREF, "java/lang/Class", "forName",
							       "(Ljava/lang/String;)Ljava/lang/Class;"));
		keel_buffer_free(&dotted);
	}
	snprintf(owner, sizeof(owner), "%s%s", k->package, rewrite_runtime_name(REWRITE_RUNTIME_CERTIFIER));
	n += rewrite_put_indexed(octets + n, CLASSFILE_OP_LDC_W,
				 classfile_pool_entry(pool, CLASSFILE_STRING,
						      classfile_pool_utf8(pool, text->data, text->len), 0));
	n += rewrite_put_indexed(octets + n, CLASSFILE_OP_INVOKESTATIC,
				 classfile_pool_member(pool, CLASSFILE_METHODREF, owner, "certify",
						       "(Ljava/lang/Class;Ljava/lang/String;)V"));
	keel_buffer_append(&k->calls, octets, n);
	keel_buffer_clear(text);
}

/* Five words with a dot behind each, which no name has: as few Strings as hold them all */
static int put_calls(struct certifying *k)
{
	const struct verify_verdict *v = k->verdict;
	struct keel_buffer text;
	int ret = 0;

	keel_buffer_init(&text, 0);
	for (uint32_t i = 0; i < v->obligations_n && !ret; i++) {
		const struct verify_obligation *o = &v->obligations[i];
		const struct classfile_text words[] = { o->to, o->from, o->name, o->descriptor };
		const uint32_t len = 6 + o->to.len + o->from.len + o->name.len + o->descriptor.len;

		if (!is_left(k, i))
			continue;
		if (len > TEXT_MAX)
			ret = -EMSGSIZE;
		if (text.len + len > TEXT_MAX)
			put_call(k, &text);
		keel_buffer_putc(&text, (uint8_t)letter_of(k, o));
		keel_buffer_putc(&text, '.');
		for (unsigned w = 0; w < 4; w++) {
			keel_buffer_append(&text, words[w].data, words[w].len);
			keel_buffer_putc(&text, '.');
		}
		k->left++;
	}
	put_call(k, &text);
	ret = ret ?: text.failed ?: k->calls.failed;
	keel_buffer_free(&text);
	return ret ?: k->r->pool.failed;
}

/* ---- interfaces -------------------------------------------------------------------------------------------------------------------------- */

static int certify_initialization(struct certifying *k)
{
	struct rewrite_body body = { .max_stack = 2 };

	keel_buffer_putc(&k->calls, CLASSFILE_OP_RETURN);
	body.octets = k->calls.data;
	body.len = (uint32_t)k->calls.len;
	return k->calls.failed ?: rewrite_add_initializer(k->r, &body);
}

/* ---- classes ----------------------------------------------------------------------------------------------------------------------------- */

#define FLAG "guard$certified"

/* A name that no constant of the class has: else its own code could set the flag. */
static uint16_t name_flag(struct rewrite *r)
{
	struct keel_buffer name;
	uint16_t index;

	keel_buffer_init(&name, 0);
	keel_buffer_puts(&name, FLAG);
	for (unsigned i = 1; i < r->from->constants_n; i++) {
		const struct classfile_text text = classfile_utf8(r->from, (uint16_t)i);

		if (text.len < strlen(FLAG) || memcmp(text.data, FLAG, strlen(FLAG)))
			continue;
		while (name.len <= text.len && !name.failed)
			keel_buffer_putc(&name, '$');
	}
	r->pool.failed = r->pool.failed ?: name.failed;
	index = classfile_pool_utf8(&r->pool, name.data, name.len);
	keel_buffer_free(&name);
	return index;
}

/*
 * private static void guard$N() {
 *	if (!guard$certified) {
 *		Certifier.certify(This.class, "...");
 *		guard$certified = true;
 *	}
 * }
 */
static int make_guard(struct certifying *k, uint16_t *guard)
{
	struct classfile_pool *pool = &k->r->pool;
	const uint16_t name = name_flag(k->r), type = classfile_pool_utf8(pool, "Z", 1),
		       field = classfile_pool_entry(pool, CLASSFILE_FIELDREF, k->r->from->this_class,
						    classfile_pool_entry(pool, CLASSFILE_NAME_AND_TYPE, name, type));
	const uint32_t end = 6 + (uint32_t)k->calls.len + 4;
	const uint8_t frames[] = { 0, 1, FRAME_SAME_FAR, (uint8_t)(end >> 8), (uint8_t)end };
	struct rewrite_body body = { .max_stack = 2, .frames = frames, .frames_len = sizeof(frames) };
	struct keel_buffer code;
	uint8_t octets[6];
	int ret;

	if (end > INT16_MAX)
		return -E2BIG;
	keel_buffer_init(&code, 0);
	rewrite_put_indexed(octets, CLASSFILE_OP_GETSTATIC, field);
	rewrite_put_indexed(octets + 3, CLASSFILE_OP_IFNE, (uint16_t)(end - 3));
	keel_buffer_append(&code, octets, 6);
	keel_buffer_append(&code, k->calls.data, k->calls.len);
	octets[0] = CLASSFILE_OP_ICONST_1;
	rewrite_put_indexed(octets + 1, CLASSFILE_OP_PUTSTATIC, field);
	octets[4] = CLASSFILE_OP_RETURN;
	keel_buffer_append(&code, octets, 5);
	body.octets = code.data;
	body.len = (uint32_t)code.len;
	ret = code.failed
		      ?: rewrite_add_field(k->r, CLASSFILE_PRIVATE | CLASSFILE_STATIC | CLASSFILE_SYNTHETIC, name, type,
					   0);
	ret = ret ?: rewrite_add_guard(k->r, 0, "()V", &body, NULL, guard);
	keel_buffer_free(&code);
	return ret;
}

/* At the entry of each method in which something is left: places stand in the order of methods. */
static int certify_methods(struct certifying *k)
{
	const struct verify_verdict *v = k->verdict;
	uint32_t last = VERIFY_NOWHERE;
	uint8_t call[3];
	uint16_t guard;
	int ret = make_guard(k, &guard);

	rewrite_put_indexed(call, CLASSFILE_OP_INVOKESTATIC, guard);
	for (uint32_t i = 0; i < v->places_n && !ret; i++) {
		const uint16_t method = v->places[i].method;

		if (method == last || method == VERIFY_NOWHERE || !is_left(k, v->places[i].obligation))
			continue;
		ret = rewrite_insert(k->r, method, 0, REWRITE_ENTRY, 0, call, sizeof(call));
		last = method;
	}
	return ret;
}

enum rewrite_reason rewrite_certify(struct rewrite *r, const struct verify_verdict *verdict, const bool *held,
				    const char *package, uint32_t *left)
{
	struct certifying k = { .r = r, .verdict = verdict, .held = held, .package = package };
	int ret;

	if (strlen(package) > REWRITE_PACKAGE_MAX)
		return REWRITE_REASON_TEXT;
	keel_buffer_init(&k.calls, 0);
	ret = put_calls(&k);
	if (!ret && k.left)
		ret = verdict->interface ? certify_initialization(&k) : certify_methods(&k);
	keel_buffer_free(&k.calls);
	if (!ret && left)
		*left = k.left;
	return rewrite_reason_of(ret);
}
