// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/process/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/landlock.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <seccomp.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "porcupined/front/net/served.h"
#include "porcupined/front/process/core.h"
#include "tools/lib/keel/cleanup.h"

/* A sanitizer reads /proc, starts a symbolizer and reports crashes itself. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define HAS_SANITIZER true
#else
#define HAS_SANITIZER false
#endif

#define LANDLOCK_FILE_RIGHTS_1 13 /* in the first version of the ABI; the next two add one each */
#define SCOPED_SINCE 6            /* the version that confines signals and abstract sockets */

#define ARGUMENT_IS(index, value) \
	{ \
		index, SCMP_CMP_MASKED_EQ, UINT32_MAX, value \
	}
#define ARGUMENT_BITS(index, mask, value) \
	{ \
		index, SCMP_CMP_MASKED_EQ, mask, value \
	}

/* These have no argument that reaches beyond the process and its descriptors. */
static const char *const allowed[] = {
	"write",
	"writev",
	"close",
	"shutdown",
	"getsockopt",
	"getsockname",
	"getpeername",
	"epoll_create1",
	"epoll_ctl",
	"epoll_wait",
	"epoll_pwait",
	"poll",
	"ppoll",
	"eventfd2",
	"pipe2",
	"futex",
	"futex_time64",
	"brk",
	"munmap",
	"mremap",
	"madvise",
	"set_robust_list",
	"rseq",
	"rt_sigaction",
	"rt_sigprocmask",
	"rt_sigreturn",
	"restart_syscall",
	"getpid",
	"gettid",
	"getuid",
	"geteuid",
	"getgid",
	"getegid",
	"getrandom",
	"clock_gettime",
	"clock_gettime64",
	"clock_getres",
	"gettimeofday",
	"time",
	"clock_nanosleep",
	"sched_yield",
	"sched_getaffinity",
	"exit",
	"exit_group",
	"sysinfo",
	"uname",
	"send",
};
/* Not on standard error, which may be a terminal or a log that is open for reading. */
static const char *const reading[] = { "read", "readv", "recv", "recvfrom", "recvmsg" };
/* Libraries probe for files that they can do without. */
static const char *const failing[] = { "open",   "openat",    "stat",       "fstat",    "newfstatat", "statx",
				       "access", "faccessat", "faccessat2", "readlink", "readlinkat" };

static const struct conditional {
	const char *name;
	unsigned count;
	struct scmp_arg_cmp conditions[2];
} conditionals[] = {
	{ "sendto", 1, { { 4, SCMP_CMP_EQ, 0 } } }, /* with an address, TCP Fast Open would connect */
	{ "mmap", 2, { ARGUMENT_BITS(2, PROT_EXEC, 0), ARGUMENT_BITS(3, MAP_ANONYMOUS, MAP_ANONYMOUS) } },
	{ "mmap2", 2, { ARGUMENT_BITS(2, PROT_EXEC, 0), ARGUMENT_BITS(3, MAP_ANONYMOUS, MAP_ANONYMOUS) } },
	{ "mprotect", 1, { ARGUMENT_BITS(2, PROT_EXEC, 0) } },
	{ "clone", 1, { ARGUMENT_BITS(0, CLONE_THREAD, CLONE_THREAD) } },
	{ "prctl", 1, { ARGUMENT_IS(0, PR_SET_NAME) } },
	{ "prctl", 1, { ARGUMENT_IS(0, PR_GET_NAME) } },
	{ "ioctl", 1, { ARGUMENT_IS(1, SIOCOUTQ) } },
	{ "ioctl", 1, { ARGUMENT_IS(1, FIONREAD) } },
	{ "fcntl", 1, { ARGUMENT_IS(1, F_GETFD) } },
	{ "fcntl", 1, { ARGUMENT_IS(1, F_SETFD) } },
	{ "fcntl", 1, { ARGUMENT_IS(1, F_GETFL) } },
};

/* By level: a bit for each socket option that is allowed. */
static const uint32_t socket_options[] = {
	[SOL_SOCKET] = 1u << SO_LINGER,
	[IPPROTO_TCP] = 1u << TCP_NODELAY | 1u << TCP_QUICKACK,
};

/* struct landlock_ruleset_attr of Linux 6.12. An older kernel accepts it while the fields that it lacks are zero. */
struct ruleset {
	uint64_t files, network, scopes;
};

/* ---- crashes ---- */

static void crash_note(int number, siginfo_t *info, void *context)
{
	memcpy(core_shared->client, served_client, sizeof(core_shared->client));
	if (number == SIGSYS)
		core_shared->refused_call = 1 + info->si_syscall;
	/* SA_RESETHAND has restored the default action, which follows the return. */
	raise(number);
}

static void crashes_watch(void)
{
	static const int numbers[] = { SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGSYS };
	const struct sigaction action = { .sa_sigaction = crash_note, .sa_flags = SA_SIGINFO | SA_RESETHAND };

	for (size_t i = 0; i < KEEL_COUNT(numbers); i++)
		sigaction(numbers[i], &action, NULL);
}

/* ---- rights ---- */

