/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The start and end of threads and processes. They are real, and a PID namespace makes their numbers repeat. */
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "tests/simulator/call.h"
#include "tests/simulator/schedule.h"

#define ENVIRONMENT_MAX 512
#define PRELOAD "LD_PRELOAD="

/* On the stack of a new thread: the registers with which it returns from clone(), in the order of gregset_t. */
struct thread_start {
	greg_t registers[REG_RSP + 1];
	struct thread *thread;
} __attribute__((aligned(16)));

long thread_clone(long flags, struct thread_start *start, void *parent_tid, void *child_tid, long tls);
void thread_begin(const struct thread_start *start);
__asm__(".text\n thread_clone: mov %rcx, %r10\n mov $56, %eax\n syscall\n test %rax, %rax\n jz 1f\n ret\n"
	"1: mov %rsp, %rdi\n call thread_begin\n"
	".irp name, r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, rax, rcx, rsp\n pop %\\name\n .endr\n"
	"jmp *%rcx\n");

void thread_begin(const struct thread_start *start)
{
	self = start->thread;
	thread_park();
	trap_enable();
}

static long thread_create(struct call *call)
{
	const greg_t *registers = call->context->uc_mcontext.gregs;
	char *stack = POINTER(1);
	struct thread_start *start = (struct thread_start *)(stack - (uintptr_t)stack % 16) - 1;
	struct thread *thread = thread_alloc(self->process);
	long tid;

	memcpy(start->registers, registers, sizeof(start->registers));
	start->registers[REG_RAX] = 0;
	start->registers[REG_RCX] = registers[REG_RIP];
	start->registers[REG_RSP] = VALUE(1);
	start->thread = thread;
	if (VALUE(0) & CLONE_CHILD_CLEARTID)
		thread->exit_futex = VALUE(3);
	tid = thread_clone(VALUE(0), start, POINTER(2), POINTER(3), VALUE(4));
	if (tid < 0)
		world_fail("cannot create a thread: %s", strerrorname_np((int)-tid));
	thread->tid = (pid_t)tid;
	return tid;
}

static long process_create(long flags, void *parent_tid, void *child_tid)
{
	struct process *process = world->processes;
	struct thread *thread;
	long pid;

	while (process->state != PROCESS_FREE)
		if (++process == world->processes + PROCESSES_MAX)
			world_fail("more than %d processes", PROCESSES_MAX);
	*process = *self->process;
	process->parent = self->process;
	process->host = self->host;
	process->cpu_time = 0;
	process->pending = 0;
	thread = thread_alloc(process);
	pid = KERNEL(clone, flags, NULL, parent_tid, child_tid);
	if (pid < 0)
		world_fail("cannot create a process: %s", strerrorname_np((int)-pid));
	if (pid) {
		process->pid = (pid_t)pid;
		thread->tid = (pid_t)pid;
		return pid;
	}
	self = thread;
	thread_park();
	trap_enable();
	return 0;
}

long call_fork(struct call *call)
{
	return process_create(SIGCHLD, NULL, NULL);
}

long call_clone(struct call *call)
{
	const long known = CSIGNAL | CLONE_CHILD_SETTID | CLONE_CHILD_CLEARTID | CLONE_PARENT_SETTID;
	long flags = VALUE(0), pid;

	if (flags & CLONE_THREAD)
		return thread_create(call);
	/* posix_spawn() gets a copy of the memory, so it reports a failed exec as exit status 127. */
	if (flags & CLONE_VFORK)
		flags &= ~(CLONE_VFORK | CLONE_VM);
	if (flags & ~known)
		call_refuse(call, "flags", flags);
	pid = process_create(flags, POINTER(2), POINTER(3));
	if (!pid && VALUE(1))
		call->context->uc_mcontext.gregs[REG_RSP] = VALUE(1);
	return pid;
}

/* The new program keeps the turn. This library comes last in LD_PRELOAD, beneath the shims of the tests. */
long call_execve(struct call *call)
{
	const char *environment[ENVIRONMENT_MAX + 2], *others = "";
	const int first = call->number == SYS_execveat;
	char preload[4096];
	size_t count = 0;

	for (const char **entry = POINTER(first + 2); entry && *entry; entry++) {
		if (count == ENVIRONMENT_MAX)
			call_refuse(call, "variables beyond", ENVIRONMENT_MAX);
		if (strncmp(*entry, PRELOAD, strlen(PRELOAD)) != 0)
			environment[count++] = *entry;
		else
			others = *entry + strlen(PRELOAD);
	}
	snprintf(preload, sizeof(preload), PRELOAD "%s %s", others,
		 strstr(others, world->library) ? "" : world->library);
	environment[count++] = preload;
	environment[count] = NULL;
	if (first)
		return KERNEL(execveat, VALUE(0), POINTER(1), POINTER(2), environment, VALUE(4));
	return KERNEL(execve, POINTER(0), POINTER(1), environment);
}

void process_exec_finish(const char *program)
{
	struct process *process = self->process;
	const char *slash = strrchr(program, '/');

	snprintf(process->name, sizeof(process->name), "%s", slash ? slash + 1 : program);
	for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++)
		if (each->process == process && each != self)
			thread_free(each);
	for (int signal = 1; signal <= SIGNALS; signal++)
		if (process->actions[signal].handler != SIG_IGN)
			process->actions[signal] = (struct signal_action){ 0 };
	self->tid = process->pid;
	world->descriptors_changed = true;
}

long call_exit(struct call *call)
{
	if (self->tid == self->process->pid)
		call_refuse(call, "of the main thread, status", INTEGER(0));
	world->ending.thread = self;
	schedule_leave();
	return call_pass(call);
}

long call_exit_group(struct call *call)
{
	world->ending.process = self->process;
	schedule_leave();
	return call_pass(call);
}

void process_end(struct process *process, int signal)
{
	world->ending.process = process;
	world->ending.signal = signal;
	thread_hasten(self, world->now);
	schedule_leave();
	thread_park();
}

struct process *process_find(pid_t pid)
{
	for (struct process *each = world->processes; each < world->processes + PROCESSES_MAX; each++)
		if (each->state != PROCESS_FREE && each->pid == pid)
			return each;
	return NULL;
}

/* Returns a child that has ended, or else any child, or NULL. */
static struct process *child_find(pid_t pid)
{
	struct process *found = NULL;

	for (struct process *each = world->processes; each < world->processes + PROCESSES_MAX; each++) {
		if (each->state == PROCESS_FREE || each->parent != self->process || (pid > 0 && each->pid != pid))
			continue;
		if (each->state == PROCESS_ZOMBIE)
			return each;
		found = each;
	}
	return found;
}

long call_wait4(struct call *call)
{
	struct process *child;

	if (INTEGER(2) & ~WNOHANG)
		call_refuse(call, "options", INTEGER(2));
	while ((child = child_find(INTEGER(0))) && child->state != PROCESS_ZOMBIE) {
		if (INTEGER(2) & WNOHANG)
			return 0;
		if (thread_wait(THREAD_ON_CHILD, NEVER) == WAKE_SIGNAL)
			return -ERESTARTSYS;
	}
	if (!child)
		return -ECHILD;
	child->state = PROCESS_FREE;
	if (POINTER(3))
		memset(POINTER(3), 0, sizeof(struct rusage));
	return KERNEL(wait4, child->pid, POINTER(1));
}
