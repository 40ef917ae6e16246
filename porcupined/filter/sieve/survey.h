/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the commands by which a script can send mail. The core surveys users' scripts, so this does not compile them: it
 * takes one pass over the compiler's tokens. Pure.
 */
#ifndef PORCUPINED_FILTER_SIEVE_SURVEY_H
#define PORCUPINED_FILTER_SIEVE_SURVEY_H

#include <stddef.h>

struct keel_buffer;

enum sieve_finding {
	SIEVE_FOUND_REDIRECT, /* with an address, not quoted */
	SIEVE_FOUND_NOTIFY,   /* likewise, once for each recipient */
	SIEVE_FOUND_UNKNOWN,  /* a target that the script computes, or a text that cannot be read */
	SIEVE_FOUND_VACATION,
	SIEVE_FOUND_PERSONAL, /* an include, with the script's name */
	SIEVE_FOUND_GLOBAL,   /* likewise */
};

/* Returns 0 or -errno. text is valid during the call, and "" for a finding that has none. */
typedef int sieve_finding_fn(enum sieve_finding finding, const char *text, void *arg);

/*
 * Reports all commands, whatever their conditions, except those under "if false", with which editors turn a rule off.
 * Returns 0, -ENOMEM or the error of each().
 */
int sieve_survey(const void *source, size_t n, sieve_finding_fn *each, void *arg);

/*
 * The same, but each() returns 1 for a target whose command must go. Fills the empty buffer with the script in which
 * "keep" replaces those commands. Each remains as a comment, if the size limit allows. Returns 1, 0 if there is nothing to
 * store, or -errno.
 */
int sieve_survey_disable(const void *source, size_t n, sieve_finding_fn *each, void *arg, struct keel_buffer *out);

#endif
