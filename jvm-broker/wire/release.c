// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/wire/release.h"

#include <stdio.h>
#include <string.h>

#include "jvm-broker/security/security.h"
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
