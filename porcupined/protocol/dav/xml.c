// SPDX-License-Identifier: GPL-2.0-or-later
/* Reads XML into a tree. */
#include "porcupined/protocol/dav/xml.h"

#include <errno.h>
#include <expat.h>

#include "tools/lib/keel/cleanup.h"

/* A short prefix can stand for a long namespace, so the tree may be far larger than its text. */
#define TREE_BYTES_MAX (32u << 20)

/* Expat 2.9 deprecates the only function that earlier versions have. */
#if XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION < 9
#define XML_GetCurrentLineNumber64 XML_GetCurrentLineNumber
#endif

struct reader {
	XML_Parser parser;
	struct keel_arena *arena;
	struct xml_element *root, *open;
	struct keel_buffer texts; /* of the open elements, the innermost last */
	size_t starts[XML_DEPTH_MAX];
	size_t depth, elements, bytes;
	const char *refusal;
	bool is_stopped;
};

/* Without a refusal, memory is short. */
static void reader_stop(struct reader *reader, const char *refusal)
{
	if (reader->is_stopped)
		return;
	reader->is_stopped = true;
	reader->refusal = refusal;
	XML_StopParser(reader->parser, XML_FALSE);
}

static void *reader_take(struct reader *reader, size_t size)
{
	void *piece;

	reader->bytes += size;
	if (reader->bytes > TREE_BYTES_MAX) {
		reader_stop(reader, "its names and texts take more than 32 MiB");
		return NULL;
	}
	piece = keel_arena_zeroed(reader->arena, 1, size);
	if (!piece)
		reader_stop(reader, NULL);
	return piece;
}

static const char *text_keep(struct reader *reader, const void *text, size_t len)
{
	char *copy = len ? reader_take(reader, len + 1) : NULL;

	return copy ? memcpy(copy, text, len) : "";
}

static const char **attributes_keep(struct reader *reader, const char **attributes)
{
	const char **copy;
	size_t n = 0;

	while (attributes[n])
		n++;
	copy = (const char **)reader_take(reader, (n + 1) * sizeof(*copy));
	for (size_t i = 0; copy && i < n; i++)
		copy[i] = text_keep(reader, attributes[i], strlen(attributes[i]));
	return copy;
}

static void element_start(void *arg, const char *name, const char **attributes)
{
	struct reader *reader = arg;
	struct xml_element *parent = reader->open, *element;

	if (reader->depth == XML_DEPTH_MAX)
		reader_stop(reader, "it is nested deeper than 32 elements");
	if (++reader->elements > XML_ELEMENTS_MAX)
		reader_stop(reader, "it has more than 100,000 elements");
	element = reader->is_stopped ? NULL : reader_take(reader, sizeof(*element));
	if (!element)
		return;
	element->name = text_keep(reader, name, strlen(name));
	element->attributes = attributes_keep(reader, attributes);
	element->parent = parent;
	if (!parent)
		reader->root = element;
	else if (parent->last)
		parent->last->next = element;
	else
		parent->first = element;
	if (parent)
		parent->last = element;
	reader->open = element;
	reader->starts[reader->depth++] = reader->texts.len;
}

static void element_end(void *arg, const char *name)
{
	struct reader *reader = arg;
	size_t start;

	/* Expat reports the end of an empty element even after a stop. */
	if (reader->is_stopped)
		return;
	start = reader->starts[--reader->depth];
	reader->open->text = "";
	if (reader->texts.len > start)
		reader->open->text = text_keep(reader, reader->texts.data + start, reader->texts.len - start);
	reader->texts.len = start;
	reader->open = reader->open->parent;
}

static void text_add(void *arg, const char *text, int len)
{
	struct reader *reader = arg;

	if (keel_buffer_append(&reader->texts, text, (size_t)len))
		reader_stop(reader, NULL);
}

static void doctype_start(void *reader, const char *name, const char *system, const char *public, int has_subset)
{
	reader_stop(reader, "it has a document type");
}

static void reader_exit(struct reader *reader)
{
	XML_ParserFree(reader->parser);
	keel_buffer_free(&reader->texts);
}

int xml_parse(const void *data, size_t len, struct keel_arena *arena, const struct xml_element **root,
	      struct keel_buffer *why)
{
	KEEL_CLEANUP(reader_exit) struct reader reader = { .parser = XML_ParserCreateNS(NULL, ' '), .arena = arena };

	if (!reader.parser)
		return -ENOMEM;
	XML_SetUserData(reader.parser, &reader);
	XML_SetElementHandler(reader.parser, element_start, element_end);
	XML_SetCharacterDataHandler(reader.parser, text_add);
	XML_SetStartDoctypeDeclHandler(reader.parser, doctype_start);
	if (len > XML_BYTES_MAX) {
		reader.refusal = "it is larger than 4 MiB";
	} else if (XML_Parse(reader.parser, data, (int)len, XML_TRUE) == XML_STATUS_OK && !reader.is_stopped) {
		*root = reader.root;
		return 0;
	}
	if (reader.refusal) {
		keel_buffer_printf(why, "The XML is refused, because %s.", reader.refusal);
		return -EBADMSG;
	}
	if (reader.is_stopped || XML_GetErrorCode(reader.parser) == XML_ERROR_NO_MEMORY)
		return -ENOMEM;
	keel_buffer_printf(why, "The XML is malformed in line %lu: %s.",
			   (unsigned long)XML_GetCurrentLineNumber64(reader.parser),
			   XML_ErrorString(XML_GetErrorCode(reader.parser)));
	return -EBADMSG;
}

const struct xml_element *xml_child(const struct xml_element *element, const char *name)
{
	const struct xml_element *child = element ? element->first : NULL;

	while (child && !xml_is(child, name))
		child = child->next;
	return child;
}

const char *xml_attribute(const struct xml_element *element, const char *name)
{
	for (size_t i = 0; element && element->attributes[i]; i += 2)
		if (!strcmp(element->attributes[i], name))
			return element->attributes[i + 1];
	return NULL;
}
