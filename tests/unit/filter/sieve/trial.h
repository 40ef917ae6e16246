/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a script on a message and describes the outcome in one line. */
#ifndef TESTS_UNIT_FILTER_SIEVE_TRIAL_H
#define TESTS_UNIT_FILTER_SIEVE_TRIAL_H

#include <check.h>
#include <errno.h>

#include "porcupined/filter/sieve/sieve.h"
#include "tools/lib/keel/cleanup.h"

/* What a test may change before trial_run(), and the results. Each test begins with an ordinary message. */
extern struct trial {
	struct sieve_input input;
	const char *message;
	bool bare;      /* the script gets no require for every extension */
	int state;      /* the result of key_exists() */
	unsigned reads; /* calls of read() */
	int result;
	struct sieve_error warning; /* the compiler's */
	struct sieve_plan plan;
	struct keel_buffer text;
} trial;

/* Returns "store INBOX; redirect a@b", "store; skipped 3: cause", "compile 3: cause" or "run 3: cause". */
const char *trial_run(const char *script);
/* Returns whether a test holds. An error fails the test case. */
bool trial_holds(const char *test);
/* Returns the message that an action of the last plan sends. */
const char *trial_compose(size_t action);

#define assert_contains(text, part) \
	do { \
		const char *text_ = (text); \
		ck_assert_msg(strstr(text_, part), "\"%s\" is not in: %.900s", part, text_); \
	} while (0)

void language_add(TCase *tests);
void actions_add(TCase *tests);
void limits_add(TCase *tests);
void extensions_add(TCase *tests);
void leniency_add(TCase *tests);

#endif
