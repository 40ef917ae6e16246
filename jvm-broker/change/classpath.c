// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/change/classpath.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/classfile/attribute.h"
#include "jvm-broker/change/source.h"
#include "jvm-broker/verify/verify.h"
#include "tools/lib/keel/cleanup.h"

#define MANIFEST "META-INF/MANIFEST.MF"
#define INFO "module-info.class"

#define LAYER_NAMES_MAX (16u << 20)   /* bytes of a jar's names; a layer that has held more is not kept */
#define LAYER_CONTENT_MAX (32u << 20) /* bytes of a jar's classes that need not be inflated again */

struct classpath_layer {
	SLIST_ENTRY(classpath_layer) link;
	const struct classpath_base *base;
	struct universe_builder builder;
	struct keel_arena arena;  /* for the contents */
	const uint8_t **contents; /* by entry of the jar; NULL without one */
};

struct classpath_layers {
	pthread_mutex_t lock;
	SLIST_HEAD(, classpath_layer) list;
};

struct building {
	unsigned release; /* of Java */
	struct universe_builder builder;
	struct archive_inflater *inflater;
	struct keel_arena arena;       /* for one class */
	struct keel_arena selection;   /* for one archive */
	struct classpath_layer *layer; /* keeps the content of classes; NULL = none */
};

/* A class or module-info of an archive, as a loader comes by it */
struct item {
	struct archive_part part;
	struct classfile c;
	bool readable;
};

static bool has_modules(const struct source *s)
{
	return s->is_archive && s->archive.kind != ARCHIVE_ZIP;
}

static bool is_info(const struct archive_part *part)
{
	return part->name_len == sizeof(INFO) - 1 && !memcmp(part->name, INFO, sizeof(INFO) - 1);
}

/* Is it a class? Then it is read. */
static bool read_item(struct building *b, const struct archive *a, const struct archive_entry *e, struct item *out)
{
	const bool keeps = b->layer && keel_arena_used(&b->layer->arena) + e->size <= LAYER_CONTENT_MAX;
	const uint8_t *content = NULL;

	archive_part(a, e, &out->part);
	if (e->reason || out->part.role != ARCHIVE_ROLE_CLASS)
		return false;
	keel_arena_reset(&b->arena);
	out->readable = !archive_read(a, e, b->inflater, keeps ? &b->layer->arena : &b->arena, &content) &&
			!classfile_parse(content, e->size, &b->arena, &out->c, NULL);
	if (keeps)
		b->layer->contents[e - a->entries] = content;
	return true;
}

/* The name in a module-info; len 0: there is none. */
static struct classfile_text module_name(const struct classfile *info)
{
	struct classfile_attribute a;

	if (classfile_attribute_find(info, classfile_class_attributes(info), CLASSFILE_ATTR_MODULE_INFO, &a) != 1 ||
	    a.len < 2)
		return (struct classfile_text){ NULL, 0 };
	return classfile_name_of(info, classfile_u16(info->data + a.at));
}

/* The modules of an image or jmod. *only: the name of a jmod's one, good until the selection's reset. */
static int add_modules(struct building *b, const struct archive *a, uint32_t artefact, struct classfile_text *only)
{
	struct classfile_text name;
	struct item item;
	uint8_t *copy;

	for (uint32_t i = 0; i < a->n; i++) {
		if (!archive_entry_ends(&a->entries[i], INFO) || !read_item(b, a, &a->entries[i], &item) ||
		    !is_info(&item.part) || !item.readable)
			continue;
		universe_add_module(&b->builder, artefact, &item.c);
		name = module_name(&item.c);
		copy = keel_arena_take(&b->selection, name.len + 1u);
		if (!copy)
			return -ENOMEM;
		if (name.len)
			memcpy(copy, name.data, name.len);
		*only = (struct classfile_text){ copy, name.len };
	}
	return 0;
}

static bool is_multi_release(struct building *b, const struct archive *a)
{
	const struct archive_entry *e = archive_find(a, MANIFEST, sizeof(MANIFEST) - 1);
	struct archive_manifest manifest;
	const uint8_t *content;

	keel_arena_reset(&b->arena);
	return e && !archive_read(a, e, b->inflater, &b->arena, &content) &&
	       !archive_manifest_parse(content, e->size, &b->arena, &manifest) && manifest.multi_release;
}

