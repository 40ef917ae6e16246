// SPDX-License-Identifier: GPL-2.0-or-later
/* The list of edits. */
#include "jvm-broker/rewrite/rewrite.h"

#include <errno.h>
#include <string.h>

#include "jvm-broker/rewrite/code.h"

static const struct {
	const char *clause, *counter, *text;
} reasons[] = {
#define X(name, clause, counter, text) { clause, counter, text },
	REWRITE_REASONS(X)
#undef X
};

const char *rewrite_reason_counter(enum rewrite_reason reason)
{
	return reasons[reason < REWRITE_REASONS_N ? reason : 0].counter;
}

const char *rewrite_reason_clause(enum rewrite_reason reason)
{
	return reasons[reason < REWRITE_REASONS_N ? reason : 0].clause;
}

const char *rewrite_reason_text(enum rewrite_reason reason)
{
	return reasons[reason < REWRITE_REASONS_N ? reason : 0].text;
}

enum rewrite_reason rewrite_reason_of(int error)
{
	switch (error) {
	case 0:
		return REWRITE_REASON_NONE;
	case -EINVAL:
		return REWRITE_REASON_CODE;
	case -ENOSPC:
		return REWRITE_REASON_POOL_FULL;
	case -EMFILE:
		return REWRITE_REASON_MEMBERS_FULL;
	case -E2BIG:
		return REWRITE_REASON_CODE_FULL;
	case -EMSGSIZE:
		return REWRITE_REASON_TEXT;
	case -ENOTSUP:
		return REWRITE_REASON_BOOTSTRAP;
	default:
		return REWRITE_REASON_MEMORY;
	}
}

int rewrite_init(struct rewrite *r, struct keel_arena *arena, const struct classfile *from)
{
	struct classfile_pool pool;
	const int ret = classfile_pool_init(&pool, arena, from);

	if (ret)
		return ret;
	*r = (struct rewrite){ .from = from, .pool = pool, .sorted = true };
	keel_buffer_init(&r->fields, 0);
	keel_buffer_init(&r->methods, 0);
	keel_buffer_init(&r->insertions, 0);
	keel_buffer_init(&r->inserted, UINT32_MAX);
	return 0;
}

void rewrite_free(struct rewrite *r)
{
	classfile_pool_free(&r->pool);
	keel_buffer_free(&r->fields);
	keel_buffer_free(&r->methods);
	keel_buffer_free(&r->insertions);
	keel_buffer_free(&r->inserted);
}

int rewrite_patch(struct rewrite *r, uint32_t at, const void *octets, uint32_t n)
{
	const struct classfile *c = r->from;

	if (at < c->access_at || at > c->size || n > c->size - at)
		return -EINVAL;
	if (!r->body) {
		r->body = keel_arena_take(r->pool.arena, c->size);
		if (!r->body)
			return -ENOMEM;
		memcpy(r->body, c->data, c->size);
	}
	memcpy(r->body + at, octets, n);
	return 0;
}

unsigned rewrite_drop(struct rewrite *r, enum classfile_attribute_kind kind)
{
	struct classfile_attributes list = classfile_class_attributes(r->from);
	struct classfile_attribute a;
	unsigned n = 0;

	while (classfile_attributes_next(r->from, &list, &a) > 0)
		n += a.kind == kind;
	r->dropped |= (uint64_t)(n != 0) << kind;
	return n;
}

/* Keeps an edit of code with its octets. */
static int keep(struct rewrite *r, struct rewrite_insertion insertion, const void *octets)
{
	const struct rewrite_insertion *last;

	insertion.at = (uint32_t)r->inserted.len;
	if (keel_buffer_append(&r->inserted, octets, insertion.len))
		return r->inserted.failed;
	if (r->insertions.len) {
		last = (const struct rewrite_insertion *)(r->insertions.data + r->insertions.len) - 1;
		if (last->method > insertion.method || (last->method == insertion.method && last->pc > insertion.pc) ||
		    (last->method == insertion.method && last->pc == insertion.pc && last->place > insertion.place))
			r->sorted = false;
	}
	return keel_buffer_append(&r->insertions, &insertion, sizeof(insertion));
}

