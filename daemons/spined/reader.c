// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/reader.h"

#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "daemons/spined/confinement.h"
#include "tools/lib/keel/cleanup.h"

struct reader {
	struct event *event;
	pid_t pid;
	int socket;
	reader_fn done;
	void *arg;
};

union control {
	struct cmsghdr header;
	char room[CMSG_SPACE(sizeof(int) * OSNC_SPINE_HANDLERS_MAX)];
};

/* ---- the child ------------------------------------------------------------------------------------------------- */

/* Leaves the process with the socket as 3, the maps behind it, and nothing else of the daemon's. */
static int arrange(int socket, struct object_map *map, size_t n)
{
	const int first = 4 + (int)n, nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (nowhere < 0)
		return -errno;
	/* out of the way first: they may stand where others belong */
	socket = fcntl(socket, F_DUPFD_CLOEXEC, first);
	for (size_t i = 0; i < n && socket >= 0; i++) {
		map[i].fd = fcntl(map[i].fd, F_DUPFD_CLOEXEC, first);
		if (map[i].fd < 0)
			return -errno;
	}
	for (int fd = 0; fd < 3; fd++)
		dup2(nowhere, fd);
	if (socket < 0 || dup2(socket, 3) < 0)
		return -errno;
	for (size_t i = 0; i < n; i++) {
		dup2(map[i].fd, 4 + (int)i);
		map[i].fd = 4 + (int)i;
	}
	return close_range((unsigned)first, ~0u, 0) ? -errno : 0;
}

static void send_answer(struct object_answer *answer, const int *fds)
{
	union control control = { .room = { 0 } };
	struct iovec part = { answer, sizeof(*answer) };
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1 };

	if (!answer->status && answer->handlers) {
		const size_t size = sizeof(int) * answer->handlers;

		message.msg_control = control.room;
		message.msg_controllen = CMSG_SPACE(size);
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		control.header.cmsg_len = CMSG_LEN(size);
		memcpy(CMSG_DATA(&control.header), fds, size);
	}
	sendmsg(3, &message, MSG_NOSIGNAL);
}

/* SIGSYS: reports the forbidden system call, which the kernel has not run, and exits. */
static void child_report_call(int number, siginfo_t *info, void *context)
{
	static struct object_answer answer;

	answer.status = -EPERM;
	stpcpy(stpcpy(answer.said, "the object reader was killed for a forbidden system call: "),
	       confine_name_call(info->si_syscall));
	send_answer(&answer, NULL);
	_exit(1);
}

static void child(int socket, struct object_order order)
{
	static struct object_answer answer;
	static struct object_map map[2 * OBJECT_MAPS_MAX];
	static int fds[OSNC_SPINE_HANDLERS_MAX];
	struct keel_buffer error;
	int ret;

	keel_buffer_init(&error, 0);
	order.old = memcpy(map, order.old, (order.olds + order.pins) * sizeof(*map));
	sigaction(SIGSYS, &(struct sigaction){ .sa_sigaction = child_report_call, .sa_flags = SA_SIGINFO }, NULL);
	ret = arrange(socket, map, order.olds + order.pins);
	if (!ret)
		ret = confine(&error);
	if (ret) {
		answer.status = ret;
		strncpy(answer.said, error.len ? keel_buffer_text(&error) : strerror(-ret), sizeof(answer.said) - 1);
	} else {
		object_load(&order, &answer, fds);
	}
	send_answer(&answer, fds);
	/* Its descriptors keep the program arrays filled until the daemon has pinned them, and kills it. */
	_exit(read(3, &ret, 1) < 0);
}

/* ---- the daemon ------------------------------------------------------------------------------------------------ */

static void describe_end(int status, struct keel_buffer *error)
{
	if (WIFSIGNALED(status) && WTERMSIG(status) == SIGSYS)
		keel_buffer_puts(error, "the object reader was killed for a forbidden system call");
	else if (WIFSIGNALED(status))
		keel_buffer_printf(error, "the object reader was killed: %s", strsignal(WTERMSIG(status)));
	else
		keel_buffer_puts(error, "the object reader exited without a result");
}

