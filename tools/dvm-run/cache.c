// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/cache.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "jvm-broker/wire/release.h"
#include "jvm-broker/wire/tree.h"
#include "tools/dvm-run/revocation.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define REVOCATIONS_NAME "revocations.json"
#define NEWEST_NAME "newest-state" /* by serial number; "state" has the newest policy */
#define APPLICATION_KEY_LEN 32
#define MANIFEST_MAX (64u << 20)
#define SHARE_RETRIES 60                                          /* a second apart */
#define CACHE_AUTO_UNLOCK __attribute__((unused)) KEEL_AUTO_CLOSE /* for the result of lock_take() */

/* A directory that must hold exactly the listed files */
struct tree {
	const struct cache *cache;
	struct link *link;
	const char *root;
	const json_t *files;
	bool jdk;
	json_t *expected; /* during a check: the digests of the files not yet seen, by path */
	struct keel_buffer *error;
};

static int path_fail(struct keel_buffer *error, const char *action, const char *path, int ret)
{
	if (ret)
		keel_buffer_printf(error, "cannot %s %s: %s", action, path, strerror(-ret));
	return ret;
}

/* Durably, since it will hold the serial number and the revocations. */
static int directory_create(const char *path)
{
	const int ret = wire_parents_create(path);

	return ret ? ret : wire_parents_sync(path);
}

int cache_init(struct cache *cache, const struct site *site, const char *directory, struct keel_buffer *error)
{
	const char *xdg = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	const char *certificate = wire_text(site->file, "certificate");
	KEEL_AUTO_FREE char *path = NULL;
	char digest[WIRE_SHA256_SIZE];
	int ret;

	wire_sha256(certificate, strlen(certificate), digest);
	if (directory && *directory)
		path = wire_printf("%s/%.16s/", directory, digest);
	else if (xdg && *xdg == '/')
		path = wire_printf("%s/dvm-run/%.16s/", xdg, digest);
	else if (home && *home)
		path = wire_printf("%s/.cache/dvm-run/%.16s/", home, digest);
	if (!path) {
		keel_buffer_puts(error, "HOME is not set; name a directory with --cache");
		return -ENOENT;
	}
	ret = access(path, F_OK) ? directory_create(path) : 0;
	*cache = (struct cache){ site, ret ? NULL : realpath(path, NULL) };
	if (!cache->path)
		return path_fail(error, "create", path, ret ?: -errno);
	if (strchr(cache->path, ':')) {
		keel_buffer_printf(error, "%s contains a colon and cannot be on a class path; use --cache",
				   cache->path);
		return -EINVAL;
	}
	return 0;
}

void cache_exit(struct cache *cache)
{
	prune_unlock(&cache->locks);
	free(cache->path);
}

/* Closing the descriptor unlocks. In a read-only cache there is no lock, and no writer. */
static int lock_take(const char *path)
{
	KEEL_AUTO_FREE char *name = wire_printf("%s.lock", path);
	const int fd = wire_parents_create(name) ? -1 : open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd >= 0)
		flock(fd, LOCK_EX);
	return fd;
}

json_t *cache_document_load(const struct cache *cache, const char *name, const char *type)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/%s", cache->path, name);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sealed = { 0 };
	json_t *document;

	if (keel_disk_read(AT_FDCWD, path, &sealed))
		return NULL;
	document = site_unseal(cache->site, &sealed, type);
	if (!document)
		fprintf(stderr, "dvm-run: refusing %s: it was altered\n", path);
	return document;
}

void cache_document_store(const struct cache *cache, const char *name, const struct keel_buffer *sealed)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/%s", cache->path, name);
	const int ret = wire_parents_create(path) ?: keel_disk_replace(path, sealed->data, sealed->len, true);

	if (ret)
		fprintf(stderr, "dvm-run: cannot write %s: %s\n", path, strerror(-ret));
}

