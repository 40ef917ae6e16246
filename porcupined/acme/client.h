/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One run of lego, the ACME client (RFC 8555), for one name. */
#ifndef PORCUPINED_ACME_CLIENT_H
#define PORCUPINED_ACME_CLIENT_H

#include <jansson.h>
#include <limits.h>
#include <sys/types.h>

#include "tools/lib/keel/buffer.h"

#define ACME_CLIENT_MISSING "the ACME client lego is not installed: install the package lego"

struct acme_client {
	const char *name;
	char directory[PATH_MAX];
	pid_t pid; /* 0: not running */
	int fd;    /* of its output */
	struct keel_buffer output;
	uint64_t deadline;
};

bool acme_client_is_installed(void);
/*
 * Orders a certificate for name, which is borrowed, and key; works in a new directory below scratch. Returns 0 or
 * -errno. acme_client_stop() follows in either case.
 */
int acme_client_start(struct acme_client *client, const char *scratch, const json_t *account, const char *name,
		      const char *key);
/* Never waits. Returns -EINPROGRESS; 0 with the chain in out; or another -errno with a line of ASCII in out. */
int acme_client_poll(struct acme_client *client, struct keel_buffer *out);
/* Kills the process if it still runs, and removes its files. */
void acme_client_stop(struct acme_client *client);

#endif
