/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/simulator/init.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/simulator/network.h"
#include "tests/simulator/pending.h"
#include "tests/simulator/schedule.h"

/* The kernel clears the word that pthread_join() waits on, at some time before the thread is gone. */
static void thread_reap(struct thread *thread)
{
	while (!tgkill(thread->process->pid, thread->tid, 0))
		usleep(10);
	thread_wake_futex(thread->process, thread->exit_futex, UINT32_MAX, 1);
	thread_free(thread);
}

/* Returns when the kernel has closed all descriptors of the process. */
static void process_await(const struct process *process, int signal)
{
	struct pollfd gone = { (int)KERNEL(pidfd_open, process->pid), POLLIN };

	if (gone.fd < 0 || kill(process->pid, signal) || poll(&gone, 1, -1) != 1)
		world_fail("cannot wait for the end of process %d", process->pid);
	close(gone.fd);
}

static void process_release(struct process *process)
{
	int status;

	if (waitpid(process->pid, &status, 0) < 0)
		world_fail("cannot reap process %d: %m", process->pid);
	if (process == SCENARIO_PROCESS)
		_exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
	process->state = PROCESS_FREE;
}

static void process_reap(struct process *process, int signal)
{
	process_await(process, signal);
	process->state = PROCESS_ZOMBIE;
	for (struct thread *each = world->threads; each < world->threads + world->thread_count; each++) {
		if (each->process == process)
			thread_free(each);
		else if (each->process == process->parent && each->state == THREAD_ON_CHILD)
			thread_wake(each, WAKE_EVENT);
	}
	for (struct process *each = world->processes; each < world->processes + PROCESSES_MAX; each++) {
		if (each->state == PROCESS_FREE || each->parent != process)
			continue;
		each->parent = self->process;
		if (each->state == PROCESS_ZOMBIE)
			process_release(each);
	}
	if (process->parent == self->process)
		process_release(process);
	else
		signal_post(process->parent, NULL, SIGCHLD);
}

static void scenario_start(char **command)
{
	struct thread *thread;
	pid_t pid;

	*SCENARIO_PROCESS = (struct process){ PROCESS_ALIVE, .parent = self->process, .name = "simulator" };
	thread = thread_alloc(SCENARIO_PROCESS);
	pid = fork();
	if (pid < 0)
		world_fail("cannot start the scenario: %m");
	if (pid) {
		SCENARIO_PROCESS->pid = pid;
		return;
	}
	self = thread;
	thread_park();
	clearenv();
	for (; command[1] && strchr(command[0], '='); command++)
		putenv(command[0]);
	setenv("LD_PRELOAD", world->library, 1);
	execv(command[0], command);
	world_fail("cannot run %s: %m", command[0]);
}

void init_run(char **command)
{
	struct pollfd network = { .events = POLLIN };

	world->processes[0] = (struct process){ PROCESS_ALIVE, 1, .name = "init" };
	self = thread_alloc(&world->processes[0]);
	world->running = self;
	network.fd = network_init();
	schedule_watch(network.fd);
	scenario_start(command);
	while (!world->failed) {
		if (world->ending.thread)
			thread_reap(world->ending.thread);
		if (world->ending.process)
			process_reap(world->ending.process, world->ending.signal);
		world->ending = (typeof(world->ending)){ 0 };
		thread_wait_descriptors(&network, 1, network_run());
	}
	_exit(1);
}