/* The file needs no signature: its list can only take rights away. Returns NULL if it cannot be used. */
static json_t *revocations_load(const struct cache *cache, json_int_t *serial)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/" REVOCATIONS_NAME, cache->path);
	WIRE_AUTO_JSON json_t *file = json_load_file(path, 0, NULL);
	json_t *known = json_object_get(file, "revoked"), *entry;
	bool valid = json_is_object(known);
	const char *sha256;

	json_object_foreach(known, sha256, entry)
		valid &= wire_is_hex(sha256, WIRE_SHA256_SIZE);
	*serial = valid ? wire_number(file, "serial") : 0;
	if (valid)
		return json_incref(known);
	if (!access(path, F_OK))
		fprintf(stderr, "dvm-run: refusing %s: it is damaged; only the current revocations apply\n", path);
	return NULL;
}

static void revocations_store(const struct cache *cache, json_t *known, json_int_t serial)
{
	WIRE_AUTO_JSON json_t *file =
		json_pack("{s:i, s:I, s:O}", "format", WIRE_FORMAT, "serial", serial, "revoked", known);
	KEEL_AUTO_FREE char *text = json_dumps(file, JSON_COMPACT);

	if (text)
		cache_document_store(cache, REVOCATIONS_NAME,
				     &(struct keel_buffer){ .data = (uint8_t *)text, .len = strlen(text) });
}

/* An older state may list a revocation that the newest has withdrawn. */
static int revocations_merge_newest(json_t *known, const json_t *newest, const json_t *merged)
{
	return wire_number(newest, "serial") > wire_number(merged, "serial") ? revocations_merge(known, newest) : 0;
}

json_t *cache_state_load(const struct cache *cache)
{
	WIRE_AUTO_JSON json_t *state = cache_document_load(cache, "state", "state"), *newest = NULL;
	json_int_t merged;
	WIRE_AUTO_JSON json_t *known = revocations_load(cache, &merged) ?: json_object();

	if (!state || revocations_merge(known, state) || json_object_set(state, "revoked", known))
		return NULL;
	if (merged <= wire_number(state, "serial"))
		return keel_take(state);
	/* A later state had an older policy, so only its revocations and withdrawals count. */
	newest = cache_document_load(cache, NEWEST_NAME, "state");
	if (revocations_merge_newest(known, newest, state))
		return NULL;
	json_object_update_new(state,
			       json_pack("{s:I, s:I}", "policy_serial", wire_policy_serial(state), "serial", merged));
	return keel_take(state);
}

json_t *cache_state_update(const struct cache *cache, const struct keel_buffer *sealed)
{
	WIRE_AUTO_JSON json_t *offered = site_unseal(cache->site, sealed, "state");
	WIRE_AUTO_JSON json_t *stored = NULL, *newest = NULL, *known = NULL, *before = NULL;
	KEEL_AUTO_FREE char *path = wire_printf("%s/state", cache->path);
	CACHE_AUTO_UNLOCK int lock = -1;
	json_t *older, *newer, *kept;
	json_int_t merged;

	if (!offered)
		return NULL;
	lock = lock_take(path);
	stored = cache_document_load(cache, "state", "state");
	newest = cache_document_load(cache, NEWEST_NAME, "state");
	newer = stored && wire_number(stored, "serial") >= wire_number(offered, "serial") ? stored : offered;
	older = newer == stored ? offered : stored;
	before = revocations_load(cache, &merged);
	known = before ? json_deep_copy(before) : json_object();
	if (revocations_merge(known, older) || revocations_merge(known, newer) ||
	    revocations_merge_newest(known, newest, newer))
		return NULL;
	/* first, so that a crash cannot lose the revocations of the state that is replaced */
	if (!json_equal(known, before) || merged < wire_number(newer, "serial"))
		revocations_store(cache, known, MAX(merged, wire_number(newer, "serial")));
	if (wire_number(offered, "serial") > wire_number(newest, "serial"))
		cache_document_store(cache, NEWEST_NAME, sealed);
	kept = stored && !state_supersedes(offered, stored) ? stored : offered;
	if (kept == offered)
		cache_document_store(cache, "state", sealed);
	return json_object_set(kept, "revoked", known) ? NULL : json_incref(kept);
}

