// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/local_code.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "jvm-broker/archive/jar.h"
#include "jvm-broker/wire/wire.h"
#include "tools/lib/keel/cleanup.h"

#define FOUND_MAX 1000 /* bytes of the list */
#define NAME_SHOWN_MAX 200
#define JAR_INDEX "META-INF/INDEX.LIST" /* Java 17 follows it like a Class-Path */

/* Options that name code, or a file of further options */
static const char *const local_prefixes[] = {
	"@",
	"--module-path",
	"--upgrade-module-path",
	"--patch-module",
	"--source",
	"-javaagent:",
	"-agentlib:instrument",
	"-agentpath:",
	"-Xbootclasspath",
	"-Djava.class.path",
	"-XX:Flags=",
	"-XX:VMOptionsFile=",
	"-XX:SharedArchiveFile=",
	"-XX:AOTCache=",
};

/* Parts of the names of the JDK's main classes and modules that compile and run their input */
static const char *const source_runners[] = { "com.sun.tools.javac.launcher.", "jdk.internal.jshell.", "jdk.jshell" };

static void found_add(struct keel_buffer *found, const char *name, const char *origin)
{
	KEEL_AUTO_FREE char *text = *origin ? wire_printf("%s in %s", name, origin) : wire_printf("%s", name);
	WIRE_AUTO_JSON json_t *shown = wire_printable(text, NAME_SHOWN_MAX);

	if (found->len >= FOUND_MAX)
		return;
	keel_buffer_printf(found, "%s%s", found->len ? ", " : "", json_string_value(shown) ?: "?");
	if (found->len >= FOUND_MAX)
		keel_buffer_puts(found, ", ...");
}

static bool option_is_local(const char *word)
{
	for (size_t i = 0; i < KEEL_COUNT(local_prefixes); i++)
		if (!strncmp(word, local_prefixes[i], strlen(local_prefixes[i])))
			return true;
	return !strcmp(word, "-p");
}

static bool application_runs_source(const struct java_command *command)
{
	KEEL_AUTO_FREE char *name = wire_printf("%s", command->application);

	if (!strcmp(strrchr(name, '.') ?: "", ".java"))
		return true;
	if (command->application == command->class_path) /* the operand of -jar */
		return false;
	/* java accepts slashes in the name of the main class. */
	for (char *slash = strchr(name, '/'); slash; slash = strchr(slash, '/'))
		*slash = '.';
	for (size_t i = 0; i < KEEL_COUNT(source_runners); i++)
		if (strstr(name, source_runners[i]))
			return true;
	return false;
}

/* Only the command's own class path is taken from the repository. */
static void variable_search(const char *name, struct keel_buffer *found)
{
	KEEL_AUTO_FREE char *words = wire_printf("%s", getenv(name) ?: "");
	char *to = words;

	/* java accepts quotes anywhere in a word. */
	for (const char *from = words; *from; from++)
		if (*from != '"' && *from != '\'')
			*to++ = *from;
	*to = '\0';
	for (char *rest = words; rest;) {
		const char *word = strsep(&rest, " \t\n\r\f\v");

		if (option_is_local(word) || java_option_sets_class_path(word))
			found_add(found, word, name);
	}
}

static void class_path_search(const struct java_command *command, struct keel_buffer *found)
{
	KEEL_AUTO_FREE char *elements = wire_printf("%s", command->class_path ?: "");

	if (command->class_path) {
		for (char *rest = elements; rest;) {
			const char *element = strsep(&rest, ":");

			if (java_element_is_local(element))
				found_add(found, *element ? element : ".", "the class path");
		}
	} else if (*command->application && getenv("CLASSPATH")) {
		found_add(found, "CLASSPATH", "the environment");
	} else if (*command->application && !command->is_module) {
		found_add(found, ".", "the default class path");
	}
}

/* Does a URL, relative to the JAR with this repository path, lead out of the checked directory? */
static bool url_is_outside(const char *jar, const char *url)
{
	int depth = 0;

	if (*url == '/' || strchr(url, ':'))
		return true;
	if (strcasestr(url, "%2e") || strcasestr(url, "%2f"))
		return true;
	for (const char *c = jar; *c; c++)
		depth += *c == '/';
	while (*url && depth >= 0) {
		const size_t len = strcspn(url, "/");

		if (!strncmp(url, "..", 2))
			depth--;
		else if (len > 1 || (len && *url != '.'))
			depth++;
		url += len + (url[len] == '/');
	}
	return depth < 0;
}

