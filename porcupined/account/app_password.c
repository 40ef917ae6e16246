// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/app_password.h"

#include <assert.h>
#include <inttypes.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>
#include <unictype.h>
#include <unistr.h>

#include "porcupined/account/password.h"
#include "tools/lib/keel/number.h"

#define USE_SECONDS 3600

bool app_password_name_is_valid(const char *name)
{
	const uint8_t *at = (const uint8_t *)name;
	const size_t len = strlen(name);
	ucs4_t character;

	if (!len || len > APP_PASSWORD_NAME_MAX || u8_check(at, len))
		return false;
	if (name[0] == ' ' || name[len - 1] == ' ')
		return false;
	while ((at = u8_next(&character, at)))
		if (uc_is_cntrl(character))
			return false;
	return true;
}

bool app_password_digest(const char *password, char out[APP_PASSWORD_DIGEST_SIZE])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];

	if (strlen(password) != PASSWORD_GENERATED - 1)
		return false;
	SHA256((const uint8_t *)password, PASSWORD_GENERATED - 1, digest);
	keel_hex_encode(digest, sizeof(digest), out);
	return true;
}

const char *app_password_former_key(const char *digest, char out[APP_PASSWORD_FORMER_KEY_SIZE])
{
	snprintf(out, APP_PASSWORD_FORMER_KEY_SIZE, APP_PASSWORD_FORMER_KEY "%s", digest);
	return out;
}

size_t app_password_format(const struct app_password *password, char out[APP_PASSWORD_VALUE_SIZE])
{
	const int len = snprintf(out, APP_PASSWORD_VALUE_SIZE, "%s %" PRIu64 " %" PRIu64, password->digest,
				 password->created, password->used);

	assert(len > 0 && len < APP_PASSWORD_VALUE_SIZE);
	return (size_t)len;
}

bool app_password_parse(const void *value, size_t len, struct app_password *out)
{
	char text[APP_PASSWORD_VALUE_SIZE] = "", *rest = text;
	const char *digest, *created, *used;

	if (!len)
		return false;
	memcpy(text, value, len < sizeof(text) ? len : sizeof(text) - 1);
	digest = strsep(&rest, " ");
	created = strsep(&rest, " ");
	used = strsep(&rest, " ");
	if (!used || strlen(digest) != sizeof(out->digest) - 1)
		return false;
	memcpy(out->digest, digest, sizeof(out->digest));
	return !keel_number_parse(created, KEEL_DECIMAL, INT64_MAX, &out->created) &&
	       !keel_number_parse(used, KEEL_DECIMAL, INT64_MAX, &out->used);
}

bool app_password_use_is_due(const struct app_password *password, uint64_t now)
{
	const uint64_t distance = now > password->used ? now - password->used : password->used - now;

	return distance >= USE_SECONDS;
}
