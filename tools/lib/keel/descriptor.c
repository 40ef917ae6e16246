// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/descriptor.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "tools/lib/keel/cleanup.h"

union attachment {
	struct cmsghdr header;
	char bytes[CMSG_SPACE(sizeof(int))];
};

ssize_t keel_descriptor_send(int sock, const void *data, size_t n, int fd)
{
	union attachment attachment = { .bytes = { 0 } };
	struct iovec iov = { (void *)data, n };
	struct msghdr message = { .msg_iov = &iov, .msg_iovlen = 1 };
	ssize_t sent;

	if (fd >= 0) {
		attachment.header.cmsg_len = CMSG_LEN(sizeof(fd));
		attachment.header.cmsg_level = SOL_SOCKET;
		attachment.header.cmsg_type = SCM_RIGHTS;
		memcpy(attachment.bytes + CMSG_LEN(0), &fd, sizeof(fd));
		message.msg_control = &attachment;
		message.msg_controllen = sizeof(attachment);
	}
	do
		sent = sendmsg(sock, &message, MSG_NOSIGNAL);
	while (sent < 0 && errno == EINTR);
	return sent;
}

ssize_t keel_descriptor_receive(int sock, void *data, size_t n, int *fd)
{
	union attachment attachment = { .bytes = { 0 } };
	struct iovec iov = { data, n };
	/* CMSG_LEN, not CMSG_SPACE, whose padding would admit a second descriptor. */
	struct msghdr message = {
		.msg_iov = &iov, .msg_iovlen = 1, .msg_control = &attachment, .msg_controllen = CMSG_LEN(sizeof(int))
	};
	ssize_t got;

	do
		got = recvmsg(sock, &message, MSG_CMSG_CLOEXEC);
	while (got < 0 && errno == EINTR);
	if (got >= 0 && attachment.header.cmsg_level == SOL_SOCKET && attachment.header.cmsg_type == SCM_RIGHTS &&
	    attachment.header.cmsg_len == CMSG_LEN(sizeof(int))) {
		keel_close_at(fd);
		memcpy(fd, attachment.bytes + CMSG_LEN(0), sizeof(*fd));
	}
	return got;
}
