// SPDX-License-Identifier: GPL-2.0-or-later
#include <fcntl.h>
#include <inttypes.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/cluster/member/spare.h"
#include "porcupined/cluster/member/state.h"
#include "tools/lib/keel/disk.h"

#define FILE_MAX PEER_BODY_MAX

static const char *const pem_names[] = {
	[PEER_PEM_CA_KEY] = "ca.key",
	[PEER_PEM_CA] = "ca.crt",
	[PEER_PEM_KEY] = "node.key",
	[PEER_PEM_CERTIFICATE] = "node.crt",
};

const char *member_path(char path[PATH_MAX], const char *store, const char *directory, const char *name)
{
	if (snprintf(path, PATH_MAX, "%s/%s%s%s", store, directory, *name ? "/" : "", name) >= PATH_MAX)
		*path = '\0';
	return path;
}

/* The first shard is the store that the node had before it was a member. */
void member_paths_init(struct member_paths *paths, const char *store, uint64_t group)
{
	char name[40];

	snprintf(name, sizeof(name), MEMBER_SHARDS "/%016" PRIx64 ".new", group);
	member_path(paths->split, store, MEMBER_DIRECTORY, name);
	*strrchr(name, '.') = '\0';
	member_path(paths->store, store, MEMBER_DIRECTORY, name);
	snprintf(name, sizeof(name), "incoming.%016" PRIx64, group);
	if (group == CLUSTER_FIRST_GROUP) {
		snprintf(paths->store, sizeof(paths->store), "%s", store);
		*strrchr(name, '.') = '\0';
	}
	member_path(paths->incoming, store, MEMBER_DIRECTORY, name);
	snprintf(paths->index, sizeof(paths->index), "%s.index", name);
}

/* Only a name that is known to be absent counts as such: a member must never start as a lone node. */
bool member_file_exists(const char *store, const char *directory, const char *name)
{
	char path[PATH_MAX];

	return !access(member_path(path, store, directory, name), F_OK) || errno == EIO || errno == ENOMEM;
}

int member_file_write(const char *store, const char *directory, const char *name, const void *data, size_t len)
{
	char path[PATH_MAX];
	KEEL_AUTO_CLOSE int fd = open(member_path(path, store, directory, ""), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	return keel_disk_replace_in(fd, name, data, len);
}

int member_file_read(const char *store, const char *name, struct keel_buffer *out)
{
	char path[PATH_MAX];
	int err;

	keel_buffer_clear(out);
	out->limit = FILE_MAX;
	err = keel_disk_read(AT_FDCWD, member_path(path, store, MEMBER_DIRECTORY, name), out);
	return err == -EMSGSIZE ? -EBADMSG : err;
}

int member_directory_rename(const char *store, const char *from, const char *to)
{
	char old_path[PATH_MAX], new_path[PATH_MAX];

	if (rename(member_path(old_path, store, from, ""), member_path(new_path, store, to, "")))
		return -errno;
	return keel_disk_sync_directory(AT_FDCWD, store);
}

int member_directory_remove(const char *store, const char *directory)
{
	char path[PATH_MAX];
	const int err = keel_disk_remove(member_path(path, store, directory, ""));

	if (err)
		return err;
	return keel_disk_sync_directory(AT_FDCWD, store);
}

int member_map_save(const char *store, const char *directory, const struct cluster_map *map)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	int err = cluster_map_encode(map, &data);

	if (!err)
		err = member_file_write(store, directory, MEMBER_MAP, data.data, data.len);
	if (!err && !strcmp(directory, MEMBER_DIRECTORY))
		member_spare_map_write(store, &data);
	return err;
}

int member_pem_save(const char *store, const char *directory, const struct peer_credentials *credentials,
		    enum peer_pem which)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int err = peer_credentials_encode(credentials, which, &text);

	return err ? err : member_file_write(store, directory, pem_names[which], text.data, text.len);
}

int member_credentials_load(const char *store, struct peer_credentials *credentials, const char **name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	int err = 0;

	for (unsigned which = 0; !err && which < PEER_PEMS; which++) {
		*name = pem_names[which];
		err = member_file_read(store, *name, &data);
		if (!err)
			err = peer_credentials_decode(credentials, which, data.data, data.len);
	}
	return err;
}

