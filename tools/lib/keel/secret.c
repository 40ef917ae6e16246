// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define LINKS_MAX 40 /* as in the kernel's path resolution */

/* A request is one byte, an index into paths. The reply is an int, 0 or -errno, followed by the file. */
static struct {
	pid_t pid; /* 0: not running */
	int socket;
	char *paths[KEEL_SECRETS_MAX];
	size_t n;
} reader;

static int file_read(const char *path, struct keel_buffer *out)
{
	KEEL_AUTO_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	ssize_t got;

	if (fd < 0)
		return -errno;
	/* One allocation, so that realloc() leaves no copy of a key behind. */
	if (keel_buffer_reserve(out, KEEL_SECRET_SIZE_MAX + 1))
		return -ENOMEM;
	while ((got = read(fd, out->data + out->len, KEEL_SECRET_SIZE_MAX + 1 - out->len)) > 0)
		out->len += (size_t)got;
	if (got < 0)
		return -errno;
	return out->len > KEEL_SECRET_SIZE_MAX ? -EFBIG : 0;
}

/* Resolves path step by step. Returns 0 if only root can replace any step, else -EACCES or the error of a lookup. */
static int path_check_root_controls(const char *path)
{
	char resolved[PATH_MAX] = "", pending[PATH_MAX], target[PATH_MAX];
	char *rest = pending;
	unsigned links = 0;

	if (*path != '/' || snprintf(pending, sizeof(pending), "%s", path) >= (int)sizeof(pending))
		return -EACCES;
	while (rest) {
		const char *name = strsep(&rest, "/");
		const size_t len = strlen(resolved);
		struct stat directory, entry;
		ssize_t n;

		if (!*name)
			continue;
		if (stat(len ? resolved : "/", &directory))
			return -errno;
		if (directory.st_uid || (directory.st_mode & 022 && !(directory.st_mode & S_ISVTX)))
			return -EACCES;
		if ((size_t)snprintf(resolved + len, sizeof(resolved) - len, "/%s", name) >= sizeof(resolved) - len)
			return -ENAMETOOLONG;
		if (lstat(resolved, &entry))
			return -errno;
		if (directory.st_mode & 022 && entry.st_uid)
			return -EACCES;
		if (!S_ISLNK(entry.st_mode))
			continue;
		n = readlink(resolved, target, sizeof(target) - 1);
		if (n <= 0 || ++links > LINKS_MAX)
			return -ELOOP;
		if (snprintf(target + n, sizeof(target) - (size_t)n, "/%s", rest ? rest : "") >= PATH_MAX - n)
			return -ENAMETOOLONG;
		resolved[*target == '/' ? 0 : len] = '\0';
		rest = memcpy(pending, target, strlen(target) + 1);
	}
	return 0;
}

static int file_read_as_root(const char *path, struct keel_buffer *out)
{
	const int ret = path_check_root_controls(path);

	return ret ? ret : file_read(path, out);
}

/* ---- the reader process ---- */

