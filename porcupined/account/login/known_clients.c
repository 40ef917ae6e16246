// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/known_clients.h"

#include "porcupined/account/login/guess.h"
#include "porcupined/node/tally.h"
#include "tools/lib/keel/clock.h"

void known_clients_add(struct tally *tally, const struct in6_addr *client, const char *account)
{
	const struct guess_request request = { .client = *client, .user = account, .hash = "", .password = "" };
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC_COARSE);
	struct guess guess;

	guess_init(&guess, tally, &request, now);
	guess_remember(&guess, now);
	/* The first login follows at once, and may reach another node. */
	tally_flush(tally);
}
