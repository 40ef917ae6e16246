// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/maven.h"

#include <string.h>
#include <strings.h>

#include "jvm-broker/broker/checksum.h"
#include "jvm-broker/broker/path.h"

#define BOM "\xef\xbb\xbf"

/* Returns the start of the component before the one at next, or NULL. */
static const char *component_previous(const char *path, const char *next)
{
	const char *slash;

	if (!next || next == path)
		return NULL;
	slash = memrchr(path, '/', (size_t)(next - 1 - path));
	return slash ? slash + 1 : path;
}

static bool maven_is_snapshot(const char *path)
{
	return strstr(path, "SNAPSHOT/") != NULL;
}

bool maven_is_release(const char *path)
{
	const char *file = component_previous(path, path + strlen(path) + 1);
	const char *version = component_previous(path, file);
	const char *artifact = component_previous(path, version);
	size_t artifact_len, version_len;

	if (!component_previous(path, artifact))
		return false;
	if (maven_is_snapshot(version) || checksum_kind(path) != DIGEST_KINDS)
		return false;
	artifact_len = strcspn(artifact, "/");
	version_len = strcspn(version, "/");
	if (strncmp(file, artifact, artifact_len) != 0 || file[artifact_len] != '-')
		return false;
	file += artifact_len + 1;
	if (strncmp(file, version, version_len) != 0)
		return false;
	return file[version_len] == '.' || file[version_len] == '-';
}

bool maven_is_list(const char *path)
{
	return path_has_suffix(path, "/maven-metadata.xml") && !maven_is_snapshot(path);
}

static bool text_begins(const char *text, const char *start)
{
	return !strncasecmp(text, start, strlen(start));
}

/* Login pages often begin with a licence in a comment, or with an XML declaration. */
static const char *prolog_skip(const char *text)
{
	if (text_begins(text, BOM))
		text += strlen(BOM);
	for (;;) {
		const char *end = NULL;

		text += strspn(text, " \t\r\n");
		if (text_begins(text, "<!--"))
			end = strstr(text, "-->");
		else if (text_begins(text, "<?"))
			end = strstr(text, "?>");
		if (!end)
			return text;
		text = strchr(end, '>') + 1;
	}
}

bool maven_is_error_page(const char *path, const char *head)
{
	const bool is_artifact = maven_is_release(path) || maven_is_snapshot(path);

	if (!is_artifact && !path_has_suffix(path, "/maven-metadata.xml"))
		return false;
	if (path_has_suffix(path, "html") || path_has_suffix(path, ".htm"))
		return false;
	head = prolog_skip(head);
	return text_begins(head, "<!doctype html") || text_begins(head, "<html");
}

static bool content_has(const uint8_t *data, size_t len, const char *text)
{
	return memmem(data, len, text, strlen(text)) != NULL;
}

bool maven_is_plausible(const char *path, const uint8_t *data, size_t len)
{
	if (path_has_suffix(path, ".pom"))
		return content_has(data, len, "</project") || content_has(data, len, "<project/>");
	if (path_has_suffix(path, ".module"))
		return content_has(data, len, "\"formatVersion\"");
	if (path_has_suffix(path, ".asc"))
		return content_has(data, len, "-----END PGP");
	if (path_names_archive(path, strlen(path)))
		return content_has(data, len, "PK\5\6");
	return len > 0;
}
