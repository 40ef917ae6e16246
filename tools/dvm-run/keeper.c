// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/keeper.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

bool keeper_is_needed(void)
{
	pid_t pid;

	do
		pid = waitpid(-1, NULL, WNOHANG);
	while (pid > 0);
	return !pid;
}

static void keeper_find_orphans(struct keeper *keeper)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const char *text;
	char *end;

	keeper->n = 0;
	if (keel_disk_read(AT_FDCWD, "/proc/thread-self/children", &list))
		return;
	for (text = keel_buffer_text(&list); text && keeper->n < KEEPER_ORPHANS_MAX; text = end) {
		const long pid = strtol(text, &end, 10);
		int fd;

		if (end == text)
			break;
		fd = (int)syscall(SYS_pidfd_open, pid, 0);
		if (fd >= 0)
			keeper->orphans[keeper->n++] = (struct pollfd){ .fd = fd, .events = POLLIN };
	}
}

/* The caller of dvm-run may wait for the end of a pipe, or for a lock. A log file or a terminal keeps nobody waiting. */
static void descriptors_release(void)
{
	KEEL_AUTO_CLOSE int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	DIR *directory = opendir("/proc/self/fd");
	struct stat status;

	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	if (fstat(STDERR_FILENO, &status) || S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode))
		dup2(null, STDERR_FILENO);
	if (!directory)
		return;
	for (const struct dirent *entry; (entry = readdir(directory));) {
		const int fd = (int)strtol(entry->d_name, NULL, 10);

		/* Only the inherited ones lack FD_CLOEXEC. */
		if (fd > STDERR_FILENO && !fcntl(fd, F_GETFD))
			close(fd);
	}
	closedir(directory);
}

pid_t keeper_fork(struct keeper *keeper, struct event_base *base)
{
	sigset_t all, saved;
	pid_t pid;

	keeper_find_orphans(keeper);
	/* Until event_reinit(), the keeper's signals would go to the event loop of its parent. */
	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, &saved);
	pid = fork();
	if (pid) {
		pid = pid < 0 ? -errno : pid;
		sigprocmask(SIG_SETMASK, &saved, NULL);
		keeper_exit(keeper);
		return pid;
	}
	setsid();
	if (event_reinit(base)) {
		fputs("dvm-run: cannot continue in the background; child JVMs stop at their next check\n", stderr);
		_exit(EXIT_FAILURE);
	}
	sigprocmask(SIG_SETMASK, &saved, NULL);
	descriptors_release();
	return 0;
}

bool keeper_has_orphans(struct keeper *keeper)
{
	return poll(keeper->orphans, keeper->n, 0) < (int)keeper->n;
}

void keeper_exit(struct keeper *keeper)
{
	while (keeper->n)
		close(keeper->orphans[--keeper->n].fd);
}
