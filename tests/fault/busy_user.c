// SPDX-License-Identifier: GPL-2.0-or-later
/* A preloaded library that makes a process of one user compute for ever once it has connected, as a flawed parser would. */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define BUSY_UID 2000

int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t len)
{
	if (syscall(SYS_connect, fd, address.__sockaddr__, len))
		return -1;
	while (getuid() == BUSY_UID)
		;
	return 0;
}
