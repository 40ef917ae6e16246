// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/jdk_index.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "jvm-broker/security/security.h"
#include "jvm-broker/wire/release.h"
#include "jvm-broker/wire/tree.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

struct scan {
	struct jdk_index *index;
	const json_t *previous;
	const atomic_bool *cancel;
};

/* Returns 0, or -errno if the release file exists but cannot be read. */
static int jdk_check_secured(const char *home, bool *secured)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/release", home);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int ret = keel_disk_read(AT_FDCWD, path, &text);

	*secured = !ret && strstr(keel_buffer_text(&text) ?: "", SECURITY_RELEASE_LINE);
	return ret == -ENOENT || ret == -ENOTDIR ? 0 : ret;
}

/* Differs for each copy that dvmctl jdk secure creates; 0 if the JDK is gone. */
static json_int_t jdk_generation(const char *home)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/release", home);
	struct stat status;

	return stat(path, &status) ? 0 : (json_int_t)status.st_ctim.tv_sec * 1000000000 + status.st_ctim.tv_nsec;
}

static void jdk_read_release(json_t *jdk)
{
	WIRE_AUTO_JSON json_t *known = json_incref(json_object_get(jdk, "update"));
	struct wire_release release;

	wire_release_read(wire_text(jdk, "path"), &release);
	json_object_set_new(jdk, "version", wire_printable(release.version, sizeof(release.version)));
	json_object_set_new(jdk, "source", wire_printable(release.source, sizeof(release.source)));
	json_object_set_new(jdk, "update", wire_printable(release.update, sizeof(release.update)));
	if (*release.update && !json_equal(known, json_object_get(jdk, "update")))
		keel_log(KEEL_LOG_WARNING, "a secured JDK is outdated; replace it with dvmctl jdk secure SOURCE PATH",
			 "path", wire_text(jdk, "path"), "version", release.version, "source", release.source, "update",
			 release.update, NULL);
}

void jdk_index_read_releases(struct jdk_index *index)
{
	const char *name;
	json_t *jdk;

	index->outdated = 0;
	json_object_foreach(index->jdks, name, jdk) {
		jdk_read_release(jdk);
		index->outdated += *wire_text(jdk, "update") != '\0';
	}
}

static int jdk_add(struct scan *scan, const char *home, const char *name)
{
	const json_t *known = json_object_get(scan->previous, name);
	char stamp[WIRE_SHA256_SIZE], sha256[WIRE_SHA256_SIZE];
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer unreadable = { 0 };
	KEEL_AUTO_FREE char *manifest = NULL;
	WIRE_AUTO_JSON json_t *files = NULL;
	const json_int_t generation = jdk_generation(home);
	int ret = wire_tree_stamp(home, stamp);
	json_t *file;
	size_t i;

	if (ret)
		return ret;
	if (!strcmp(stamp, wire_text(known, "stamp"))) {
		files = json_incref(json_object_get(known, "files"));
	} else {
		files = json_array();
		ret = wire_jdk_describe(home, scan->cancel, files, &unreadable);
	}
	if (unreadable.len)
		keel_log(KEEL_LOG_WARNING, "cannot read a file of a JDK", "path", keel_buffer_text(&unreadable), "why",
			 strerror(-ret), NULL);
	manifest = json_dumps(files, JSON_COMPACT);
	if (ret || !manifest)
		return ret ?: -ENOMEM;
	wire_sha256(manifest, strlen(manifest), sha256);
	json_object_set_new(scan->index->manifests, sha256, json_string(manifest));
	json_array_foreach(files, i, file)
		json_object_set_new(scan->index->files, wire_text(file, "sha256"),
				    json_sprintf("%s/%s", home, wire_text(file, "path")));
	if (json_object_set_new(scan->index->jdks, name,
				json_pack("{s:s, s:s, s:s, s:O, s:s, s:I}", "name", name, "path", home, "stamp", stamp,
					  "files", files, "sha256", sha256, "generation", generation)))
		return -EILSEQ;
	return 0;
}

static int jdk_visit(void *scan, const char *home, const char *name, const struct stat *status)
{
	json_int_t generation;
	bool secured;
	int ret = jdk_check_secured(home, &secured);

	if (ret) {
		keel_log(KEEL_LOG_WARNING, "cannot read a JDK", "path", home, "why", strerror(-ret), NULL);
		return 1;
	}
	if (!secured) {
		keel_log(KEEL_LOG_WARNING, "not a secured JDK; create one with dvmctl jdk secure", "path", home, NULL);
		return 1;
	}
	/* A copy that is replaced meanwhile may lose files; left out, it would not be looked at until a reload. */
	do {
		generation = jdk_generation(home);
		ret = jdk_add(scan, home, name);
	} while (ret && generation != jdk_generation(home));
	if (ret == -ECANCELED)
		return 1;
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot serve a JDK", "path", home, "why", strerror(-ret), NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "serving a secured JDK", "name", name, NULL);
	return 1;
}

void jdk_index_build(struct jdk_index *index, const char *directory, const json_t *previous, const atomic_bool *cancel)
{
	KEEL_AUTO_FREE char *root = wire_printf("%s/jdk", directory);
	int ret;

	*index = (struct jdk_index){ json_object(), json_object(), json_object() };
	mkdir(root, 0750);
	ret = wire_tree_walk(root, jdk_visit, &(struct scan){ index, previous, cancel });
	if (ret)
		keel_log(KEEL_LOG_WARNING, "cannot list the JDKs", "path", root, "why", strerror(-ret), NULL);
}

bool jdk_is_replaced(const json_t *jdk)
{
	const char *home = wire_text(jdk, "path");
	bool secured;

	if (jdk_generation(home) == wire_number(jdk, "generation"))
		return false;
	/* A copy that is missing or incomplete may be about to return, so it stays listed. */
	return !jdk_check_secured(home, &secured) && secured;
}

json_t *jdk_index_list(const struct jdk_index *index)
{
	json_t *list = json_array(), *jdk;
	const char *name;

	json_object_foreach(index->jdks, name, jdk)
		json_array_append_new(list,
				      json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", name, "path",
						wire_text(jdk, "path"), "version", wire_text(jdk, "version"), "source",
						wire_text(jdk, "source"), "update", wire_text(jdk, "update")));
	return list;
}

const char *jdk_index_update(const struct jdk_index *index, const json_t *client)
{
	const json_t *jdk = json_object_get(index->jdks, wire_text(client, "jdk"));
	const char *newest = wire_text(jdk, *wire_text(jdk, "update") ? "update" : "version");
	const char *version = wire_text(client, "jdk_version");

	return *version && strcmp(version, newest) != 0 ? newest : "";
}

void jdk_index_exit(struct jdk_index *index)
{
	json_decref(index->jdks);
	json_decref(index->manifests);
	json_decref(index->files);
}

json_t *jdk_index_find(const struct jdk_index *index, const char *name)
{
	json_t *jdk, *last = NULL;
	const char *key;

	if (*name)
		return json_object_get(index->jdks, name);
	json_object_foreach(index->jdks, key, jdk)
		if (!last || strverscmp(key, wire_text(last, "name")) > 0)
			last = jdk;
	return last;
}
