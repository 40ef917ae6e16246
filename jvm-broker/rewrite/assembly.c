// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/assembly.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/classfile/opcode.h"
#include "jvm-broker/rewrite/call.h"

#define LINE_MAX 256
#define WORDS_MAX 6
#define LABELS_MAX 32        /* of a method */
#define CODE_MAX 1024        /* octets of a method */
#define NAME_MAX 512         /* of a class, with its package */
#define FRAMES_SINCE 50      /* class file version */
#define FRAME_SAME_1_FAR 247 /* frame_type */
#define FRAME_SAME_FAR 251

struct label {
	char name[16];
	int at;          /* -1: not yet */
	uint16_t caught; /* of a handler: the class of its exception */
};

struct assembly {
	struct rewrite *r;
	const char *package;
	const int64_t *values;
	bool inside; /* a method */
	uint16_t access, name, descriptor;
	struct rewrite_body body;
	uint8_t code[CODE_MAX], handlers[8 * LABELS_MAX], frames[2 + 6 * LABELS_MAX];
	struct label labels[LABELS_MAX];
	unsigned labels_n;
	struct fix {
		uint32_t from, at; /* of an instruction, and where its two octets are */
		unsigned label;
	} fixes[LABELS_MAX];
	unsigned fixes_n;
};

/* A decimal number */
static int number(const char *word)
{
	const bool negative = *word == '-';
	int n = 0;

	for (word += negative; *word >= '0' && *word <= '9'; word++)
		n = 10 * n + (*word - '0');
	return negative ? -n : n;
}

static void put16(uint8_t *to, int v)
{
	to[0] = (uint8_t)(v >> 8);
	to[1] = (uint8_t)v;
}

/* The number of a label, known already or not; LABELS_MAX: one too many, or too long a name */
static unsigned label(struct assembly *a, const char *name, size_t len)
{
	unsigned i = 0;

	if (len >= sizeof(a->labels[0].name))
		return LABELS_MAX;
	while (i < a->labels_n && (strlen(a->labels[i].name) != len || memcmp(a->labels[i].name, name, len)))
		i++;
	if (i == a->labels_n && i < LABELS_MAX) {
		a->labels[i] = (struct label){ .at = -1 };
		memcpy(a->labels[i].name, name, len);
		a->labels_n++;
	}
	return i;
}

static const char *class_name(const struct assembly *a, const char *word, char *to)
{
	const bool ours = word[0] == '@';

	snprintf(to, NAME_MAX, "%s%s", ours ? a->package : "", word + ours);
	return to;
}

static uint16_t member(struct assembly *a, unsigned opcode, char *word, const char *descriptor)
{
	const bool field = opcode <= CLASSFILE_OP_PUTFIELD;
	char owner[NAME_MAX], *dot = strchr(word, '.');

	if (!dot || !descriptor)
		return 0;
	if (dot == word)
		return rewrite_own_member(a->r, classfile_pool_utf8(&a->r->pool, dot + 1, strlen(dot + 1)), descriptor);
	*dot = '\0';
	return classfile_pool_member(&a->r->pool, field ? CLASSFILE_FIELDREF : CLASSFILE_METHODREF,
				     class_name(a, word, owner), dot + 1, descriptor);
}

/* What an instruction names: a member, a class, or the String that is the rest of its line */
static uint16_t constant(struct assembly *a, unsigned opcode, char **words, char *rest)
{
	const size_t len = strlen(rest);
	char name[NAME_MAX];

	if (opcode == CLASSFILE_OP_LDC_W && rest[0] == '"' && len > 1) {
		rest[len - 1] = '\0';
		rest++;
	}
	if (opcode == CLASSFILE_OP_LDC_W)
		return classfile_pool_named(&a->r->pool, CLASSFILE_STRING, rest);
	if (opcode >= CLASSFILE_OP_GETSTATIC && opcode <= CLASSFILE_OP_INVOKESTATIC)
		return member(a, opcode, words[1], words[2]);
	return classfile_pool_named(&a->r->pool, CLASSFILE_CLASS, class_name(a, words[1], name));
}

static int instruction(struct assembly *a, char **words, int n, char *rest)
{
	uint8_t *at = a->code + a->body.len;
	unsigned opcode = 0, to;
	uint16_t index;

	while (opcode < CLASSFILE_OPCODES_N && strcmp(classfile_opcode_name[opcode], words[0]))
		opcode++;
	if (opcode == CLASSFILE_OPCODES_N || a->body.len + 3 > CODE_MAX)
		return -EINVAL;
	if (n < 2 && classfile_opcode_operands[opcode] != CLASSFILE_OPERANDS_NONE)
		return -EINVAL;
	at[0] = (uint8_t)opcode;
	switch (classfile_opcode_operands[opcode]) {
	case CLASSFILE_OPERANDS_NONE:
		break;
	case CLASSFILE_OPERANDS_BYTE:
	case CLASSFILE_OPERANDS_LOCAL:
		at[1] = (uint8_t)number(words[1]);
		break;
	case CLASSFILE_OPERANDS_INCREMENT:
		at[1] = (uint8_t)number(words[1]);
		at[2] = (uint8_t)(n > 2 ? number(words[2]) : 1);
		break;
	case CLASSFILE_OPERANDS_CONSTANT:
		index = constant(a, opcode, words, rest);
		if (!index)
			return a->r->pool.failed ?: -EINVAL;
		put16(at + 1, index);
		break;
	case CLASSFILE_OPERANDS_BRANCH:
		to = label(a, words[1], strlen(words[1]));
		if (to == LABELS_MAX || a->fixes_n == LABELS_MAX)
			return -EINVAL;
		a->fixes[a->fixes_n++] = (struct fix){ a->body.len, a->body.len + 1, to };
		break;
	default:
		return -EINVAL;
	}
	a->body.len += classfile_opcode_length[opcode];
	return 0;
}

