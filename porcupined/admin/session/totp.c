// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/session/totp.h"

#include <liboath/oath.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define DIGITS 6
#define WINDOW 1 /* steps that a clock may be off */
#define WRONG_MAX 10
#define WRONG_SECONDS INT64_C(300)

bool totp_secret_format(const char bytes[TOTP_SECRET_BYTES], char out[TOTP_SECRET_SIZE])
{
	KEEL_AUTO_FREE char *text = NULL;

	if (oath_base32_encode(bytes, TOTP_SECRET_BYTES, &text, NULL) != OATH_OK)
		return false;
	snprintf(out, TOTP_SECRET_SIZE, "%s", text);
	return true;
}

bool totp_secret_is_valid(const char *secret)
{
	return strspn(secret, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == TOTP_SECRET_SIZE - 1 &&
	       !secret[TOTP_SECRET_SIZE - 1];
}

static void library_init(void)
{
	const int ret = oath_init();

	keel_assert(ret == OATH_OK);
}

static bool step_find(const char *secret, const char *code, int64_t now, uint64_t *step)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	KEEL_AUTO_FREE char *key = NULL;
	char digits[DIGITS + 2] = "";
	size_t len = 0;

	pthread_once(&once, library_init);
	for (; *code && len <= DIGITS; code++)
		if (*code != ' ')
			digits[len++] = *code;
	if (len != DIGITS || !totp_secret_is_valid(secret))
		return false;
	if (oath_base32_decode(secret, strlen(secret), &key, &len) != OATH_OK)
		return false;
	return oath_totp_validate3(key, len, now, OATH_TOTP_DEFAULT_TIME_STEP_SIZE, 0, WINDOW, NULL, step, digits) >= 0;
}

enum totp_verdict totp_verify(struct totp *totp, const char *code, int64_t now)
{
	uint64_t step;

	if (totp->debt > now + (WRONG_MAX - 1) * WRONG_SECONDS)
		return TOTP_LIMITED;
	if (!step_find(totp->secret, code, now, &step)) {
		totp->debt = (totp->debt > now ? totp->debt : now) + WRONG_SECONDS;
		return TOTP_WRONG;
	}
	/* RFC 6238 5.2 */
	if ((int64_t)step <= totp->step)
		return TOTP_USED;
	totp->step = (int64_t)step;
	return TOTP_ACCEPTED;
}
