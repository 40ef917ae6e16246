// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/inventory.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "jvm-broker/wire/library.h"
#include "jvm-broker/wire/location.h"
#include "tools/lib/keel/cleanup.h"

#define INVENTORY_PATH_MAX 1024

static void jar_add(json_t *inventory, json_t *jar, const char *path, const char *sha256)
{
	if (!*sha256 || json_object_get(inventory, sha256))
		return;
	json_object_set_new(jar, "path", wire_printable(path, INVENTORY_PATH_MAX));
	json_object_set(inventory, sha256, jar);
	json_object_set_new(jar, "sha256", json_string(sha256));
}

/* A rewritten JAR's own digest changes with the broker's settings, so a revocation of it would lapse. */
static const char *nested_upstream_digest(json_t *nested, const char *served)
{
	const char *upstream;
	json_t *jar;

	json_object_foreach(nested, upstream, jar)
		if (!strcmp(wire_text(jar, "sha256"), served))
			return upstream;
	return NULL;
}

/* nested is that of a served file, or NULL. */
static void file_add(json_t *inventory, const char *file, const char *path, const char *sha256, json_t *nested)
{
	KEEL_AUTO_CLOSE int fd = open(file, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat status = { 0 };
	WIRE_AUTO_JSON json_t *jars = library_scan(fd, fstat(fd, &status) ? 0 : (size_t)status.st_size, path, true);

	jar_add(inventory, json_array_get(jars, 0), path, sha256);
	for (size_t i = 1; i < json_array_size(jars); i++) {
		json_t *jar = json_array_get(jars, i);
		KEEL_AUTO_FREE char *inner = wire_printf("%s%s", path, wire_text(jar, "path"));
		const char *served = wire_text(jar, "sha256");

		jar_add(inventory, jar, inner, nested_upstream_digest(nested, served) ?: served);
	}
}

void inventory_add_served(json_t *inventory, const json_t *launch, const char *directory)
{
	json_t *file, *nested;
	const char *sha256;
	size_t i;

	json_array_foreach(json_object_get(launch, "files"), i, file) {
		const char *path = wire_text(file, "path");
		KEEL_AUTO_FREE char *local = wire_printf("%s/%s", directory, path);

		if (json_object_get(inventory, wire_text(file, "upstream_sha256")))
			continue;
		file_add(inventory, local, path, wire_text(file, "upstream_sha256"), json_object_get(file, "nested"));
		/* The broker also finds archives of other formats and under other names. */
		json_object_foreach(json_object_get(file, "nested"), sha256, nested) {
			KEEL_AUTO_FREE char *inner = wire_printf("%s!/%s", path, wire_text(nested, "path"));
			WIRE_AUTO_JSON json_t *jar = json_object();

			jar_add(inventory, jar, inner, sha256);
		}
	}
}

static bool jar_is_served(const json_t *launch, const char *sha256)
{
	json_t *file;
	size_t i;

	json_array_foreach(json_object_get(launch, "files"), i, file)
		if (!strcmp(wire_text(file, "sha256"), sha256) ||
		    nested_upstream_digest(json_object_get(file, "nested"), sha256))
			return true;
	return false;
}

bool inventory_add_loaded(json_t *inventory, const json_t *launch, const char *file, const char *location,
			  const char *sha256)
{
	struct wire_digests outer = { 0 };
	WIRE_AUTO_JSON json_t *jar = NULL;

	if (!*sha256 || json_object_get(inventory, sha256) || jar_is_served(launch, sha256))
		return false;
	if (strcmp(file, location) != 0)
		wire_location_digests(&outer, file, file);
	if (!outer.n || !jar_is_served(launch, outer.hex[0]))
		file_add(inventory, file, file, outer.n ? outer.hex[0] : sha256, NULL);
	/* A class loader may take a JAR from an entry of any name. */
	jar = json_object();
	jar_add(inventory, jar, location, sha256);
	return true;
}

static bool element_add(json_t *inventory, const char *element)
{
	KEEL_AUTO_FREE char *file = realpath(*element ? element : ".", NULL);
	struct wire_digests digests = { 0 };

	if (!file)
		return errno == ENOENT;
	wire_location_digests(&digests, file, file);
	if (digests.n)
		inventory_add_loaded(inventory, NULL, file, file, digests.hex[0]);
	return digests.n > 0;
}

bool inventory_add_class_path(json_t *inventory, const char *class_path)
{
	KEEL_AUTO_FREE char *elements = wire_printf("%s", class_path);
	bool complete = true;

	for (char *rest = elements; rest;) {
		const char *element = strsep(&rest, ":");
		KEEL_AUTO_FREE char *pattern = wire_printf("%s.{jar,JAR}", element);
		glob_t found = { 0 };

		if (!wire_is_wildcard(element)) {
			complete &= element_add(inventory, element);
			continue;
		}
		complete &= !glob(pattern, GLOB_BRACE | GLOB_PERIOD, NULL, &found);
		for (size_t i = 0; i < found.gl_pathc; i++)
			complete &= element_add(inventory, found.gl_pathv[i]);
		globfree(&found);
	}
	return complete;
}

json_t *inventory_revoked(json_t *inventory, json_t *revoked)
{
	WIRE_AUTO_JSON json_t *selectors = library_revoked_selectors(revoked);
	json_t *all = revoked ? json_copy(revoked) : json_object(), *jar;
	const char *sha256;

	json_object_foreach(inventory, sha256, jar)
		if (library_find(jar, selectors) && json_object_set_new(all, sha256, json_object()))
			json_decref(keel_take(all));
	return all;
}
