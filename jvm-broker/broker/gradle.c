// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/gradle.h"

#include <errno.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define MODULE_SIZE_MAX (1 << 20) /* it is parsed on the event loop */

int gradle_module_init(struct gradle_module *module, const struct cached *object)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const json_t *variants;

	*module = (struct gradle_module){ .files = json_array() };
	if (!object->size)
		return -EINVAL;
	if (object->size > MODULE_SIZE_MAX)
		return -EFBIG;
	if (!module->files || keel_buffer_reserve(&text, object->size))
		return -ENOMEM;
	if (pread(object->fd, text.data, object->size, 0) != (ssize_t)object->size)
		return -EIO;
	module->root = json_loadb((const char *)text.data, object->size, 0, NULL);
	variants = json_object_get(module->root, "variants");
	for (size_t i = 0; i < json_array_size(variants); i++)
		json_array_extend(module->files, json_object_get(json_array_get(variants, i), "files"));
	return variants ? 0 : -EINVAL;
}

void gradle_module_exit(struct gradle_module *module)
{
	json_decref(module->files);
	json_decref(module->root);
}

size_t gradle_module_files(const struct gradle_module *module)
{
	return json_array_size(module->files);
}

/* The length of the directory part, with its slash, of the first len bytes of a name. */
static size_t name_directory_len(const char *name, size_t len)
{
	while (len && name[len - 1] != '/')
		len--;
	return len;
}

bool gradle_module_path(const struct gradle_module *module, size_t file, const char *name, struct path *out)
{
	const char *relative = json_string_value(json_object_get(json_array_get(module->files, file), "url"));
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	size_t len = name_directory_len(name, strlen(name));
	char directory[PATH_MOST + 1];

	if (!relative)
		return false;
	for (; len && !strncmp(relative, "../", 3); relative += 3)
		len = name_directory_len(name, len - 1);
	memcpy(directory, name, len);
	directory[len] = '\0';
	keel_buffer_putc(&url, '/');
	path_escape(directory, &url);
	keel_buffer_puts(&url, relative);
	return !url.failed && keel_buffer_text(&url) && !path_parse(keel_buffer_text(&url), out) &&
	       out->digest == DIGEST_KINDS && (out->kind == PATH_JAR || out->kind == PATH_PLAIN);
}

void gradle_module_describe(struct gradle_module *module, size_t file, const struct cached *object)
{
	json_t *description = json_array_get(module->files, file);
	char hex[2 * DIGEST_MOST + 1];

	json_object_set_new(description, "size", json_integer((json_int_t)object->size));
	for (enum digest_kind kind = 0; kind < DIGEST_KINDS; kind++) {
		digest_text_of(&object->digests, kind, hex);
		json_object_set_new(description, digest_suffix(kind) + 1, json_string(hex));
	}
	module->changed = true;
}
