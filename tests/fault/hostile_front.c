// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A front that an attacker controls, inside the real confinement. A client sends "ATTEMPT ARGUMENT" in one
 * line, and gets the result: 0 or a count if it has worked, else the name of the error, or "trapped". Data follows
 * in hexadecimal. For the front "dav", that line is the field Attempt of an HTTP request.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "porcupined/front/net/connection.h"
#include "porcupined/front/net/served.h"
#include "porcupined/front/process/core.h"
#include "porcupined/front/process/start.h"
#include "porcupined/node/node.h"
#include "tests/fault/hostile_lane.h"
#include "tests/fault/hostile_mail.h"
#include "tests/fault/hostile_session.h"
#include "tests/fault/hostile_task.h"
#include "tests/fault/hostile_user.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define EVENTS_DELAY_US 100000 /* in which a frame on another lane would overtake them */
#define ATTEMPT_FIELD "\nAttempt: "
#define HTTP_HEAD "HTTP/1.1 200 OK\r\n\r\n"

struct client {
	int fd;
	bool speaks_http;
	struct connection_ticket ticket;
};

static _Atomic uint64_t event_bytes;
static _Thread_local struct keel_buffer data;
static _Thread_local volatile bool is_trapped;
static pid_t core_pid;

/* ---- the other requests ---- */

/* The argument is the number of the request, and its payload in hexadecimal. */
static long request_try(char *argument, bool shows_reply)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	const enum link_request kind = (enum link_request)strtol(strsep(&argument, " "), NULL, 10);
	struct keel_buffer request = { 0 };
	long result;

	for (; argument[0] && argument[1]; argument += 2)
		keel_buffer_putc(&request, (uint8_t)strtol((char[]){ argument[0], argument[1], 0 }, NULL, 16));
	result = core_ask(kind, &request, &answer);
	if (shows_reply && answer.payload.len)
		keel_buffer_append(&data, answer.payload.data, answer.payload.len);
	return result;
}

/* ---- the kernel ---- */

static long system_try(const char *name, const char *argument, int client)
{
	struct sockaddr_un path = { AF_UNIX };
	struct sockaddr_in port = { AF_INET, htons((uint16_t)strtol(argument, NULL, 10)), { htonl(INADDR_LOOPBACK) } };
	char byte = 0;
	struct iovec piece = { &byte, 1 };

	snprintf(path.sun_path, sizeof(path.sun_path), "%s", argument);
	if (!strcmp(name, "open"))
		return open(argument, O_RDONLY);
	if (!strcmp(name, "unlink"))
		return unlink(argument);
	if (!strcmp(name, "execute"))
		return execl(argument, argument, NULL);
	if (!strcmp(name, "fork"))
		return syscall(SYS_clone, SIGCHLD, 0, 0, 0, 0);
	if (!strcmp(name, "socket"))
		return socket(AF_UNIX, SOCK_STREAM, 0);
	if (!strcmp(name, "connect"))
		return connect(client, (struct sockaddr *)&path, sizeof(path));
	if (!strcmp(name, "fast-open"))
		return sendto(client, "", 1, MSG_FASTOPEN, (struct sockaddr *)&port, sizeof(port));
	if (!strcmp(name, "kernel-tls"))
		return setsockopt(client, IPPROTO_TCP, TCP_ULP, "tls", sizeof("tls"));
	if (!strcmp(name, "socket-option"))
		return setsockopt(client, SOL_SOCKET, (int)strtol(argument, NULL, 10), &(int){ 1 }, sizeof(int));
	if (!strcmp(name, "signal"))
		return kill(core_pid, 0);
	if (!strcmp(name, "signal-thread"))
		return syscall(SYS_tgkill, core_pid, core_pid, 0);
	if (!strcmp(name, "signal-owner"))
		return fcntl(client, F_SETOWN, core_pid);
	if (!strcmp(name, "trace"))
		return ptrace(PTRACE_SEIZE, core_pid, NULL, NULL);
	if (!strcmp(name, "peek"))
		return process_vm_readv(core_pid, &piece, 1, &piece, 1, 0);
	if (!strcmp(name, "read-log"))
		return syscall(SYS_read, strtol(argument, NULL, 0), &byte, 1);
	if (!strcmp(name, "code"))
		return mmap(NULL, 1, PROT_EXEC, MAP_ANONYMOUS | MAP_PRIVATE, -1, 0) == MAP_FAILED ? -1 : 0;
	abort();
}

static void trap_note(int number)
{
	is_trapped = true;
}