static int add_archive(struct building *b, const struct archive *a, uint32_t artefact)
{
	const bool zip = a->kind == ARCHIVE_ZIP;
	struct classfile_text module = { NULL, 0 };
	struct item item;
	uint32_t *selected, n;

	keel_arena_reset(&b->selection);
	if ((!zip && add_modules(b, a, artefact, &module)) ||
	    archive_select(a, zip && is_multi_release(b, a), b->release, &b->selection, &selected, &n))
		return -ENOMEM;
	for (uint32_t i = 0; i < n; i++) {
		const struct archive_entry *e = &a->entries[selected[i]];

		if (!read_item(b, a, e, &item) || is_info(&item.part))
			continue;
		if (a->kind == ARCHIVE_JIMAGE)
			module = (struct classfile_text){ (const uint8_t *)e->name + 1,
							  (uint32_t)(item.part.name - e->name - 2) };
		universe_add_class(&b->builder, artefact,
				   (struct classfile_text){ (const uint8_t *)item.part.name, item.part.name_len - 6 },
				   module, item.readable ? &item.c : NULL);
	}
	return 0;
}

/* A class file: it has the name that it says it has. */
static void add_file(struct building *b, const struct source *s, uint32_t artefact)
{
	const uint8_t *data = s->data;
	struct classfile c;
	size_t size = s->size;

	if (!data && source_map(s->path, &data, &size))
		return;
	keel_arena_reset(&b->arena);
	if (!classfile_parse(data, size, &b->arena, &c, NULL) && !(c.access & CLASSFILE_MODULE_FLAG && c.major >= 53))
		universe_add_class(&b->builder, artefact, classfile_name_of(&c, c.this_class),
				   (struct classfile_text){ NULL, 0 }, &c);
	if (!s->data)
		source_unmap(data, size);
}

/* Modules go before the class path, each in the order given. salt: there is one artefact more to come, a jar. */
static int add_all(struct building *b, const struct sources *sources, const uint8_t *salt)
{
	KEEL_AUTO_FREE struct universe_artefact *artefacts = calloc(sources->n + 1, sizeof(*artefacts));
	uint32_t modules = 0, at = 0;
	int err = 0;

	if (!artefacts)
		return -ENOMEM;
	for (size_t i = 0; i < sources->n; i++)
		modules += has_modules(&sources->list[i]);
	/* it is not kept: a number is hash enough */
	for (uint32_t i = 0; i < sources->n; i++) {
		memcpy(artefacts[i].hash, &i, sizeof(i));
		artefacts[i].kind = i < modules ? UNIVERSE_MODULES : UNIVERSE_CLASS_PATH;
	}
	artefacts[sources->n].kind = UNIVERSE_CLASS_PATH;
	if (salt)
		memcpy(artefacts[sources->n].hash, salt, UNIVERSE_HASH);
	universe_builder_init(&b->builder, artefacts, (uint32_t)sources->n + (salt != NULL));
	for (unsigned turn = 0; turn < 2; turn++)
		for (size_t i = 0; i < sources->n && !err; i++) {
			const struct source *s = &sources->list[i];

			if (has_modules(s) != !turn)
				continue;
			if (s->is_archive)
				err = add_archive(b, &s->archive, at);
			else
				add_file(b, s, at);
			at++;
		}
	return err;
}

static int begin(struct building *b, unsigned release)
{
	*b = (struct building){ .release = release, .inflater = archive_inflater_new() };
	keel_arena_init(&b->arena, 0);
	keel_arena_init(&b->selection, 0);
	return b->inflater ? 0 : -ENOMEM;
}

/* Frees all but the builder. */
static void end(struct building *b)
{
	archive_inflater_free(&b->inflater);
	keel_arena_free(&b->selection);
	keel_arena_free(&b->arena);
}

