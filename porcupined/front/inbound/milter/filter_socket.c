// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/milter/filter_socket.h"

#include <errno.h>

#include "tools/lib/keel/cleanup.h"

int filter_socket_open(const struct sockaddr *address, socklen_t len)
{
	KEEL_AUTO_CLOSE int fd = socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd < 0 || (connect(fd, address, len) && errno != EINPROGRESS))
		return -errno;
	return keel_take_fd(fd);
}
