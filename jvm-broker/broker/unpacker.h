/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Walks the containers of one upstream file in a child process, which has no keys, files or network. The child starts
 * with the first walk. It serves no second file, so a file that subverts it affects only its own verdict.
 */
#ifndef JVM_BROKER_BROKER_UNPACKER_H
#define JVM_BROKER_BROKER_UNPACKER_H

#include <sys/types.h>

#include "jvm-broker/broker/unpack.h"

#define UNPACKER_NAME "jvm-broker-unpack" /* argv[0] of the child */

/* For all walks together */
struct unpacker_limits {
	uint64_t memory; /* resident bytes, besides the containers themselves */
	uint64_t seconds;
};

/* For one thread. The caller sets path and limits, and zeroes the rest. */
struct unpacker {
	const char *path;
	struct unpacker_limits limits;
	pid_t pid; /* 0 if no child runs */
	int socket;
	bool has_responded;
	uint64_t input_size, input_peak; /* of the walks in progress */
	uint64_t waited_ns, checked_ns;
	const char *failure; /* why the child was stopped; every later walk fails with it */
};

/*
 * As container_walk(), without the members that cannot hold code. The visitor may start another walk. A child that dies
 * or reaches a limit gives -EBADMSG.
 */
int unpacker_walk(struct unpacker *unpacker, const uint8_t *data, size_t len, uint64_t *budget, unpack_visitor *visit,
		  void *arg, struct keel_buffer *why);
void unpacker_exit(struct unpacker *unpacker);

_Noreturn void unpacker_child_run(void);

#endif
