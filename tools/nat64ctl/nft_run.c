// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/nft_run.h"

#include <errno.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int nft_run(const char *option, const char *operand, struct keel_buffer *error)
{
	char *arguments[] = { "nft", (char *)option, (char *)operand, NULL };
	int status = -1;
	pid_t pid;
	const int code = posix_spawnp(&pid, arguments[0], NULL, NULL, arguments, environ);

	if (code) {
		keel_buffer_printf(error, "cannot run nft for the source NAT: %s; install nftables", strerror(code));
		return -code;
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		continue;
	if (!status)
		return 0;
	keel_buffer_puts(error, "cannot change the source NAT: nft has failed");
	return -EIO;
}
