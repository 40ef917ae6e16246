// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/metadata.h"

#include <errno.h>
#include <expat.h>
#include <stdlib.h>
#include <string.h>

#include "jvm-broker/broker/path.h"
#include "jvm-broker/wire/maven_version.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/html.h"

#define BLANKS " \t\r\n"
#define ELEMENT_MAX 4096 /* bytes of an element's path, and of its text */
#define PLUGIN "/metadata/plugins/plugin"

struct reader {
	XML_Parser parser;
	struct metadata *metadata;
	struct keel_buffer path; /* of the open element: "/metadata/versioning" */
	struct keel_buffer text; /* since the last tag */
	json_t *plugin;          /* owned: the fields of the open plugin */
	const char *cause;
	int error;
};

static const char *object_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static int object_set_text(json_t *object, const char *key, const char *text)
{
	return json_object_set_new(object, key, json_string(text)) ? -ENOMEM : 0;
}

static void reader_fail(struct reader *reader, int error, const char *cause)
{
	reader->error = error;
	reader->cause = cause;
	XML_StopParser(reader->parser, XML_FALSE);
}

static void reader_on_start(void *arg, const char *name, const char **attributes)
{
	struct reader *reader = arg;

	keel_buffer_clear(&reader->text);
	if (!reader->path.len && strcmp(name, "metadata") != 0)
		reader_fail(reader, -EBADMSG, "its root element is not <metadata>");
	else if (reader->path.len + strlen(name) > ELEMENT_MAX)
		reader_fail(reader, -EBADMSG, "its elements are nested too deeply");
	else if (keel_buffer_printf(&reader->path, "/%s", name))
		reader_fail(reader, -ENOMEM, NULL);
}

static void reader_on_text(void *arg, const char *text, int len)
{
	struct reader *reader = arg;

	if (reader->text.len + (size_t)len > ELEMENT_MAX)
		reader_fail(reader, -EBADMSG, "the text of an element is too long");
	else if (keel_buffer_append(&reader->text, text, (size_t)len))
		reader_fail(reader, -ENOMEM, NULL);
}

static int reader_end_plugin(struct reader *reader)
{
	const char *prefix = object_text(reader->plugin, "prefix");
	json_t *plugins = reader->metadata->plugins;

	if (prefix && !json_object_get(plugins, prefix) &&
	    json_object_set_new(plugins, prefix, json_copy(reader->plugin)))
		return -ENOMEM;
	json_object_clear(reader->plugin);
	return 0;
}

static int reader_end_element(struct reader *reader, const char *path, const char *name, const char *text)
{
	struct metadata *metadata = reader->metadata;
	const char *earlier = object_text(metadata->fields, name);

	if (!strcmp(path, PLUGIN))
		return reader_end_plugin(reader);
	if (!*text)
		return 0;
	if (!strncmp(path, PLUGIN "/", sizeof(PLUGIN)))
		return object_set_text(reader->plugin, name, text);
	if (!strcmp(path, "/metadata/versioning/versions/version"))
		return object_set_text(metadata->versions, text, "");
	if (!strcmp(path, "/metadata/groupId") || !strcmp(path, "/metadata/artifactId"))
		return earlier ? 0 : object_set_text(metadata->fields, name, text);
	if (!strcmp(path, "/metadata/versioning/lastUpdated") && (!earlier || strcmp(text, earlier) > 0))
		return object_set_text(metadata->fields, name, text);
	return 0;
}

static void reader_on_end(void *arg, const char *name)
{
	struct reader *reader = arg;
	struct keel_buffer *text = &reader->text;
	const char *path, *value;

	/* Expat still ends an empty element at whose start it was stopped. */
	if (reader->error)
		return;
	while (text->len && strchr(BLANKS, text->data[text->len - 1]))
		text->len--;
	path = keel_buffer_text(&reader->path);
	value = keel_buffer_text(text);
	if (!path || !value || reader_end_element(reader, path, name, value + strspn(value, BLANKS)))
		reader_fail(reader, -ENOMEM, NULL);
	reader->path.len -= strlen(name) + 1;
	keel_buffer_clear(text);
}

static void reader_exit(struct reader *reader)
{
	XML_ParserFree(reader->parser);
	keel_buffer_free(&reader->path);
	keel_buffer_free(&reader->text);
	json_decref(reader->plugin);
}