static int add_sources(struct sources *sources, const char *path, char **operands, int n)
{
	KEEL_AUTO_FREE char *copy = strdup(path);
	char *rest = copy, *element;
	int err = copy ? 0 : -ENOMEM;

	while (!err && (element = strsep(&rest, ":")))
		if (*element)
			err = sources_add(sources, element);
	for (size_t i = 0; i < ARCHIVE_REASONS_N && !err; i++)
		if (sources->unread || sources->archives_refused[i])
			err = -EINVAL;
	sources->complain = NULL;
	for (int i = 0; i < n && !err; i++)
		err = sources_add(sources, operands[i]);
	return err;
}

static int builder_error(const struct universe_builder *builder)
{
	return builder->failed == UNIVERSE_REASON_MEMORY ? -ENOMEM : -E2BIG;
}

static void classpath_init(struct classpath *c, struct classpath_layer *layer)
{
	c->layer = layer;
	keel_arena_init(&c->arena, 0);
	pthread_mutex_init(&c->lock, NULL);
}

/* The universe of what was added. 0 or -errno; then there is nothing to free. */
static int finish(struct universe_builder *builder, struct classpath *out)
{
	int err = 0;

	keel_buffer_init(&out->octets, 0);
	if (universe_builder_finish(builder, &out->octets))
		err = builder_error(builder);
	else if (universe_open(out->octets.data, out->octets.len, &out->universe))
		err = -EINVAL;
	if (err) {
		keel_buffer_free(&out->octets);
		return err;
	}
	classpath_init(out, NULL);
	return 0;
}

static int told(source_complaint *complain, int err)
{
	if (err && complain)
		complain("the class path", strerror(-err), NULL);
	return err;
}

int classpath_open(const char *path, unsigned release, char **operands, int n, source_complaint *complain,
		   struct classpath *out)
{
	KEEL_CLEANUP(sources_free) struct sources sources;
	struct building b;
	int err;

	sources_init(&sources, NULL, complain);
	err = add_sources(&sources, path, operands, n) ?: begin(&b, release);
	if (err)
		return told(complain, err);
	err = add_all(&b, &sources, NULL) ?: finish(&b.builder, out);
	universe_builder_free(&b.builder);
	end(&b);
	return told(complain, err);
}

/* A JDK compiles java.lang.Object for its own release. */
static unsigned archive_release(struct building *b, const struct archive *a)
{
	const char *name = a->kind == ARCHIVE_JIMAGE ? "/java.base/java/lang/Object.class"
						     : "classes/java/lang/Object.class";
	const struct archive_entry *e = a->kind == ARCHIVE_ZIP ? NULL : archive_find(a, name, strlen(name));
	struct item item;

	if (!e || !read_item(b, a, e, &item) || !item.readable || item.c.major <= VERIFY_MAJOR_OFFSET)
		return 0;
	return item.c.major - VERIFY_MAJOR_OFFSET;
}

unsigned classpath_release(const char *path)
{
	KEEL_CLEANUP(sources_free) struct sources sources;
	unsigned release = 0;
	struct building b;

	sources_init(&sources, NULL, NULL);
	if (add_sources(&sources, path, NULL, 0) || begin(&b, 0))
		return 0;
	for (size_t i = 0; i < sources.n && !release; i++)
		if (sources.list[i].is_archive)
			release = archive_release(&b, &sources.list[i].archive);
	end(&b);
	return release;
}

static void layer_free(struct classpath_layer *layer)
{
	universe_builder_free(&layer->builder);
	keel_arena_free(&layer->arena);
	free(layer);
}

/* NULL if out of memory. Its builder may have failed. */
static struct classpath_layer *layer_get(const struct classpath_base *base)
{
	struct classpath_layer *layer;

	pthread_mutex_lock(&base->idle->lock);
	layer = SLIST_FIRST(&base->idle->list);
	if (layer)
		SLIST_REMOVE_HEAD(&base->idle->list, link);
	pthread_mutex_unlock(&base->idle->lock);
	if (layer)
		return layer;
	layer = calloc(1, sizeof(*layer));
	if (!layer)
		return NULL;
	layer->base = base;
	keel_arena_init(&layer->arena, 0);
	universe_layer_init(&base->builder, &layer->builder);
	return layer;
}

