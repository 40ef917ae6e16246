// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/correspondent.h"

#include <string.h>

#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/clock.h"

#define LIFETIME (TALLY_SECOND * 86400 * 180)

static bool key_derive(const char *address, uint64_t *key)
{
	char canonical[ADDRESS_MAX];

	if (address_parse(address, false, canonical))
		return false;
	*key = tally_key(TALLY_CORRESPONDENT, canonical, strlen(canonical));
	return true;
}

void correspondent_add(struct tally *tally, const char *address)
{
	uint64_t key;

	if (key_derive(address, &key))
		tally_raise(tally, TALLY_CORRESPONDENT, key, LIFETIME, keel_clock_ms(CLOCK_MONOTONIC_COARSE));
}

bool correspondent_exists(struct tally *tally, const char *address)
{
	uint64_t key;

	if (!key_derive(address, &key))
		return false;
	return tally_level(tally, TALLY_CORRESPONDENT, key, keel_clock_ms(CLOCK_MONOTONIC_COARSE)) > 0;
}