int metadata_add(struct metadata *metadata, const void *xml, size_t len, const char **cause)
{
	KEEL_CLEANUP(reader_exit)
	struct reader reader = { .parser = XML_ParserCreate(NULL), .metadata = metadata, .plugin = json_object() };

	if (!metadata->fields)
		*metadata = (struct metadata){ .fields = json_object(),
					       .versions = json_object(),
					       .plugins = json_object() };
	if (!reader.parser || !reader.plugin)
		return -ENOMEM;
	if (!metadata->fields || !metadata->versions || !metadata->plugins)
		return -ENOMEM;
	XML_SetUserData(reader.parser, &reader);
	XML_SetElementHandler(reader.parser, reader_on_start, reader_on_end);
	XML_SetCharacterDataHandler(reader.parser, reader_on_text);
	if (XML_Parse(reader.parser, xml, (int)len, XML_TRUE) == XML_STATUS_OK)
		return 0;
	*cause = reader.cause ?: XML_ErrorString(XML_GetErrorCode(reader.parser));
	return reader.error ?: -EBADMSG;
}

static void element_write(struct keel_buffer *out, int depth, const char *name, const char *text)
{
	if (!text)
		return;
	keel_buffer_printf(out, "%*s", 2 * depth, "");
	keel_html_append(out, "<%s>%s</%s>\n", name, text, name);
}

/* Maven takes 1 and 1.0 for equal, but the output must not depend on the sort. */
static int versions_compare(const void *one, const void *other)
{
	const char *a = *(const char *const *)one, *b = *(const char *const *)other;

	return maven_version_compare(a, b) ?: strcmp(a, b);
}

static int versioning_write(const struct metadata *metadata, struct keel_buffer *out)
{
	KEEL_AUTO_FREE const char **versions = calloc(json_object_size(metadata->versions), sizeof(*versions));
	const char *version, *release = NULL;
	json_t *unused;
	size_t n = 0;

	if (!versions)
		return -ENOMEM;
	json_object_foreach(metadata->versions, version, unused)
		versions[n++] = version;
	qsort(versions, n, sizeof(*versions), versions_compare);
	for (size_t i = 0; i < n; i++)
		if (!path_has_suffix(versions[i], "SNAPSHOT"))
			release = versions[i];
	keel_buffer_puts(out, "  <versioning>\n");
	element_write(out, 2, "latest", versions[n - 1]);
	element_write(out, 2, "release", release);
	keel_buffer_puts(out, "    <versions>\n");
	for (size_t i = 0; i < n; i++)
		element_write(out, 3, "version", versions[i]);
	keel_buffer_puts(out, "    </versions>\n");
	element_write(out, 2, "lastUpdated", object_text(metadata->fields, "lastUpdated"));
	return keel_buffer_puts(out, "  </versioning>\n");
}

static void plugins_write(const struct metadata *metadata, struct keel_buffer *out)
{
	const char *prefix;
	json_t *plugin;

	keel_buffer_puts(out, "  <plugins>\n");
	json_object_foreach(metadata->plugins, prefix, plugin) {
		keel_buffer_puts(out, "    <plugin>\n");
		element_write(out, 3, "name", object_text(plugin, "name"));
		element_write(out, 3, "prefix", prefix);
		element_write(out, 3, "artifactId", object_text(plugin, "artifactId"));
		keel_buffer_puts(out, "    </plugin>\n");
	}
	keel_buffer_puts(out, "  </plugins>\n");
}

int metadata_write(const struct metadata *metadata, struct keel_buffer *out)
{
	keel_buffer_puts(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<metadata>\n");
	element_write(out, 1, "groupId", object_text(metadata->fields, "groupId"));
	element_write(out, 1, "artifactId", object_text(metadata->fields, "artifactId"));
	if (json_object_size(metadata->versions) && versioning_write(metadata, out))
		return -ENOMEM;
	if (json_object_size(metadata->plugins))
		plugins_write(metadata, out);
	keel_buffer_puts(out, "</metadata>\n");
	return out->failed;
}

void metadata_exit(struct metadata *metadata)
{
	json_decref(metadata->fields);
	json_decref(metadata->versions);
	json_decref(metadata->plugins);
}
