// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "daemons/policyd/audit/chain.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/number.h"

#define LINE_MOST 65536

struct audit {
	char *path;
	int fd;
	uint64_t size, max_size; /* of the file */
	unsigned keep;
	EVP_PKEY *key;
	unsigned every;
	uint64_t n;     /* of the last record */
	uint64_t start; /* number of the last line that continued the chain in a new file */
	uint64_t fresh; /* records since the last checkpoint */
	uint8_t hash[AUDIT_HASH];
};

static int fail(struct keel_buffer *error, const char *what, int ret)
{
	keel_buffer_printf(error, "%s: %s", what, strerror(-ret));
	return ret;
}

/* ---- key ------------------------------------------------------------------------------------------------- */

static int public_key_write(const char *path, EVP_PKEY *key)
{
	char public[PATH_MAX];
	FILE *file;
	bool done;

	snprintf(public, sizeof(public), "%s.pub", path);
	file = fopen(public, "we");
	if (!file)
		return -errno;
	done = PEM_write_PUBKEY(file, key) && !fflush(file) && !fsync(fileno(file));
	return fclose(file) || !done ? -EIO : 0;
}

/* The private key comes last and whole: a part of one would keep every later start from enforcing a policy. */
static int write_key(const char *path, EVP_PKEY *key)
{
	BIO *pem = BIO_new(BIO_s_secmem());
	int ret = -EIO;

	if (pem && PEM_write_bio_PrivateKey(pem, key, NULL, NULL, 0, NULL, NULL))
		ret = public_key_write(path, key);
	if (!ret) {
		char *text;
		const long length = BIO_get_mem_data(pem, &text);

		ret = keel_disk_replace(path, text, (size_t)length, true);
	}
	BIO_free(pem);
	return ret;
}

/* The public half of a lost key still verifies the checkpoints up to record last, so a new one must not replace it. */
static int public_key_keep(const char *path, uint64_t last)
{
	char public[PATH_MAX], kept[PATH_MAX];

	snprintf(public, sizeof(public), "%s.pub", path);
	snprintf(kept, sizeof(kept), "%s.pub.%" PRIu64, path, last);
	/* EEXIST: an earlier start has kept it, and ended before it wrote the new private key. */
	if (renameat2(AT_FDCWD, public, AT_FDCWD, kept, RENAME_NOREPLACE) && errno != ENOENT && errno != EEXIST)
		return -errno;
	keel_log(KEEL_LOG_ERROR, "the audit key is missing; a new one signs further records", "key", path,
		 "old_public_key", access(kept, F_OK) ? "missing" : kept, NULL);
	return 0;
}

static int open_key(const char *path, uint64_t last, EVP_PKEY **out)
{
	FILE *file = fopen(path, "re");
	int ret;

	if (file) {
		*out = PEM_read_PrivateKey(file, NULL, NULL, NULL);
		fclose(file);
		return *out ? 0 : -EINVAL;
	}
	if (errno != ENOENT)
		return -errno;
	ret = last ? public_key_keep(path, last) : 0;
	if (ret)
		return ret;
	*out = EVP_PKEY_Q_keygen(NULL, NULL, "ED25519");
	return *out ? write_key(path, *out) : -EIO;
}

/* ---- lines ----------------------------------------------------------------------------------------------- */

/* All or nothing: the next line must not go on where a full disk has cut this one. */
static int write_all(int fd, const char *data, size_t n)
{
	off_t written = 0;

	while (n) {
		const ssize_t done = write(fd, data, n);

		if (done < 0 && errno == EINTR)
			continue;
		if (done < 0) {
			const int ret = -errno;

			return ftruncate(fd, lseek(fd, 0, SEEK_END) - written) ? -errno : ret;
		}
		written += done;
		data += done;
		n -= (size_t)done;
	}
	return 0;
}

