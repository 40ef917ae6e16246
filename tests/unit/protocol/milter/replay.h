/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a milter session against recorded replies, for the unit test and the fuzzer. */
#ifndef TESTS_UNIT_PROTOCOL_MILTER_REPLAY_H
#define TESTS_UNIT_PROTOCOL_MILTER_REPLAY_H

#include "porcupined/protocol/milter/milter.h"

struct replay {
	/* The message, from a@client.example to b@example.org and c@example.org. The body goes in chunks of 8 octets. */
	const char *header, *body;
	const struct milter_client *client;
	const uint8_t *replies;
	size_t len;
};

struct replay_result {
	struct keel_buffer
		commands; /* a line for each; '|' stands for a NUL, and '~' for other control octets but LF and tab */
	struct keel_buffer summary; /* the verdict, its text, and the envelope */
	struct keel_buffer header;
	struct keel_buffer body; /* the new one */
};

/* The replies arrive as a piece of first octets, then in pieces of size. */
void replay_run(const struct replay *replay, size_t first, size_t size, struct replay_result *result);
bool replay_results_equal(const struct replay_result *a, const struct replay_result *b);
void replay_result_free(struct replay_result *result);

#endif