static int handler(struct assembly *a, char **words, int n)
{
	uint8_t *row = a->handlers + 8 * (size_t)a->body.handlers_n;
	char name[NAME_MAX];

	if (n != 5 || a->body.handlers_n == LABELS_MAX)
		return -EINVAL;
	for (unsigned i = 0; i < 3; i++) {
		const unsigned to = label(a, words[1 + i], strlen(words[1 + i]));

		/* which must be behind the code that it speaks of */
		if (to == LABELS_MAX || a->labels[to].at < 0)
			return -EINVAL;
		put16(row + 2 * i, a->labels[to].at);
	}
	put16(row + 6, classfile_pool_named(&a->r->pool, CLASSFILE_CLASS, class_name(a, words[4], name)));
	a->labels[label(a, words[3], strlen(words[3]))].caught = classfile_u16(row + 6);
	a->body.handlers_n++;
	return a->r->pool.failed;
}

static void frames_write(struct assembly *a)
{
	uint8_t *at = a->frames + 2;
	int last = -1, n = 0;

	for (int pc = 0; pc < (int)a->body.len; pc++) {
		for (const struct label *l = a->labels; l < a->labels + a->labels_n && last < pc; l++) {
			if (l->at != pc)
				continue;
			at += rewrite_put_indexed(at, l->caught ? FRAME_SAME_1_FAR : FRAME_SAME_FAR,
						  (uint16_t)(pc - last - 1));
			if (l->caught)
				at += rewrite_put_indexed(at, CLASSFILE_FRAME_OBJECT, l->caught);
			last = pc;
			n++;
		}
	}
	put16(a->frames, n);
	a->body.frames = a->frames;
	a->body.frames_len = n ? (uint32_t)(at - a->frames) : 0;
}

static int end(struct assembly *a)
{
	for (unsigned i = 0; i < a->fixes_n; i++) {
		const struct fix *fix = &a->fixes[i];

		if (a->labels[fix->label].at < 0)
			return -EINVAL;
		put16(a->code + fix->at, a->labels[fix->label].at - (int)fix->from);
	}
	if (a->r->from->major >= FRAMES_SINCE)
		frames_write(a);
	a->inside = false;
	a->body.octets = a->code;
	a->body.handlers = a->handlers;
	return rewrite_add_method(a->r, a->access, a->name, a->descriptor, &a->body);
}

static int begin(struct assembly *a, char **words, int n)
{
	const bool field = !strcmp(words[0], "field");
	uint16_t value = 0;

	if (n < 4 || (!field && (n != 6 || strcmp(words[0], "method"))))
		return -EINVAL;
	a->access = (uint16_t)number(words[1]);
	a->name = classfile_pool_utf8(&a->r->pool, words[2], strlen(words[2]));
	a->descriptor = classfile_pool_utf8(&a->r->pool, words[3], strlen(words[3]));
	if (field) {
		if (n > 4)
			value = classfile_pool_value64(&a->r->pool, CLASSFILE_LONG,
						       (uint64_t)a->values[number(words[4] + 1)]);
		return a->r->pool.failed ?: rewrite_add_field(a->r, a->access, a->name, a->descriptor, value);
	}
	a->body = (struct rewrite_body){ .max_stack = (uint16_t)number(words[4]),
					 .max_locals = (uint16_t)number(words[5]) };
	a->labels_n = a->fixes_n = 0;
	a->inside = true;
	return a->r->pool.failed;
}

static int line(struct assembly *a, char *text)
{
	char *words[WORDS_MAX] = { NULL }, *rest = NULL, copy[LINE_MAX];
	unsigned to;
	size_t len;
	int n = 0;

	memcpy(copy, text, strlen(text) + 1);
	for (char *at = text; n < WORDS_MAX; n++) {
		at += strspn(at, " \t");
		if (!*at)
			break;
		if (n == 1)
			rest = copy + (at - text);
		words[n] = at;
		at += strcspn(at, " \t");
		if (*at)
			*at++ = '\0';
	}
	if (!n)
		return 0;
	if (!a->inside)
		return begin(a, words, n);
	if (!strcmp(words[0], "end"))
		return end(a);
	if (!strcmp(words[0], "catch"))
		return handler(a, words, n);
	len = strlen(words[0]);
	if (words[0][len - 1] != ':')
		return instruction(a, words, n, rest);
	to = label(a, words[0], len - 1);
	if (to == LABELS_MAX)
		return -EINVAL;
	a->labels[to].at = (int)a->body.len;
	return 0;
}

int rewrite_assemble(struct rewrite *r, const char *package, const int64_t *values, const char *text)
{
	struct assembly a = { .r = r, .package = package, .values = values };
	char copy[LINE_MAX];
	int ret = 0;

	while (*text && !ret) {
		const size_t len = strcspn(text, "\n|");
		size_t n = len;

		while (n && text[n - 1] == ' ')
			n--;
		if (n >= sizeof(copy))
			return -EINVAL;
		memcpy(copy, text, n);
		copy[n] = '\0';
		ret = line(&a, copy);
		text += len + !!text[len];
	}
	return ret ?: a.inside ? -EINVAL : 0;
}
