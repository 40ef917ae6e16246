// SPDX-License-Identifier: GPL-2.0-or-later
/* The tests of the delivery's circumstances: environment (RFC 5183) and spamtest (RFC 5235). */
#include <stdio.h>

#include "porcupined/filter/sieve/run.h"

/* Returns NULL for an unknown item. */
static const char *item_find(const struct sieve_input *input, struct message_text name)
{
	const char *dot = input->host ? strchr(input->host, '.') : NULL;

	if (message_text_is(name, "name"))
		return "Porcupine";
	if (message_text_is(name, "location"))
		return "MDA";
	if (message_text_is(name, "phase"))
		return "during";
	if (message_text_is(name, "host"))
		return input->host;
	if (message_text_is(name, "domain"))
		return dot ? dot + 1 : input->host;
	return NULL;
}

bool sieve_environment_run(struct sieve_run *run, const struct sieve_node *node)
{
	const char *value = item_find(run->input, sieve_string_expand(run, node->arguments[0]));
	struct sieve_match match;

	/* RFC 5183 4: an unknown item is false, also for :count. */
	if (!value)
		return false;
	sieve_match_init(&match, run, node);
	sieve_match_feed(&match, sieve_text(value));
	return sieve_match_end(&match);
}

bool sieve_spamtest_run(struct sieve_run *run, const struct sieve_node *node)
{
	const bool is_junk = run->input->spam || run->input->suspect;
	const bool tested = run->input->scanned || is_junk;
	unsigned score = is_junk ? 100 : run->input->spam_percent;
	struct sieve_match match;
	char value[16];

	run->knows_verdict = true;
	/* RFC 5235 3.2.1: 0 is untested, 1 is certainly no spam, and 10 is certainly spam. */
	if (tested && !(node->tags & TAG(PERCENT)))
		score = 1 + score * 9 / 100;
	snprintf(value, sizeof(value), "%u", score);
	sieve_match_init(&match, run, node);
	if (tested || !(node->tags & TAG(COUNT)))
		sieve_match_feed(&match, sieve_text(value));
	return sieve_match_end(&match);
}