int member_identity_load(const char *store, struct cluster_map *map, struct peer_credentials *credentials,
			 struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	const char *name = MEMBER_MAP;
	int err = member_file_read(store, name, &data);

	if (!err && !cluster_map_decode(map, data.data, data.len))
		err = -EBADMSG;
	if (!err)
		err = member_credentials_load(store, credentials, &name);
	if (err)
		keel_buffer_printf(error, "cannot read %s/" MEMBER_DIRECTORY "/%s: %s", store, name,
				   err == -EBADMSG ? "it is damaged, or from a newer release" : strerror(-err));
	return err;
}

static int journal_stage(const char *store, uint64_t id)
{
	struct journal_options options = { .create_id = 0 };
	char path[PATH_MAX], why[JOURNAL_ERROR_SIZE];
	struct journal *journal = NULL;
	int err;

	if (RAND_bytes((unsigned char *)&options.create_id, sizeof(options.create_id)) != 1)
		return -EIO;
	options.create_id |= 1;
	if (mkdir(member_path(path, store, MEMBER_STAGED, MEMBER_JOURNAL), 0700))
		return -errno;
	err = journal_directory_open(&options.disk, path);
	if (!err)
		err = journal_open(&journal, &options, why);
	for (uint64_t group = CLUSTER_ROOT_GROUP; !err && id == CLUSTER_FOUNDER_ID && group <= CLUSTER_FIRST_GROUP;
	     group++)
		err = shard_create(journal, group, id, true);
	if (!err)
		err = journal_confirm(journal);
	if (!err)
		err = journal_commit(journal);
	journal_close(journal);
	journal_directory_close(options.disk);
	return err;
}

static int staged_create(const char *store)
{
	char path[PATH_MAX];

	if (mkdir(member_path(path, store, MEMBER_STAGED, ""), 0700) && errno != EEXIST)
		return -errno;
	return keel_disk_sync_directory(AT_FDCWD, store);
}

int member_key_stage(const char *store, struct peer_credentials *credentials, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = FILE_MAX };
	char path[PATH_MAX];
	int err;

	if (!keel_disk_read(AT_FDCWD, member_path(path, store, MEMBER_STAGED, pem_names[PEER_PEM_KEY]), &text) &&
	    !peer_credentials_decode(credentials, PEER_PEM_KEY, text.data, text.len))
		return 0;
	err = peer_credentials_create_key(credentials);
	if (!err)
		err = staged_create(store);
	if (!err)
		err = member_pem_save(store, MEMBER_STAGED, credentials, PEER_PEM_KEY);
	if (err)
		keel_buffer_printf(error, "cannot create %s: %s", path, strerror(-err));
	return err;
}

int member_identity_stage(const char *store, const struct cluster_map *map, const struct peer_credentials *credentials,
			  struct keel_buffer *error)
{
	char path[PATH_MAX];
	int err = staged_create(store);

	/* The other files of an earlier attempt are replaced atomically, so no failure loses the key. */
	if (!err)
		err = keel_disk_remove(member_path(path, store, MEMBER_STAGED, MEMBER_JOURNAL));
	if (!err)
		err = journal_stage(store, peer_certificate_id(credentials->certificate));
	for (unsigned which = 0; !err && which < PEER_PEMS; which++)
		err = member_pem_save(store, MEMBER_STAGED, credentials, which);
	if (!err)
		err = member_map_save(store, MEMBER_STAGED, map);
	if (err)
		keel_buffer_printf(error, "cannot create %s/" MEMBER_STAGED ": %s", store, strerror(-err));
	return err;
}

int member_stage_commit(const char *path, struct keel_buffer *error)
{
	const int err = member_directory_rename(path, MEMBER_STAGED, MEMBER_DIRECTORY);

	if (err)
		keel_buffer_printf(error, "cannot create %s/" MEMBER_DIRECTORY ": %s", path, strerror(-err));
	return err;
}
