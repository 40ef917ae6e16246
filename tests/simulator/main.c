/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs a program and its descendants in virtual time, in namespaces of their own. osnc.fault.simulator starts it.
 *
 * usage: simulator LIBRARY DIRECTORY SEED SECONDS TRACE DEBUG_HOST DEBUG_NANOSECONDS [NAME=VALUE...] COMMAND...
 *
 * The run sees the working directory as /run/tree, and LIBRARY is relative to it.
 * DIRECTORY receives the files log, result and, if TRACE is 1, trace; after a failure also a copy of /run/osnc.
 * The exit status is the program's, 1 if the simulator has ended the run, and 77 if this machine cannot run it.
 */
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulator/init.h"
#include "tests/simulator/world.h"

#define UNAVAILABLE 77
#define FILES "/run/osnc"
#define TREE "/run/tree"
#define START (1000 * SECOND)
#define EPOCH (1798761600 * SECOND) /* 2027; each seed begins at another time of that year */
#define YEAR (365 * 86400 * SECOND)
#define WATCH_MS 200
#define STALL_SECONDS 300 /* of real time without a step */

enum { LIBRARY = 1, DIRECTORY, SEED, SECONDS, TRACE, DEBUG_HOST, DEBUG_NANOSECONDS, PROGRAM };

static void text_write(const char *path, const char *text)
{
	const int fd = open(path, O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, text, strlen(text)) < 0)
		err(UNAVAILABLE, "cannot write %s", path);
	close(fd);
}

static void user_become_root(void)
{
	char users[32], groups[32];

	snprintf(users, sizeof(users), "0 %u 1", geteuid());
	snprintf(groups, sizeof(groups), "0 %u 1", getegid());
	if (unshare(CLONE_NEWUSER))
		err(UNAVAILABLE, "needs root or user namespaces");
	text_write("/proc/self/setgroups", "deny");
	text_write("/proc/self/uid_map", users);
	text_write("/proc/self/gid_map", groups);
}

/* A new tmpfs numbers its inodes from 1. These two also hide the machine's services from the run. */
static void namespaces_enter(void)
{
	static const char *const directories[] = { "/run", "/dev/shm" };
	struct stat status;

	if (geteuid())
		user_become_root();
	if (unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWUTS) || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL))
		err(UNAVAILABLE, "cannot create namespaces");
	for (size_t i = 0; i < COUNT(directories); i++) {
		if (mount("tmpfs", directories[i], "tmpfs", 0, "size=16g,nr_inodes=1m") ||
		    stat(directories[i], &status))
			err(UNAVAILABLE, "cannot mount a tmpfs on %s", directories[i]);
		world_device_add(status.st_dev);
	}
	if (mkdir(FILES, 0755) || sethostname("simulator", strlen("simulator")))
		err(1, "cannot prepare the namespaces");
	/* Paths reach logs and the heap. With one path for every checkout, a seed that fails in CI fails at home. */
	if (mkdir(TREE, 0755) || mount(".", TREE, NULL, MS_BIND | MS_REC, NULL) || chdir(TREE))
		err(UNAVAILABLE, "cannot mount the tree on " TREE);
}

static void descriptor_place(int fd, int number, const char *name)
{
	if (fd < 0 || dup2(fd, number) < 0)
		err(1, "cannot open %s", name);
	close(fd);
}

static int output_create(int directory, const char *name)
{
	return openat(directory, name, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0644);
}

static uint64_t number_parse(const char *text)
{
	char *end;
	const uint64_t value = strtoull(text, &end, 10);

	if (end == text || *end)
		errx(2, "%s is not a number", text);
	return value;
}

static void world_create(char **arguments, int directory)
{
	descriptor_place(memfd_create("world", 0), FD_WORLD, "the shared memory");
	descriptor_place(epoll_create1(0), FD_WAKEUPS, "an epoll instance");
	descriptor_place(output_create(directory, "log"), FD_LOG, "the log");
	descriptor_place(dup(STDOUT_FILENO), FD_CONSOLE, "standard output");
	if (ftruncate(FD_WORLD, sizeof(*world)) || !world_map())
		err(1, "cannot map the shared memory");
	snprintf(world->library, sizeof(world->library), TREE "/%s", arguments[LIBRARY]);
	world->random = number_parse(arguments[SEED]);
	world->now = START;
	world->limit = START + number_parse(arguments[SECONDS]) * SECOND;
	world->epoch = EPOCH + world_random_below(YEAR);
	world->tuning = (struct tuning){ 20 * MICROSECOND, 100 * MICROSECOND, MILLISECOND, 100, 100 << 10 };
	world->tracing = number_parse(arguments[TRACE]);
	world->debug.host = (unsigned int)number_parse(arguments[DEBUG_HOST]);
	world->debug.at = world->debug.host ? number_parse(arguments[DEBUG_NANOSECONDS]) : NEVER;
	descriptor_place(world->tracing ? output_create(directory, "trace") : open("/dev/null", O_WRONLY), FD_TRACE,
			 "the trace");
}

