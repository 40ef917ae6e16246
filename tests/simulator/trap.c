/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The entry of the preloaded library. With Syscall User Dispatch, the kernel turns each system call from outside this
 * library into a SIGSYS, so no call of libc or of another library escapes the simulator.
 */
#include <dlfcn.h>
#include <elf.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <link.h>
#include <lmdb.h>
#include <pthread.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "tests/simulator/call.h"
#include "tests/simulator/pending.h"
#include "tests/simulator/schedule.h"

#define SA_RESTORER 0x04000000

extern const char __ehdr_start[], __etext[];

/* Debuggers and unwinders know a signal frame by this name and these instructions. */
void __restore_rt(void);
__asm__(".text\n nop\n .type __restore_rt, @function\n __restore_rt: movq $15, %rax\n syscall\n hlt\n");

void trap_action_set(int signal, void *handler)
{
	const struct signal_action action = { handler, SA_SIGINFO | SA_NODEFER | SA_RESTORER, __restore_rt };

	KERNEL(rt_sigaction, signal, &action, NULL, sizeof(action.mask));
}

void trap_enable(void)
{
	if (KERNEL(prctl, PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, __ehdr_start,
		   (uintptr_t)__etext - (uintptr_t)__ehdr_start))
		world_fail("the kernel lacks Syscall User Dispatch");
}

static bool debugger_is_attached(void)
{
	const long fd = KERNEL(open, "/proc/self/status", O_RDONLY);
	char status[1024] = "";

	KERNEL(read, fd, status, sizeof(status) - 1);
	KERNEL(close, fd);
	return !strstr(status, "TracerPid:\t0\n");
}

/* The whole simulation stands still while this thread does, so a debugger does not change the run. */
static void debugger_await(void)
{
	char digits[16] = "";
	pid_t pid = 0;

	world->debug.at = NEVER;
	KERNEL(readlink, "/proc/self", digits, sizeof(digits) - 1);
	for (const char *digit = digits; *digit; digit++)
		pid = pid * 10 + *digit - '0';
	world->debug.pid = pid;
	while (world->debug.pid && !debugger_is_attached())
		KERNEL(nanosleep, &(struct timespec){ .tv_nsec = 50 * MILLISECOND });
}

void trap_enter(struct call *call)
{
	if (world->now >= world->debug.at && self->process->host == world->debug.host)
		if (!strcmp(self->process->name, "porcupined"))
			debugger_await();
	call_dispatch(call);
}

static void trap_handle(int signal, siginfo_t *info, void *pointer)
{
	ucontext_t *context = pointer;
	const greg_t *registers = context->uc_mcontext.gregs;
	struct call call = { info->si_syscall,
			     { { registers[REG_RDI] },
			       { registers[REG_RSI] },
			       { registers[REG_RDX] },
			       { registers[REG_R10] },
			       { registers[REG_R8] },
			       { registers[REG_R9] } },
			     context };

	trap_enter(&call);
}

static void crash_handle(int signal, siginfo_t *info, void *context)
{
	void (*own)(int, siginfo_t *, void *) = self->process->actions[signal].handler;
	void *frames[48];

	/* The program may recover from a fault, such as a read of a damaged mapping. */
	if ((void *)own != SIG_DFL && (void *)own != SIG_IGN) {
		if (self->process->actions[signal].flags & SA_RESETHAND)
			self->process->actions[signal].handler = SIG_DFL;
		own(signal, info, context);
		return;
	}
	trap_action_set(signal, SIG_DFL);
	backtrace_symbols_fd(frames, backtrace(frames, COUNT(frames)), FD_LOG);
	world_fail("crashed with SIG%s", sigabbrev_np(signal));
}

/* Returns the name of the vDSO's function at that address, or NULL. */
static const char *vdso_find(const void *address)
{
	Dl_info info;

	if (!address || !dladdr(address, &info))
		return NULL;
	return (uintptr_t)info.dli_fbase == getauxval(AT_SYSINFO_EHDR) && address == info.dli_saddr ? info.dli_sname
												    : NULL;
}

/* glibc 2.41 decides at its start whether it calls this one, so its pointer must stay valid. */
static ssize_t vdso_getrandom(void *buffer, size_t len, unsigned flags, void *state, size_t state_size)
{
	const long n = syscall(SYS_getrandom, buffer, len, flags);

	return n < 0 ? -errno : n;
}

/* libc reads the clocks through pointers to functions of the vDSO, and makes system calls if these are NULL. */
static void vdso_hide(void)
{
	void **words = dlsym(RTLD_DEFAULT, "_rtld_global_ro");
	const Elf64_Sym *symbol;
	uintptr_t page;
	Dl_info info;

	if (!words || !dladdr1(words, &info, (void **)&symbol, RTLD_DL_SYMENT))
		world_fail("cannot hide the vDSO from this C library");
	page = (uintptr_t)words & ~(uintptr_t)4095;
	KERNEL(mprotect, page, (uintptr_t)words + symbol->st_size - page, PROT_READ | PROT_WRITE);
	for (size_t i = 0; i < symbol->st_size / sizeof(*words); i++) {
		const char *name = vdso_find(words[i]);

		if (name)
			words[i] = strstr(name, "getrandom") ? (void *)vdso_getrandom : NULL;
	}
}

/* It is linked to run before the constructors of all other libraries. */
__attribute__((constructor)) static void trap_init(int count, char **arguments)
{
	static const char refusal[] = "simulator.so: this process was not started by the simulator\n";

	if (!world_map()) {
		KERNEL(write, 2, refusal, sizeof(refusal) - 1);
		KERNEL(exit_group, 127);
	}
	self = world->running;
	process_exec_finish(count ? arguments[0] : "");
	trap_action_set(SIGSYS, trap_handle);
	trap_action_set(SIGPIPE, SIG_IGN);
	for (int signal = 1; signal <= SIGNALS; signal++)
		if (SIGNAL_BIT(signal) & SIGNALS_OF_CRASHES)
			trap_action_set(signal, crash_handle);
	trap_enable();
	vdso_hide();
}

/* A free lock costs no system call. Without this step, no other thread could run between two critical sections. */
EXPORT int pthread_mutex_lock(pthread_mutex_t *mutex)
{
	static typeof(pthread_mutex_lock) *next;

	if (!next)
		next = dlsym(RTLD_NEXT, "pthread_mutex_lock");
	if (self->process->host)
		schedule_step();
	return next(mutex);
}

EXPORT int pthread_spin_lock(pthread_spinlock_t *lock)
{
	while (pthread_spin_trylock(lock))
		thread_wait(THREAD_READY, world->now + MICROSECOND);
	return 0;
}

/* With MDB_NOMEMINIT, stale bytes of the heap reach the index, and its checksum differs between runs. */
EXPORT int mdb_env_open(MDB_env *env, const char *path, unsigned int flags, mdb_mode_t mode)
{
	typeof(mdb_env_open) *next = dlsym(RTLD_NEXT, "mdb_env_open");

	return next(env, path, flags & ~(unsigned int)MDB_NOMEMINIT, mode);
}