static bool file_matches(const char *path, const char *sha256)
{
	char actual[WIRE_SHA256_SIZE];

	return !wire_file_sha256(path, actual) && !strcmp(actual, sha256);
}

/* Hosts behind one address share its requests. Waiting is pointless if another broker could take over. */
static bool download_run(struct link *link, struct link_request *request)
{
	for (int retries = 0; !link_run(link, request); retries++) {
		if (request->status != 429 || link->idle_seconds || retries == SHARE_RETRIES)
			return false;
		if (!retries)
			fprintf(stderr, "dvm-run: %s: %s; waiting\n", link_url(link), link_request_cause(request));
		keel_buffer_clear(&request->response);
		request->status = 0;
		sleep(1);
	}
	return true;
}

/* The file gets its name only if it has the digest. */
static int file_download(struct link *link, const char *url, const char *path, const json_t *file, uint64_t size_max,
			 struct keel_buffer *error)
{
	KEEL_CLEANUP(link_request_exit) struct link_request request = { .path = url, .size_max = size_max };
	KEEL_AUTO_FREE char *partial = wire_printf("%s.XXXXXX", path);
	int ret = wire_parents_create(path);
	KEEL_AUTO_CLOSE int fd = ret ? -1 : mkostemp(partial, O_CLOEXEC);
	bool downloaded;

	if (fd < 0)
		return path_fail(error, "create", path, ret ?: -errno);
	request.fd = fd;
	downloaded = download_run(link, &request);
	link->disk_full = request.write_error == -ENOSPC || request.write_error == -EDQUOT;
	if (link->disk_full) {
		ret = path_fail(error, "write", path, request.write_error);
	} else if (!downloaded) {
		keel_buffer_printf(error, "cannot download %s%s: %s", link_url(link), url,
				   link_request_cause(&request));
		ret = -EIO;
	} else if (!file_matches(partial, wire_text(file, "sha256"))) {
		keel_buffer_printf(error, "refusing %s%s: it does not have the signed SHA-256 %s", link_url(link), url,
				   wire_text(file, "sha256"));
		ret = -EBADMSG;
	} else if (fchmod(fd, json_is_true(json_object_get(file, "executable")) ? 0500 : 0400) ||
		   rename(partial, path)) {
		ret = path_fail(error, "create", path, -errno);
	}
	if (ret)
		unlink(partial);
	return ret;
}

static int jdk_file_download(const struct tree *tree, const char *path, const json_t *file)
{
	KEEL_AUTO_FREE char *url = wire_printf(WIRE_PREFIX "jdk?sha256=%s", wire_text(file, "sha256"));

	return file_download(tree->link, url, path, file, (uint64_t)wire_number(file, "size"), tree->error);
}

/* Applications share their JARs through hard links in objects/. */
static int jar_download(const struct tree *tree, const char *path, const json_t *file)
{
	KEEL_AUTO_FREE char *object = wire_printf("%s/objects/%s", tree->cache->path, wire_text(file, "sha256"));
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };
	int ret;

	if (file_matches(object, wire_text(file, "sha256")) && !wire_parents_create(path) && !link(object, path))
		return 0;
	keel_buffer_putc(&url, '/');
	for (const unsigned char *c = (const unsigned char *)wire_text(file, "path"); *c; c++)
		keel_buffer_printf(&url, isalnum(*c) || strchr("-._~/", *c) ? "%c" : "%%%02X", *c);
	ret = file_download(tree->link, keel_buffer_text(&url) ?: "", path, file, (uint64_t)wire_number(file, "size"),
			    tree->error);
	if (ret)
		return ret;
	unlink(object);
	if (wire_parents_create(object) || link(path, object))
		fprintf(stderr, "dvm-run: cannot link %s; it will not be shared with other applications\n", object);
	return path_fail(tree->error, "set the time of", path, wire_file_date(path));
}

