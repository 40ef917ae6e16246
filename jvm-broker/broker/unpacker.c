// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The broker watches the child's resident size while it waits. A resource limit would also count the unused part of a
 * large dictionary, and libarchive reports some failed allocations as damage.
 */
#include "jvm-broker/broker/unpacker.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "jvm-broker/broker/unpacker_message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define CHECK_MS 10
#define DIED "the process that unpacks it has died"
#define INVALID "the process that unpacks it sent an invalid message"

struct reply {
	struct unpacker_message header;
	struct keel_buffer text, data;
};

/* The other variables may hold secrets. */
static char *environment_find_library_path(void)
{
	char **variable = environ;

	while (*variable && strncmp(*variable, "LD_LIBRARY_PATH=", strlen("LD_LIBRARY_PATH=")) != 0)
		variable++;
	return *variable;
}

/* A new image has none of the broker's memory. /proc/self/exe is this program even after a package upgrade. */
static int child_spawn(int socket, pid_t *pid)
{
	char *const arguments[] = { UNPACKER_NAME, NULL };
	char *const environment[] = { environment_find_library_path(), NULL };
	posix_spawn_file_actions_t actions;
	int ret = posix_spawn_file_actions_init(&actions);

	if (ret)
		return -ret;
	ret = posix_spawn_file_actions_adddup2(&actions, socket, STDIN_FILENO);
	if (!ret)
		ret = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
	if (!ret)
		ret = posix_spawn(pid, "/proc/self/exe", &actions, NULL, arguments, environment);
	posix_spawn_file_actions_destroy(&actions);
	return -ret;
}

static int unpacker_start(struct unpacker *u)
{
	int sockets[2], ret;
	pid_t pid = 0;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets))
		return -errno;
	ret = child_spawn(sockets[1], &pid);
	close(sockets[1]);
	if (ret) {
		close(sockets[0]);
		return ret;
	}
	u->pid = pid;
	u->socket = sockets[0];
	return 0;
}

void unpacker_exit(struct unpacker *u)
{
	if (!u->pid)
		return;
	kill(u->pid, SIGKILL);
	TEMP_FAILURE_RETRY(waitpid(u->pid, NULL, 0));
	close(u->socket);
	u->pid = 0;
}

static void unpacker_fail(struct unpacker *u, const char *cause)
{
	if (u->failure)
		return;
	u->failure = cause;
	unpacker_exit(u);
	keel_log(KEEL_LOG_WARNING, "cannot unpack a file", "path", u->path, "why", cause, NULL);
}

/* The peak, so that the verdict does not depend on the moment of the check. */
static void unpacker_check_memory(struct unpacker *u)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer status = { 0 };
	const char *peak;
	char path[32];

	if (u->failure)
		return;
	u->checked_ns = u->waited_ns;
	snprintf(path, sizeof(path), "/proc/%d/status", u->pid);
	if (keel_disk_read(AT_FDCWD, path, &status) || !keel_buffer_text(&status)) {
		unpacker_fail(u, "cannot read the status of the process that unpacks it");
		return;
	}
	peak = strstr(keel_buffer_text(&status), "\nVmHWM:");
	if (!peak)
		unpacker_fail(u, DIED);
	else if (strtoull(peak + strlen("\nVmHWM:"), NULL, 10) * 1024 > u->limits.memory + u->input_peak)
		unpacker_fail(u, "unpacking it exceeds limits.container_memory");
}

/* Sends (POLLOUT) or receives (POLLIN) all bytes, unless the unpacker fails. Only this time counts as the child's. */
static void unpacker_exchange(struct unpacker *u, short direction, uint8_t *data, size_t len)
{
	while (len && !u->failure) {
		const uint64_t began_ns = keel_clock_ns(CLOCK_MONOTONIC);
		ssize_t moved;

		if (direction == POLLOUT)
			moved = send(u->socket, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);
		else
			moved = recv(u->socket, data, len, MSG_DONTWAIT);
		if (moved > 0) {
			data += moved;
			len -= (size_t)moved;
			u->has_responded |= direction == POLLIN;
		} else if (moved < 0 && errno == EAGAIN) {
			poll(&(struct pollfd){ .fd = u->socket, .events = direction }, 1, CHECK_MS);
		} else {
			unpacker_fail(u, DIED);
		}
		u->waited_ns += keel_clock_ns(CLOCK_MONOTONIC) - began_ns;
		if (u->waited_ns / 1000000000 >= u->limits.seconds)
			unpacker_fail(u, "unpacking it exceeds limits.container_time");
		/* posix_spawn() can return while the child still shares the broker's memory, and so its size. */
		if (u->has_responded && (u->waited_ns - u->checked_ns) / 1000000 >= CHECK_MS)
			unpacker_check_memory(u);
	}
}