static bool has_code(const struct rewrite *r, uint16_t method)
{
	return method < r->from->methods_n && r->from->methods[method].code;
}

int rewrite_insert(struct rewrite *r, uint16_t method, uint16_t pc, enum rewrite_place place, unsigned stack,
		   const void *octets, uint32_t n)
{
	if (!has_code(r, method) || !n || n > UINT16_MAX || stack > UINT16_MAX || (place == REWRITE_ENTRY && pc))
		return -EINVAL;
	return keep(r,
		    (struct rewrite_insertion){ .method = method,
						.pc = pc,
						.place = (uint8_t)place,
						.stack = (uint16_t)stack,
						.len = (uint16_t)n },
		    octets);
}

int rewrite_replace(struct rewrite *r, uint16_t method, const struct rewrite_body *body)
{
	if (!has_code(r, method) || !body->len || body->len > UINT16_MAX)
		return -EINVAL;
	return keep(r,
		    (struct rewrite_insertion){ .method = method,
						.place = REWRITE_INSTEAD,
						.stack = body->max_stack,
						.locals = body->max_locals,
						.len = (uint16_t)body->len },
		    body->octets);
}

static void put_member(struct keel_buffer *out, uint16_t access, uint16_t name, uint16_t descriptor,
		       uint16_t attributes)
{
	keel_buffer_be16(out, access);
	keel_buffer_be16(out, name);
	keel_buffer_be16(out, descriptor);
	keel_buffer_be16(out, attributes);
}

int rewrite_add_method(struct rewrite *r, uint16_t access, uint16_t name, uint16_t descriptor,
		       const struct rewrite_body *body)
{
	struct keel_buffer *out = &r->methods;
	const bool framed = body && body->frames_len;
	uint16_t code = 0, frames = 0;

	if (r->from->methods_n + r->methods_n == UINT16_MAX)
		return -EMFILE;
	if (body && (!body->len || body->len > UINT16_MAX))
		return -EINVAL;
	if (body)
		code = classfile_pool_utf8(&r->pool, "Code", 4);
	if (framed)
		frames = classfile_pool_utf8(&r->pool, "StackMapTable", 13);
	if (r->pool.failed)
		return r->pool.failed;
	r->methods_n++;
	put_member(out, access, name, descriptor, body != NULL);
	if (!body)
		return out->failed;
	keel_buffer_be16(out, code);
	keel_buffer_be32(out, 12 + body->len + 8u * body->handlers_n + (framed ? 6 + body->frames_len : 0));
	keel_buffer_be16(out, body->max_stack);
	keel_buffer_be16(out, body->max_locals);
	keel_buffer_be32(out, body->len);
	keel_buffer_append(out, body->octets, body->len);
	keel_buffer_be16(out, body->handlers_n);
	keel_buffer_append(out, body->handlers, 8 * (size_t)body->handlers_n);
	keel_buffer_be16(out, framed);
	if (!framed)
		return out->failed;
	keel_buffer_be16(out, frames);
	keel_buffer_be32(out, body->frames_len);
	return keel_buffer_append(out, body->frames, body->frames_len);
}

int rewrite_add_field(struct rewrite *r, uint16_t access, uint16_t name, uint16_t descriptor, uint16_t value)
{
	uint16_t attribute = 0;

	if (r->from->fields_n + r->fields_n == UINT16_MAX)
		return -EMFILE;
	if (value)
		attribute = classfile_pool_utf8(&r->pool, "ConstantValue", 13);
	if (r->pool.failed)
		return r->pool.failed;
	r->fields_n++;
	put_member(&r->fields, access, name, descriptor, value != 0);
	if (!value)
		return r->fields.failed;
	keel_buffer_be16(&r->fields, attribute);
	keel_buffer_be32(&r->fields, 2);
	return keel_buffer_be16(&r->fields, value);
}
