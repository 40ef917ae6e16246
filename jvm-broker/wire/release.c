// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/release.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "jvm-broker/security/security.h"
#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/cleanup.h"

/* Copies the value of a line KEY="value"; it is empty if there is none. */
static void release_value(const char *jdk, const char *key, char *value, size_t size)
{
	const size_t len = strlen(key);
	char line[PATH_MAX + sizeof("/release")];
	FILE *release;

	*value = '\0';
	snprintf(line, sizeof(line), "%s/release", jdk);
	release = fopen(line, "re");
	if (!release)
		return;
	while (fgets(line, sizeof(line), release))
		if (!strncmp(line, key, len) && !strncmp(line + len, "=\"", 2))
			snprintf(value, size, "%.*s", (int)strcspn(line + len + 2, "\"\n"), line + len + 2);
	fclose(release);
}

void wire_release_read(const char *jdk, struct wire_release *out)
{
	static const char *const keys[] = { "JAVA_VERSION", "JAVA_RUNTIME_VERSION" };
	char copied[WIRE_VERSION_SIZE], current[WIRE_VERSION_SIZE];

	*out->version = *out->update = '\0';
	release_value(jdk, SECURITY_RELEASE_SOURCE, out->source, sizeof(out->source));
	for (size_t i = 0; i < KEEL_COUNT(keys); i++) {
		release_value(jdk, keys[i], copied, sizeof(copied));
		if (*copied)
			memcpy(out->version, copied, sizeof(copied));
		if (!*out->source)
			continue;
		release_value(out->source, keys[i], current, sizeof(current));
		if (*current && strcmp(copied, current) != 0)
			memcpy(out->update, current, sizeof(current));
	}
}

struct description {
	const atomic_bool *cancel;
	json_t *files;
	struct keel_buffer *unreadable;
};

static int file_describe(void *arg, const char *path, const char *name, const struct stat *status)
{
	static const char *const unneeded[] = { "demo", "docs", "jmods", "man", "lib/src.zip" };
	const struct description *description = arg;
	char sha256[WIRE_SHA256_SIZE];
	int ret;

	if (description->cancel && *description->cancel)
		return -ECANCELED;
	for (size_t i = 0; i < KEEL_COUNT(unneeded); i++)
		if (!strcmp(name, unneeded[i]))
			return 1;
	if (!S_ISREG(status->st_mode))
		return 0;
	ret = wire_file_sha256(path, sha256);
	if (ret) {
		keel_buffer_puts(description->unreadable, path);
		return ret;
	}
	if (json_array_append_new(description->files,
				  json_pack("{s:s, s:s, s:I, s:b}", "path", name, "sha256", sha256, "size",
					    (json_int_t)status->st_size, "executable", !!(status->st_mode & S_IXUSR))))
		return -EILSEQ;
	return 0;
}

int wire_jdk_describe(const char *jdk, const atomic_bool *cancel, json_t *files, struct keel_buffer *unreadable)
{
	return wire_tree_walk(jdk, file_describe, &(struct description){ cancel, files, unreadable });
}