static void unpacker_send(struct unpacker *u, enum unpacker_message_type type, uint64_t budget, const uint8_t *data,
			  size_t len)
{
	struct unpacker_message header = { .type = type, .data_len = len, .budget = budget };

	unpacker_exchange(u, POLLOUT, (uint8_t *)&header, sizeof(header));
	unpacker_exchange(u, POLLOUT, (uint8_t *)data, len);
}

/* A NUL follows the content. */
static void unpacker_receive_part(struct unpacker *u, uint64_t len, uint64_t len_max, struct keel_buffer *out)
{
	keel_buffer_clear(out);
	if (len > len_max)
		unpacker_fail(u, INVALID);
	else if (keel_buffer_reserve(out, len + 1))
		unpacker_fail(u, UNPACK_NO_MEMORY);
	unpacker_exchange(u, POLLIN, out->data, len);
	if (u->failure)
		return;
	out->len = len;
	out->data[len] = '\0';
}

/* A member is either unpacked or a piece of the input. */
static void unpacker_receive(struct unpacker *u, size_t input_len, struct reply *reply)
{
	unpacker_exchange(u, POLLIN, (uint8_t *)&reply->header, sizeof(reply->header));
	unpacker_receive_part(u, reply->header.text_len, UNPACKER_TEXT_MAX, &reply->text);
	unpacker_receive_part(u, reply->header.data_len, MAX(input_len, UNPACK_PART_MAX), &reply->data);
}

static void reply_exit(struct reply *reply)
{
	keel_buffer_free(&reply->text);
	keel_buffer_free(&reply->data);
}

/* Returns the visitor's result. Unless the unpacker has failed, the reply is then the child's last of this walk. */
static int unpacker_visit_members(struct unpacker *u, size_t input_len, uint64_t *budget, unpack_visitor *visit,
				  void *arg, struct reply *reply)
{
	int ret = 0;

	for (;;) {
		unpacker_receive(u, input_len, reply);
		if (u->failure)
			return ret;
		*budget = MIN(*budget, reply->header.budget);
		if (ret || reply->header.type != UNPACKER_MEMBER)
			return ret;
		ret = visit(arg, &(struct unpack_member){ .name = (const char *)reply->text.data,
							  .name_len = reply->text.len,
							  .data = reply->data.data,
							  .size = reply->data.len });
		unpacker_send(u, ret ? UNPACKER_STOP : UNPACKER_CONTINUE, *budget, NULL, 0);
	}
}

int unpacker_walk(struct unpacker *u, const uint8_t *data, size_t len, uint64_t *budget, unpack_visitor *visit,
		  void *arg, struct keel_buffer *why)
{
	KEEL_CLEANUP(reply_exit) struct reply reply = { 0 };
	int ret;

	assert(u->limits.seconds);
	if (!u->pid && !u->failure) {
		ret = unpacker_start(u);
		if (ret) {
			keel_log(KEEL_LOG_ERROR, "cannot start " UNPACKER_NAME, "why", strerror(-ret), NULL);
			return -EIO;
		}
		unpacker_receive(u, 0, &reply);
	}
	u->input_size += len;
	u->input_peak = MAX(u->input_peak, u->input_size);
	unpacker_send(u, UNPACKER_WALK, *budget, data, len);
	ret = unpacker_visit_members(u, len, budget, visit, arg, &reply);
	u->input_size -= len;
	if (reply.header.type < UNPACKER_DONE || reply.header.type > UNPACKER_REFUSED)
		unpacker_fail(u, INVALID);
	unpacker_check_memory(u);
	if (u->failure) {
		keel_buffer_puts(why, u->failure);
		return -EBADMSG;
	}
	if (ret || reply.header.type == UNPACKER_DONE)
		return ret;
	keel_buffer_append(why, reply.text.data, reply.text.len);
	return reply.header.type == UNPACKER_UNREADABLE ? UNPACK_UNREADABLE : -EBADMSG;
}
