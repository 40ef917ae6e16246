// SPDX-License-Identifier: GPL-2.0-or-later
/* The processes of the spool: one accepts, one delivers, and each client gets its own. */
#include "tools/sendmail/spool.h"

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

#define CLIENTS_MAX 64
#define CLIENTS_OF_USERS_MAX 48 /* from SPOOL_FIRST_USER on */
#define CLIENTS_OF_USER_MAX 4
#define REAP_MS 2000

struct spool {
	int directory, lock, listener;
	pid_t delivery;
	struct client {
		pid_t pid; /* 0: the slot is free */
		uid_t uid;
	} clients[CLIENTS_MAX];
};

/* ---- the start ---- */

static bool directory_open(struct spool *spool, const char *path)
{
	struct stat status;

	if (!mkdir(path, 0700) || errno == EEXIST)
		spool->directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (spool->directory < 0 || fstat(spool->directory, &status)) {
		warn("cannot open %s", path);
		return false;
	}
	/* A file's name decides as which user it is sent. */
	if (status.st_uid != geteuid() || status.st_mode & 077) {
		warnx("cannot use %s: it must belong to uid %u and have the mode 0700", path, (unsigned)geteuid());
		return false;
	}
	/* The directory may be new, and its name must outlast a power failure like its files. */
	keel_disk_sync_directory(spool->directory, "..");
	spool->lock = openat(spool->directory, "lock", O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (spool->lock >= 0 && !flock(spool->lock, LOCK_EX | LOCK_NB))
		return true;
	warnx("cannot lock %s: %s", path, errno == EWOULDBLOCK ? "already in use" : strerror(errno));
	return false;
}

/* Returns 0 or -errno. */
static int listener_open(struct spool *spool, const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	struct stat status;

	if (strlen(path) >= sizeof(address.sun_path))
		return -ENAMETOOLONG;
	memcpy(address.sun_path, path, strlen(path));
	if (!lstat(path, &status) && S_ISSOCK(status.st_mode))
		unlink(path);
	spool->listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (spool->listener < 0 || bind(spool->listener, (const struct sockaddr *)&address, sizeof(address)))
		return -errno;
	return chmod(path, 0666) || listen(spool->listener, SOMAXCONN) ? -errno : 0;
}

/* As fork(). */
static pid_t child_start(struct spool *spool)
{
	const pid_t parent = getpid(), pid = fork();

	if (pid)
		return pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getppid() != parent)
		_exit(EX_OSERR);
	keel_close_at(&spool->listener);
	return 0;
}

/* ---- clients ---- */

/* Returns NULL if that user has to wait. */
static struct client *slot_find(struct spool *spool, uid_t uid)
{
	const size_t slots = uid < SPOOL_FIRST_USER ? CLIENTS_MAX : CLIENTS_OF_USERS_MAX;
	struct client *unused = NULL;
	unsigned own = 0;

	for (size_t i = 0; i < CLIENTS_MAX; i++) {
		struct client *client = &spool->clients[i];

		own += client->pid && client->uid == uid;
		if (!client->pid && i < slots)
			unused = client;
	}
	return own < CLIENTS_OF_USER_MAX ? unused : NULL;
}

static void reply_send(int fd, int32_t result)
{
	send(fd, &result, sizeof(result), MSG_NOSIGNAL);
}

static _Noreturn void client_serve(const struct spool *spool, int fd, uid_t uid)
{
	const int ret = spool_receive(spool->directory, fd, uid);

	if (ret)
		warnx("cannot keep a message of uid %u: %s", (unsigned)uid, strerror(-ret));
	reply_send(fd, ret);
	_exit(EX_OK);
}

static void client_accept(struct spool *spool)
{
	KEEL_AUTO_CLOSE int fd = accept4(spool->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct client *client;
	struct ucred peer;
	pid_t pid = -1;

	if (fd < 0 || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		return;
	client = slot_find(spool, peer.uid);
	if (client)
		pid = child_start(spool);
	if (!pid)
		client_serve(spool, fd, peer.uid);
	if (pid < 0)
		reply_send(fd, -EBUSY);
	else
		*client = (struct client){ pid, peer.uid };
}

/* Returns false if the process that delivers has ended. */
static bool children_reap(struct spool *spool)
{
	pid_t pid;

	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
		if (pid == spool->delivery)
			return false;
		for (size_t i = 0; i < CLIENTS_MAX; i++)
			if (spool->clients[i].pid == pid)
				spool->clients[i].pid = 0;
	}
	return true;
}

int spool_serve(const char *directory, const char *path, const char *node)
{
	struct spool spool = { .directory = -1, .lock = -1, .listener = -1 };
	int ret;

	if (!directory_open(&spool, directory))
		return EX_CANTCREAT;
	ret = listener_open(&spool, path);
	if (ret) {
		warnx("cannot listen on %s: %s", path, strerror(-ret));
		return EX_CANTCREAT;
	}
	spool.delivery = child_start(&spool);
	if (!spool.delivery)
		spool_deliver(spool.directory, node);
	while (spool.delivery > 0) {
		poll(&(struct pollfd){ spool.listener, POLLIN }, 1, REAP_MS);
		if (!children_reap(&spool))
			break;
		client_accept(&spool);
	}
	warnx("the process that delivers is not running");
	return EX_OSERR;
}