static void urls_search(const char *jar, char *urls, const char *list, struct keel_buffer *found)
{
	KEEL_AUTO_FREE char *origin = wire_printf("the %s of %s", list, jar);

	for (char *rest = urls; rest;) {
		const char *url = strsep(&rest, " \t\n\r\f");
		const bool is_index_header = !strcmp(url, "JarIndex-Version:");

		if (!is_index_header && url_is_outside(jar, url))
			found_add(found, url, origin);
	}
}

/* java reads past a NUL, where the search would stop. */
static bool text_read(const struct archive *archive, const struct archive_entry *entry,
		      struct archive_inflater *inflater, struct keel_arena *arena, const uint8_t **text)
{
	return !archive_read(archive, entry, inflater, arena, text) && !memchr(*text, '\0', entry->size);
}

static uint32_t manifests_count(const struct archive *archive)
{
	struct archive_part part;
	uint32_t count = 0;

	for (uint32_t i = 0; i < archive->n; i++) {
		archive_part(archive, &archive->entries[i], &part);
		count += part.role == ARCHIVE_ROLE_MANIFEST && !part.release;
	}
	return count;
}

/* Returns false if the JAR cannot be read. */
static bool jar_search(const char *jar, const void *data, size_t size, struct keel_buffer *found)
{
	KEEL_CLEANUP(archive_inflater_free) struct archive_inflater *inflater = archive_inflater_new();
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena;
	KEEL_AUTO_FREE char *class_path = NULL, *boot_path = NULL, *index = NULL;
	struct archive_manifest manifest = { 0 };
	const struct archive_entry *entry;
	struct archive archive;
	const uint8_t *text;

	keel_arena_init(&arena, 0);
	if (!archive_java_finds_end(data, size))
		return true;
	if (!inflater || archive_open_as_java(data, size, NULL, &arena, &archive))
		return false;
	entry = archive_manifest_find(&archive);
	if (entry && !text_read(&archive, entry, inflater, &arena, &text))
		return false;
	if (entry && archive_manifest_parse(text, entry->size, &arena, &manifest))
		return false;
	/* java's native code for agents reads the first manifest, and its class loader the last. */
	if (manifest.launches_agent && manifests_count(&archive) > 1)
		return false;
	class_path = wire_printf("%s", manifest.class_path ?: "");
	urls_search(jar, class_path, "Class-Path", found);
	if (manifest.launches_agent && manifest.boot_class_path) {
		boot_path = wire_printf("%s", manifest.boot_class_path);
		urls_search(jar, boot_path, "Boot-Class-Path", found);
	}
	entry = archive_find(&archive, JAR_INDEX, strlen(JAR_INDEX));
	if (!entry)
		return true;
	if (!text_read(&archive, entry, inflater, &arena, &text))
		return false;
	index = wire_printf("%.*s", (int)entry->size, (const char *)text);
	urls_search(jar, index, "index", found);
	return true;
}

static bool file_search(const char *directory, const char *jar, struct keel_buffer *found)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/%s", directory, jar);
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat status;
	bool readable;
	void *data;

	if (fd < 0 || fstat(fd, &status))
		return false;
	if (!status.st_size)
		return true;
	data = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	if (data == MAP_FAILED)
		return false;
	readable = jar_search(jar, data, (size_t)status.st_size, found);
	munmap(data, (size_t)status.st_size);
	return readable;
}

void local_code_find(const struct java_command *command, const json_t *files, const char *directory,
		     struct keel_buffer *found)
{
	const json_t *file;
	size_t i;

	for (i = 0; i < command->n_options; i++)
		if (option_is_local(command->arguments[i]))
			found_add(found, command->arguments[i], "");
	if (application_runs_source(command))
		found_add(found, command->application, "");
	for (const char *const *name = java_option_variables; *name; name++)
		variable_search(*name, found);
	class_path_search(command, found);
	json_array_foreach(files, i, file)
		if (!file_search(directory, wire_text(file, "path"), found))
			found_add(found, "an unreadable manifest", wire_text(file, "path"));
}
