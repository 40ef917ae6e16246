// SPDX-License-Identifier: GPL-2.0-or-later
/* The process that runs libarchive and the decompressors. The broker kills it when the file is done. */
#include <errno.h>
#include <seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "jvm-broker/broker/container.h"
#include "jvm-broker/broker/path.h"
#include "jvm-broker/broker/search.h"
#include "jvm-broker/broker/unpacker.h"
#include "jvm-broker/broker/unpacker_message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

/* Any other call fails with EPERM, since libc tries to open time zones and character sets, and does without them. */
static const int calls[] = {
	SCMP_SYS(recvfrom), SCMP_SYS(write),  SCMP_SYS(close),     SCMP_SYS(brk),
	SCMP_SYS(mmap),     SCMP_SYS(mremap), SCMP_SYS(munmap),    SCMP_SYS(mprotect),
	SCMP_SYS(madvise),  SCMP_SYS(futex),  SCMP_SYS(getrandom), SCMP_SYS(exit_group),
};

static int calls_filter(void)
{
	scmp_filter_ctx filter = seccomp_init(SCMP_ACT_ERRNO(EPERM));
	int ret = 0;

	if (!filter)
		return -ENOMEM;
	for (size_t i = 0; i < KEEL_COUNT(calls) && !ret; i++)
		ret = seccomp_rule_add(filter, SCMP_ACT_ALLOW, calls[i], 0);
	if (!ret)
		ret = seccomp_load(filter);
	seccomp_release(filter);
	return ret;
}

/* If the host runs out of memory before the limit, the kernel should choose this process rather than the broker. */
static void oom_score_raise(void)
{
	KEEL_AUTO_CLOSE int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	if (fd >= 0)
		keel_disk_write(fd, "1000", strlen("1000"));
}

static int child_confine(void)
{
	sigset_t all;

	/* systemd sends SIGTERM to every process of the unit, and the broker still completes its responses. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	oom_score_raise();
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) || prctl(PR_SET_NAME, UNPACKER_NAME))
		return -errno;
	return calls_filter();
}

static void bytes_receive(void *out, size_t len)
{
	for (size_t at = 0; at < len;) {
		const ssize_t received = recv(STDIN_FILENO, (uint8_t *)out + at, len - at, 0);

		if (received <= 0)
			_exit(EXIT_FAILURE);
		at += (size_t)received;
	}
}

static void bytes_send(const void *data, size_t len)
{
	if (keel_disk_write(STDIN_FILENO, data, len))
		_exit(EXIT_FAILURE);
}

/* A long text loses its start, because the suffix of a name matters. */
static void message_send(struct unpacker_message header, const char *text, size_t text_len, const uint8_t *data)
{
	header.text_len = (uint32_t)MIN(text_len, UNPACKER_TEXT_MAX);
	bytes_send(&header, sizeof(header));
	bytes_send(text + text_len - header.text_len, header.text_len);
	bytes_send(data, header.data_len);
}

static struct unpacker_message walks_serve(void);

static bool member_may_hold_code(const struct unpack_member *member)
{
	if (container_member_is_class(member) || path_names_archive(member->name, member->name_len))
		return true;
	return search_is_needed(member->data, member->size);
}

static int member_send(void *arg, const struct unpack_member *member)
{
	uint64_t *budget = arg;
	struct unpacker_message message = { .type = UNPACKER_MEMBER, .data_len = member->size, .budget = *budget };

	if (!member_may_hold_code(member))
		return 0;
	message_send(message, member->name, member->name_len, member->data);
	message = walks_serve();
	*budget = message.budget;
	return message.type == UNPACKER_STOP ? UNPACK_STOPPED : 0;
}

static void walk_serve(const struct unpacker_message *request)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer why = { 0 };
	struct unpacker_message result = { .type = UNPACKER_REFUSED, .budget = request->budget };
	uint8_t *data = malloc(request->data_len);
	const char *cause;
	int ret;

	if (!data)
		_exit(EXIT_FAILURE);
	bytes_receive(data, request->data_len);
	ret = container_walk(data, request->data_len, &result.budget, member_send, &result.budget, &why);
	free(data);
	if (!ret || ret == UNPACK_STOPPED)
		result.type = UNPACKER_DONE;
	else if (ret == UNPACK_UNREADABLE)
		result.type = UNPACKER_UNREADABLE;
	cause = keel_buffer_text(&why);
	if (!cause || ret == -ENOMEM)
		cause = UNPACK_NO_MEMORY;
	message_send(result, cause, strlen(cause), NULL);
}

/* Returns the first message that does not start a walk. */
static struct unpacker_message walks_serve(void)
{
	for (;;) {
		struct unpacker_message message;

		bytes_receive(&message, sizeof(message));
		if (message.type != UNPACKER_WALK)
			return message;
		walk_serve(&message);
	}
}

void unpacker_child_run(void)
{
	const int ret = child_confine();

	if (ret) {
		fprintf(stderr, UNPACKER_NAME ": cannot install the seccomp filter: %s\n", strerror(-ret));
		_exit(EXIT_FAILURE);
	}
	/* They lead to the broker's log. */
	close(STDOUT_FILENO);
	close(STDERR_FILENO);
	message_send((struct unpacker_message){ .type = UNPACKER_READY }, "", 0, NULL);
	walks_serve();
	_exit(EXIT_FAILURE);
}
