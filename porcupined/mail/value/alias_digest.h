/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The digest by which a change of an alias names the state that it expects. */
#ifndef PORCUPINED_MAIL_VALUE_ALIAS_DIGEST_H
#define PORCUPINED_MAIL_VALUE_ALIAS_DIGEST_H

#include <openssl/sha.h>
#include <stdint.h>
#include <string.h>

/* Of an alias's targets as store_each_alias() gives them, or of "" for an absent alias. Never 0. */
static inline uint64_t store_alias_digest(const char *targets)
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	uint64_t first = 0;

	SHA256((const uint8_t *)targets, strlen(targets), digest);
	for (size_t i = 0; i < sizeof(first); i++)
		first = first << 8 | digest[i];
	return first | 1;
}

#endif