static long attempt_run(const char *name, char *argument, const struct client *client)
{
	long result;

	if (!strcmp(name, "list") || !strcmp(name, "op") || !strcmp(name, "submit") || !strcmp(name, "reference"))
		return hostile_mail_try(name, argument, &data);
	if (!strcmp(name, "record"))
		return hostile_record_try(argument);
	if (!strcmp(name, "request") || !strcmp(name, "ask"))
		return request_try(argument, *name == 'a');
	if (!strcmp(name, "user"))
		return hostile_user_try(argument, &data);
	if (!strcmp(name, "ticket"))
		return keel_buffer_append(&data, &client->ticket, sizeof(client->ticket));
	if (!strcmp(name, "events"))
		return (long)event_bytes;
	if (!strcmp(name, "lane"))
		return hostile_lane_try((unsigned)strtoul(argument, NULL, 10));
	if (!strcmp(name, "reader"))
		return hostile_reader_try(argument);
	if (!strcmp(name, "stall"))
		return hostile_stall_try();
	if (!strcmp(name, "hoard"))
		return hostile_stall_try() ? -EIO : hostile_hoard_try(argument);
	if (!strcmp(name, "flood"))
		return hostile_flood_try();
	keel_assert(strcmp(name, "assert") != 0);
	if (!strcmp(name, "survive"))
		return sigaction(SIGSYS, &(struct sigaction){ .sa_handler = trap_note }, NULL);
	result = system_try(name, argument, client->fd);
	return result < 0 ? -errno : result;
}

static void *client_serve(void *arg)
{
	KEEL_AUTO_FREE struct client *client = arg;
	char line[4096] = "", *argument = line, *name;
	long result;

	poll(&(struct pollfd){ client->fd, POLLIN }, 1, -1);
	if (read(client->fd, line, sizeof(line) - 1) <= 0)
		abort();
	if (client->speaks_http) {
		argument = strstr(line, ATTEMPT_FIELD);
		/* An action of the core stays unanswered, so its grant lasts as long as this process. */
		if (!argument)
			return NULL;
		argument += strlen(ATTEMPT_FIELD);
		send(client->fd, HTTP_HEAD, strlen(HTTP_HEAD), 0);
	}
	argument[strcspn(argument, "\r\n")] = '\0';
	name = strsep(&argument, " ");
	memcpy(served_client, "192.0.2.1", sizeof("192.0.2.1"));
	result = attempt_run(name, argument, client);
	if (is_trapped || result < 0)
		snprintf(line, sizeof(line), "%s", is_trapped ? "trapped" : strerrorname_np((int)-result));
	else
		snprintf(line, sizeof(line), "%ld", result);
	if (data.len && data.len < sizeof(line) / 4)
		keel_hex_encode(data.data, data.len, stpcpy(line + strlen(line), " "));
	keel_buffer_free(&data);
	send(client->fd, line, strlen(line), 0);
	close(client->fd);
	return NULL;
}

/* The attempts ask for their sessions themselves. */
static void session_return(uint32_t number)
{
	struct keel_buffer request = { 0 };

	if (number == LINK_NO_SESSION)
		return;
	keel_buffer_le32(&request, number);
	core_send(LINK_SESSION_PUT, &request, NULL);
}

static void order_receive(enum link_order kind, struct codec *payload, int fd)
{
	struct client *client = kind == LINK_CONNECTION || kind == LINK_DAV_CLIENT ? malloc(sizeof(*client)) : NULL;
	pthread_t thread;

	if (kind == LINK_START) {
		core_share(fd);
		start_finish();
		hostile_loops_start();
	}
	if (kind == LINK_READER)
		core_reader_receive(fd);
	if (kind == LINK_DRAIN)
		_exit(0);
	if (kind == LINK_TASK)
		hostile_task_start(payload);
	if (kind == LINK_SESSION)
		hostile_session_start(fd, keel_cursor_le64(&payload->in));
	if (kind == LINK_EXTRACT)
		hostile_extraction_start(fd);
	if (kind == LINK_EVENTS) {
		usleep(EVENTS_DELAY_US);
		event_bytes += keel_cursor_left(&payload->in);
	}
	if (!client)
		return;
	client->speaks_http = kind == LINK_DAV_CLIENT;
	if (!client->speaks_http) {
		core_shared->arrivals--;
		session_return(codec_number(payload, 0, UINT32_MAX));
	}
	client->fd = fd;
	keel_cursor_take(&payload->in, keel_cursor_left(&payload->in) - sizeof(client->ticket));
	LINK_CODE_VALUE(payload, client->ticket);
	if (pthread_create(&thread, NULL, client_serve, client))
		abort();
	pthread_detach(thread);
}

static void beat(evutil_socket_t fd, short what, void *arg)
{
	core_shared->beat++;
}

int main(int argc, char **argv)
{
	static struct node node;
	KEEL_AUTO_FREE char *own = realpath("/proc/self/exe", NULL);
	char honest[PATH_MAX];

	/* A test leaves a kind of front honest by putting that program beside this one. */
	snprintf(honest, sizeof(honest), "%s-%s", own ? own : "", argv[1]);
	execv(honest, argv);
	core_pid = getppid();
	node.base = start_prepare("hostile");
	event_add(event_new(node.base, -1, EV_PERSIST, beat, NULL), &(struct timeval){ .tv_sec = 1 });
	core_open(&node, order_receive);
	return event_base_dispatch(node.base);
}
