// SPDX-License-Identifier: GPL-2.0-or-later
/* crypt(3) strings. crypt_checksalt(3) judges only the method, so the rest is compared with the formats of crypt(5). */
#include <crypt.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/account/scheme.h"
#include "tools/lib/keel/cleanup.h"

#define ALPHABET "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define SHA_SETTING "^(rounds=[1-9][0-9]{3,8}[$])?[^$:]{0,16}[$]$"
#define YESCRYPT_SETTING "^[./0-9A-Za-z]+[$][./0-9A-Za-z]*[$]$"
#define YESCRYPT_CHEAPEST "j/." /* N = 4, r = 1 */

/* A string is the prefix, the rest of the setting, and tail characters of ALPHABET. The first matching prefix counts. */
static const struct crypt_method {
	const char *prefix, *setting;
	size_t tail;
	bool memory_hard;
} methods[] = {
	{ "$y$", YESCRYPT_SETTING, 43, true },
	{ "$gy$", YESCRYPT_SETTING, 43, true },
	{ "$7$", "^[./0-9A-Za-z]+[$]$", 43, true },
	{ "$2", "^[abxy][$](0[4-9]|[12][0-9]|3[01])[$]$", 53 },
	{ "$6$", SHA_SETTING, 86 },
	{ "$5$", SHA_SETTING, 43 },
	{ "$sha1$", "^[0-9]+[$][./0-9A-Za-z]+[$]$", 28 },
	{ "$md5", "^(,rounds=[1-9][0-9]*)?[$][./0-9A-Za-z]*[$][$]?$", 22 },
	{ "$1$", "^[^$:]{0,8}[$]$", 22 },
	{ "$3$", "^[$]$", 32 },
	{ "$", NULL },
	{ "_", "^$", 19 },
	{ "", "^$", 13 },
};

static const struct crypt_method *crypt_method_find(const char *hash)
{
	const struct crypt_method *method = methods;

	while (strncmp(hash, method->prefix, strlen(method->prefix)) != 0)
		method++;
	return method->setting ? method : NULL;
}

static bool crypt_tail_is_valid(const struct crypt_method *method, const char *hash)
{
	const size_t len = strlen(hash);

	return len < PASSWORD_HASH_MAX && len >= strlen(method->prefix) + method->tail &&
	       strspn(hash + len - method->tail, ALPHABET) == method->tail;
}

int crypt_hash_verify(const char *hash, const char *password)
{
	const struct crypt_method *method = crypt_method_find(hash);
	KEEL_AUTO_FREE struct crypt_data *data = NULL;
	const char *result;
	int ret;

	if (!method || !crypt_tail_is_valid(method, hash))
		return -EINVAL;
	data = calloc(1, sizeof(*data));
	if (!data)
		return -ENOMEM;
	errno = 0;
	result = crypt_rn(password, hash, data, sizeof(*data));
	if (result)
		ret = strlen(result) == strlen(hash) && !CRYPTO_memcmp(result, hash, strlen(hash)) ? 0 : -EACCES;
	else if (strlen(password) >= PASSWORD_MAX)
		ret = -EACCES;
	else /* libxcrypt reports a failed allocation of a memory-hard method as EINVAL */
		ret = errno == ENOMEM || method->memory_hard ? -ENOMEM : -EINVAL;
	password_wipe(data, sizeof(*data));
	return ret;
}

static int crypt_setting_check(const struct crypt_method *method, const char *hash)
{
	const size_t start = strlen(method->prefix);
	char setting[PASSWORD_HASH_MAX];
	regex_t pattern;
	int ret;

	snprintf(setting, sizeof(setting), "%.*s", (int)(strlen(hash) - start - method->tail), hash + start);
	if (regcomp(&pattern, method->setting, REG_EXTENDED | REG_NOSUB))
		return -ENOMEM;
	ret = regexec(&pattern, setting, 0, NULL, 0) ? -EINVAL : 0;
	regfree(&pattern);
	return ret;
}

/*
 * Only a trial validates the encoded parameters and salt, and it costs as much as a login. The hashes of an import
 * mostly share their parameters, so a repeated yescrypt setting has only its salt tried, at the lowest cost.
 */
static int crypt_trial_run(const struct crypt_method *method, const char *hash)
{
	static _Thread_local char tried[PASSWORD_HASH_MAX];
	const char *salt = strchr(hash + strlen(method->prefix), '$');
	const int length = (int)(salt + 1 - hash);
	char cheap[2 * PASSWORD_HASH_MAX];

	if (!strcmp(method->setting, YESCRYPT_SETTING) && !strncmp(hash, tried, (size_t)length)) {
		snprintf(cheap, sizeof(cheap), "%s" YESCRYPT_CHEAPEST "%s", method->prefix, salt);
		return crypt_hash_verify(cheap, "") == -ENOMEM ? -EINVAL : 0;
	}
	if (crypt_hash_verify(hash, "") == -ENOMEM)
		return -EINVAL;
	snprintf(tried, sizeof(tried), "%.*s", length, hash);
	return 0;
}

int crypt_hash_check(const char *hash)
{
	const struct crypt_method *method = crypt_method_find(hash);
	int ret;

	if (!method)
		return -ENOTSUP;
	if (!crypt_tail_is_valid(method, hash) || crypt_checksalt(hash) == CRYPT_SALT_INVALID)
		return -EINVAL;
	ret = crypt_setting_check(method, hash);
	return !ret && method->memory_hard ? crypt_trial_run(method, hash) : ret;
}
