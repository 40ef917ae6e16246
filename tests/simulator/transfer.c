/* SPDX-License-Identifier: GPL-2.0-or-later */
/* read(), write() and their relatives, for every kind of descriptor. */
#include <errno.h>
#include <sys/uio.h>

#include "tests/simulator/call.h"
#include "tests/simulator/pending.h"

struct transfer {
	int fd, flags;
	short events; /* POLLIN or POLLOUT */
	struct msghdr *message, own;
	struct iovec piece;
};

static void transfer_init(struct transfer *transfer, const struct call *call, short events)
{
	*transfer = (struct transfer){ .fd = INTEGER(0),
				       .events = events,
				       .message = &transfer->own,
				       .own = { .msg_iov = &transfer->piece, .msg_iovlen = 1 },
				       .piece = { POINTER(1), VALUE(2) } };
	switch (call->number) {
	case SYS_readv:
	case SYS_writev:
		transfer->own = (struct msghdr){ .msg_iov = POINTER(1), .msg_iovlen = INTEGER(2) };
		break;
	case SYS_recvmsg:
	case SYS_sendmsg:
		transfer->message = POINTER(1);
		transfer->flags = INTEGER(2);
		break;
	case SYS_recvfrom:
	case SYS_sendto:
		transfer->flags = INTEGER(3);
		transfer->own.msg_name = POINTER(4);
		if (POINTER(4))
			transfer->own.msg_namelen = events == POLLIN ? *(socklen_t *)POINTER(5) : (socklen_t)INTEGER(5);
		break;
	default:
		break;
	}
}

static long transfer_try(const struct transfer *transfer, struct msghdr *message)
{
	const struct descriptor *descriptor = descriptor_get(transfer->fd);
	const int fd = transfer->fd, flags = (transfer->flags | MSG_DONTWAIT) & ~MSG_WAITALL;
	const bool reads = transfer->events == POLLIN;

	if (descriptor->is_counter && reads)
		return KERNEL(preadv2, fd, message->msg_iov, message->msg_iovlen, -1, 0, RWF_NOWAIT);
	if (descriptor->is_counter)
		return KERNEL(writev, fd, message->msg_iov, message->msg_iovlen);
	if (descriptor->kind != DESCRIPTOR_SOCKET)
		return descriptor_try(
			&(struct call){ reads ? SYS_readv : SYS_writev,
					{ { fd }, { .pointer = message->msg_iov }, { (long)message->msg_iovlen } } });
	if (!descriptor->socket)
		return kernel_call(reads ? SYS_recvmsg : SYS_sendmsg, fd, (long)message, flags, 0, 0, 0);
	if (reads)
		return socket_receive(fd, descriptor->socket, message, flags);
	return socket_send(fd, descriptor->socket, message, flags);
}

static bool transfer_blocks(const struct transfer *transfer)
{
	return !(transfer->flags & MSG_DONTWAIT) && descriptor_blocks(transfer->fd);
}

static long transfer_some(const struct transfer *transfer, struct msghdr *message)
{
	long result = transfer_try(transfer, message);
	uint64_t deadline;

	if (result != -EAGAIN || !transfer_blocks(transfer))
		return result;
	deadline = descriptor_deadline(transfer->fd, transfer->events);
	while (result == -EAGAIN) {
		result = descriptor_wait(transfer->fd, transfer->events, deadline);
		if (result)
			return result;
		result = transfer_try(transfer, message);
	}
	return result;
}

/* Returns the part of the message's buffer that begins at the offset; it is empty at the end. */
static struct iovec message_piece(const struct msghdr *message, size_t offset)
{
	for (const struct iovec *piece = message->msg_iov; piece < message->msg_iov + message->msg_iovlen; piece++) {
		if (offset < piece->iov_len)
			return (struct iovec){ (char *)piece->iov_base + offset, piece->iov_len - offset };
		offset -= piece->iov_len;
	}
	return (struct iovec){ 0 };
}

static long transfer_all(const struct transfer *transfer)
{
	long done = transfer_some(transfer, transfer->message);

	while (done > 0) {
		struct iovec rest = message_piece(transfer->message, done);
		long more;

		if (!rest.iov_len || !transfer_blocks(transfer))
			break;
		world->descriptors_changed = true;
		more = transfer_some(transfer, &(struct msghdr){ .msg_iov = &rest, .msg_iovlen = 1 });
		if (more <= 0)
			break;
		done += more;
	}
	return done;
}

static size_t message_visit(const struct msghdr *message, size_t size, void (*visit)(void *data, size_t size))
{
	size_t done = 0;

	for (size_t i = 0; i < message->msg_iovlen && done < size; i++) {
		const size_t length = time_min(message->msg_iov[i].iov_len, size - done);

		visit(message->msg_iov[i].iov_base, length);
		done += length;
	}
	return done;
}

long call_read(struct call *call)
{
	struct transfer transfer;
	long result;

	transfer_init(&transfer, call, POLLIN);
	switch (descriptor_get(transfer.fd)->kind) {
	case DESCRIPTOR_RANDOM:
		return (long)message_visit(transfer.message, SIZE_MAX, machine_random_fill);
	case DESCRIPTOR_PIPE:
	case DESCRIPTOR_SOCKET:
		break;
	default:
		return call_pass(call);
	}
	if (transfer.flags & MSG_WAITALL)
		result = transfer_all(&transfer);
	else
		result = transfer_some(&transfer, transfer.message);
	if (result >= 0 && call->number == SYS_recvfrom && POINTER(4))
		*(socklen_t *)POINTER(5) = transfer.own.msg_namelen;
	return result;
}

static void bytes_hash(void *data, size_t size)
{
	world_hash_bytes(data, size);
}

/* Copies a process's output to the merged log, line by line. */
static void bytes_log(void *data, size_t size)
{
	static char line[1500];
	static int length;

	world_hash_bytes(data, size);
	if (self->process == SCENARIO_PROCESS)
		KERNEL(write, FD_CONSOLE, data, size);
	for (const char *byte = data; byte < (char *)data + size; byte++) {
		if (*byte != '\n')
			line[length++] = *byte;
		if (*byte == '\n' || length == sizeof(line)) {
			world_print(FD_LOG, "%.*s", length, line);
			length = 0;
		}
	}
}

long call_write(struct call *call)
{
	struct transfer transfer;
	long result;

	transfer_init(&transfer, call, POLLOUT);
	switch (descriptor_get(transfer.fd)->kind) {
	case DESCRIPTOR_FILE:
		result = call_file_change(call);
		if (result > 0 && (transfer.fd == 1 || transfer.fd == 2))
			message_visit(transfer.message, result, bytes_log);
		return result;
	case DESCRIPTOR_PIPE:
	case DESCRIPTOR_SOCKET:
		break;
	default:
		return call_pass(call);
	}
	result = transfer_all(&transfer);
	/* A pipe within a process may carry pointers or padding. */
	if (result > 0 && descriptor_get(transfer.fd)->kind == DESCRIPTOR_SOCKET)
		message_visit(transfer.message, result, bytes_hash);
	if (result == -EPIPE && !(transfer.flags & MSG_NOSIGNAL))
		signal_post(self->process, self, SIGPIPE);
	return result;
}