static void privileges_drop(void)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	const struct __user_cap_data_struct none[2] = { 0 };

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || chdir("/"))
		core_abandon("cannot drop the privileges", -errno);
	if (syscall(SYS_capset, &header, none))
		core_abandon("cannot call capset; compare the unit's SystemCallFilter with the shipped one", -errno);
}

/* A ruleset without rules. Returns false if the kernel has no Landlock. */
static bool landlock_apply(void)
{
	const long version = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
	const struct ruleset ruleset = {
		.files = (UINT64_C(1) << (LANDLOCK_FILE_RIGHTS_1 + (version >= 2) + (version >= 3))) - 1,
		.network = version >= 4 ? 3 : 0, /* bind and connect */
		.scopes = version >= SCOPED_SINCE ? 3 : 0,
	};
	KEEL_AUTO_CLOSE int fd = -1;

	if (version < 1)
		return false;
	fd = (int)syscall(SYS_landlock_create_ruleset, &ruleset, sizeof(ruleset), 0);
	if (fd < 0 || syscall(SYS_landlock_restrict_self, fd, 0))
		core_abandon("cannot apply Landlock", -errno);
	return true;
}

/* libseccomp passes over the calls that this architecture lacks. */
static void rule_add(scmp_filter_ctx filter, uint32_t action, const char *name, unsigned count,
		     const struct scmp_arg_cmp *conditions)
{
	const int ret = seccomp_rule_add_array(filter, action, seccomp_syscall_resolve_name(name), count, conditions);

	if (ret)
		core_abandon(name, ret);
}

/*
 * Libraries try options that they can do without, as OpenSSL does for the kernel's TLS. The rules must not overlap, and
 * each begins with the level: libseccomp 2.5 miscompiles the same rules when they are grouped by option.
 */
static void socket_rules_add(scmp_filter_ctx filter)
{
	const uint32_t refusal = SCMP_ACT_ERRNO(ENOPROTOOPT);

	for (size_t level = 0; level < KEEL_COUNT(socket_options); level++) {
		struct scmp_arg_cmp conditions[] = { SCMP_A1(SCMP_CMP_EQ, level), SCMP_A2(SCMP_CMP_EQ, 0) };

		for (uint32_t bits = socket_options[level]; bits; bits >>= 1) {
			rule_add(filter, bits & 1 ? SCMP_ACT_ALLOW : refusal, "setsockopt", 2, conditions);
			conditions[1].datum_a++;
		}
		conditions[1].op = SCMP_CMP_GE;
		rule_add(filter, refusal, "setsockopt", 2, conditions);
	}
	rule_add(filter, refusal, "setsockopt", 1, &SCMP_A1(SCMP_CMP_GE, KEEL_COUNT(socket_options)));
}

static void rules_add(scmp_filter_ctx filter)
{
	for (size_t i = 0; i < KEEL_COUNT(allowed); i++)
		rule_add(filter, SCMP_ACT_ALLOW, allowed[i], 0, NULL);
	for (size_t i = 0; i < KEEL_COUNT(conditionals); i++)
		rule_add(filter, SCMP_ACT_ALLOW, conditionals[i].name, conditionals[i].count,
			 conditionals[i].conditions);
	for (size_t i = 0; i < KEEL_COUNT(failing); i++)
		rule_add(filter, SCMP_ACT_ERRNO(EACCES), failing[i], 0, NULL);
	/* The kernel reads only 32 bits of a descriptor, so one of those must be set. */
	for (size_t i = 0; i < KEEL_COUNT(reading); i++) {
		rule_add(filter, SCMP_ACT_ALLOW, reading[i], 1, &(struct scmp_arg_cmp)ARGUMENT_IS(0, LINK_FD));
		for (uint32_t bit = 4; bit <= 1u << 30; bit <<= 1)
			rule_add(filter, SCMP_ACT_ALLOW, reading[i], 1,
				 &(struct scmp_arg_cmp)ARGUMENT_BITS(0, bit, bit));
	}
	rule_add(filter, SCMP_ACT_ALLOW, "tgkill", 1, &(struct scmp_arg_cmp)ARGUMENT_IS(0, (uint32_t)getpid()));
	/* dprintf() asks for the offset, and accepts only this error. */
	rule_add(filter, SCMP_ACT_ERRNO(ESPIPE), "lseek", 0, NULL);
	socket_rules_add(filter);
	/* Its flags are in memory, where a filter cannot see them. libc then uses clone(). */
	rule_add(filter, SCMP_ACT_ERRNO(ENOSYS), "clone3", 0, NULL);
}

static void seccomp_apply(void)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_TRAP);
	int ret;

	if (!filter)
		core_abandon("cannot make a seccomp filter", -ENOMEM);
	seccomp_attr_set(filter, SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_TRAP);
	seccomp_attr_set(filter, SCMP_FLTATR_API_SYSRAWRC, 1);
	rules_add(filter);
	ret = seccomp_load(filter);
	if (ret)
		core_abandon("cannot load the seccomp filter", ret);
	seccomp_release(filter);
}

unsigned confine(void)
{
	bool has_landlock;

	privileges_drop();
	if (HAS_SANITIZER)
		return 0;
	has_landlock = landlock_apply();
	crashes_watch();
	seccomp_apply();
	return LINK_SECCOMP | (has_landlock ? LINK_LANDLOCK : 0);
}
