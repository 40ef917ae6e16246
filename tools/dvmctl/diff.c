// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl class diff: what two class files, archives or folders do not have in common, by what constants stand for and not by their numbers. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/classfile/walk.h"
#include "tools/dvmctl/progress.h"
#include "tools/dvmctl/command.h"
#include "jvm-broker/change/source.h"
#include "tools/dvmctl/text.h"
#include "tools/lib/keel/cleanup.h"

/* A class of one side */
struct side {
	const char *name; /* of the entry, or of the file below the operand */
	uint32_t len;
	const struct unit *unit;
};

struct comparison {
	struct sources sources[2];
	struct side *sides[2]; /* by name */
	struct archive_inflater *inflater;
	struct keel_arena arena;
	struct keel_buffer out, texts[2];
	uint64_t same, different, alone[2], unread;
};

static int compare_names(const void *a, const void *b)
{
	const struct side *x = a, *y = b;
	const int order = memcmp(x->name, y->name, x->len < y->len ? x->len : y->len);

	return order ?: (x->len > y->len) - (x->len < y->len);
}

static int open_side(struct comparison *d, unsigned i, const char *path)
{
	struct sources *s = &d->sources[i];
	const size_t prefix = strlen(path);

	if (sources_add(s, path))
		return -ENOMEM;
	d->sides[i] = calloc(s->units_n + 1, sizeof(*d->sides[i]));
	if (!d->sides[i])
		return -ENOMEM;
	for (size_t k = 0; k < s->units_n; k++) {
		const struct source *source = &s->list[s->units[k].source];
		struct side *side = &d->sides[i][k];

		side->unit = &s->units[k];
		side->name = source->is_archive ? source->archive.entries[side->unit->entry].name
						: source->path + prefix;
		side->len = source->is_archive ? source->archive.entries[side->unit->entry].name_len
					       : (uint32_t)strlen(side->name);
	}
	qsort(d->sides[i], s->units_n, sizeof(*d->sides[i]), compare_names);
	return 0;
}

/* The class of a side, parsed; false: it cannot be read. Its octets are good until the arena is reset. */
static bool read_side(struct comparison *d, unsigned i, const struct side *side, struct classfile *c)
{
	const struct source *source = &d->sources[i].list[side->unit->source];
	const uint8_t *octets = source->data, *mapped = NULL;
	size_t len = source->size;
	uint8_t *copy;

	if (source->is_archive) {
		const struct archive_entry *e = &source->archive.entries[side->unit->entry];

		len = e->size;
		if (archive_read(&source->archive, e, d->inflater, &d->arena, &octets))
			return false;
	} else if (!octets) {
		if (source_map(source->path, &mapped, &len))
			return false;
		copy = keel_arena_take(&d->arena, len + 1);
		if (copy)
			memcpy(copy, mapped, len);
		source_unmap(mapped, len);
		octets = copy;
	}
	return octets && !classfile_parse(octets, len, &d->arena, c, NULL);
}

/* ---- one class --------------------------------------------------------------------------------------------------------------------------- */

struct writing {
	const struct classfile *c;
	struct keel_buffer *out;
};

static void put_field(void *arg, const struct classfile_field *field)
{
	const struct writing *w = arg;

	if (field->meaning == CLASSFILE_IS_INDEX || (field->meaning == CLASSFILE_IS_OPTION && field->value))
		text_constant(w->out, w->c, field->value);
	else if (field->width && field->width <= 4)
		keel_buffer_printf(w->out, "%" PRIx32, field->value);
	else
		keel_buffer_append(w->out, w->c->data + field->at, field->width);
	keel_buffer_putc(w->out, '\n');
}

/* All that is in a member, without a number of a constant */
static void write_member(const struct classfile *c, const struct classfile_member *m, enum classfile_place place,
			 struct keel_buffer *out)
{
	struct writing writing = { c, out };
	const struct classfile_visitor v = { .field = put_field, .arg = &writing };
	struct classfile_attributes list = classfile_member_attributes(c, m);
	struct classfile_attribute a;

	keel_buffer_clear(out);
	keel_buffer_printf(out, "%x\n", m->access);
	while (classfile_attributes_next(c, &list, &a) > 0) {
		text_escaped(out, classfile_utf8(c, a.name));
		classfile_walk_attribute(c, &a, place, &v);
	}
}

static const struct classfile_member *find(const struct classfile *c, const struct classfile_member *members,
					   unsigned n, const struct classfile *other, const struct classfile_member *m)
{
	for (unsigned i = 0; i < n; i++)
		if (classfile_text_equal(classfile_utf8(c, members[i].name), classfile_utf8(other, m->name)) &&
		    classfile_text_equal(classfile_utf8(c, members[i].descriptor),
					 classfile_utf8(other, m->descriptor)))
			return &members[i];
	return NULL;
}

static uint32_t code_length(const struct classfile *c, const struct classfile_member *m)
{
	struct classfile_code code;

	return m->code && !classfile_code_read(c, m, &code) ? code.len : 0;
}

static void tell(struct comparison *d, char sign, const struct classfile *c, const struct classfile_member *m)
{
	keel_buffer_printf(&d->out, "  %c ", sign);
	text_escaped(&d->out, classfile_utf8(c, m->name));
	keel_buffer_putc(&d->out, ' ');
	text_escaped(&d->out, classfile_utf8(c, m->descriptor));
}

