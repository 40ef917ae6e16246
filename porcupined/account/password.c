// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/password.h"

#include <crypt.h>
#include <errno.h>
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "porcupined/account/scheme.h"
#include "porcupined/node/settings.h"
#include "tools/lib/keel/cleanup.h"

/* Of no password anybody knows: verifying against it costs what a true verification costs, so that the time does not tell whether
 * an address exists. */
static const char nobody[] = "$y$j9T$XeEvfXbQoxI9cnUsBJNIx1$D3Yi8vqQJhXWtPWrW8zSNGwUoe8G7dTKEuHVzrmc1R4";

static bool worked(const char *result)
{
	return result && result[0] != '*';
}

int password_hash(const char *password, unsigned cost, char out[PASSWORD_HASH_MAX])
{
	KEEL_AUTO_FREE struct crypt_data *data = NULL;
	KEEL_AUTO_FREE char *salt = NULL;
	const size_t len = strlen(password);
	const char *result;
	int ret = 0;

	if (!len || len >= PASSWORD_MAX || cost > PASSWORD_COST_MOST)
		return -EINVAL;
	salt = crypt_gensalt_ra("$y$", cost, NULL, 0);
	if (!salt)
		return errno == ENOMEM ? -ENOMEM : -EIO;
	data = calloc(1, sizeof(*data));
	if (!data)
		return -ENOMEM;
	result = crypt_r(password, salt, data);
	if (!worked(result) || strlen(result) >= PASSWORD_HASH_MAX)
		ret = -ENOMEM; /* the setting is valid; see crypt_hash_verify() */
	else
		strcpy(out, result);
	password_wipe(data, sizeof(*data));
	return ret;
}

int password_verify(const char *hash, const char *password)
{
	bool fast;
	const int ret = scheme_verify(hash, password, &fast);

	if (!ret || ret == -ENOMEM)
		return ret;
	if ((fast || ret == -EINVAL) && crypt_hash_verify(nobody, password) == -ENOMEM)
		return -ENOMEM;
	return -EACCES;
}

int password_generate(char out[PASSWORD_GENERATED])
{
	/* 32 characters that are not mistaken for each other: 5 bits each */
	static const char alphabet[] = "abcdefghjkmnpqrstuvwxyz23456789A";
	uint8_t random[PASSWORD_GENERATED - 1];

	if (getrandom(random, sizeof(random), 0) != sizeof(random))
		return -EIO;
	for (size_t i = 0; i < sizeof(random); i++)
		out[i] = alphabet[random[i] & 31];
	out[PASSWORD_GENERATED - 1] = '\0';
	return 0;
}

void password_wipe(void *memory, size_t n)
{
	OPENSSL_cleanse(memory, n);
}