static void __attribute__((noreturn)) reader_serve(int socket)
{
	sigset_t all;
	uint8_t index;

	/* Signals sent by name or to the process group are meant for the daemon. End of file stops the reader. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	prctl(PR_SET_NAME, "key-reader");
	if (dup2(socket, 0) || close_range(1, ~0u, 0))
		_exit(1);
	while (recv(0, &index, 1, 0) == 1 && index < reader.n) {
		KEEL_CLEANUP(keel_secret_free) struct keel_buffer file = { 0 };
		int ret = file_read_as_root(reader.paths[index], &file);
		struct iovec parts[] = { { &ret, sizeof(ret) }, { file.data, ret ? 0 : file.len } };

		if (sendmsg(0, &(struct msghdr){ .msg_iov = parts, .msg_iovlen = 2 }, MSG_NOSIGNAL) < 0)
			break;
	}
	_exit(0);
}

static int reader_ask(uint8_t index, struct keel_buffer *out)
{
	int ret = keel_buffer_reserve(out, KEEL_SECRET_SIZE_MAX);
	struct iovec parts[] = { { &ret, sizeof(ret) }, { out->data, KEEL_SECRET_SIZE_MAX } };
	ssize_t got;

	if (ret)
		return ret;
	if (send(reader.socket, &index, 1, MSG_NOSIGNAL) != 1)
		return -errno;
	got = TEMP_FAILURE_RETRY(recvmsg(reader.socket, &(struct msghdr){ .msg_iov = parts, .msg_iovlen = 2 }, 0));
	if (got < (ssize_t)sizeof(ret))
		return -EPIPE;
	out->len = (size_t)got - sizeof(ret);
	return ret;
}

int keel_secret_reader_start(const char *const *paths, size_t n)
{
	int ends[2], ret;
	pid_t pid;

	for (reader.n = 0; reader.n < n; reader.n++) {
		reader.paths[reader.n] = strdup(paths[reader.n]);
		if (!reader.paths[reader.n])
			return -ENOMEM;
	}
	if (!n)
		return 0;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends))
		return -errno;
	pid = fork();
	if (!pid)
		reader_serve(ends[1]);
	ret = pid < 0 ? -errno : 0;
	close(ends[1]);
	if (ret) {
		close(ends[0]);
		return ret;
	}
	reader.pid = pid;
	reader.socket = ends[0];
	return 0;
}

void keel_secret_reader_trim(void)
{
	for (size_t i = 0; i < reader.n; i++)
		if (access(reader.paths[i], R_OK) && errno == EACCES)
			return;
	keel_secret_reader_stop();
}

void keel_secret_reader_stop(void)
{
	if (reader.pid) {
		close(reader.socket);
		TEMP_FAILURE_RETRY(waitpid(reader.pid, NULL, 0));
		reader.pid = 0;
	}
	while (reader.n)
		free(reader.paths[--reader.n]);
}

/* ---- copies in the runtime directory ---- */

/* The name holds the FNV-1a hash of the original's path. Returns false without a runtime directory. */
static bool copy_get_path(const char *path, char out[PATH_MAX])
{
	const char *directory = getenv("RUNTIME_DIRECTORY");
	uint64_t hash = 0xcbf29ce484222325;

	if (!directory)
		return false;
	for (; *path; path++)
		hash = (hash ^ (uint8_t)*path) * 0x100000001b3;
	return snprintf(out, PATH_MAX, "%.*s/secret.%016" PRIx64, (int)strcspn(directory, ":"), directory, hash) <
	       PATH_MAX;
}

/* file NULL: removes the copy. */
static int copy_write(const char *path, const struct keel_buffer *file)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char copy[PATH_MAX];

	if (!copy_get_path(path, copy))
		return -ENAMETOOLONG;
	if (unlink(copy) && errno != ENOENT)
		return -errno;
	if (!file)
		return 0;
	fd = open(copy, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	errno = ENOSPC;
	return write(fd, file->data, file->len) == (ssize_t)file->len ? 0 : -errno;
}

/* The daemon controls the directory, so root must not write there. */
static int copy_become_owner(void)
{
	char directory[PATH_MAX];
	struct stat st;

	if (!copy_get_path("", directory))
		return -ENOENT;
	*strrchr(directory, '/') = '\0';
	if (stat(directory, &st) || setgroups(0, NULL) || setresgid(st.st_gid, st.st_gid, st.st_gid) ||
	    setresuid(st.st_uid, st.st_uid, st.st_uid))
		return -errno;
	return 0;
}

int keel_secret_copy(const char *const *paths, size_t n, struct keel_buffer *error)
{
	struct keel_buffer files[KEEL_SECRETS_MAX] = { 0 };
	bool readable[KEEL_SECRETS_MAX];
	int ret;

	for (size_t i = 0; i < n; i++)
		readable[i] = !file_read_as_root(paths[i], &files[i]);
	ret = copy_become_owner();
	for (size_t i = 0; i < n; i++) {
		if (!ret)
			ret = copy_write(paths[i], readable[i] ? &files[i] : NULL);
		keel_secret_free(&files[i]);
	}
	if (ret)
		keel_buffer_printf(error, "cannot copy keys to $RUNTIME_DIRECTORY: %s", strerror(-ret));
	return ret;
}

/* ---- reading ---- */

int keel_secret_read(const char *path, struct keel_buffer *out)
{
	char copy[PATH_MAX];
	const int ret = file_read(path, out);

	if (ret != -EACCES)
		return ret;
	for (size_t i = 0; reader.pid && i < reader.n; i++)
		if (strcmp(reader.paths[i], path) == 0)
			return reader_ask((uint8_t)i, out);
	return copy_get_path(path, copy) && !file_read(copy, out) ? 0 : ret;
}

void keel_secret_free(struct keel_buffer *secret)
{
	if (secret->data)
		explicit_bzero(secret->data, secret->len);
	keel_buffer_free(secret);
}

void keel_secret_explain(const char *path, int ret, struct keel_buffer *error)
{
	keel_buffer_printf(error, "cannot read %s: %s", path, strerror(-ret));
	if (ret == -EACCES)
		keel_buffer_printf(
			error, "; let user %u read it, or move it to a directory that only root can write and restart",
			(unsigned)geteuid());
}
