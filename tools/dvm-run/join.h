/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A JVM that its own script has started joins the brokers: it takes their policy, but neither a JDK nor JARs. */
#ifndef DVM_RUN_JOIN_H
#define DVM_RUN_JOIN_H

#include "tools/dvm-run/view.h"

struct join_command {
	struct keel_buffer text, words;
	char *const *arguments; /* of java; NULL-terminated, and empty if they cannot be read */
};

void join_command_read(struct join_command *command, pid_t pid);
void join_command_exit(struct join_command *command);
/* Updates the view from the first broker that answers; in an outage, the cache's state stays. 0, or -errno with error. */
int join_obtain_state(struct link *link, struct view *view, struct keel_buffer *error);

#endif