static int append(struct audit *a, json_t *event)
{
	const struct timespec now = keel_clock_read(CLOCK_REALTIME);
	char time[40], hex[2 * AUDIT_HASH + 1];
	uint8_t hash[AUDIT_HASH];
	json_t *line = json_object();
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	char *dumped;
	struct tm tm;
	size_t len;
	int ret;

	gmtime_r(&now.tv_sec, &tm);
	len = strftime(time, sizeof(time), "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(time + len, sizeof(time) - len, ".%06ldZ", now.tv_nsec / 1000);
	json_object_set_new(line, "n", json_integer((json_int_t)a->n + 1));
	json_object_set_new(line, "time", json_string(time));
	json_object_update(line, event);
	json_decref(event);
	dumped = json_dumps(line, JSON_COMPACT | JSON_PRESERVE_ORDER);
	json_decref(line);
	if (!dumped)
		return -ENOMEM;
	len = strlen(dumped);
	memcpy(hash, a->hash, sizeof(hash));
	ret = chain_step(hash, dumped, len);
	keel_hex_encode(hash, sizeof(hash), hex);
	keel_buffer_append(&text, dumped, len - 1);
	keel_buffer_printf(&text, ",\"hash\":\"%s\"}\n", hex);
	free(dumped);
	if (!ret)
		ret = text.failed;
	if (!ret)
		ret = write_all(a->fd, (const char *)text.data, text.len);
	if (ret)
		return ret;
	memcpy(a->hash, hash, sizeof(hash));
	a->n++;
	a->size += text.len;
	return 0;
}

static int checkpoint_write(struct audit *a)
{
	char signature[129], head[2 * AUDIT_HASH + 1];
	uint8_t octets[64];
	size_t size = sizeof(octets);
	EVP_MD_CTX *context;
	bool done;
	int ret;

	if (!a->fresh)
		return 0;
	context = EVP_MD_CTX_new();
	done = context && EVP_DigestSignInit(context, NULL, NULL, NULL, a->key) > 0 &&
	       EVP_DigestSign(context, octets, &size, a->hash, sizeof(a->hash)) > 0 && size == sizeof(octets);
	EVP_MD_CTX_free(context);
	if (!done)
		return -EIO;
	keel_hex_encode(octets, sizeof(octets), signature);
	keel_hex_encode(a->hash, sizeof(a->hash), head);
	ret = append(a, json_pack("{s:s, s:s, s:s}", "event", "checkpoint", "head", head, "signature", signature));
	if (!ret)
		ret = fdatasync(a->fd) ? -errno : 0;
	if (!ret)
		a->fresh = 0;
	return ret;
}

/* Begins an empty file with the link to the previous one, and signs it at once. Every line is preceded by this check. */
static int file_continue(struct audit *a)
{
	char previous[2 * AUDIT_HASH + 1];
	const off_t size = lseek(a->fd, 0, SEEK_END);
	const char *cause = a->size ? "truncated" : "rotated";
	int ret;

	if (size || !a->n)
		return 0;
	a->size = 0;
	keel_hex_encode(a->hash, sizeof(a->hash), previous);
	ret = append(a, json_pack("{s:s, s:s, s:s}", "event", CHAIN_CONTINUED, "previous", previous, "cause", cause));
	if (ret)
		return ret;
	a->start = a->n;
	a->fresh++;
	return checkpoint_write(a);
}

int audit_checkpoint(struct audit *a)
{
	const int ret = file_continue(a);

	return ret ? ret : checkpoint_write(a);
}

static int file_open(const char *path)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	int locked;

	if (fd < 0)
		return -errno;
	if (flock(fd, LOCK_EX | LOCK_NB))
		return errno == EWOULDBLOCK ? -EBUSY : -errno;
	locked = fd;
	fd = -1;
	return locked;
}

int audit_follow(struct audit *a)
{
	struct stat named, opened;
	char directory[PATH_MAX];
	off_t size;
	int fd;

	if (fstat(a->fd, &opened))
		return -errno;
	if (!stat(a->path, &named) && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino)
		return file_continue(a);
	fd = file_open(a->path);
	if (fd < 0)
		return fd;
	size = lseek(fd, 0, SEEK_END);
	/* a copy that has replaced the file would lack this line; if it fails, the next file's checkpoint covers the rest */
	if (!size)
		checkpoint_write(a);
	close(a->fd);
	a->fd = fd;
	a->size = size > 0 ? (uint64_t)size : 0;
	snprintf(directory, sizeof(directory), "%s", a->path);
	keel_disk_sync_directory(AT_FDCWD, dirname(directory));
	return file_continue(a);
}