/* What comes may be anything: it is taken only if it is whole. Returns how many descriptors came. */
static unsigned receive(int socket, struct object_answer *answer, int *fds, bool *whole)
{
	union control control;
	struct iovec part = { answer, sizeof(*answer) };
	struct msghdr message = {
		.msg_iov = &part, .msg_iovlen = 1, .msg_control = control.room, .msg_controllen = sizeof(control.room)
	};
	const ssize_t got = recvmsg(socket, &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
	struct cmsghdr *header = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
	unsigned n = 0;

	if (header && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS) {
		n = (unsigned)((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
		memcpy(fds, CMSG_DATA(header), n * sizeof(int));
	}
	*whole = got == sizeof(*answer) && !(message.msg_flags & (MSG_TRUNC | MSG_CTRUNC)) &&
		 answer->handlers <= OSNC_SPINE_HANDLERS_MAX && answer->notes <= SPINE_MANIFEST_MAX &&
		 n == (answer->status ? 0 : answer->handlers);
	return n;
}

static int reap(struct reader *reader)
{
	int status = 0;

	kill(reader->pid, SIGKILL);
	while (waitpid(reader->pid, &status, 0) < 0 && errno == EINTR)
		;
	reader->pid = 0;
	return status;
}

static void on_answer(evutil_socket_t socket, short what, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error;
	struct reader *reader = arg;
	struct object_answer *answer = calloc(1, sizeof(*answer));
	int fds[OSNC_SPINE_HANDLERS_MAX], status = 0;
	const reader_fn done = reader->done;
	void *const their = reader->arg;
	bool whole = false;
	unsigned n = 0;

	keel_buffer_init(&error, 0);
	if (answer && !(what & EV_TIMEOUT))
		n = receive(socket, answer, fds, &whole);
	if (!whole)
		status = reap(reader);
	if (what & EV_TIMEOUT) {
		keel_buffer_puts(&error, "timed out loading the object's programs (load_time)");
	} else if (!whole) {
		describe_end(status, &error);
	} else {
		answer->said[sizeof(answer->said) - 1] = '\0';
		answer->warning[sizeof(answer->warning) - 1] = '\0';
		for (size_t i = 0; i < OBJECT_MAPS_MAX; i++) {
			answer->map_name[i].name[OBJECT_MAP_NAME - 1] = '\0';
			answer->pin[i].name[OBJECT_MAP_NAME - 1] = '\0';
		}
		for (size_t i = 0; i < answer->handlers; i++)
			answer->handler[i].function[sizeof(answer->handler[i].function) - 1] = '\0';
	}
	while (!whole && n)
		close(fds[--n]);
	done(whole ? answer : NULL, fds, &error, their);
	reader_free(&reader);
	free(answer);
}

int reader_start(struct event_base *base, const struct object_order *order, unsigned seconds, reader_fn done, void *arg,
		 struct reader **out)
{
	const struct timeval limit = { .tv_sec = seconds };
	struct reader *reader = calloc(1, sizeof(*reader));
	int ends[2], ret;

	if (!reader || order->olds > OBJECT_MAPS_MAX || socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends)) {
		ret = !reader ? -ENOMEM : order->olds > OBJECT_MAPS_MAX ? -E2BIG : -errno;
		free(reader);
		return ret;
	}
	reader->socket = ends[0];
	reader->done = done;
	reader->arg = arg;
	reader->pid = fork();
	if (!reader->pid)
		child(ends[1], *order);
	ret = reader->pid < 0 ? -errno : 0;
	close(ends[1]);
	if (!ret) {
		reader->event = event_new(base, ends[0], EV_READ, on_answer, reader);
		if (!reader->event || event_add(reader->event, &limit))
			ret = -ENOMEM;
	}
	if (ret)
		reader_free(&reader);
	else
		*out = reader;
	return ret;
}

void reader_free(struct reader **at)
{
	struct reader *reader = *at;

	if (!reader)
		return;
	*at = NULL;
	if (reader->pid > 0)
		reap(reader);
	if (reader->event)
		event_free(reader->event);
	close(reader->socket);
	free(reader);
}
