// SPDX-License-Identifier: GPL-2.0-or-later
/* The part of tally.h that needs no tally. */
#include <endian.h>
#include <openssl/sha.h>
#include <string.h>

#include "porcupined/node/tally.h"
#include "tools/lib/keel/assert.h"

#define KEY_DATA_MAX 1024

uint64_t tally_key(uint64_t scope, const void *data, size_t len)
{
	uint8_t input[sizeof(scope) + KEY_DATA_MAX], digest[SHA256_DIGEST_LENGTH] = { 0 };
	uint64_t key;

	keel_assert(len <= KEY_DATA_MAX);
	scope = htole64(scope);
	memcpy(input, &scope, sizeof(scope));
	memcpy(input + sizeof(scope), data, len);
	SHA256(input, sizeof(scope) + len, digest);
	explicit_bzero(input, sizeof(scope) + len); /* it may be a password */
	memcpy(&key, digest, sizeof(key));
	return le64toh(key);
}