static void layer_put(struct classpath_layer *layer)
{
	const struct classpath_base *base = layer->base;

	if (layer->builder.failed || layer->builder.octets.len > base->builder.octets.len + LAYER_NAMES_MAX) {
		layer_free(layer);
		return;
	}
	universe_layer_clear(&base->builder, &layer->builder);
	keel_arena_reset(&layer->arena);
	layer->contents = NULL;
	pthread_mutex_lock(&base->idle->lock);
	SLIST_INSERT_HEAD(&base->idle->list, layer, link);
	pthread_mutex_unlock(&base->idle->lock);
}

void classpath_free(struct classpath *c)
{
	if (c->layer)
		layer_put(c->layer);
	pthread_mutex_destroy(&c->lock);
	keel_arena_free(&c->arena);
	keel_buffer_free(&c->octets);
}

struct universe_scratch *classpath_scratch(struct classpath *c)
{
	struct universe_scratch *scratch;

	pthread_mutex_lock(&c->lock);
	scratch = keel_arena_take(&c->arena, sizeof(*scratch));
	if (scratch && universe_scratch_init(scratch, &c->universe, &c->arena))
		scratch = NULL;
	pthread_mutex_unlock(&c->lock);
	return scratch;
}

/* ---- many that begin alike --------------------------------------------------------------------------------------------------------------- */

int classpath_base_open(const char *path, unsigned release, const uint8_t salt[UNIVERSE_HASH],
			source_complaint *complain, struct classpath_base *out)
{
	KEEL_AUTO_FREE struct classpath_layers *idle = calloc(1, sizeof(*idle));
	KEEL_CLEANUP(sources_free) struct sources sources;
	struct building b;
	int err;

	sources_init(&sources, NULL, complain);
	if (!idle)
		return told(complain, -ENOMEM);
	err = add_sources(&sources, path, NULL, 0) ?: begin(&b, release);
	if (err)
		return told(complain, err);
	err = add_all(&b, &sources, salt);
	if (err) {
		universe_builder_free(&b.builder);
	} else {
		pthread_mutex_init(&idle->lock, NULL);
		*out = (struct classpath_base){ .builder = b.builder, .release = release, .idle = keel_take(idle) };
	}
	end(&b);
	return told(complain, err);
}

void classpath_base_free(struct classpath_base *base)
{
	while (!SLIST_EMPTY(&base->idle->list)) {
		struct classpath_layer *layer = SLIST_FIRST(&base->idle->list);

		SLIST_REMOVE_HEAD(&base->idle->list, link);
		layer_free(layer);
	}
	pthread_mutex_destroy(&base->idle->lock);
	free(base->idle);
	universe_builder_free(&base->builder);
}

static int layer_add(struct classpath_layer *layer, const struct archive *jar)
{
	const uint32_t last = (uint32_t)(layer->builder.artefacts.len / UNIVERSE_HASH) - 1;
	struct building b;
	int err = begin(&b, layer->base->release);

	assert(jar->kind == ARCHIVE_ZIP);
	b.builder = layer->builder;
	b.layer = layer;
	layer->contents = keel_arena_zeroed(&layer->arena, jar->n + 1u, sizeof(*layer->contents));
	if (!layer->contents)
		err = -ENOMEM;
	if (!err)
		err = add_archive(&b, jar, last);
	layer->builder = b.builder;
	end(&b);
	return err;
}

int classpath_extend(const struct classpath_base *base, const struct archive *jar, struct classpath *out)
{
	struct classpath_layer *layer = layer_get(base);
	int err = 0;

	if (!layer)
		return -ENOMEM;
	if (jar)
		err = layer_add(layer, jar);
	if (!err && universe_layer_open(&layer->builder, &out->universe))
		err = builder_error(&layer->builder);
	if (err) {
		layer_free(layer);
		return err;
	}
	keel_buffer_init(&out->octets, 0);
	classpath_init(out, layer);
	return 0;
}

const uint8_t *classpath_content(const struct classpath *c, uint32_t entry)
{
	return c->layer && c->layer->contents ? c->layer->contents[entry] : NULL;
}
