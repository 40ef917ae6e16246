/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of system calls. A call that has no row ends the run. */
#include "tests/simulator/call.h"

#include <errno.h>
#include <inttypes.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>

#include "tests/simulator/schedule.h"

/* A step takes virtual time, may be preempted, and enters the hash. */
enum step { STEP_NEVER, STEP_ALWAYS, STEP_UNLESS_FOREIGN };

static call_fn call_absent, call_ignore, call_prctl, call_seccomp;

#define PASS(name) [SYS_##name] = { call_pass, STEP_NEVER }
#define QUIET(name, function) [SYS_##name] = { function, STEP_NEVER }
#define STEP(name, function) [SYS_##name] = { function, STEP_ALWAYS }
#define ON_FD(name, function) [SYS_##name] = { function, STEP_UNLESS_FOREIGN }

/* clang-format off */
static const struct {
	call_fn *function;
	enum step step;
} calls[] = {
	/* These cannot block, and their results do not depend on real time. */
	PASS(brk), PASS(mmap), PASS(munmap), PASS(mremap), PASS(mprotect), PASS(madvise), PASS(mlock), PASS(munlock),
	PASS(msync), PASS(getpid), PASS(getppid), PASS(gettid), PASS(getuid), PASS(geteuid), PASS(getgid),
	PASS(getegid), PASS(getresuid), PASS(getresgid), PASS(getgroups), PASS(setuid), PASS(setgid), PASS(setresuid),
	PASS(setresgid), PASS(setgroups), PASS(setsid), PASS(setpgid), PASS(getpgrp), PASS(getpgid), PASS(capget),
	PASS(capset), PASS(prlimit64), PASS(getrlimit), PASS(setrlimit), PASS(umask), PASS(uname),
	PASS(set_robust_list), PASS(sigaltstack), PASS(clock_getres), PASS(getcwd), PASS(chdir), PASS(fchdir),
	PASS(access), PASS(faccessat), PASS(faccessat2), PASS(readlink), PASS(readlinkat), PASS(getdents64),
	PASS(lseek), PASS(statfs), PASS(fstatfs), PASS(chmod), PASS(fchmod), PASS(fchmodat), PASS(chown), PASS(fchown),
	PASS(lchown), PASS(fchownat), PASS(getxattr), PASS(lgetxattr), PASS(fgetxattr), PASS(listxattr),
	PASS(llistxattr), PASS(flistxattr), PASS(fadvise64), PASS(readahead), PASS(dup), PASS(pipe),
	PASS(pipe2), PASS(socketpair), PASS(memfd_create), PASS(epoll_create), PASS(epoll_create1),
	PASS(umount2), PASS(rseq), PASS(getsid), PASS(setxattr), PASS(fsetxattr),
#ifdef SYS_fchmodat2
	PASS(fchmodat2),
#endif

	/* Their callers fall back to calls of this table. */
	QUIET(clone3, call_absent), QUIET(openat2, call_absent), QUIET(fsopen, call_absent),
	QUIET(open_tree, call_absent), QUIET(fspick, call_absent), QUIET(mount_setattr, call_absent),
	QUIET(pidfd_open, call_absent), QUIET(epoll_pwait2, call_absent),

	/* A filter would refuse this library's own calls. */
	QUIET(seccomp, call_seccomp), QUIET(landlock_create_ruleset, call_absent), QUIET(prctl, call_prctl),
	/* All threads have the default priority. */
	QUIET(setpriority, call_ignore), QUIET(getpriority, call_ignore), QUIET(ioprio_set, call_ignore),
	QUIET(ioprio_get, call_ignore), QUIET(sched_setaffinity, call_ignore), QUIET(sched_setscheduler, call_ignore),
	QUIET(sched_getscheduler, call_ignore),

	QUIET(clock_gettime, call_clock_gettime), QUIET(gettimeofday, call_gettimeofday), QUIET(time, call_time),
	STEP(nanosleep, call_nanosleep), STEP(clock_nanosleep, call_clock_nanosleep),
	STEP(sched_yield, call_sched_yield), STEP(futex, call_futex),
	STEP(timerfd_create, call_timerfd_create), STEP(timerfd_settime, call_timerfd_settime),
	STEP(timerfd_gettime, call_timerfd_gettime),

	STEP(clone, call_clone), STEP(fork, call_fork), STEP(vfork, call_fork), STEP(execve, call_execve),
	STEP(execveat, call_execve),
	STEP(exit, call_exit), STEP(exit_group, call_exit_group), STEP(wait4, call_wait4),

	QUIET(rt_sigaction, call_sigaction), QUIET(rt_sigprocmask, call_sigprocmask),
	QUIET(rt_sigpending, call_sigpending), STEP(rt_sigsuspend, call_sigsuspend),
	STEP(rt_sigtimedwait, call_sigtimedwait), STEP(pause, call_pause), STEP(kill, call_kill),
	STEP(tgkill, call_tgkill),

	ON_FD(close, call_close), STEP(close_range, call_close_range), STEP(dup2, call_dup2), STEP(dup3, call_dup2),
	QUIET(ioctl, call_ioctl), QUIET(eventfd2, call_eventfd),
	STEP(poll, call_poll), STEP(ppoll, call_ppoll), STEP(pselect6, call_select), STEP(epoll_ctl, call_pass),
	STEP(epoll_wait, call_epoll_wait), STEP(epoll_pwait, call_epoll_wait),

	ON_FD(read, call_read), ON_FD(readv, call_read), STEP(recvfrom, call_read), STEP(recvmsg, call_read),
	ON_FD(write, call_write), ON_FD(writev, call_write), STEP(sendto, call_write), STEP(sendmsg, call_write),

	QUIET(open, call_open), QUIET(openat, call_open), QUIET(stat, call_stat), QUIET(lstat, call_stat),
	QUIET(fstat, call_stat), QUIET(newfstatat, call_stat), QUIET(statx, call_statx), QUIET(fcntl, call_fcntl),
	ON_FD(pread64, call_pass), ON_FD(preadv, call_pass), ON_FD(preadv2, call_pass),
	ON_FD(pwrite64, call_file_change), ON_FD(pwritev, call_file_change), ON_FD(pwritev2, call_file_change),
	ON_FD(ftruncate, call_file_change), ON_FD(fallocate, call_fallocate), STEP(sendfile, call_copy_file_range),
	STEP(copy_file_range, call_copy_file_range), STEP(utimensat, call_utimensat), STEP(fsync, call_sync),
	STEP(fdatasync, call_sync), STEP(syncfs, call_sync), STEP(sync_file_range, call_pass), STEP(flock, call_flock),
	STEP(mkdir, call_pass), STEP(mkdirat, call_pass), STEP(rmdir, call_pass), STEP(unlink, call_pass),
	STEP(unlinkat, call_pass), STEP(rename, call_pass), STEP(renameat, call_pass), STEP(renameat2, call_pass),
	STEP(link, call_pass), STEP(linkat, call_pass), STEP(symlink, call_pass), STEP(symlinkat, call_pass),
	STEP(truncate, call_pass), STEP(mount, call_mount),

	STEP(socket, call_socket), STEP(bind, call_bind), STEP(listen, call_listen), STEP(connect, call_connect),
	STEP(accept, call_accept), STEP(accept4, call_accept), STEP(shutdown, call_pass),
	QUIET(getsockname, call_socket_name), QUIET(getpeername, call_socket_name),
	QUIET(getsockopt, call_getsockopt), QUIET(setsockopt, call_setsockopt),

	QUIET(getrandom, call_getrandom), QUIET(getrusage, call_getrusage), QUIET(sysinfo, call_sysinfo),
	QUIET(sched_getaffinity, call_sched_getaffinity), QUIET(getcpu, call_getcpu),

	STEP(control, call_control),
};

