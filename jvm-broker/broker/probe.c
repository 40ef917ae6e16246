// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * No size in a 7z or xar header bounds libarchive's memory, and it has no allocator hook. The child watches its resident
 * size: a resource limit would also count the unused part of a large dictionary, and its failures look like damage.
 */
#include "jvm-broker/broker/probe.h"

#include <archive_entry.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jvm-broker/broker/unpack.h"
#include "tools/lib/keel/heap.h"
#include "tools/lib/keel/log.h"

#define DIRECTORY_MAX ((int64_t)256 << 20)
#define DIRECTORY_TOO_LARGE "its directory needs more than 256 MiB of memory"
#define PROBE_COST (256 << 10) /* charged like unpacked bytes, which bounds the number of children */
#define UNCHARGED (8 << 20)    /* more than the libraries' code and buffers */
#define TICK_USEC 5000
#define SLEEPS_MAX 200
#define ATTEMPTS_MAX 5

enum probe_state { PROBE_RUNNING, PROBE_BLOCKED, PROBE_FINISHED };

/* Shared with the child. Sizes are in bytes. */
struct probe {
	enum probe_state state;
	int64_t budget, baseline, used;
	volatile int64_t listed; /* the sum of the members' sizes */
	char refusal[200];
};

static struct probe *child_probe; /* set only in the child */

static _Noreturn void child_finish(const char *refusal)
{
	memccpy(child_probe->refusal, refusal, 0, sizeof(child_probe->refusal) - 1);
	child_probe->state = PROBE_FINISHED;
	_exit(0);
}

/* Also a signal handler: getrusage() is a plain system call. */
static void child_check(int signal)
{
	struct probe *probe = child_probe;
	struct rusage usage;

	getrusage(RUSAGE_SELF, &usage);
	probe->used = MAX((int64_t)usage.ru_maxrss * 1024 - probe->baseline, 0);
	if (probe->used > probe->budget || probe->listed > probe->budget)
		child_finish(UNPACK_TOO_LARGE);
	/* The target of a 7z link follows the earlier members, which then occupy the mapped input and a dictionary. */
	if (probe->used > DIRECTORY_MAX + 2 * probe->listed)
		child_finish(DIRECTORY_TOO_LARGE);
	/* It sleeps after every tick if another thread held a lock of libc or libxml2 at the fork. */
	if (usage.ru_nvcsw > SLEEPS_MAX) {
		probe->state = PROBE_BLOCKED;
		_exit(0);
	}
}

/* Every header is read, because libarchive also loads link targets and extended attributes for each. */
static _Noreturn void child_run(struct probe *probe, struct archive *parser)
{
	const struct sigaction action = { .sa_handler = child_check, .sa_flags = SA_RESTART };
	const struct itimerval ticks = { { 0, TICK_USEC }, { 0, TICK_USEC } };
	char refusal[sizeof(probe->refusal)];
	struct archive_entry *entry;
	struct rusage usage;
	sigset_t others;
	int ret;

	child_probe = probe;
	sigfillset(&others);
	sigdelset(&others, SIGALRM);
	sigprocmask(SIG_SETMASK, &others, NULL);
	/* A connection that the broker closes must not stay open here. */
	close_range(STDERR_FILENO + 1, ~0U, 0);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || getrusage(RUSAGE_SELF, &usage))
		_exit(1);
	probe->baseline = (int64_t)usage.ru_maxrss * 1024 + UNCHARGED;
	if (sigaction(SIGALRM, &action, NULL) || setitimer(ITIMER_REAL, &ticks, NULL))
		_exit(1);
	while ((ret = archive_read_next_header(parser, &entry)) == ARCHIVE_OK || ret == ARCHIVE_WARN) {
		child_check(0);
		probe->listed += (int64_t)MIN((uint64_t)archive_entry_size(entry), (uint64_t)probe->budget + 1);
	}
	child_check(0);
	snprintf(refusal, sizeof(refusal), "cannot unpack it: %s", archive_error_string(parser) ?: "damaged data");
	child_finish(ret == ARCHIVE_EOF ? "" : refusal);
}

static int child_wait(struct probe *probe, struct archive *parser, uint64_t budget)
{
	for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		pid_t pid;

		*probe = (struct probe){ .state = PROBE_RUNNING, .budget = (int64_t)budget };
		pid = fork();
		if (pid < 0)
			return -errno;
		if (!pid)
			child_run(probe, parser);
		TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
		if (probe->state != PROBE_BLOCKED)
			return probe->state == PROBE_FINISHED ? 0 : -EIO;
	}
	return -EDEADLK;
}

int probe_run(struct archive *parser, uint64_t *budget, struct keel_buffer *why)
{
	struct probe *probe;
	int ret;

	if (*budget < PROBE_COST) {
		keel_buffer_puts(why, UNPACK_TOO_LARGE);
		return -EBADMSG;
	}
	*budget -= PROBE_COST;
	probe = mmap(NULL, sizeof(*probe), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (probe == MAP_FAILED)
		return -ENOMEM;
	/* The child's reuse of free pages that are still resident would go uncounted. */
	keel_heap_trim();
	ret = child_wait(probe, parser, *budget);
	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot list an archive in a child process", "why", strerror(-ret), NULL);
	*budget -= MIN(*budget, (uint64_t)probe->used);
	if (!ret && probe->refusal[0]) {
		keel_buffer_puts(why, probe->refusal);
		ret = -EBADMSG;
	}
	munmap(probe, sizeof(*probe));
	return ret;
}
