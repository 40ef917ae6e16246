// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/member/spare.h"

#include <openssl/err.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/mail/value/crc32c.h"
#include "tools/lib/keel/disk.h"

#define SPARE_MAP "map.spare"
#define SPARE_KEYS "keys.spare"

/* In place, since a rename makes ext4 write the file out. A failure leaves a copy that fails its checksum. */
static void spare_write(const char *store, const char *name, const struct keel_buffer *data)
{
	char path[PATH_MAX];
	KEEL_AUTO_CLOSE int fd =
		open(member_path(path, store, MEMBER_DIRECTORY, name), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || keel_disk_write(fd, data->data, data->len) || ftruncate(fd, (off_t)data->len))
		unlink(path);
}

void member_spare_map_write(const char *store, const struct keel_buffer *map)
{
	spare_write(store, SPARE_MAP, map);
}

/* Reads a file that ends with its CRC32C. */
static bool sealed_read(const char *store, const char *name, struct keel_buffer *data)
{
	uint32_t crc;

	if (member_file_read(store, name, data) || data->len <= sizeof(crc))
		return false;
	memcpy(&crc, data->data + data->len - sizeof(crc), sizeof(crc));
	return le32toh(crc) == crc32c(0, data->data, data->len - sizeof(crc));
}

/* A new file leaves a bad block behind. */
static void spare_refresh(const char *store, const char *name, const struct keel_buffer *data)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer found = { 0 };
	char path[PATH_MAX];

	if (!member_file_read(store, name, &found) && found.len == data->len &&
	    !memcmp(found.data, data->data, data->len))
		return;
	unlink(member_path(path, store, MEMBER_DIRECTORY, name));
	spare_write(store, name, data);
}

static void repair_log(const char *what, int err)
{
	if (err)
		keel_log(KEEL_LOG_ERROR, "cluster: cannot replace a damaged file with its spare copy", "file", what,
			 "error", strerror(-err), NULL);
	else
		keel_log(KEEL_LOG_WARNING, "cluster: replaced a damaged or outdated file with its spare copy", "file",
			 what, NULL);
}

/* ---- The map ---- */

/* The index of the map in the file; 0 if it is damaged, and UINT64_MAX if it is of a newer release. */
static uint64_t map_read(const char *store, const char *name, struct keel_buffer *data)
{
	KEEL_CLEANUP(cluster_map_free) struct cluster_map map = { 0 };

	if (!sealed_read(store, name, data))
		return 0;
	return cluster_map_decode(&map, data->data, data->len) ? map.index : UINT64_MAX;
}

static void map_reconcile(const char *store)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer map = { 0 }, spare = { 0 };
	const uint64_t index = map_read(store, MEMBER_MAP, &map), spare_index = map_read(store, SPARE_MAP, &spare);

	if (spare_index > index && spare_index != UINT64_MAX)
		repair_log(MEMBER_MAP, member_file_write(store, MEMBER_DIRECTORY, MEMBER_MAP, spare.data, spare.len));
	else if (index && index != UINT64_MAX)
		spare_refresh(store, SPARE_MAP, &map);
}

/* ---- The credentials ---- */

static bool key_is_intact(EVP_PKEY *key)
{
	EVP_PKEY_CTX *context = EVP_PKEY_CTX_new(key, NULL);
	const bool intact = context && EVP_PKEY_check(context) == 1;

	EVP_PKEY_CTX_free(context);
	return intact;
}

/*
 * PEM has no checksum, but each of the four vouches for another. A crash during the replacement of the CA leaves a
 * mixture too; the spare then has an earlier CA, and the map brings the new one again.
 */