/* Removes whatever a process inherits that could differ between two runs. */
static void inheritance_reset(void)
{
	const struct rlimit files = { DESCRIPTORS_MAX, DESCRIPTORS_MAX }, stack = { 8 << 20, 8 << 20 };
	sigset_t none;

	if (setrlimit(RLIMIT_NOFILE, &files) || setrlimit(RLIMIT_STACK, &stack) || personality(ADDR_NO_RANDOMIZE) < 0)
		err(UNAVAILABLE, "cannot fix the limits and addresses of the processes");
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	for (int number = 1; number < SIGRTMIN; number++)
		sigaction(number, &(struct sigaction){ .sa_handler = SIG_DFL }, NULL);
	umask(022);
	/* The terminal's signals are for the launcher. */
	setpgid(0, 0);
	sigaction(SIGTTOU, &(struct sigaction){ .sa_handler = SIG_IGN }, NULL);
	descriptor_place(open("/dev/null", O_RDONLY), STDIN_FILENO, "/dev/null");
	descriptor_place(open(FILES "/output", O_WRONLY | O_CREAT | O_APPEND, 0644), STDOUT_FILENO, "the output");
	dup2(STDOUT_FILENO, STDERR_FILENO);
	close_range(STDERR_FILENO + 1, FD_WORLD - 1, 0);
	close_range(FD_OWN_END, UINT_MAX, 0);
}

/* A switch is cheapest on one CPU, and if the woken thread waits until its waker has parked. */
static void cpu_pin(void)
{
	cpu_set_t cpus;

	CPU_ZERO(&cpus);
	CPU_SET(sched_getcpu(), &cpus);
	sched_setaffinity(0, sizeof(cpus), &cpus);
	/* SCHED_IDLE, of a search in the background, has that effect too. */
	if (sched_getscheduler(0) != SCHED_IDLE)
		sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){ 0 });
}

static void command_run(const char *const *command)
{
	const pid_t pid = fork();

	if (!pid) {
		execvp(command[0], (char *const *)command);
		err(127, "cannot run %s", command[0]);
	}
	if (pid < 0 || waitpid(pid, NULL, 0) < 0)
		err(1, "cannot run %s", command[0]);
}

static void debugger_run(pid_t pid)
{
	char number[16];

	snprintf(number, sizeof(number), "%d", pid);
	sigaction(SIGINT, &(struct sigaction){ .sa_handler = SIG_IGN }, NULL);
	command_run((const char *[]){ "gdb", "-q", "-iex", "set sysroot /", "-iex", "set print thread-events off",
				      "-iex", "handle SIGSYS SIGPIPE nostop noprint pass", "-p", number, NULL });
	sigaction(SIGINT, &(struct sigaction){ .sa_handler = SIG_DFL }, NULL);
}

/* Returns when process 1 has ended, or has been killed. */
static void run_watch(pid_t init)
{
	struct pollfd gone = { (int)KERNEL(pidfd_open, init), POLLIN };
	const volatile uint64_t *steps = &world->steps;
	uint64_t seen = 0, idle_ms = 0;

	while (poll(&gone, 1, WATCH_MS) <= 0) {
		idle_ms = *steps == seen ? idle_ms + WATCH_MS : 0;
		seen = *steps;
		if (world->debug.pid) {
			debugger_run(world->debug.pid);
			world->debug.pid = 0; /* the run goes on to its verdict */
		}
		if (idle_ms > STALL_SECONDS * 1000) {
			world_print(FD_CONSOLE, "simulator: %s: no system call for %d s of real time",
				    world->running->process->name, STALL_SECONDS);
			break;
		}
	}
	kill(init, SIGKILL);
}

int main(int count, char **arguments)
{
	char files[PATH_MAX];
	int directory, status;
	pid_t init;

	if (count <= PROGRAM)
		errx(2, "too few arguments: run tools/lab simulate");
	if (prctl(PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_OFF, 0, 0, 0))
		err(UNAVAILABLE, "needs Syscall User Dispatch, of Linux 5.11 or later");
	directory = open(arguments[DIRECTORY], O_DIRECTORY | O_CLOEXEC);
	if (directory < 0)
		err(1, "cannot open %s", arguments[DIRECTORY]);
	world_create(arguments, directory);
	namespaces_enter();
	if (access(world->library, R_OK))
		err(1, "cannot preload %s", arguments[LIBRARY]);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	init = (pid_t)KERNEL(clone, CLONE_NEWPID | SIGCHLD);
	if (init < 0)
		errx(UNAVAILABLE, "cannot create a PID namespace: %s", strerror(-init));
	if (!init) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		inheritance_reset();
		cpu_pin();
		init_run(arguments + PROGRAM);
	}
	run_watch(init);
	if (waitpid(init, &status, 0) < 0)
		err(1, "cannot wait for the run");
	if (dprintf(output_create(directory, "result"), "%016" PRIx64 " %" PRIu64 " %" PRIu64 "\n", world->hash,
		    world->now - START, world->steps) < 0)
		err(1, "cannot write the result");
	if (!status)
		return 0;
	/* The directory may be one that the new mounts hide. */
	snprintf(files, sizeof(files), "/proc/%d/fd/%d/files", getpid(), directory);
	command_run((const char *[]){ "cp", "-a", FILES, files, NULL });
	return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