static void compare_members(struct comparison *d, const struct classfile *c, enum classfile_place place)
{
	const bool methods = place == CLASSFILE_IN_METHOD;
	const struct classfile_member *list[2];
	unsigned n[2];

	for (unsigned i = 0; i < 2; i++) {
		list[i] = methods ? c[i].methods : c[i].fields;
		n[i] = methods ? c[i].methods_n : c[i].fields_n;
	}
	for (unsigned i = 0; i < n[0]; i++) {
		const struct classfile_member *m = &list[0][i], *k = find(&c[1], list[1], n[1], &c[0], m);

		if (k) {
			write_member(&c[0], m, place, &d->texts[0]);
			write_member(&c[1], k, place, &d->texts[1]);
			if (d->texts[0].len == d->texts[1].len &&
			    !memcmp(d->texts[0].data, d->texts[1].data, d->texts[0].len))
				continue;
		}
		tell(d, k ? '~' : '-', &c[0], m);
		if (k && m->code && k->code)
			keel_buffer_printf(&d->out, ": %" PRIu32 " bytes of code before, %" PRIu32 " after",
					   code_length(&c[0], m), code_length(&c[1], k));
		keel_buffer_putc(&d->out, '\n');
	}
	for (unsigned i = 0; i < n[1]; i++)
		if (!find(&c[0], list[0], n[0], &c[1], &list[1][i])) {
			tell(d, '+', &c[1], &list[1][i]);
			keel_buffer_putc(&d->out, '\n');
		}
}

static void compare_classes(struct comparison *d, const struct side *a, const struct side *b)
{
	struct classfile c[2];

	keel_arena_reset(&d->arena);
	if (!read_side(d, 0, a, &c[0]) || !read_side(d, 1, b, &c[1])) {
		d->unread++;
		printf("%.*s: cannot be read\n", (int)a->len, a->name);
		return;
	}
	if (c[0].size == c[1].size && !memcmp(c[0].data, c[1].data, c[0].size)) {
		d->same++;
		return;
	}
	d->different++;
	keel_buffer_clear(&d->out);
	text_escaped(&d->out, classfile_name_of(&c[0], c[0].this_class));
	keel_buffer_printf(&d->out, ": %" PRIu32 " bytes and %u constants before, %" PRIu32 " and %u after\n",
			   c[0].size, c[0].constants_n - 1u, c[1].size, c[1].constants_n - 1u);
	if (c[0].major != c[1].major || c[0].access != c[1].access)
		keel_buffer_printf(&d->out, "  ~ version %u, flags %#x before; version %u, flags %#x after\n",
				   c[0].major, c[0].access, c[1].major, c[1].access);
	compare_members(d, c, CLASSFILE_IN_FIELD);
	compare_members(d, c, CLASSFILE_IN_METHOD);
	fputs(keel_buffer_text(&d->out) ?: "", stdout);
}

/* ---- all --------------------------------------------------------------------------------------------------------------------------------- */

static void compare_all(struct comparison *d)
{
	const size_t n[2] = { d->sources[0].units_n, d->sources[1].units_n };
	size_t i = 0, k = 0;

	while (i < n[0] || k < n[1]) {
		const struct side *a = &d->sides[0][i], *b = &d->sides[1][k];
		const int order = i == n[0] ? 1 : k == n[1] ? -1 : n[0] == 1 && n[1] == 1 ? 0 : compare_names(a, b);

		if (order) {
			const struct side *alone = order < 0 ? a : b;

			printf("%c %.*s\n", order < 0 ? '-' : '+', (int)alone->len, alone->name);
			d->alone[order > 0]++;
		} else {
			compare_classes(d, a, b);
		}
		i += order <= 0;
		k += order >= 0;
	}
}

int run_class_diff(const struct given *given, char **operands, int n)
{
	struct comparison d = { .inflater = archive_inflater_new() };
	int ret = d.inflater ? 0 : -ENOMEM;

	(void)n;
	keel_arena_init(&d.arena, 0);
	keel_buffer_init(&d.out, 0);
	for (unsigned i = 0; i < 2; i++) {
		keel_buffer_init(&d.texts[i], 0);
		sources_init(&d.sources[i], given->only, progress_complain);
	}
	for (unsigned i = 0; i < 2 && !ret; i++)
		ret = open_side(&d, i, operands[i]);
	if (ret)
		fprintf(stderr, "dvmctl: %s\n", strerror(-ret));
	else
		compare_all(&d);
	if (!ret)
		printf("%" PRIu64 " classes are the same, %" PRIu64 " differ, %" PRIu64 " only in the first, %" PRIu64
		       " only in the second, %" PRIu64 " unreadable\n",
		       d.same, d.different, d.alone[0], d.alone[1], d.unread);
	ret = ret || fflush(stdout) || d.sources[0].unread || d.sources[1].unread ? EXIT_UNREAD
	      : d.different || d.alone[0] || d.alone[1] || d.unread               ? EXIT_REFUSED
										  : EXIT_DONE;
	for (unsigned i = 0; i < 2; i++) {
		free(d.sides[i]);
		keel_buffer_free(&d.texts[i]);
		sources_free(&d.sources[i]);
	}
	keel_buffer_free(&d.out);
	keel_arena_free(&d.arena);
	archive_inflater_free(&d.inflater);
	return ret;
}