static bool credentials_are_intact(const struct peer_credentials *credentials)
{
	const bool keys = key_is_intact(credentials->key) && key_is_intact(credentials->ca_key);
	const bool owned = X509_check_private_key(credentials->certificate, credentials->key) == 1 &&
			   X509_check_private_key(credentials->ca, credentials->ca_key) == 1;
	const bool signatures = X509_verify(credentials->ca, credentials->ca_key) == 1 &&
				X509_verify(credentials->certificate, credentials->ca_key) == 1;

	return keys && owned && signatures;
}

/* The spare has each of the four after its length, and then a CRC32C. */
static int credentials_encode(const struct peer_credentials *credentials, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	for (unsigned which = 0; which < PEER_PEMS; which++) {
		keel_buffer_clear(&text);
		if (peer_credentials_encode(credentials, which, &text))
			return -ENOMEM;
		keel_buffer_le32(out, (uint32_t)text.len);
		keel_buffer_append(out, text.data, text.len);
	}
	return out->failed ? out->failed : keel_buffer_le32(out, crc32c(0, out->data, out->len));
}

static void credentials_restore(const char *store)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials credentials = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer spare = { 0 };
	struct keel_cursor in;
	int err = 0;

	if (!sealed_read(store, SPARE_KEYS, &spare))
		return;
	keel_cursor_init(&in, spare.data, spare.len);
	for (unsigned which = 0; !err && which < PEER_PEMS; which++) {
		const uint32_t len = keel_cursor_le32(&in);
		const uint8_t *text = keel_cursor_take(&in, len);

		err = text ? peer_credentials_decode(&credentials, which, text, len) : -EBADMSG;
	}
	for (unsigned which = 0; !err && which < PEER_PEMS; which++)
		err = member_pem_save(store, MEMBER_DIRECTORY, &credentials, which);
	repair_log("a key or a certificate", err);
}

void member_spare_keys_reconcile(const char *store)
{
	KEEL_CLEANUP(peer_credentials_free) struct peer_credentials credentials = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer spare = { 0 };
	const char *name;

	if (member_credentials_load(store, &credentials, &name) || !credentials_are_intact(&credentials))
		credentials_restore(store);
	else if (!credentials_encode(&credentials, &spare))
		spare_refresh(store, SPARE_KEYS, &spare);
	ERR_clear_error();
}

void member_spares_reconcile(const char *store)
{
	map_reconcile(store);
	member_spare_keys_reconcile(store);
}

/* ---- A running member ---- */

struct files_call {
	struct journal_check check;
	int error;
	char path[PATH_MAX], why[JOURNAL_ERROR_SIZE];
};

static void files_reconcile(struct member *member, void *arg)
{
	struct files_call *call = arg;

	if (!member->progress.map_saving && !member->authority.saving && !member->authority.unsaved)
		member_spares_reconcile(member->options.path);
	if (!member->rejoin.active && !member->error[0])
		call->check = journal_check_prepare(member->journal.journal);
}

static void journal_review(struct member *member, void *arg)
{
	struct files_call *call = arg;

	if (!call->error)
		call->error = journal_check_finish(member->journal.journal, &call->check, call->why);
	if (!call->error) {
		member->rejoin.due[0] = '\0';
	} else if (call->error == -EBADMSG) {
		snprintf(member->rejoin.due, sizeof(member->rejoin.due), "%s", call->why);
		keel_log(KEEL_LOG_WARNING, "scrub: the journal is damaged; this node rejoins once its peers can help",
			 "why", call->why, NULL);
	} else {
		keel_log(KEEL_LOG_WARNING, "scrub: cannot check the journal", "error", strerror(-call->error), NULL);
	}
}

void member_files_check(struct member *member)
{
	struct files_call call = { 0 };

	member_path(call.path, member->options.path, MEMBER_DIRECTORY, MEMBER_JOURNAL);
	if (!member_call(member, files_reconcile, &call) || !call.check.id ||
	    journal_directory_peek(&call.check.disk, call.path))
		return;
	call.error = journal_check_run(&call.check, call.why);
	member_call(member, journal_review, &call);
	journal_directory_close(call.check.disk);
}