static int tree_download(const struct tree *tree)
{
	KEEL_AUTO_FREE char *partial = wire_printf("%s.partial/", tree->root);
	int ret;

	keel_disk_remove(partial);
	ret = path_fail(tree->error, "create", partial, wire_parents_create(partial));
	for (size_t i = 0; !ret && i < json_array_size(tree->files); i++) {
		const json_t *file = json_array_get(tree->files, i);
		KEEL_AUTO_FREE char *path = wire_printf("%s%s", partial, wire_text(file, "path"));

		ret = tree->jdk ? jdk_file_download(tree, path, file) : jar_download(tree, path, file);
	}
	if (!ret) {
		keel_disk_remove(tree->root);
		ret = path_fail(tree->error, "create", tree->root, rename(partial, tree->root) ? -errno : 0);
	}
	keel_disk_remove(partial);
	return ret;
}

static int tree_check_file(void *arg, const char *path, const char *name, const struct stat *status)
{
	struct tree *tree = arg;
	const char *sha256 = wire_text(tree->expected, name);

	if (S_ISDIR(status->st_mode))
		return 0;
	if (!S_ISREG(status->st_mode) || !file_matches(path, sha256)) {
		keel_buffer_printf(tree->error, "refusing %s: it was %s", path, *sha256 ? "altered" : "added");
		return -EBADMSG;
	}
	/* a copy of the cache may have lost the time that the archive expects */
	if (!tree->jdk && status->st_mtime != WIRE_JARS_TIME)
		wire_file_date(path);
	json_object_del(tree->expected, name);
	return 0;
}

static int tree_check(struct tree *tree)
{
	WIRE_AUTO_JSON json_t *expected = json_object();
	json_t *file;
	size_t i;
	int ret;

	json_array_foreach(tree->files, i, file)
		if (json_object_set(expected, wire_text(file, "path"), json_object_get(file, "sha256")))
			return path_fail(tree->error, "check", tree->root, -ENOMEM);
	tree->expected = expected;
	ret = wire_tree_walk(tree->root, tree_check_file, tree);
	if (ret)
		return ret == -EBADMSG ? ret : path_fail(tree->error, "read", tree->root, ret);
	if (!json_object_size(expected))
		return 0;
	keel_buffer_printf(tree->error, "refusing %s: %s was removed", tree->root,
			   json_object_iter_key(json_object_iter(expected)));
	return -EBADMSG;
}

static int tree_provide(struct tree *tree)
{
	const bool absent = access(tree->root, F_OK) != 0;

	if (absent && !tree->link)
		return path_fail(tree->error, "read", tree->root, -ENOENT);
	if (!absent) {
		const int ret = tree_check(tree);

		if (!ret || !tree->link)
			return ret;
		fprintf(stderr, "dvm-run: %s; downloading it again\n", keel_buffer_text(tree->error));
		keel_buffer_clear(tree->error);
	}
	return tree_download(tree);
}

/* A single file that is named by its digest */
static int file_provide(struct link *link, const char *url, const char *path, const json_t *file, uint64_t size_max,
			struct keel_buffer *error)
{
	const bool absent = access(path, F_OK) != 0;

	if (file_matches(path, wire_text(file, "sha256")))
		return 0;
	if (!link) {
		keel_buffer_printf(error, "refusing %s: it was %s", path, absent ? "removed" : "altered");
		return -EBADMSG;
	}
	if (!absent)
		fprintf(stderr, "dvm-run: refusing %s: it was altered; downloading it again\n", path);
	return file_download(link, url, path, file, size_max, error);
}

/* Hashing a JDK would take longer than starting it. It is hashed again only if an inode has changed. */
char *cache_jdk(const struct cache *cache, struct link *link, const json_t *jdk, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *root = wire_printf("%s/jdks/%s", cache->path, wire_text(jdk, "sha256"));
	KEEL_AUTO_FREE char *url = wire_printf(WIRE_PREFIX "jdk?sha256=%s", wire_text(jdk, "sha256"));
	KEEL_AUTO_FREE char *manifest_path = wire_printf("%s.json", root);
	KEEL_AUTO_FREE char *stamp_path = wire_printf("%s.stamp", root);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer checked = { 0 };
	CACHE_AUTO_UNLOCK int lock = lock_take(root);
	WIRE_AUTO_JSON json_t *files = NULL;
	char stamp[WIRE_SHA256_SIZE];

	if (!wire_tree_stamp(root, stamp) && !keel_disk_read(AT_FDCWD, stamp_path, &checked) &&
	    !strcmp(stamp, keel_buffer_text(&checked) ?: ""))
		return keel_take(root);
	if (file_provide(link, url, manifest_path, jdk, MANIFEST_MAX, error))
		return NULL;
	files = json_load_file(manifest_path, 0, NULL);
	if (tree_provide(&(struct tree){ cache, link, root, files, true, .error = error }))
		return NULL;
	if (!wire_tree_stamp(root, stamp))
		keel_disk_replace(stamp_path, stamp, strlen(stamp), false);
	return keel_take(root);
}