static int file_rotate(struct audit *a)
{
	int ret = audit_follow(a);

	if (ret || a->size < a->max_size)
		return ret;
	ret = rotation_shift(a->path, a->keep);
	return ret ? ret : audit_follow(a);
}

void audit_set_rotation(struct audit *a, uint64_t max_size, unsigned keep)
{
	a->max_size = max_size;
	a->keep = keep;
}

int audit_write(struct audit *a, json_t *event)
{
	int signing, ret = file_continue(a);

	if (ret) {
		json_decref(event);
		return ret;
	}
	ret = append(a, event);
	if (ret)
		return ret;
	a->fresh++;
	if (a->max_size && a->size >= a->max_size)
		ret = file_rotate(a);
	signing = a->fresh >= a->every ? checkpoint_write(a) : 0;
	return ret ? ret : signing;
}

uint64_t audit_records(const struct audit *a)
{
	return a->n;
}

uint64_t audit_file_start(const struct audit *a)
{
	return a->start;
}

/* ---- opening --------------------------------------------------------------------------------------------- */

/* Finds the last whole line: number and hash go on from there. */
static int resume(struct audit *a, int fd)
{
	char tail[LINE_MOST + 1], *end, *start, *hash;
	struct stat st;
	off_t from;
	ssize_t n;

	if (fstat(fd, &st))
		return -errno;
	from = st.st_size > LINE_MOST ? st.st_size - LINE_MOST : 0;
	n = pread(fd, tail, LINE_MOST, from);
	if (n < 0)
		return -errno;
	tail[n] = '\0';
	end = memrchr(tail, '\n', (size_t)n);
	if (!end && from)
		return -EBADMSG;
	if (fd == a->fd && ftruncate(fd, end ? from + (end - tail) + 1 : 0))
		return -errno;
	if (!end)
		return 0;
	*end = '\0';
	start = memrchr(tail, '\n', (size_t)(end - tail));
	start = start ? start + 1 : tail;
	hash = end - start > CHAIN_TAIL ? end - CHAIN_TAIL + 9 : NULL;
	if (!hash || sscanf(start, "{\"n\":%lu,", &a->n) != 1 || !chain_octets(hash, AUDIT_HASH, a->hash))
		return -EBADMSG;
	/* who knows whether the last life signed it */
	a->fresh = 1;
	return 0;
}

/* An empty file continues its newest archive: the last writer may have ended in the middle of a rotation. */
static int audit_resume(struct audit *a)
{
	const int ret = resume(a, a->fd);
	KEEL_AUTO_CLOSE int archive = -1;
	char name[PATH_MAX];

	if (ret)
		return ret;
	a->size = (uint64_t)lseek(a->fd, 0, SEEK_END);
	if (!a->n && !rotation_name(name, a->path, 1))
		archive = open(name, O_RDONLY | O_CLOEXEC);
	if (archive >= 0 && resume(a, archive)) {
		a->n = 0;
		memset(a->hash, 0, sizeof(a->hash));
	}
	return 0;
}

int audit_open(const char *path, const char *key, unsigned every, struct audit **out, struct keel_buffer *error)
{
	struct audit *a = calloc(1, sizeof(*a));
	int ret;

	if (!a)
		return -ENOMEM;
	a->every = every;
	a->path = strdup(path);
	a->fd = a->path ? file_open(path) : -ENOMEM;
	ret = a->fd < 0 ? a->fd : audit_resume(a);
	if (ret)
		fail(error, path, ret);
	if (!ret) {
		ret = open_key(key, a->n, &a->key);
		if (ret)
			fail(error, key, ret);
	}
	if (ret) {
		keel_close_at(&a->fd);
		EVP_PKEY_free(a->key);
		free(a->path);
		free(a);
		return ret;
	}
	*out = a;
	return 0;
}

void audit_close(struct audit **audit)
{
	struct audit *a = keel_take(*audit);

	if (!a)
		return;
	audit_follow(a);
	audit_checkpoint(a);
	close(a->fd);
	EVP_PKEY_free(a->key);
	free(a->path);
	free(a);
}
