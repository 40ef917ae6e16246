/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The intercepted system calls, by the file that implements them. Each returns its result, or -errno. */
#pragma once

#include <signal.h>
#include <sys/socket.h>
#include <time.h>
#include <ucontext.h>

#include "tests/simulator/world.h"

#define EXPORT __attribute__((visibility("default")))
#define ERESTARTSYS 512  /* as in the kernel: EINTR, unless the signal's handler has SA_RESTART */
#define SYS_control 1000 /* the scenario's orders */

struct call {
	long number;
	union {
		long value;
		int integer;
		void *pointer;
	} argument[6];
	ucontext_t *context;
};

#define VALUE(n) (call->argument[n].value)
#define INTEGER(n) (call->argument[n].integer)
#define POINTER(n) (call->argument[n].pointer)

typedef long call_fn(struct call *call);

/* call.c */
call_fn call_pass;
void call_dispatch(struct call *call);
_Noreturn void call_refuse(const struct call *call, const char *detail, long value);

/* trap.c */
/* Starts to intercept the calls of the calling thread. */
void trap_enable(void);
void trap_action_set(int signal, void *handler);
/* Carries out a call, and puts its result in the context. */
void trap_enter(struct call *call);

/* clock.c */
call_fn call_clock_gettime, call_gettimeofday, call_time, call_nanosleep, call_clock_nanosleep, call_sched_yield,
	call_futex;
uint64_t clock_read(clockid_t clock);
uint64_t timespec_to_time(const struct timespec *value);
struct timespec timespec_from_time(uint64_t time);
/* Returns NEVER for NULL. */
/* The clocks of the caller's host may run faster or slower than the world's. Deadlines are times of the world. */
uint64_t duration_to_host(uint64_t duration);
uint64_t duration_from_host(uint64_t duration);
uint64_t deadline_after(const struct timespec *duration);
uint64_t deadline_at(clockid_t clock, const struct timespec *value);

/* timer.c */
call_fn call_timerfd_create, call_timerfd_settime, call_timerfd_gettime;
void timer_forget(int fd);

/* process.c */
call_fn call_clone, call_fork, call_execve, call_exit, call_exit_group, call_wait4;
struct process *process_find(pid_t pid);
/* Sends a real signal that ends the process. Returns when it is gone, unless it is the caller's. */
void process_end(struct process *process, int signal);
void process_exec_finish(const char *program);

/* signal.c */
call_fn call_sigaction, call_sigprocmask, call_sigpending, call_sigsuspend, call_sigtimedwait, call_pause, call_kill,
	call_tgkill;
/* Runs the handlers of the pending signals. Returns whether an interrupted call restarts. */
bool signal_deliver(ucontext_t *context);

/* descriptor.c */
struct descriptor {
	enum {
		DESCRIPTOR_UNKNOWN,
		DESCRIPTOR_FOREIGN, /* outside the simulation, such as a library or /dev/null */
		DESCRIPTOR_RANDOM,
		DESCRIPTOR_FILE,
		DESCRIPTOR_PIPE, /* or another object of the kernel that can block */
		DESCRIPTOR_SOCKET,
	} kind;
	bool is_counter;       /* an eventfd, to which a write never blocks */
	bool watched;          /* by schedule_watch() */
	struct inode *inode;   /* of a file */
	struct socket *socket; /* NULL for a Unix socket */
	uint64_t nonblocking;  /* 1 + world->flag_changes, when O_NONBLOCK was last seen */
};

call_fn call_close, call_close_range, call_dup2, call_eventfd, call_ioctl, call_poll, call_ppoll, call_select,
	call_epoll_wait;
const struct descriptor *descriptor_get(int fd);
void descriptor_forget(int fd);
bool descriptor_blocks(int fd);
/* Returns the time at which a blocking call gives up, by SO_RCVTIMEO for POLLIN and SO_SNDTIMEO for POLLOUT. */
uint64_t descriptor_deadline(int fd, short events);
/* Returns 0 if the call should be tried again. */
long descriptor_wait(int fd, short events, uint64_t deadline);
/* Makes the real call with O_NONBLOCK set on its first argument. */
long descriptor_try(struct call *call);

/* transfer.c */
call_fn call_read, call_write;

/* file.c */
call_fn call_open, call_stat, call_statx, call_utimensat, call_file_change, call_copy_file_range, call_sync, call_flock,
	call_fcntl, call_mount, call_fallocate;
void file_touch(int fd);

/* socket.c */
call_fn call_socket, call_bind, call_listen, call_connect, call_accept, call_socket_name, call_getsockopt,
	call_setsockopt;
/* Each makes one attempt that does not block. */
long socket_send(int fd, struct socket *socket, const struct msghdr *message, int flags);
long socket_receive(int fd, struct socket *socket, struct msghdr *message, int flags);

/* machine.c */
call_fn call_getrandom, call_getrusage, call_sysinfo, call_sched_getaffinity, call_getcpu;
void machine_random_fill(void *data, size_t size);

/* control.c */
call_fn call_control;
