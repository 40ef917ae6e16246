// SPDX-License-Identifier: GPL-2.0-or-later
/* The system calls that start and end a front. The fuzzer of the link replaces this file. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "porcupined/daemon/fronts/front.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/descriptor.h"

/* What the loader and the libraries need. The rest may have secrets, and a preloaded library other calls. */
static const char *const inherited[] = { "TZ=",     "TZDIR=",   "LD_LIBRARY_PATH=", "GCONV_PATH=",    "GLIBC_TUNABLES=",
					 "MALLOC_", "OPENSSL_", "ASAN_OPTIONS=",    "UBSAN_OPTIONS=", "TSAN_OPTIONS=" };

static int program_fd = -1;

int fronts_program_open(struct keel_buffer *error)
{
	const unsigned long name = getauxval(AT_EXECFN);
	KEEL_AUTO_FREE char *own = NULL;
	const char *executed;
	char path[PATH_MAX];
	int ret;

	memcpy((void *)&executed, &name, sizeof(name));
	own = realpath(executed, NULL);
	snprintf(path, sizeof(path), "%.*s" LINK_PROGRAM, own ? (int)(strrchr(own, '/') + 1 - own) : 0, own ? own : "");
	program_fd = own ? open(path, O_PATH | O_CLOEXEC) : -1;
	if (program_fd >= 0)
		return 0;
	ret = -errno;
	keel_buffer_printf(error, "cannot open %s, which belongs in the directory of porcupined: %s", path,
			   strerror(-ret));
	return ret;
}

static void environment_select(struct keel_buffer *out)
{
	for (char **entry = environ; *entry; entry++)
		for (size_t i = 0; i < KEEL_COUNT(inherited); i++)
			if (!strncmp(*entry, inherited[i], strlen(inherited[i])))
				keel_buffer_append(out, (const void *)entry, sizeof(*entry));
	keel_buffer_append(out, (const void *)&(char *){ NULL }, sizeof(char *));
}

/*
 * In the child. A front is not dumpable, so the core cannot open this file where /proc hides other processes, as in
 * the shipped unit. The byte also goes without the file.
 */
static void status_pass(int channel)
{
	keel_descriptor_send(channel, "", 1, open("/proc/self/status", O_RDONLY | O_CLOEXEC));
}

pid_t front_program_start(struct front *front, int link)
{
	char *const arguments[] = { LINK_PROGRAM, (char *)front->fronts->name, NULL };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer environment = { 0 };
	sigset_t all, before;
	pid_t pid;
	int error, pair[2];

	environment_select(&environment);
	if (environment.failed)
		return environment.failed;
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return -errno;
	/* The child must not run the core's handlers. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pid = fork();
	if (!pid) {
		status_pass(pair[1]);
		if (dup2(link, LINK_FD) == LINK_FD && !fcntl(LINK_FD, F_SETFD, 0))
			fexecve(program_fd, arguments, (char **)(void *)environment.data);
		_exit(FRONT_EXEC_FAILED);
	}
	error = errno;
	close(pair[1]);
	if (pid > 0)
		keel_descriptor_receive(pair[0], &(char){ 0 }, 1, &front->status_fd);
	close(pair[0]);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return pid < 0 ? -error : pid;
}

void front_program_kill(const struct front *front)
{
	kill(front->pid, SIGKILL);
}

bool front_program_reap(const struct front *front, int *status, int options)
{
	return TEMP_FAILURE_RETRY(waitpid(front->pid, status, options)) != 0;
}
