/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Data on a Unix socket with at most one file descriptor attached (SCM_RIGHTS). */
#ifndef KEEL_DESCRIPTOR_H
#define KEEL_DESCRIPTOR_H

#include <sys/types.h>

/* Sends n bytes, and a copy of fd unless it is -1. Returns as send(2) does, but never raises SIGPIPE. */
ssize_t keel_descriptor_send(int sock, const void *data, size_t n, int fd);
/* Receives up to n bytes. Returns as recv(2) does. If a descriptor arrives, it replaces *fd, which is closed. */
ssize_t keel_descriptor_receive(int sock, void *data, size_t n, int *fd);

#endif