static const char *const names[COUNT(calls)] = {
#include "simulator/call_names.h"
	[SYS_control] = "control",
};
/* clang-format on */

static const char *call_name(const struct call *call)
{
	if ((size_t)call->number >= COUNT(names) || !names[call->number])
		return "without a name";
	return names[call->number];
}

long call_pass(struct call *call)
{
	return kernel_call(call->number, VALUE(0), VALUE(1), VALUE(2), VALUE(3), VALUE(4), VALUE(5));
}

static long call_absent(struct call *call)
{
	return -ENOSYS;
}

static long call_ignore(struct call *call)
{
	return 0;
}

/* The kernel's signal would end a process behind the scheduler's back, and gdb must be able to attach. */
static long call_prctl(struct call *call)
{
	return INTEGER(0) == PR_SET_PDEATHSIG || INTEGER(0) == PR_SET_DUMPABLE ? 0 : call_pass(call);
}

/* libseccomp probes the kernel with calls that load nothing. */
static long call_seccomp(struct call *call)
{
	return INTEGER(0) == SECCOMP_SET_MODE_FILTER && POINTER(2) ? 0 : call_pass(call);
}

void call_refuse(const struct call *call, const char *detail, long value)
{
	world_fail("unsupported system call %s (%s %ld): add it to tests/simulator/call.c", call_name(call), detail,
		   value);
}

static bool call_is_step(const struct call *call)
{
	if (calls[call->number].step == STEP_UNLESS_FOREIGN)
		return descriptor_get(INTEGER(0))->kind != DESCRIPTOR_FOREIGN;
	return calls[call->number].step == STEP_ALWAYS;
}

/* Whether the step may make a descriptor ready. Looking for that costs a real call at the next switch. */
static bool call_may_wake(const struct call *call)
{
	switch (call->number) {
	case SYS_futex:
	case SYS_epoll_wait:
	case SYS_poll:
	case SYS_fsync:
	case SYS_fdatasync:
	case SYS_clock_nanosleep:
	case SYS_timerfd_settime:
		return false;
	default:
		return calls[call->number].step == STEP_ALWAYS || descriptor_get(INTEGER(0))->kind != DESCRIPTOR_FILE;
	}
}

static long call_run(struct call *call)
{
	bool may_wake;
	long result;

	if (!call_is_step(call))
		return calls[call->number].function(call);
	schedule_step();
	may_wake = call_may_wake(call);
	result = calls[call->number].function(call);
	if (may_wake && result != -EAGAIN)
		world->descriptors_changed = true;
	world_hash((uint64_t)result * COUNT(calls) + (uint64_t)call->number);
	if (world->tracing)
		world_print(FD_TRACE, "%s %d %s(%#lx) = %ld %016" PRIx64, self->process->name, self->tid,
			    call_name(call), VALUE(0), result, world->hash);
	return result;
}

void call_dispatch(struct call *call)
{
	long result;
	bool restarts;

	if ((size_t)call->number >= COUNT(calls) || !calls[call->number].function)
		call_refuse(call, "number", call->number);
	do {
		result = call_run(call);
		restarts = signal_deliver(call->context);
	} while (result == -ERESTARTSYS && restarts);
	call->context->uc_mcontext.gregs[REG_RAX] = result == -ERESTARTSYS ? -EINTR : result;
}