bool cache_jdk_is_at(const struct cache *cache, const json_t *jdk, const char *directory)
{
	KEEL_AUTO_FREE char *stamp_path = wire_printf("%s/jdks/%s.local", cache->path, wire_text(jdk, "sha256"));
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer checked = { 0 };
	char stamp[WIRE_SHA256_SIZE], sha256[WIRE_SHA256_SIZE];
	WIRE_AUTO_JSON json_t *files = json_array();
	KEEL_AUTO_FREE char *manifest = NULL;

	if (wire_tree_stamp(directory, stamp))
		return false;
	if (!keel_disk_read(AT_FDCWD, stamp_path, &checked) && !strcmp(stamp, keel_buffer_text(&checked) ?: ""))
		return true;
	if (wire_jdk_describe(directory, NULL, files, &checked))
		return false;
	manifest = json_dumps(files, JSON_COMPACT);
	wire_sha256(manifest ?: "", strlen(manifest ?: ""), sha256);
	if (strcmp(sha256, wire_text(jdk, "sha256")) != 0)
		return false;
	if (!wire_parents_create(stamp_path))
		keel_disk_replace(stamp_path, stamp, strlen(stamp), false);
	return true;
}

static void application_key(const json_t *files, char key[WIRE_SHA256_SIZE])
{
	KEEL_AUTO_FREE char *list = json_dumps(files, JSON_COMPACT);

	wire_sha256(list ?: "", strlen(list ?: ""), key);
	key[APPLICATION_KEY_LEN] = '\0';
}

void cache_lock_launch(struct cache *cache, const json_t *launch)
{
	const json_t *archive = json_object_get(launch, "archive");
	char application[WIRE_SHA256_SIZE];

	application_key(json_object_get(launch, "files"), application);
	prune_unlock(&cache->locks);
	prune_lock(&cache->locks, cache->path, PRUNE_LAUNCHES, wire_text(launch, "request"));
	prune_lock(&cache->locks, cache->path, PRUNE_APPLICATIONS, application);
	prune_lock(&cache->locks, cache->path, PRUNE_JDKS, wire_text(json_object_get(launch, "jdk"), "sha256"));
	if (archive)
		prune_lock(&cache->locks, cache->path, PRUNE_ARCHIVES, wire_text(archive, "sha256"));
}

char *cache_jars(const struct cache *cache, struct link *link, const json_t *files, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *root = NULL;
	CACHE_AUTO_UNLOCK int lock = -1;
	char key[WIRE_SHA256_SIZE];
	int ret;

	application_key(files, key);
	root = wire_printf("%s/applications/%s", cache->path, key);
	lock = lock_take(root);
	ret = tree_provide(&(struct tree){ cache, link, root, files, false, .error = error });
	return ret ? NULL : keel_take(root);
}

char *cache_archive(const struct cache *cache, struct link *link, const json_t *archive, struct keel_buffer *error)
{
	KEEL_AUTO_FREE char *path = wire_printf("%s/archives/%s.jsa", cache->path, wire_text(archive, "sha256"));
	KEEL_AUTO_FREE char *url = wire_printf(WIRE_PREFIX "archive?key=%s", wire_text(archive, "key"));

	return file_provide(link, url, path, archive, (uint64_t)wire_number(archive, "size"), error) ? NULL
												     : keel_take(path);
}
