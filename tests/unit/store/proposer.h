/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A log of random commands, some of them stale, with the results that the proposer's own store gave. */
#ifndef TESTS_UNIT_STORE_PROPOSER_H
#define TESTS_UNIT_STORE_PROPOSER_H

#include "porcupined/store/replica/command.h"
#include "tests/unit/store/fixture.h"

#define PROPOSER_MESSAGES 4 /* of one command, at most */

struct command_result {
	struct store_message reports[PROPOSER_MESSAGES];
	int error;
	uint8_t outcomes[PROPOSER_MESSAGES];
};

struct logged_command {
	struct keel_buffer bytes;
	struct command_result result;
};

/* Fills log[0..n) and applies it to the open store f. Command i has index i + 1. */
void proposer_run(struct fixture *f, unsigned seed, struct logged_command *log, size_t n);
/* Queues log[first..last) at once and waits. results has a place for every command of the log. */
void commands_apply(struct fixture *f, const struct logged_command *log, size_t first, size_t last,
		    struct command_result *results);

#endif
