// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The attributes by which a directory bars a user. A lock after wrong passwords is not among them: anyone can cause it,
 * and it must not end the user's application passwords.
 */
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "porcupined/account/ldap/session.h"

#define PERMANENT_LOCK "000001010000Z" /* draft-behera-ldap-password-policy 5.3.3 */
#define FILETIME_PER_SECOND 10000000
#define FILETIME_EPOCH 11644473600 /* seconds from 1601 to 1970 */
#define ACCOUNTDISABLE 2

/* RFC 4517 3.3.13, in UTC as servers write it. */
static bool time_has_passed(const char *value, time_t now)
{
	struct tm time = { 0 };

	return strptime(value, "%Y%m%d%H%M%S", &time) && timegm(&time) <= now;
}

const char *lock_describe(const char *attribute, const char *value, time_t now)
{
	const long long number = strtoll(value, NULL, 10);

	if (!strcasecmp(attribute, "pwdAccountLockedTime"))
		return strcmp(value, PERMANENT_LOCK) != 0 ? NULL : "is locked";
	if (!strcasecmp(attribute, "nsAccountLock"))
		return strcasecmp(value, "true") != 0 ? NULL : "is locked";
	if (!strcasecmp(attribute, "userAccountControl"))
		return number & ACCOUNTDISABLE ? "is disabled" : NULL;
	if (!strcasecmp(attribute, "accountExpires"))
		return number > 0 && number / FILETIME_PER_SECOND - FILETIME_EPOCH <= now ? "has expired" : NULL;
	if (!strcasecmp(attribute, "pwdEndTime") || !strcasecmp(attribute, "krbPrincipalExpiration"))
		return time_has_passed(value, now) ? "has expired" : NULL;
	return NULL;
}
