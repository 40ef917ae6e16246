/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The end of a command that has not come from the control socket. */
#ifndef PORCUPINED_ADMIN_REMOTE_H
#define PORCUPINED_ADMIN_REMOTE_H

#include "porcupined/admin/admin.h"

/* Runs on the main thread, perhaps before the start returns. error is 0 or -errno. Takes over answer, which may be NULL. */
typedef void command_done_fn(void *arg, int error, json_t *answer);

/* The caller of a command from the console or the API. It is freed when its call ends. */
struct remote {
	const struct principal *principal; /* NULL for the node itself */
	command_done_fn *done;
	void *arg;
	int error;
};

/* Gives the failure of a call its HTTP status. remote may be NULL. */
static inline void remote_set_error(struct remote *remote, int error)
{
	if (remote)
		remote->error = error;
}

#endif
