// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/outside.h"

#include <errno.h>

#include "porcupined/mail/srs_sender.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/mail/value/srs_version.h"

static bool domain_is_listed(char *const *allowed, const char *domain)
{
	char listed[256];

	for (; allowed && *allowed; allowed++)
		if (!address_domain(*allowed, listed) && !strcmp(listed, domain))
			return true;
	return false;
}

int outside_classify(struct mail *mail, char *const *allowed, const char *address, enum outside_class *out)
{
	const char *at = strrchr(address, '@');
	char domain[256];
	int ret;

	*out = outside_is_limited(allowed) ? OUTSIDE_FORBIDDEN : OUTSIDE_ALLOWED;
	if (!at || address_domain(at + 1, domain))
		return 0;
	/* Such an address of the site leads back to a sender, who can learn it from any forwarded copy. */
	if (srs_version(address))
		return 0;
	ret = mail_domain_find(mail, domain);
	if (ret && ret != -ENOENT)
		return ret;
	if (!ret)
		*out = OUTSIDE_NO;
	else if (domain_is_listed(allowed, domain))
		*out = OUTSIDE_ALLOWED;
	return 0;
}
