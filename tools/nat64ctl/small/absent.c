// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that a build with SMALL=1 leaves out, because they need OpenSSL, libevent or c-ares. */
#include <errno.h>

#include "tools/nat64ctl/command.h"

static int absent_refuse(const char *command, struct keel_buffer *error)
{
	keel_buffer_printf(error, "%s is not in this build: build nat64ctl without SMALL=1", command);
	return -EOPNOTSUPP;
}

int run_clat(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	return absent_refuse("clat", error);
}

int run_sync(struct keel_netlink *kernel, const struct given *given, char **operands, int n, struct keel_buffer *error)
{
	return absent_refuse("sync", error);
}
